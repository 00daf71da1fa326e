// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cctype>
#include <mutex>
#include <utility>

#include "connectors/nats/nats.hpp"
#include "connectors/nats/redelivery.hpp"
#include "connectors/nats/stream_reader.hpp"
#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "runtime/text/murmur.hpp"

namespace flexi::connectors::nats {

using core::Result;

namespace {

constexpr std::chrono::milliseconds kSetupTimeout{5'000}, kStopCheckInterval{250};

struct SourceOptions : drivers::nats::CommonOptions {
  std::string group, begin = "earliest";
  bool peek = false;  ///< Endpoint::peek

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("group", group,
            "The durable consumer, or the queue group of core NATS, whose members share the messages; empty: one per "
            "action");
    v.field("begin", begin, "Where a new consumer starts", {.one_of = "earliest, latest"});
  }
};

/// Servers store this name, so it must never change.
std::string default_group(const std::string& reader, std::string_view subject) {
  auto name = reader + "-";
  for (unsigned char c : subject) {
    if (c == '*') name += "any";
    else if (c == '>') name += "all";
    else name += std::isalnum(c) || c == '-' ? static_cast<char>(c) : '_';
  }
  return name;
}

class NatsSource final : public core::Source, public drivers::QueueReader {
 public:
  NatsSource(Server server, SourceOptions options, Ownership ownership)
      : server_(std::move(server)), options_(std::move(options)), ownership_(ownership) {}

  Result<void> run(core::Intake& intake) override {
    auto result = read(intake);
    return intake.stopping() ? core::ok() : result;
  }

  bool redelivers() const override { return true; }

  Result<bool> can_start_later() override {
    const auto deadline = Clock::now() + core::Destination::kTimeout;
    Client client(server_);
    FLEXI_TRY(client.connect(deadline));
    JetStreamApi api(client, deadline);
    FLEXI_TRY(const auto name, api.find_stream({}));
    if (name.empty()) return false;
    FLEXI_TRY(const auto stream, api.stream_info(name));
    return (options_.begin != "latest" && !stream.needs_interest) ||
           api.consumer_info(name, options_.group).has_value();
  }

  Result<std::string> probe() override {
    return probe_subject(server_,
                         [this](JetStreamApi& api, const std::string& name, const StreamInfo& stream) -> Result<void> {
                           FLEXI_TRY(options_.peek ? check_history(stream) : core::ok());
                           if (options_.peek || ownership_ == Ownership::own) return core::ok();
                           const auto consumer = api.consumer_info(name, options_.group);
                           return consumer ? check_consumer(stream, consumer.value()) : core::ok();
                         });
  }

 private:
  /// A consumer that someone else has created may have settings that lose messages.
  Result<void> check_consumer(const StreamInfo& stream, const ConsumerInfo& consumer) const {
    const auto it = "the consumer " + consumer.name;
    const auto refuse = [&](const std::string& why) {
      return core::invalid_argument(server_.name + ": " + it + " " + why + " (choose another group)");
    };
    if (!consumer.filter.empty() && consumer.filter != server_.subject)
      return refuse("reads the subject " + consumer.filter);
    if (!consumer.has_bodies) return refuse("has headers_only, and would deliver empty messages");
    if (!consumer.expects_acks) return refuse("has the ack_policy none, so a crash would lose messages");
    if (consumer.max_deliveries == 1) return refuse("has max_deliver 1, so a crash would lose messages");
    if (consumer.max_deliveries != kUnlimited)
      diagnostics().report("nats-consumer-unsafe"_code,
                           it + " has max_deliver " + std::to_string(consumer.max_deliveries) +
                               ": a message is lost if that many deliveries of it are interrupted");
    const auto is_ours = [this](const std::string& subject) { return subject_covers(server_.subject, subject); };
    if (consumer.filter.empty() && !std::ranges::all_of(stream.subjects, is_ours))
      diagnostics().report("nats-consumer-unsafe"_code,
                           it + " has no filter_subject, and may deliver other subjects too");
    return core::ok();
  }

  Result<void> check_history(const StreamInfo& stream) const {
    if (stream.ignores_consumers) return core::ok();
    return core::invalid_argument(
        server_.name + ": its stream removes messages once they are consumed, so it cannot be peeked or read again");
  }

