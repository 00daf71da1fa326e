// SPDX-License-Identifier: Apache-2.0
// The embedded logger commits a whole batch; any other gets concurrent calls. It stores each id once, so a batch can
// simply be sent again. Checkpoint: the time, in Unix microseconds, that the last entry without one of its own was
// given.
#include "apps/flows/adapters/log_destination.hpp"

#include <algorithm>
#include <charconv>
#include <condition_variable>

#include "core/diagnostics.hpp"
#include "core/timestamp.hpp"
#include "formats/logs/log_line.hpp"
#include "formats/logs/log_text.hpp"
#include "runtime/text/json.hpp"

namespace flexi::apps {

using core::Result;

namespace {

struct LogOptions {
  std::string name{};
  bool parse = true;

  void describe(runtime::OptionVisitor& v) {
    v.field("name", name,
            "The name of all entries; by default the service or application that a message names, or else the action");
    v.field("parse", parse,
            "Take the severity, time, trace and fields from JSON, logfmt and syslog; with no, each message is kept as "
            "text");
  }
};

using services::logger::LogCall;
using LogResults = std::vector<Result<core::Appended>>;

/// A call takes about 100 kB while it runs.
constexpr std::size_t kMaxConcurrentCalls = 256;

LogResults call_each(OwnServices& services, std::span<LogCall> calls) {
  /// It outlives a delivery that has given up.
  struct Answers {
    std::mutex mutex{};
    std::condition_variable complete{};
    LogResults results{};
    std::size_t missing = 0;
  };
  const auto answers = std::make_shared<Answers>();
  answers->results.assign(answers->missing = calls.size(), core::unavailable("the logger has not answered in time"));
  for (std::size_t i = 0; i < calls.size(); ++i)
    services.send(std::move(calls[i].request), std::move(calls[i].context),
                  [answers, i](const Result<core::Reply>& reply) {
                    std::lock_guard lock(answers->mutex);
                    if (reply)
                      answers->results[i] =
                          reply.value().duplicate ? core::Appended::duplicate : core::Appended::stored;
                    else answers->results[i] = reply.error();
                    if (--answers->missing == 0) answers->complete.notify_one();
                  });
  std::unique_lock lock(answers->mutex);
  answers->complete.wait_for(lock, core::Destination::kTimeout, [&answers] { return answers->missing == 0; });
  return answers->results;
}

class LogDestination final : public core::Destination {
 public:
  LogDestination(LogOptions options, OwnServices* services) : options_(std::move(options)), services_(services) {}

  Result<void> resume(std::string_view checkpoint) override {
    std::int64_t micros = 0;
    std::from_chars(checkpoint.begin(), checkpoint.end(), micros);
    last_time_ = core::from_unix_micros(micros);
    return core::ok();
  }

  std::string checkpoint() const override { return std::to_string(core::to_unix_micros(last_time_)); }

  Result<void> deliver(const core::Delivery& delivery) override {
    if (!services_) return core::unavailable("log: is a destination of a server's actions only");
    const bool is_batch = services_->stores_log_batches();
    const auto records =
        is_batch ? delivery.records : delivery.records.first(std::min(delivery.records.size(), kMaxConcurrentCalls));
    const auto context = core::CallContext::with_timeout(kTimeout - std::chrono::seconds(1));
    std::vector<LogCall> calls;
    calls.reserve(records.size());
    times_.clear();
    for (const auto& outgoing : records) calls.push_back(call_for(outgoing, delivery.action, context));
    check_retention(calls);
    report_unread_times();
    return settle(records, is_batch ? services_->store_logs(calls) : call_each(*services_, calls));
  }

  std::size_t max_batch_records() const override { return 2048; }
  std::uint64_t skipped_records() const override { return skipped_records_; }
  Result<std::string> probe() override { return core::unimplemented("log: is the server's own logger"); }

