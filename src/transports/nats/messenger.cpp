// SPDX-License-Identifier: Apache-2.0
#include "transports/nats/messenger.hpp"

#include <algorithm>

#include "runtime/policies/backoff.hpp"

namespace flexi::transports::nats {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kWake{100}, kFirstPause{100}, kLongestPause{2'000}, kSubscribed{1'000};
constexpr const char* kToServices = "X-Flexi-To";
/// A stream takes a message only where it has the name that this header wants; none has a dot in it. Calls carry
/// passwords, which no disk is to keep.
constexpr const char *kStreamHeader = "Nats-Expected-Stream", *kNoStream = "no.stream";

}  // namespace

/// Outlives the messenger until the library has let go of it.
struct Messenger::Ear {
  std::mutex mutex;
  Hear hear;  ///< null: nobody listens any more

  void take(natsMsg* given) {
    const Message message(given);
    const char* reply = natsMsg_GetReply(given);
    const char* header = nullptr;
    Telegram telegram{.subject = natsMsg_GetSubject(given),
                      .reply = reply ? reply : "",
                      .text =
                          std::string(natsMsg_GetData(given), static_cast<std::size_t>(natsMsg_GetDataLength(given))),
                      .to_services = natsMsgHeader_Get(given, kToServices, &header) == NATS_OK,
                      .unheard = natsMsg_IsNoResponders(given)};
    std::lock_guard lock(mutex);
    if (hear) hear(std::move(telegram));
  }
};

Messenger::Messenger(Server server, std::vector<Hearing> hearings, Hear hear, Changed changed, runtime::LogSink& log)
    : server_(std::move(server)), hearings_(std::move(hearings)), changed_(std::move(changed)), log_(log),
      ear_(std::make_shared<Ear>()) {
  ear_->hear = std::move(hear);
  thread_ = std::thread([this] { run(); });
}

void Messenger::say(Telegram telegram) {
  std::lock_guard lock(mutex_);
  if (stopping_) return;
  unsent_ += telegram.text.size();
  waiting_.push_back(std::move(telegram));
  came_.notify_one();
}

std::size_t Messenger::unsent() const {
  std::lock_guard lock(mutex_);
  return unsent_;
}

void Messenger::leave_shared() {
  std::lock_guard lock(mutex_);
  shares_ = false;
  came_.notify_one();
}

void Messenger::end() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    came_.notify_one();
  }
  if (thread_.joinable()) thread_.join();
  std::lock_guard lock(ear_->mutex);
  ear_->hear = nullptr;
}

Result<std::vector<Subscription>> Messenger::subscribe(const Connection& connection) const {
  const auto hear = [](natsConnection*, natsSubscription*, natsMsg* message, void* ear) {
    (*static_cast<std::shared_ptr<Ear>*>(ear))->take(message);
  };
  const auto let_go = [](void* ear) { delete static_cast<std::shared_ptr<Ear>*>(ear); };
  std::vector<Subscription> all;
  for (auto& hearing : hearings_) {
    auto ear = std::make_unique<std::shared_ptr<Ear>>(ear_);
    natsSubscription* made = nullptr;
    const auto status =
        hearing.shared ? natsConnection_QueueSubscribe(&made, connection.client(), hearing.subject.c_str(),
                                                       "flexiconnect", hear, ear.get())
                       : natsConnection_Subscribe(&made, connection.client(), hearing.subject.c_str(), hear, ear.get());
    if (status != NATS_OK) return connection.error_of(status);
    all.emplace_back(made);
    natsSubscription_SetOnCompleteCB(made, let_go, ear.release());
  }
  FLEXI_TRY(connection.flush(kSubscribed));
  return all;
}

void Messenger::run() {
  for (std::int64_t failures = 1;; ++failures) {
    auto connection = Connection::open(server_);
    auto subscriptions = connection ? subscribe(connection.value()) : connection.error();
    if (subscriptions) {
      failures = 1;
      most_bytes_ = static_cast<std::size_t>(natsConnection_GetMaxPayload(connection.value().client()));
      note(core::ok());
      work(connection.value(), std::move(subscriptions).value());
    } else {
      note(subscriptions.error());
    }
    const auto pause = runtime::policies::Backoff{kFirstPause, kLongestPause}.delay(failures);
    std::unique_lock lock(mutex_);
    if (stopping_) return;
    // Whoever said it is told that the connection broke, or that there is none.
    waiting_.clear();
    unsent_ = 0;
    if (came_.wait_for(lock, pause, [this] { return stopping_; })) return;
  }
}

/// Until the connection breaks, or all is said and nothing more comes.
void Messenger::work(const Connection& connection, std::vector<Subscription> subscriptions) {
  bool shares = true;
  while (!natsConnection_IsClosed(connection.client())) {
    std::vector<Telegram> batch;
    bool stopping = false, leave = false;
    {
      std::unique_lock lock(mutex_);
      came_.wait_for(lock, kWake, [&] { return stopping_ || !waiting_.empty() || shares != shares_; });
      batch.swap(waiting_);
      unsent_ = 0;
      stopping = stopping_;
      leave = shares && !shares_;
    }
    for (auto& telegram : batch)
      if (!publish(connection, telegram)) return note(core::unavailable(server_.name + ": the connection broke"));
    for (std::size_t i = 0; leave && i < hearings_.size(); ++i)
      if (hearings_[i].shared) natsSubscription_Drain(subscriptions[i].get());
    if (leave) shares = false;
    if (stopping) return (void)connection.flush(kSubscribed);
  }
  note(core::unavailable(server_.name + ": the connection broke"));
}

bool Messenger::publish(const Connection& connection, const Telegram& telegram) {
  natsMsg* made = nullptr;
  const auto& [subject, reply, text, to_services, unheard] = telegram;
  if (natsMsg_Create(&made, subject.c_str(), reply.empty() ? nullptr : reply.c_str(), text.data(),
                     static_cast<int>(text.size())) != NATS_OK)
    return true;
  const Message message(made);
  natsMsgHeader_Add(made, kStreamHeader, kNoStream);
  if (to_services) natsMsgHeader_Add(made, kToServices, "services");
  const auto status = natsConnection_PublishMsg(connection.client(), made);
  return status == NATS_OK || status == NATS_MAX_PAYLOAD;
}

void Messenger::note(const Result<void>& attempt) {
  if (!attempt && attempt.error().message != down_)
    log_.warning("a NATS server is unavailable", {{"server", server_.name}, {"because", attempt.error().message}});
  if (attempt && !down_.empty()) log_.info("a NATS server is available again", {{"server", server_.name}});
  down_ = attempt ? "" : attempt.error().message;
  changed_(attempt);
}

}  // namespace flexi::transports::nats
