// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "connectors/driver_names.hpp"
#include "connectors/kafka/librdkafka.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/endpoint_tls.hpp"

namespace flexi::connectors::kafka {

/// Options of both ends.
struct LoginOptions {
  std::string sasl = "plain";
  EndpointTls tls{};

  void describe(runtime::OptionVisitor& v) {
    v.field("sasl", sasl, "How the login of the address is shown", {.one_of = "plain, scram-sha-256, scram-sha-512"});
    tls.describe(v);
  }
};

/// Where a topic is, and how to get in.
struct Address {
  using Settings = std::vector<std::pair<const char*, std::string>>;  ///< as librdkafka's CONFIGURATION.md names them
  std::string name;                                                   ///< Endpoint::name
  std::string topic;
  Settings settings{};

  Address with(const Settings& more) const;
};

/// @param login as the endpoint's options have been read
/// @return invalid_argument that says what is wrong with the address, or unimplemented where the library is not installed
core::Result<Address> address_of(const Endpoint& endpoint, const LoginOptions& login);

/// A client of a cluster: librdkafka's handle, and what it last complained of.
/// Lifetime/threads: one thread, which also hears what the handlers are told
class Cluster {
 public:
  using Partitions = std::unique_ptr<rd_kafka_topic_partition_list_t, void (*)(rd_kafka_topic_partition_list_t*)>;
  using Delivered = std::function<void(const rd_kafka_message_t&)>;
  using Rebalanced = std::function<void(rd_kafka_resp_err_t, rd_kafka_topic_partition_list_t*)>;

  explicit Cluster(const Address& address) : address_(address) {}
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  /// @return invalid_argument that names a setting which librdkafka refuses
  core::Result<void> open_producer(Delivered delivered);
  core::Result<void> open_consumer(Rebalanced rebalanced);
  rd_kafka_t* handle() const { return handle_; }

  /// How many partitions the topic has, from a server that answers within `patience`.
  /// @return not_found where there is no such topic, permission_denied where the login is refused, else unavailable
  core::Result<std::int32_t> find_topic(std::chrono::milliseconds patience);
  /// Source::look(): as one who only reads, so that no server makes the topic for it.
  static core::Result<std::string> look(const Address& address);
  /// No server could be reached since the last call.
  bool was_lost();
  /// A code of librdkafka's, with what was said beside it.
  core::Error error_of(rd_kafka_resp_err_t code) const;

  static Partitions new_partitions() { return {rd_kafka_topic_partition_list_new(0), rd_kafka_topic_partition_list_destroy}; }

 private:
  core::Result<void> open(rd_kafka_type_t type);
  void complained(rd_kafka_resp_err_t code, const char* reason);

  const Address address_;
  Delivered delivered_{};
  Rebalanced rebalanced_{};
  rd_kafka_t* handle_ = nullptr;
  bool lost_ = false;
  rd_kafka_resp_err_t refused_ = RD_KAFKA_RESP_ERR_NO_ERROR;  ///< how the servers took the login
  std::string said_;
};

}  // namespace flexi::connectors::kafka