  Result<void> read(core::Intake& intake) {
    Client client(server_);
    FLEXI_TRY(client.connect(Clock::now() + kSetupTimeout, [&intake] { return intake.stopping(); }));
    JetStreamApi api(client, Clock::now() + kSetupTimeout);
    FLEXI_TRY(stream_, api.find_stream(stream_));
    if (stream_.empty()) return read_core(client, intake);
    if (options_.peek) return peek(client, api, intake);

    FLEXI_TRY(const auto stream, api.stream_info(stream_));
    // All of a stream that was created after the checkpoint is new.
    const auto checkpoint = intake.checkpoint();
    const bool recreated = !checkpoint.empty() && !checkpoint.starts_with(std::to_string(stream.created_ns) + ":");
    FLEXI_TRY(auto consumer, open_consumer(api, options_.begin == "latest" && !recreated ? "new" : "all"));
    FLEXI_TRY(check_consumer(stream, consumer));
    intake.report_connected();
    if (ownership_ == Ownership::own || !intake.checkpoint().empty()) {
      FLEXI_TRY(await_redelivery(client, intake, stream, consumer, ownership_));
    }
    return StreamReader(client, intake, stream, std::move(consumer)).run();
  }

  /// "a.b" and "a_b" have the same default name, so whichever comes second appends a hash of its subject.
  Result<ConsumerInfo> open_consumer(JetStreamApi& api, std::string_view deliver_policy) const {
    static std::mutex creating;  // creating a consumer that has just appeared would change its subject
    std::lock_guard lock(creating);
    auto consumer = api.open_consumer(stream_, options_.group, deliver_policy);
    if (!consumer || ownership_ != Ownership::own || consumer.value().filter.empty() ||
        consumer.value().filter == server_.subject)
      return consumer;
    return api.open_consumer(stream_, options_.group + "-" + std::to_string(runtime::murmur64(server_.subject)),
                             deliver_policy);
  }

  /// Reads through a temporary consumer. Streams that remove what their consumers have read are refused.
  Result<void> peek(Client& client, JetStreamApi& api, core::Intake& intake) const {
    FLEXI_TRY(const auto stream, api.stream_info(stream_));
    FLEXI_TRY(check_history(stream));
    FLEXI_TRY(auto consumer, api.create_viewer(stream_, options_.begin == "latest" ? "new" : "all"));
    intake.report_connected();
    return StreamReader(client, intake, stream, std::move(consumer)).run();
  }

  /// Core NATS has no acknowledgements. While push() blocks, the server buffers up to its limits and then disconnects.
  Result<void> read_core(Client& client, core::Intake& intake) const {
    MessageDecoder decoder(server_.subject);
    const auto subscription = client.subscribe(server_.subject, options_.group);
    client.ping();
    for (bool subscribed = false; !intake.stopping();) {
      auto next = client.next(Clock::now() + kStopCheckInterval);
      for (; next && next.value(); next = client.next({})) {
        const auto& frame = *next.value();
        if (!std::exchange(subscribed, true)) intake.report_connected();
        if (frame.subscription == subscription && !intake.add(decoder.decode(frame), {.topic = frame.subject})) break;
      }
      const auto alive = next ? client.keep_alive() : next.error();
      if (subscribed && next && !next.value()) intake.report_caught_up();
      if (!intake.push() || alive) continue;
      if (subscribed)
        intake.report_lost(
            0, "the connection failed, and core NATS does not keep messages for disconnected or slow subscribers");
      return alive;
    }
    return core::ok();
  }

  const Server server_;
  const SourceOptions options_;
  const Ownership ownership_;
  std::string stream_;  ///< empty: core NATS
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  SourceOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, Server::of(from, options, Server::Subject::pattern));
  if (!drivers::nats::is_valid_name(options.group))
    return from.wrong("option group must be a name without dots, spaces, slashes and wildcards");
  const auto ownership = options.group.empty() ? Ownership::own : Ownership::shared;
  if (options.group.empty()) options.group = default_group(from.reader, from.path);
  if (from.peek) {
    options.peek = true;
    options.group.clear();
  }
  return std::unique_ptr<core::Source>(std::make_unique<NatsSource>(std::move(server), std::move(options), ownership));
}

}  // namespace flexi::connectors::nats
