// SPDX-License-Identifier: Apache-2.0
#include "pipeline/delivery/destination_client.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>
#include <thread>
#include <unordered_set>
#include <vector>

#include "drivers/wire/cell_hop.hpp"
#include "drivers/wire/content.hpp"
#include "pipeline/delivery/batch_size.hpp"
#include "runtime/async/completion.hpp"

namespace flexi::pipeline {

namespace {

class DestinationClient final : public core::Client {
 public:
  DestinationClient(std::unique_ptr<core::Destination> destination, std::string action, std::string name,
                    runtime::LogSink& log, DestinationClientOptions options)
      : destination_(std::move(destination)), action_(std::move(action)), name_(std::move(name)), log_(log),
        options_(options) {}
  ~DestinationClient() override { join(); }

  core::awaitable<core::Result<core::Reply>> handle(core::Request request, core::CallContext context) override {
    const auto* payload = request.payload.get_if<core::Json>();
    if (!payload) co_return core::invalid_argument("only custom actions have destinations");
    FLEXI_CO_TRY(auto content, drivers::wire::content_of(*payload));
    request.payload = core::Json{};
    auto id = id_of(request);
    Call call{.id = std::move(id),
              .request = std::move(request),
              .content = std::move(content),
              .hops = std::move(context.hops)};
    call.cells = drivers::wire::CellHop::take_from(call.hops);
    auto start = [this, &call](std::shared_ptr<runtime::Completion<core::Reply>> completion) {
      call.completion = std::move(completion);
      enqueue(std::move(call));
    };
    co_return co_await runtime::wait_for_completion<core::Reply>(std::move(start),
                                                                 runtime::cancelled_error(core::Sent::maybe));
  }

  core::awaitable<void> stop(core::StopOptions) override {
    join();
    co_return;
  }

 private:
  using SteadyClock = std::chrono::steady_clock;
  static constexpr std::chrono::milliseconds kRetryPause{100}, kShortOutage{2000};
  static constexpr std::size_t kMaxCallsWhileStuck = 16, kMaxDeliveryBytes = 8 << 20;

  struct Call {
    std::string id;
    core::Request request;  ///< without its payload
    drivers::wire::Content content;
    std::string hops;
    drivers::wire::CellHop cells{};
    std::string header_buffer{};
    std::shared_ptr<runtime::Completion<core::Reply>> completion{};
  };
  using Calls = std::list<Call>;

  /// A caller's key is unique within its action only, so it gets the action as a prefix if that fits.
  std::string id_of(const core::Request& request) const {
    if (!request.id_from_caller) return request.id.str();
    const auto scoped = core::MessageId::parse(action_ + "." + request.id.str());
    return scoped ? scoped.value().str() : request.id.str();
  }

  void enqueue(Call call) {
    std::lock_guard lock(mutex_);
    if (stopping_) return call.completion->complete(core::unavailable("the process is stopping"));
    if (in_delivery_ > 0 && in_delivery_ + ready_.size() >= kMaxCallsWhileStuck &&
        SteadyClock::now() - busy_since_ > options_.stuck_after) {
      auto error = core::unavailable(name_ + " has not answered for a while");
      error.retry_after = std::chrono::seconds(1);
      return call.completion->complete(std::move(error));
    }
    // The post runs after the calls that were started together with this one, so the thread receives all of them or
    // none.
    if (arriving_.empty()) boost::asio::post(call.completion->executor(), [this] { release_arrivals(); });
    arriving_.push_back(std::move(call));
  }

  void release_arrivals() {
    std::lock_guard lock(mutex_);
    if (stopping_) return fail_all(arriving_, core::unavailable("the process is stopping"));
    ready_.splice(ready_.end(), arriving_);
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    changed_.notify_one();
  }

