# What builds and tests troupe. The build context is the folder .ci.
FROM docker.io/library/debian:12-slim
COPY packages prepare /setup/.ci/
RUN /setup/.ci/prepare procps && rm -r /setup /var/lib/apt/lists/* \
 && git config --system safe.directory '*'
ENV LANG=C.UTF-8
WORKDIR /troupe
