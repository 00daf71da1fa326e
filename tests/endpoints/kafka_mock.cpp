// SPDX-License-Identifier: Apache-2.0
// A Kafka of one server that forgets all when it ends: librdkafka's own. Says its address, then makes a topic of
// each line of standard input, "NAME PARTITIONS", and answers 0. A topic with 0 partitions is reported as missing. Ends
// with its input.
//   kafka_mock PORT
#include <dlfcn.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstdlib>
#include <iostream>
#include <string>

namespace {
std::uint16_t port = 0;
}

/// The library lets nobody choose the port, and a test wants the same one after a restart.
extern "C" int bind(int fd, const sockaddr* address, socklen_t size) noexcept {
  static const auto real = reinterpret_cast<int (*)(int, const sockaddr*, socklen_t)>(::dlsym(RTLD_NEXT, "bind"));
  if (address->sa_family != AF_INET) return real(fd, address, size);
  const int on = 1;
  // Connections inherit it; without it, pipelined answers wait for a delayed ACK.
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  auto wanted = *reinterpret_cast<const sockaddr_in*>(address);
  wanted.sin_port = htons(port);
  return real(fd, reinterpret_cast<const sockaddr*>(&wanted), size);
}

int main(int count, char** words) {
  port = static_cast<std::uint16_t>(count > 1 ? std::atoi(words[1]) : 0);
  char why[256];
  auto* client = rd_kafka_new(RD_KAFKA_PRODUCER, rd_kafka_conf_new(), why, sizeof why);
  auto* cluster = client ? rd_kafka_mock_cluster_new(client, 1) : nullptr;
  if (!cluster) return 1;
  std::cout << rd_kafka_mock_cluster_bootstraps(cluster) << std::endl;
  std::string topic;
  for (int partitions = 1; std::cin >> topic >> partitions;) {
    if (partitions == 0) rd_kafka_mock_topic_set_error(cluster, topic.c_str(), RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART);
    std::cout << (partitions == 0 ? RD_KAFKA_RESP_ERR_NO_ERROR
                                  : rd_kafka_mock_topic_create(cluster, topic.c_str(), partitions, 1))
              << std::endl;
  }
  rd_kafka_mock_cluster_destroy(cluster);
  rd_kafka_destroy(client);
}
