// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/client.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <future>
#include <set>
#include <thread>
#include <utility>

#include "core/error_codes.hpp"
#include "drivers/endpoint/suggestion.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kMetadataTimeout{500}, kTopicCreation{1'500}, kProbeTimeout{4'000},
    kCloseTimeout{2'000}, kListingTimeout{2'000};
constexpr int kVersionWithScramFix = 0x02060100;

/// Unsent data is dropped when the socket closes, so it cannot arrive after the recovery scan of the next producer.
int open_resetting_socket(int domain, int type, int protocol) {
  const int fd = ::socket(domain, type | SOCK_CLOEXEC, protocol);
  const linger reset{.l_onoff = 1, .l_linger = 0};
  if (fd >= 0) ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  return fd;
}

std::string suggest_topic(rd_kafka_t* handle, const std::string& typed) {
  const struct rd_kafka_metadata* metadata = nullptr;
  rd_kafka_metadata(handle, 1, nullptr, &metadata, static_cast<int>(kMetadataTimeout.count()));
  if (!metadata) return {};
  std::set<std::string> names;
  for (int i = 0; i < metadata->topic_cnt; ++i)
    if (!metadata->topics[i].err) names.emplace(metadata->topics[i].topic);
  rd_kafka_metadata_destroy(metadata);
  return drivers::suggestion(typed, std::move(names));
}

}  // namespace

int milliseconds_until(Clock::time_point deadline) {
  return static_cast<
      int>(std::max<std::int64_t>(std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count(), 0));
}

/// The target of librdkafka's callbacks. It lives as long as the handle, which may outlive the Client.
struct Client::Events {
  Callbacks callbacks;
  bool disconnected = false, login_refused = false;
  std::string last_reason;
  std::atomic<std::size_t> sockets = 0;
  std::shared_ptr<BearerToken> token;

  /// On librdkafka's background thread, so that an idle or blocked client keeps a valid token.
  static void on_token_expiry(rd_kafka_t* handle, const char*, void* opaque) {
    (void)static_cast<Events*>(opaque)->token->install(handle);  // error_of() reports a failure
  }

  static int on_socket(int domain, int type, int protocol, void* opaque) {
    ++static_cast<Events*>(opaque)->sockets;
    return open_resetting_socket(domain, type, protocol);
  }

  static void on_error(rd_kafka_t*, int code, const char* reason, void* opaque) {
    auto& self = *static_cast<Events*>(opaque);
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED) {
      self.login_refused = !self.token || !self.token->failure();
      if (self.token) self.token->discard();
    }
    if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) self.disconnected = true;
    else self.last_reason = reason;
  }

  static void on_delivery(rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
    if (const auto& delivered = static_cast<Events*>(opaque)->callbacks.delivered) delivered(*message);
  }

  static void on_rebalance(rd_kafka_t* handle, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* partitions,
                           void* opaque) {
    const auto& rebalanced = static_cast<Events*>(opaque)->callbacks.rebalanced;
    if (rebalanced) rebalanced(event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS ? partitions : nullptr);
    else rd_kafka_assign(handle, nullptr);
  }
};

Client::Client(Address address) : address_(std::move(address)), events_(std::make_unique<Events>()) {}

// rd_kafka_destroy() has no timeout and cannot be cancelled: it waits for a frozen coordinator or a name lookup. It
// therefore runs on a thread that owns all it needs, and is left to finish in the background if it takes too long.
Client::~Client() {
  if (!handle_) return;
  const bool in_group = events_->callbacks.rebalanced != nullptr;
  if (events_->callbacks.delivered)
    rd_kafka_purge(handle_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT | RD_KAFKA_PURGE_F_NON_BLOCKING);
  events_->callbacks = {};
  topics_.clear();
  std::packaged_task<void()> close([handle = handle_, in_group, events = std::move(events_)] {
    if (in_group) rd_kafka_consumer_close(handle);
    rd_kafka_destroy(handle);
  });
  const auto closed = close.get_future();
  const auto shared = std::make_shared<std::packaged_task<void()>>(std::move(close));
  try {
    std::thread closer([shared] { (*shared)(); });
    if (closed.wait_for(kCloseTimeout) == std::future_status::ready) closer.join();
    else closer.detach();
  } catch (const std::system_error&) {
    (*shared)();  // the system allows no more threads
  }
}

