# What builds and tests troupe. The build context is the folder .ci.
FROM docker.io/library/debian:12-slim
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY install-toolchain packages prepare /setup/.ci/
RUN /setup/.ci/prepare clang-22 procps && MAMBA_ROOT_PREFIX=/setup/mamba /setup/.ci/install-toolchain \
 && rm -r /setup /var/lib/apt/lists/* \
 && git config --system safe.directory '*'
ENV LANG=C.UTF-8
WORKDIR /troupe
