// SPDX-License-Identifier: Apache-2.0
#include "connectors/destination.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>

#include "runtime/async/completion.hpp"

namespace flexi::connectors {

using core::Reply;
using core::Result;

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds kPause{100}, kLook{1000};
constexpr std::size_t kPlacesOfStuck = 16;

/// A key that a caller chose is his for one action: at a destination that knows ids, the same key of two actions must be two messages.
core::MessageId id_at_destination(const core::Request& request) {
  if (!request.id_from_caller) return request.id;
  auto scoped = core::MessageId::parse(request.action.substr(0, request.action.find('@')) + "." + request.id.str());
  return scoped ? std::move(scoped).value() : request.id;  // it has no room for more
}

class DestinationClient final : public core::Client {
 public:
  DestinationClient(std::unique_ptr<Destination> destination, std::string name, runtime::LogSink& log, DestinationPatience patience)
      : destination_(std::move(destination)), name_(std::move(name)), log_(log), patience_(patience) {}
  ~DestinationClient() override { end(); }

  core::awaitable<Result<Reply>> handle(core::Request request, core::CallContext) override {
    auto* payload = request.payload.get_if<core::Json>();
    if (!payload) co_return core::invalid_argument("only actions of a configuration's own have destinations");
    FLEXI_CO_TRY(auto content, content_of(*payload));
    if (auto free = check_free(); !free) co_return free.error();
    Waiting waiting{
        .message = {.id = id_at_destination(request), .action = std::move(request.action), .content = std::move(content), .accepted_at = request.accepted_at}};
    auto start = [this, &waiting](std::shared_ptr<runtime::Completion<Reply>> completion) {
      waiting.completion = std::move(completion);
      const auto executor = waiting.completion->executor();
      // Behind those who come in the same moment: together they are one step for the destination.
      if (add(std::move(waiting))) boost::asio::post(executor, [this] { came_.notify_one(); });
    };
    co_return co_await runtime::wait_for_completion<Reply>(std::move(start), runtime::cancelled_error(core::Sent::maybe));
  }

  core::awaitable<void> stop(core::StopOptions) override {
    end();
    co_return;
  }

 private:
  struct Waiting {
    Outgoing message;
    std::shared_ptr<runtime::Completion<Reply>> completion{};
  };

  /// @return unavailable while the destination is down, or takes nothing
  Result<void> check_free() {
    std::lock_guard lock(mutex_);
    const auto now = Clock::now();
    std::optional<core::Error> error;
    if (down_ && now < look_at_) error = *down_;
    else if (in_hand_ + waiting_.size() >= kPlacesOfStuck && in_hand_ > 0 && now - busy_since_ > patience_.stuck)
      error = core::unavailable(name_ + " has not answered for a while");
    if (!error) return core::ok();
    error->retry_after = kLook;
    return *error;
  }

