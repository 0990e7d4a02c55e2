# From the root of the repository:
#   docker build -f samples/kubernetes/Dockerfile -t wallet:1 .

FROM debian:12-slim AS toolchain
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY .ci/install-toolchain /setup/
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates libc6-dev \
 && MAMBA_ROOT_PREFIX=/setup/mamba /setup/install-toolchain && rm -r /setup

# troupe's Debian packages. A change to the program does not repeat this stage.
FROM toolchain AS packages
WORKDIR /troupe
COPY CMakeLists.txt CMakePresets.json README.md ./
COPY .ci .ci
COPY actors actors
COPY cluster cluster
COPY proto proto
COPY runtime runtime
COPY samples/systemd samples/systemd
RUN runtime/packaging/build-packages /packages

FROM toolchain AS program
COPY --from=packages /packages /packages
RUN apt-get update && apt-get install -y --no-install-recommends \
      /packages/*.deb dpkg-dev libjemalloc-dev make
WORKDIR /wallet
COPY samples/wallet/ samples/kubernetes/CMakeLists.txt ./
RUN cmake -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build
# Lists the packages with the shared libraries that the two programs need.
RUN mkdir debian && touch debian/control \
 && dpkg-shlibdeps --ignore-missing-info -Tdependencies build/wallet /usr/bin/troupectl

FROM debian:12-slim
COPY --from=program /wallet/dependencies /tmp/
# GCC 16's C++ library.
COPY --from=toolchain /usr/local/lib/ /usr/local/lib/
RUN ldconfig && apt-get update \
 && apt-get satisfy -y --no-install-recommends "$(cut -d= -f2- /tmp/dependencies)" \
      ca-certificates \
 && rm -r /var/lib/apt/lists/* /tmp/dependencies
COPY --from=program /wallet/build/wallet /usr/bin/troupectl /usr/local/bin/
USER 10001:10001
EXPOSE 7101 8101
ENTRYPOINT ["/usr/local/bin/wallet"]