 private:
  LogCall call_for(const core::Outgoing& outgoing, std::string_view action, core::CallContext context) {
    times_.push_back(times_.empty() ? last_time_ : times_.back());
    auto id = core::MessageId::parse(outgoing.id);
    const auto text = outgoing.record.value_bytes();
    std::string buffer;
    auto line = options_.parse ? parser_.parse(text, outgoing.accepted_at)
                               : formats::logs::LogLine{{"", std::string(formats::logs::as_log_text(text, buffer))}};
    if (!options_.name.empty() && !line.entry.name.empty() && line.entry.name != options_.name)
      keep_as_field(line.entry);
    if (!options_.name.empty() || line.entry.name.empty())
      line.entry.name = options_.name.empty() ? action : options_.name;
    has_unread_times_ |= !line.time && line.has_unread_time;
    // Entries are listed by their times, so those of one batch must differ.
    if (!line.time) times_.back() = std::max(outgoing.accepted_at, times_.back() + std::chrono::microseconds(1));
    context.trace.trace_id = line.trace;
    context.trace.parent_id.back() = 1;  // a trace context without a parent is not carried to another process
    core::Request request{.id = id ? std::move(id).value() : core::MessageId(),  // the logger refuses an empty one
                          .action = std::string(core::actions::kLog),
                          .payload = std::move(line.entry),
                          .ack = core::Ack::stored,
                          .accepted_at = line.time.value_or(times_.back())};
    return {std::move(request), std::move(context)};
  }

  void report_unread_times() {
    if (!has_unread_times_) return;
    has_unread_times_ = false;
    diagnostics()
        .report("log-time-ignored"_code,
                "a line's time has no zone or an unknown format, so its entry has the time at which it was read",
                "add a step such as set $.time = timestamp($.time, 'UTC'), or use parse_time()");
  }

  void check_retention(std::span<const LogCall> calls) {
    if (services_->log_retention().count() == 0) return;
    const auto limit =
        std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now()) - services_->log_retention();
    if (std::ranges::any_of(calls, [limit](const LogCall& call) {
          return std::chrono::floor<std::chrono::milliseconds>(call.request.accepted_at) < limit;
        }))
      diagnostics().report("log-entries-expired"_code,
                           "it gets entries that are older than the retention, which will remove them",
                           "raise logs.retention_age or mongo.retention");
  }

  static void keep_as_field(core::LogEntry& entry) {
    const auto member = runtime::JsonWriter().field("service", entry.name).take();
    entry.fields = "{" + member + (entry.fields.size() > 2 ? "," + entry.fields.substr(1) : "}");
  }

  /// Entries after a failed one may be stored too. They are sent again, and recognised.
  Result<void> settle(std::span<core::Outgoing> records, const LogResults& answers) {
    for (std::size_t i = 0; i < records.size(); ++i) {
      const auto& answer = answers[i];
      if (answer) {
        records[i].stored = true;
        last_time_ = times_[i];
        skipped_records_ += answer.value() == core::Appended::duplicate;
        continue;
      }
      auto error = answer.error();
      if (error.kind == core::ErrorKind::invalid_argument || error.kind == core::ErrorKind::conflict) {
        records[i].reject(std::move(error));
        continue;
      }
      if (error.kind == core::ErrorKind::overloaded && i > 0) break;
      error.kind = core::ErrorKind::unavailable;
      error.sent = core::Sent::maybe;
      return error;
    }
    return core::ok();
  }

  const LogOptions options_;
  OwnServices* const services_;
  formats::logs::LogLineParser parser_;
  bool has_unread_times_ = false;  ///< in this delivery
  core::Timestamp last_time_{};  ///< as of the last stored record, so that a record gets the same time in every attempt
  std::vector<core::Timestamp> times_;  ///< as of each record of this delivery
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

const connectors::Connector kLogConnector{
    .schemes = {"log"},
    .destination = [](const drivers::Endpoint& to) { return make_log_destination(to, nullptr); },
    .summary = "Entries of the server's logger",
    .example = "log:",
    .order = "by time",
    .as_destination = {.delivery = "once, by the message's id"}};

Result<std::unique_ptr<core::Destination>> make_log_destination(const drivers::Endpoint& to, OwnServices* services) {
  LogOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!to.hosts.empty() || !to.path.empty()) return to.wrong("has no host or path: write log:, or log:?name=shop");
  if (options.name.size() > 1024) return to.wrong("option name must have at most 1024 bytes");
  return std::unique_ptr<core::Destination>(std::make_unique<LogDestination>(std::move(options), services));
}

}  // namespace flexi::apps