  /// @return whether it is the first that waits
  bool add(Waiting waiting) {
    std::lock_guard lock(mutex_);
    if (stopping_) {
      waiting.completion->complete(core::unavailable("the process is stopping"));
      return false;
    }
    waiting_.push_back(std::move(waiting));
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });  // one that nothing is sent to has none
    return waiting_.size() == 1;
  }

  void run() {
    for (;;) {
      std::vector<Waiting> batch;
      {
        std::unique_lock lock(mutex_);
        came_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
        if (waiting_.empty()) return destination_.reset();
        batch.swap(waiting_);
        busy_since_ = Clock::now();
        in_hand_ = batch.size();
      }
      deliver(batch);
    }
  }

  void deliver(std::vector<Waiting>& batch) {
    std::vector<Outgoing> messages;
    messages.reserve(batch.size());
    for (auto& waiting : batch) messages.push_back(std::move(waiting.message));
    const auto until = Clock::now() + patience_.outage;
    try_once(messages);
    const core::Error* away = nullptr;
    while ((away = first_away(messages)) && wait_until(until)) try_again(messages);
    note(away);
    for (std::size_t i = 0; i < batch.size(); ++i) answer(*batch[i].completion, messages[i]);
  }

  /// Why a message was taken by nobody; null: all were, or may have been.
  static const core::Error* first_away(const std::vector<Outgoing>& messages) {
    const auto found = std::find_if(messages.begin(), messages.end(), is_away);
    return found == messages.end() ? nullptr : &found->answer.error();
  }

  void try_again(std::vector<Outgoing>& messages) {
    std::vector<Outgoing> left;
    std::vector<std::size_t> places;
    for (std::size_t i = 0; i < messages.size(); ++i) {
      if (!is_away(messages[i])) continue;
      places.push_back(i);
      left.push_back(std::move(messages[i]));
      left.back().answer = core::ok();
    }
    try_once(left);
    for (std::size_t i = 0; i < left.size(); ++i) messages[places[i]] = std::move(left[i]);
  }

  static bool is_refused_login(const core::Error& error) {
    return error.sent == core::Sent::no && (error.kind == core::ErrorKind::unauthenticated || error.kind == core::ErrorKind::permission_denied);
  }

  static bool is_away(const Outgoing& message) {
    return !message.answer && message.answer.error().kind == core::ErrorKind::unavailable && message.answer.error().sent == core::Sent::no;
  }

  void try_once(std::span<Outgoing> messages) {
    try {
      destination_->deliver(messages);
      // A login or a right that an operator can mend is no fault of the messages: they wait for him.
      for (auto& message : messages)
        if (!message.answer && is_refused_login(message.answer.error())) message.answer.error().kind = core::ErrorKind::unavailable;
    } catch (const std::exception& e) {
      log_.error("a destination failed", {{"destination", name_}, {"detail", e.what()}});
      auto error = core::internal("internal error", e.what());
      error.sent = core::Sent::maybe;
      for (auto& message : messages) message.answer = error;
    }
  }

  /// A pause before the next try. @return false: there is none
  bool wait_until(Clock::time_point until) {
    std::unique_lock lock(mutex_);
    if (down_ || Clock::now() + kPause > until) return false;
    return !came_.wait_for(lock, kPause, [this] { return stopping_; });
  }

  void note(const core::Error* failure) {
    std::lock_guard lock(mutex_);
    if (failure && (!down_ || down_->message != failure->message))
      log_.warning("a destination is down", {{"destination", name_}, {"because", failure->message}, {"detail", failure->detail}});
    if (!failure && down_) log_.info("a destination is back", {{"destination", name_}});
    down_ = failure ? std::optional(*failure) : std::nullopt;
    look_at_ = Clock::now() + kLook;
    in_hand_ = 0;
  }

  static void answer(runtime::Completion<Reply>& completion, Outgoing& message) {
    if (!message.answer) return completion.complete(std::move(message.answer).error());
    Reply reply;
    reply.message = "delivered";
    reply.duplicate = message.duplicate;
    completion.complete(std::move(reply));
  }

  void end() {
    {
      std::lock_guard lock(mutex_);
      stopping_ = true;
      came_.notify_one();
    }
    if (thread_.joinable()) thread_.join();
  }

  std::unique_ptr<Destination> destination_;  ///< belongs to the thread, once there is one
  const std::string name_;
  runtime::LogSink& log_;
  const DestinationPatience patience_;
  std::mutex mutex_;
  std::condition_variable came_;
  std::vector<Waiting> waiting_;
  std::size_t in_hand_ = 0;  ///< since busy_since_
  bool stopping_ = false;
  std::optional<core::Error> down_;  ///< why; none: it is not
  Clock::time_point look_at_{}, busy_since_{};
  std::thread thread_;
};

}  // namespace

std::unique_ptr<core::Client> connect(std::unique_ptr<Destination> destination, std::string name, const Process& process, DestinationPatience patience) {
  return std::make_unique<DestinationClient>(std::move(destination), std::move(name), process.log, patience);
}

}  // namespace flexi::connectors