Result<std::string> Client::probe(const Address& address, rd_kafka_type_t type) {
  Client client(address);
  FLEXI_TRY(client.open(type, {}));
  const auto deadline = Clock::now() + kProbeTimeout;
  auto found = client.partition_count(Clock::now() + kTopicCreation);
  // Waiting longer does not help with a certificate.
  if (!found && found.error().kind == core::ErrorKind::unavailable &&
      !client.events_->last_reason.contains("certificate"))
    found = client.partition_count(deadline);
  FLEXI_TRY(const auto count, std::move(found));
  return std::to_string(count) + (count == 1 ? " partition" : " partitions");
}

Result<void> Client::open(rd_kafka_type_t type, Callbacks callbacks) {
  FLEXI_TRY(auto conf, address_.configuration());
  rd_kafka_conf_set_opaque(conf.get(), events_.get());
  // Failures also reach on_error.
  rd_kafka_conf_set_log_cb(conf.get(), [](const rd_kafka_t*, int, const char*, const char*) {});
  rd_kafka_conf_set_error_cb(conf.get(), Events::on_error);
  if (type == RD_KAFKA_PRODUCER) rd_kafka_conf_set_socket_cb(conf.get(), Events::on_socket);
  if (callbacks.delivered) rd_kafka_conf_set_dr_msg_cb(conf.get(), Events::on_delivery);
  if (callbacks.rebalanced) rd_kafka_conf_set_rebalance_cb(conf.get(), Events::on_rebalance);
  events_->callbacks = std::move(callbacks);
  events_->token = address_.token;
  if (address_.token) {
    rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf.get(), Events::on_token_expiry);
    rd_kafka_conf_enable_sasl_queue(conf.get(), 1);
  }

  char reason[512] = {};
  handle_ = rd_kafka_new(type, conf.get(), reason, sizeof reason);
  if (!handle_) return core::invalid_argument(address_.name + ": " + reason);
  static_cast<void>(conf.release());  // owned by the handle
  rd_kafka_poll(handle_, 0);          // produces the first OAUTHBEARER token
  if (address_.token) {
    FLEXI_TRY(address_.token->install(handle_));
    if (const Owned<rd_kafka_error_t> error{rd_kafka_sasl_background_callbacks_enable(handle_)})
      return error_of(rd_kafka_error_code(error.get()));
  }
  return address_.topics ? core::ok() : select_topic(address_);
}

Result<void> Client::select_topic(const Address& address) {
  address_.name = address.name;
  address_.topic = address.topic;
  auto& topic = topics_[address_.topic];
  if (!topic) topic.reset(rd_kafka_topic_new(handle_, address_.topic.c_str(), nullptr));
  topic_ = topic.get();
  if (!topic_) return error_of(RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION);
  return core::ok();
}

std::size_t Client::number(const char* property) const {
  char text[32] = {};
  std::size_t size = sizeof text;
  rd_kafka_conf_get(rd_kafka_conf(handle_), property, text, &size);
  return std::strtoull(text, nullptr, 10);
}

Result<std::int32_t> Client::list_topics(Clock::time_point deadline) {
  const struct rd_kafka_metadata* metadata = nullptr;
  deadline = std::max(deadline, Clock::now() + kListingTimeout);
  const auto code = rd_kafka_metadata(handle_, 1, nullptr, &metadata, milliseconds_until(deadline));
  rd_kafka_poll(handle_, metadata ? 0 : 50);
  if (!metadata) return error_of(code);
  events_->login_refused = false;
  std::map<std::string, std::int32_t> existing;
  for (const auto& topic : std::span(metadata->topics, static_cast<std::size_t>(metadata->topic_cnt)))
    if (topic.err != RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) existing[topic.topic] = topic.partition_cnt;
  rd_kafka_metadata_destroy(metadata);
  if (const auto selected = address_.topics->select(existing); !selected)
    return core::not_found(address_.name + ": " + selected.error().message);
  return address_.topics->slot_count();
}

Result<std::int32_t> Client::partition_count(Clock::time_point deadline) {
  if (address_.topics) return list_topics(deadline);
  // A broker that creates topics automatically reports them as missing at first.
  const auto creation_deadline = std::min(deadline, Clock::now() + kTopicCreation);
  for (;;) {
    const struct rd_kafka_metadata* metadata = nullptr;
    auto code = rd_kafka_metadata(handle_, 0, topic(), &metadata, static_cast<int>(kMetadataTimeout.count()));
    std::int32_t count = 0;
    if (metadata) {
      if (metadata->topic_cnt == 1) {
        code = metadata->topics[0].err;
        count = metadata->topics[0].partition_cnt;
      }
      rd_kafka_metadata_destroy(metadata);
    }
    rd_kafka_poll(handle_, 0);
    if (!code && count > 0) {
      events_->login_refused = false;
      return count;
    }
    auto error = error_of(code);
    const bool missing = error.kind == core::ErrorKind::not_found;
    if (!missing && error.kind != core::ErrorKind::unavailable) return error;
    if (Clock::now() >= (missing ? creation_deadline : deadline)) {
      if (missing) error.message += suggest_topic(handle_, address_.topic);
      return error;
    }
    rd_kafka_poll(handle_, 50);
  }
}

