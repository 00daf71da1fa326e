# SPDX-License-Identifier: Apache-2.0
# Stands in for the image mambaorg/micromamba where no registry is in reach. images.py puts this machine's program here.
FROM debian:bookworm-slim
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
COPY --chmod=0755 micromamba /bin/micromamba
