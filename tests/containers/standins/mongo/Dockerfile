# SPDX-License-Identifier: Apache-2.0
# Stands in for the image mongo:8.0 where no registry is in reach: FerretDB on SQLite, which speaks MongoDB's protocol. images.py puts the program here.
FROM debian:bookworm-slim
RUN useradd --system --uid 999 mongodb && install -d -o mongodb -g mongodb /data/db
COPY --chmod=0755 ferretdb /usr/local/bin/ferretdb
COPY --chmod=0755 entrypoint.sh /usr/local/bin/docker-entrypoint.sh
VOLUME /data/db
EXPOSE 27017
USER mongodb
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["ferretdb"]
