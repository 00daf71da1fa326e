// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/cluster.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cctype>

namespace flexi::connectors::kafka {

using core::Result;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::uint16_t kPort = 9092;
constexpr milliseconds kAsk{500}, kCreation{1'500}, kLookAtAll{4'000};

std::string joined(const std::vector<std::string>& hosts) {
  std::string all;
  for (auto& host : hosts) all.append(all.empty() ? "" : ",").append(host);
  return all;
}

/// What a connection has not sent when it or its process ends is dropped: it must not arrive behind our look at what the topic has.
int open_socket(int domain, int type, int protocol, void*) {
  const int fd = ::socket(domain, type | SOCK_CLOEXEC, protocol);
  const linger at_once{.l_onoff = 1, .l_linger = 0};
  if (fd >= 0) ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  return fd;
}

}  // namespace

Address Address::with(const Settings& more) const {
  auto all = *this;
  all.settings.insert(all.settings.end(), more.begin(), more.end());
  return all;
}

Result<Address> address_of(const Endpoint& endpoint, const LoginOptions& login) {
  const bool secure = endpoint.scheme == "kafkas";
  auto topic = endpoint.path.substr(endpoint.path.starts_with('/') ? 1 : 0);  // "kafka:///orders" is on this machine
  if (topic.empty() || topic.find('/') != std::string::npos) return endpoint.wrong("names no topic: write " + endpoint.scheme + "://localhost:9092/orders");
  if (auto problem = login.tls.problem(secure); !problem.empty()) return endpoint.wrong(problem);
  if (!librdkafka.is_there()) return core::unimplemented(endpoint.name + ": Kafka wants librdkafka, which is not installed: apt install librdkafka1");
  Address address{.name = endpoint.name, .topic = std::move(topic)};
  auto& settings = address.settings;
  settings = {{"bootstrap.servers", joined(endpoint.hosts_or("localhost", kPort))},
              {"client.id", "flexiconnect"},
              {"socket.nagle.disable", "true"},
              {"reconnect.backoff.max.ms", "1000"}};
  settings.emplace_back("security.protocol", std::string(endpoint.user.empty() ? "" : "sasl_") + (secure ? "ssl" : "plaintext"));
  if (!endpoint.user.empty()) {
    std::string mechanism;
    for (unsigned char c : login.sasl) mechanism += static_cast<char>(std::toupper(c));
    settings.insert(settings.end(), {{"sasl.mechanism", mechanism}, {"sasl.username", endpoint.user}, {"sasl.password", endpoint.password}});
  }
  if (secure) {
    const auto& files = login.tls.files;
    if (!files.ca_file.empty()) settings.emplace_back("ssl.ca.location", files.ca_file);
    if (!files.certificate_file.empty())
      settings.insert(settings.end(), {{"ssl.certificate.location", files.certificate_file}, {"ssl.key.location", files.key_file}});
    settings.emplace_back("enable.ssl.certificate.verification", files.verify ? "true" : "false");
  }
  return address;
}

Cluster::~Cluster() {
  if (handle_) rd_kafka_destroy(handle_);
}

Result<void> Cluster::open_producer(Delivered delivered) {
  delivered_ = std::move(delivered);
  return open(RD_KAFKA_PRODUCER);
}

Result<void> Cluster::open_consumer(Rebalanced rebalanced) {
  rebalanced_ = std::move(rebalanced);
  return open(RD_KAFKA_CONSUMER);
}

Result<std::string> Cluster::look(const Address& address) {
  Cluster cluster(address.with({{"group.id", "flexiconnect"}}));
  FLEXI_TRY(cluster.open_consumer({}));
  FLEXI_TRY(const auto partitions, cluster.find_topic(kLookAtAll));
  return std::to_string(partitions) + (partitions == 1 ? " partition" : " partitions");
}

bool Cluster::was_lost() {
  rd_kafka_poll(handle_, 0);  // of a consumer, complaints alone
  return std::exchange(lost_, false);
}

