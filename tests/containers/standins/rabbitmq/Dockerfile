# SPDX-License-Identifier: Apache-2.0
# Stands in for the image rabbitmq:4.2-management where no registry is in reach: Debian's RabbitMQ 3.10 with the management plugin.
FROM debian:bookworm-slim
RUN printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d \
 && apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends rabbitmq-server && rm -rf /var/lib/apt/lists/* /var/lib/rabbitmq/* \
 && echo '[rabbitmq_management].' >/etc/rabbitmq/enabled_plugins && mkdir -p /etc/rabbitmq/conf.d && echo 'log.console = true' >/etc/rabbitmq/conf.d/10-defaults.conf \
 && printf 'loopback_users.guest = false\nlog.console = true\n' >/etc/rabbitmq/conf.d/10-defaults.conf && chown -R rabbitmq:rabbitmq /var/lib/rabbitmq
COPY --chmod=0755 entrypoint.sh /usr/local/bin/docker-entrypoint.sh
ENV RABBITMQ_LOGS=-
VOLUME /var/lib/rabbitmq
EXPOSE 5672 15672
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
