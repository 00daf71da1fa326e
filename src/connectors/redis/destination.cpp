// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>

#include "connectors/redis/append_command.hpp"
#include "connectors/redis/redis.hpp"
#include "connectors/redis/session.hpp"
#include "core/destination_traits.hpp"
#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::redis {

using core::Result;

namespace {

constexpr std::size_t kLowestValueLimit = 1 << 20;  ///< that proto-max-bulk-len can have

struct DestinationOptions : CommonOptions {
  std::chrono::milliseconds remember{std::chrono::hours(24)};
  std::int64_t max_length = 0;

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("remember", remember, "How long message ids are kept to detect duplicates",
            {.least = std::chrono::seconds(1)});
    v.field("max_length", max_length, "Approximate number of entries that the stream keeps; 0: all", {.least = 0});
  }
};

class RedisDestination final : public core::Destination, public core::RecordDiagnosis, public core::IdleResources {
 public:
  RedisDestination(Server server, const DestinationOptions& options)
      : command_({.stream = server.stream,
                  .value_field = options.field,
                  .remember = options.remember,
                  .max_length = options.max_length}),
        session_(std::move(server)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    const auto started = Clock::now(), deadline = started + kTimeout;
    if (!session_.server().stream.empty()) return append_or_close(delivery, deadline);
    return drivers::deliver_by_target(delivery, started + kTimeout / 2,
                                      [&](const std::string& stream, const core::Delivery& part) {
                                        return append_to_target(stream, part, deadline);
                                      });
  }

  void set_fence(std::string_view, std::uint64_t token) override { command_.set_fence(token); }
  std::uint64_t skipped_records() const override { return skipped_records_; }
  Result<std::string> probe() override { return session_.probe(diagnostics()); }
  void release() override { session_.close(); }
  bool suspects_record() const override { return suspects_record_; }

  /// Whether the server or a proxy also ends the connection when the value is the argument of a script that does
  /// nothing, but not otherwise.
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing>) override {
    const auto deadline = Clock::now() + kTimeout;
    const auto takes = [&](std::string_view value) {
      return session_.open(deadline) && session_.call({"EVAL", "return 1", "0", value}, deadline);
    };
    const bool is_culprit = takes("") && !takes(record.record.value_bytes()) && Clock::now() < deadline && takes("");
    session_.close();
    return is_culprit;
  }

 private:
  Result<void> append_to_target(const std::string& stream, const core::Delivery& delivery, Clock::time_point deadline) {
    auto result = append_or_close(delivery, deadline);
    // In a Redis cluster, the previous stream may be on another node.
    if (!result && result.error().code == Session::kMoved && !delivery.records.front().finished())
      result = append_or_close(delivery, deadline);
    if (result || !reached_script_) return result;
    result.error().message += " (stream " + stream + ")";
    if (result.error().kind != core::ErrorKind::invalid_argument) return result;
    drivers::reject_unfinished(delivery.records, result.error());  // the key holds another data type
    return core::ok();
  }

  Result<void> append_or_close(const core::Delivery& delivery, Clock::time_point deadline) {
    reached_script_ = false;
    auto result = append(delivery, deadline);
    suspects_record_ = !result && reached_script_ &&
                       (result.error().sent == core::Sent::maybe || result.error().code == Session::kProtocolError);
    if (!result) session_.close();
    return result;
  }

  /// Scripts are not pipelined: one that succeeded after a failed one would break the order.
  Result<void> append(const core::Delivery& delivery, Clock::time_point deadline) {
    if (!session_.is_open()) {
      FLEXI_TRY(session_.open(deadline));
      command_.begin_pass();
    }
    const auto may_be_too_large = [](auto& outgoing) {
      return outgoing.record.value_bytes().size() > kLowestValueLimit;
    };
    if (std::ranges::any_of(delivery.records, may_be_too_large)) {
      FLEXI_TRY(read_value_limit(deadline));
    }
    reached_script_ = true;
    auto remaining = delivery.records;
    do {
      const auto sent = command_.encode(session_.output(), delivery, remaining);
      FLEXI_TRY(const auto reply, session_.read(deadline));
      skipped_records_ += drivers::tcp::parse_decimal(reply.front().text).value_or(0);
      for (auto& outgoing : sent) outgoing.stored = !outgoing.rejection;
      remaining = remaining.subspan(sent.size());
    } while (!remaining.empty() && Clock::now() + kTimeout / 2.0 < deadline);
    return core::ok();
  }

  /// The server answers a longer value by closing the connection.
  Result<void> read_value_limit(Clock::time_point deadline) {
    const auto reply = session_.call({"CONFIG", "GET", "proto-max-bulk-len"}, deadline);  // hosted servers refuse this
    if (!reply && reply.error().sent == core::Sent::maybe) return reply.error();
    const auto limit =
        reply && reply.value().size() == 3 ? drivers::tcp::parse_decimal(reply.value()[2].text) : std::nullopt;
    if (limit) command_.set_max_value_bytes(*limit);
    return core::ok();
  }

  AppendCommand command_;
  Session session_;
  bool suspects_record_ = false;
  bool reached_script_ = false;  ///< the last error, if any, was not one of connecting
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

Result<std::unique_ptr<core::Destination>> destination_for(const drivers::Endpoint& to, std::string stream) {
  DestinationOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(to, options));
  server.stream = std::move(stream);
  return std::unique_ptr<core::Destination>(std::make_unique<RedisDestination>(std::move(server), options));
}

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  return destination_for(to, to.path);
}

Result<std::unique_ptr<core::Destination>> make_templated_destination(const drivers::Endpoint& to,
                                                                      const drivers::TargetPattern&) {
  return destination_for(to, {});
}

}  // namespace flexi::connectors::redis