Result<void> Cluster::open(rd_kafka_type_t type) {
  char why[512] = {};
  auto* conf = rd_kafka_conf_new();
  for (auto& [setting, value] : address_.settings)
    if (rd_kafka_conf_set(conf, setting, value.c_str(), why, sizeof why) != RD_KAFKA_CONF_OK) {
      rd_kafka_conf_destroy(conf);
      return core::invalid_argument(address_.name + ": " + why);
    }
  rd_kafka_conf_set_opaque(conf, this);
  rd_kafka_conf_set_log_cb(conf, [](const rd_kafka_t*, int, const char*, const char*) {});  // what counts comes as an error, too
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_socket_cb(conf, open_socket);
  rd_kafka_conf_set_error_cb(conf, [](rd_kafka_t*, int code, const char* reason, void* self) {
    static_cast<Cluster*>(self)->complained(static_cast<rd_kafka_resp_err_t>(code), reason);
  });
  if (delivered_)
    rd_kafka_conf_set_dr_msg_cb(conf, [](rd_kafka_t*, const rd_kafka_message_t* message, void* self) { static_cast<Cluster*>(self)->delivered_(*message); });
  if (rebalanced_)
    rd_kafka_conf_set_rebalance_cb(conf, [](rd_kafka_t*, rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions, void* self) {
      static_cast<Cluster*>(self)->rebalanced_(what, partitions);
    });
  handle_ = rd_kafka_new(type, conf, why, sizeof why);
  if (handle_) return core::ok();
  rd_kafka_conf_destroy(conf);
  return core::invalid_argument(address_.name + ": " + why);
}

void Cluster::complained(rd_kafka_resp_err_t code, const char* reason) {
  if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED) refused_ = code;
  if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) lost_ = true;
  else said_ = reason;
}

Result<std::int32_t> Cluster::find_topic(milliseconds patience) {
  const std::unique_ptr<rd_kafka_topic_t, void (*)(rd_kafka_topic_t*)> topic(rd_kafka_topic_new(handle_, address_.topic.c_str(), nullptr),
                                                                             rd_kafka_topic_destroy);
  if (!topic) return core::invalid_argument(address_.name + " is no name of a topic");
  const auto begin = Clock::now();
  for (;;) {
    const struct rd_kafka_metadata* found = nullptr;
    auto code = rd_kafka_metadata(handle_, 0, topic.get(), &found, static_cast<int>(std::min(patience, kAsk).count()));
    std::int32_t partitions = 0;
    if (found) {
      if (found->topic_cnt == 1) code = found->topics[0].err, partitions = found->topics[0].partition_cnt;
      rd_kafka_metadata_destroy(found);
    }
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR && partitions > 0) {
      refused_ = RD_KAFKA_RESP_ERR_NO_ERROR;
      return partitions;
    }
    rd_kafka_poll(handle_, 0);  // tells what it complains of
    // Servers that make topics by themselves say at first that there is none.
    const bool missing = code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    const auto passed = Clock::now() - begin;
    auto error = error_of(refused_ ? refused_ : code);
    if (passed >= (missing ? std::min(patience, kCreation) : patience) || (!missing && error.kind != core::ErrorKind::unavailable)) return error;
    rd_kafka_poll(handle_, 50);
  }
}

core::Error Cluster::error_of(rd_kafka_resp_err_t code) const {
  const auto text = [this](std::string_view what) { return address_.name + std::string(what); };
  auto detail = std::string(rd_kafka_err2str(code)) + (said_.empty() ? "" : "; " + said_);
  switch (code) {
    case RD_KAFKA_RESP_ERR__AUTHENTICATION:
    case RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED: return core::permission_denied(text(" refuses the login"), detail);
    case RD_KAFKA_RESP_ERR_UNSUPPORTED_SASL_MECHANISM: return core::permission_denied(text(" takes no such login: try another `sasl`"), detail);
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      return core::permission_denied(text(" does not let this login do that: give it the right to the topic, and to read its group"), detail);
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION: return core::not_found(text(": there is no such topic; make it with kafka-topics.sh --create"), detail);
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION: return core::invalid_argument(text(" is no name of a topic"), detail);
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE: return core::invalid_argument(text(" takes no message of this size: see the topic's max.message.bytes"), detail);
    case RD_KAFKA_RESP_ERR_INVALID_RECORD: return core::invalid_argument(text(" refuses the message: a compacted topic wants a key"), detail);
    default: return core::unavailable(text(" does not answer"), detail);
  }
}

}  // namespace flexi::connectors::kafka
