# SPDX-License-Identifier: Apache-2.0
# One image per service, of one program; BuildKit builds it (DOCKER_BUILDKIT=1). From the repository's root:
#   docker build -f deploy/Dockerfile --target broker-service -t flexiconnect/broker-service .
ARG DEBIAN=debian:bookworm-slim
ARG CADDY=caddy:2
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

# What compiles stays here. ccache and apt keep what they had between builds.
FROM ${DEBIAN} AS build
WORKDIR /src
# Behind a proxy that re-signs TLS, add --secret id=ca_file,src=FILE.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY --from=micromamba /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY tools/toolchain tools/toolchain
RUN --mount=type=secret,id=ca_file \
    if [ -s /run/secrets/ca_file ]; then export MAMBA_SSL_VERIFY=/run/secrets/ca_file; fi \
 && tools/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
COPY tools/deps tools/deps
RUN --mount=type=cache,id=flexiconnect-apt,target=/var/cache/apt,sharing=locked \
    --mount=type=cache,id=flexiconnect-apt-lists,target=/var/lib/apt/lists,sharing=locked \
    rm -f /etc/apt/apt.conf.d/docker-clean && tools/deps build
COPY CMakeLists.txt CMakePresets.json LICENSE ./
COPY cmake cmake
COPY examples examples
COPY tests tests
COPY schemas schemas
COPY web web
COPY src src
RUN --mount=type=cache,id=flexiconnect-ccache,target=/root/.cache/ccache \
    cmake --preset release -DFLEXI_TESTS=OFF && ninja -C build/release flexiconnect \
 && cmake --install build/release --component program --prefix /out/usr/local --strip \
 && install -D --mode=0644 LICENSE /out/usr/share/doc/flexiconnect/copyright \
 && install --mode=0644 src/services/authentication/password_list/LICENSE.passwords /out/usr/share/doc/flexiconnect
# The packages of the libraries that it is linked with, and of those that it loads when it needs them, by name: the next stage installs these
# and nothing else.
RUN { objdump -p build/release/flexiconnect | awk '$1 == "NEEDED" { print $2 }' \
   && readelf -p .note.dlopen build/release/flexiconnect | grep -o 'lib[^"]*[.]so[^"]*'; } \
  | while read -r library; do dpkg-query -S "*-linux-gnu/$library" | sed -n '1s/:.*//p'; done | sort -u >/packages && cat /packages

# DuckDB's library, for Parquet.
FROM ${DEBIAN} AS duckdb
RUN --mount=type=cache,id=flexiconnect-apt,target=/var/cache/apt,sharing=locked \
    --mount=type=cache,id=flexiconnect-apt-lists,target=/var/lib/apt/lists,sharing=locked \
    rm -f /etc/apt/apt.conf.d/docker-clean && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ca-certificates npm
COPY tools/duckdb /tools/duckdb
RUN --mount=type=secret,id=ca_file \
    if [ -s /run/secrets/ca_file ]; then export npm_config_cafile=/run/secrets/ca_file; fi \
 && /tools/duckdb /out/usr/local/lib/flexiconnect

FROM ${DEBIAN} AS flexiconnect
RUN --mount=type=cache,id=flexiconnect-apt,target=/var/cache/apt,sharing=locked \
    --mount=type=cache,id=flexiconnect-apt-lists,target=/var/lib/apt/lists,sharing=locked \
    --mount=type=bind,from=build,source=/packages,target=/tmp/packages \
    rm -f /etc/apt/apt.conf.d/docker-clean && apt-get update \
 && DEBIAN_FRONTEND=noninteractive xargs apt-get install -y --no-install-recommends ca-certificates tzdata </tmp/packages \
 && rm -rf /var/log/* /var/cache/debconf/* \
 && useradd --system --uid 10001 --user-group --no-create-home --home-dir /var/lib/flexiconnect --shell /usr/sbin/nologin flexiconnect \
 && install -d -o flexiconnect -g flexiconnect -m 0700 /var/lib/flexiconnect /var/spool/flexiconnect
COPY --from=duckdb /out /
COPY --from=build /out /
ARG VERSION=dev
LABEL org.opencontainers.image.title="FlexiConnect" \
      org.opencontainers.image.description="One message, any transport, stored once" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}"
ENV FLEXI_PROFILE=container \
    FLEXI_DATA_DIR=/var/lib/flexiconnect \
    FLEXI_LOG_FORMAT=json
# By number, so that Kubernetes can see that it is not root.
USER 10001:10001
WORKDIR /var/lib/flexiconnect
STOPSIGNAL SIGTERM
# Patient: on a busy host a check may take seconds to start, and who is taken for dead is stopped, which makes the others busier.
HEALTHCHECK --interval=5s --timeout=30s --start-period=15s --retries=4 CMD ["flexiconnect", "healthcheck"]
ENTRYPOINT ["flexiconnect"]

FROM flexiconnect AS broker-service
# Keys and the spool: what was accepted while RabbitMQ was away is here and nowhere else.
VOLUME /var/lib/flexiconnect /var/spool/flexiconnect
EXPOSE 80 50001 5001
CMD ["broker"]

FROM flexiconnect AS authentication-service
EXPOSE 80 50001 5001
CMD ["authentication"]

FROM flexiconnect AS logger-service
EXPOSE 80 50001 5001
CMD ["logger"]

FROM flexiconnect AS mail-service
EXPOSE 80 50001 5001
CMD ["mail"]

FROM flexiconnect AS listener-service
EXPOSE 80
CMD ["listener"]

FROM flexiconnect AS front-end
EXPOSE 80
CMD ["front-end"]

# The proxy, with this system's Caddyfile; its own image's program and signal.
FROM ${CADDY} AS micro-caddy
COPY deploy/Caddyfile /etc/caddy/Caddyfile
RUN mkdir -p /data /config && chown -R 10001:10001 /data /config
USER 10001:10001
HEALTHCHECK --interval=5s --timeout=30s --start-period=15s --retries=4 CMD ["wget", "-q", "-O", "/dev/null", "http://127.0.0.1:2080/healthz"]