  /// @return none if the client is stopping
  Calls take_ready() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || !ready_.empty(); });
    return std::exchange(ready_, {});
  }

  void run() {
    for (auto calls = take_ready(); !calls.empty(); calls = take_ready()) {
      const auto until = SteadyClock::now() + kShortOutage;
      while (!calls.empty()) {
        const auto delivered = deliver_some(calls);
        if (!delivered && core::is_untaken(delivered.error()) && pause_before_retry(until)) continue;
        log_change(delivered);
        if (!delivered) fail_all(calls, delivered.error());
      }
    }
    destination_.reset();
  }

  bool pause_before_retry(SteadyClock::time_point until) {
    if (!options_.wait_for_outages || down_because_ || SteadyClock::now() + kRetryPause > until) return false;
    std::unique_lock lock(mutex_);
    return !changed_.wait_for(lock, kRetryPause, [this] { return stopping_; });
  }

  /// Delivers one batch from the front, and answers and removes the calls that it finished.
  core::Result<void> deliver_some(Calls& calls) {
    auto records = batch_of(calls);
    set_in_delivery(calls.size());
    const auto started = SteadyClock::now();
    auto result = call_destination({.records = records, .action = action_, .label = calls.front().request.action});
    std::size_t bytes = 0;
    for (const auto& outgoing : records) bytes += outgoing.record.value_bytes().size();
    size_.report(bytes, SteadyClock::now() - started, result);
    set_in_delivery(0);
    if (result && std::none_of(records.begin(), records.end(), [](auto& record) { return record.finished(); }))
      return core::unavailable(name_ + " accepted no message");
    auto call = calls.begin();
    for (auto& record : records) {
      if (record.finished()) call->completion->complete(reply_to(record));
      call = record.finished() ? calls.erase(call) : std::next(call);
    }
    return result;
  }

  std::vector<core::Outgoing> batch_of(Calls& calls) const {
    std::vector<core::Outgoing> records;
    std::unordered_set<std::string_view> ids;
    std::size_t bytes = 0;
    for (auto& call : calls) {
      if (records.size() >= destination_->max_batch_records() || (!records.empty() && bytes >= size_.bytes()) ||
          !ids.insert(call.id).second)
        break;
      bytes += call.content.bytes.size();
      call.header_buffer.clear();
      records.push_back({.record = drivers::wire::view_of(call.content, call.header_buffer),
                         .id = call.id,
                         .by_id = true,
                         .id_from_caller = call.request.id_from_caller,
                         .is_csv_row = call.cells.is_csv_row,
                         .accepted_at = call.request.accepted_at,
                         .message_id = call.request.id.str(),
                         .hops = call.hops,
                         .cell_format = call.cells.cell_format});
    }
    return records;
  }

  core::Result<void> call_destination(const core::Delivery& delivery) {
    try {
      core::Result<void> result = core::ok();
      if (!resumed_) result = destination_->resume({});
      resumed_ = result.has_value();
      if (resumed_) result = destination_->deliver(delivery);
      // A refused login or a missing table is not the message's fault.
      if (!result) result.error().kind = core::ErrorKind::unavailable;
      return result;
    } catch (const std::exception& e) {
      log_.error("a destination failed", {{"destination", name_}, {"detail", e.what()}});
      auto error = core::internal("internal error", e.what());
      error.sent = core::Sent::maybe;
      return error;
    }
  }

  static core::Result<core::Reply> reply_to(const core::Outgoing& record) {
    if (record.stored) return core::Reply{.message = "delivered"};
    auto error = *record.rejection;
    if (core::is_transient(error.kind) || error.kind == core::ErrorKind::internal)
      error.kind = core::ErrorKind::invalid_argument;
    return error;
  }

  static void fail_all(Calls& calls, const core::Error& error) {
    for (auto& call : std::exchange(calls, {})) call.completion->complete(error);
  }

  void set_in_delivery(std::size_t calls) {
    std::lock_guard lock(mutex_);
    in_delivery_ = calls;
    busy_since_ = SteadyClock::now();
  }

  void log_change(const core::Result<void>& result) {
    const auto reason = result ? std::nullopt : std::optional(result.error().message);
    if (reason == std::exchange(down_because_, reason)) return;
    if (reason)
      log_.warning("a destination is down",
                   {{"destination", name_}, {"because", *reason}, {"detail", result.error().detail}});
    else log_.info("a destination has recovered", {{"destination", name_}});
  }

  void join() {
    {
      std::lock_guard lock(mutex_);
      stopping_ = true;
      changed_.notify_one();
    }
    if (thread_.joinable()) thread_.join();
  }

  // Used by the thread only.
  std::unique_ptr<core::Destination> destination_;
  bool resumed_ = false;
  std::optional<std::string> down_because_;

  const std::string action_, name_;
  runtime::LogSink& log_;
  const DestinationClientOptions options_;

  std::mutex mutex_;
  std::condition_variable changed_;
  Calls arriving_, ready_;
  std::size_t in_delivery_ = 0;
  SteadyClock::time_point busy_since_{};
  bool stopping_ = false;
  BatchSize size_{kMaxDeliveryBytes};
  std::thread thread_;  ///< started by the first call
};

}  // namespace

std::unique_ptr<core::Client> make_destination_client(std::unique_ptr<core::Destination> destination,
                                                      std::string action, std::string name, runtime::LogSink& log,
                                                      DestinationClientOptions options) {
  return std::make_unique<DestinationClient>(std::move(destination), std::move(action), std::move(name), log, options);
}

}  // namespace flexi::pipeline