Result<Offsets> Client::offsets_at(Offsets partitions, std::int64_t time, Clock::time_point deadline) {
  if (partitions.empty()) return partitions;
  for (auto& entry : partitions) entry.second = time;
  const auto list = list_of(partitions);
  if (auto code = rd_kafka_offsets_for_times(handle_, list.get(), milliseconds_until(deadline))) return error_of(code);
  return offsets_of(*list);
}

std::size_t Client::connection_attempts() const { return events_->sockets; }

bool Client::was_disconnected() {
  rd_kafka_poll(handle_, 0);
  return std::exchange(events_->disconnected, false);
}

std::int32_t Client::slot_of(const rd_kafka_topic_partition_t& element) const {
  return address_.topics ? address_.topics->slot_of(element.topic, element.partition) : element.partition;
}

std::int32_t Client::slot_of(const rd_kafka_message_t& message) const {
  if (!address_.topics) return message.partition;
  return address_.topics->slot_of(rd_kafka_topic_name(message.rkt), message.partition);
}

TopicPartition Client::partition_at(std::int32_t slot) const {
  return address_.topics ? address_.topics->at(slot) : TopicPartition{address_.topic, slot};
}

Owned<rd_kafka_topic_partition_list_t> Client::list_of(const Offsets& offsets) const {
  Owned<rd_kafka_topic_partition_list_t> list(rd_kafka_topic_partition_list_new(static_cast<int>(offsets.size())));
  for (const auto& [slot, offset] : offsets) {
    const auto partition = partition_at(slot);
    rd_kafka_topic_partition_list_add(list.get(), partition.topic.c_str(), partition.number)->offset = offset;
  }
  return list;
}

Result<Offsets> Client::offsets_of(const rd_kafka_topic_partition_list_t& list) const {
  Offsets offsets;
  for (const auto& element : elements_of(list)) {
    if (element.err) return error_of(element.err);
    offsets[slot_of(element)] = element.offset;
  }
  return offsets;
}

std::string Client::login_advice() const {
  const auto mechanism = address_.properties.find("sasl.mechanism");
  if (mechanism == address_.properties.end() || !mechanism->second.starts_with("SCRAM") ||
      rd_kafka_version() >= kVersionWithScramFix)
    return {};
  return std::string(": check the password; SCRAM on Kafka 4 also requires librdkafka 2.6.1 or later, and this is ") +
         rd_kafka_version_str();
}

core::Error Client::error_of(rd_kafka_resp_err_t code) const {
  const auto& name = address_.name;
  auto detail = std::string(rd_kafka_err2str(code)) + (events_->last_reason.empty() ? "" : "; " + events_->last_reason);
  switch (code) {
    case RD_KAFKA_RESP_ERR__AUTHENTICATION:
    case RD_KAFKA_RESP_ERR_SASL_AUTHENTICATION_FAILED:
      return core::permission_denied(name + " refuses the login" + login_advice(), detail);
    case RD_KAFKA_RESP_ERR_UNSUPPORTED_SASL_MECHANISM:
      return core::permission_denied(name + " does not offer this mechanism: try another `sasl`", detail);
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      return core::with_code(code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ? kTopicRefused : "",
                             core::permission_denied(
                                 name +
                                     " denies access: grant this login the topic and, for a source, its consumer group",
                                 detail));
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
      return core::not_found(name + ": there is no such topic; create it with kafka-topics.sh --create", detail);
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
      return core::with_code(kTopicRefused, core::invalid_argument(name + ": the topic name is not valid", detail));
    case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
      return core::invalid_argument(name + " does not accept a message of this size: see the topic's max.message.bytes",
                                    detail);
    case RD_KAFKA_RESP_ERR_INVALID_RECORD:
      return core::invalid_argument(name + " refuses the message: a compacted topic requires a key", detail);
    case RD_KAFKA_RESP_ERR_INVALID_TIMESTAMP:
      return core::unavailable(name + " refuses the current time as a timestamp: check the clocks", detail);
    default:
      if (const auto failure = address_.token ? address_.token->failure() : std::nullopt) return *failure;
      return events_->login_refused ? error_of(RD_KAFKA_RESP_ERR__AUTHENTICATION)
                                    : core::unavailable(name + " does not answer", detail);
  }
}

}  // namespace flexi::connectors::kafka
