// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>
#include <optional>
#include <thread>

#include "connectors/driver_names.hpp"
#include "connectors/nats/message.hpp"
#include "connectors/nats/nats.hpp"
#include "connectors/nats/taken_ids.hpp"
#include "drivers/nats/connection.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors::nats {

using core::Result;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

namespace {

constexpr milliseconds kPause{100}, kAnswers{3'000}, kAgainFor{2'000};
/// By which the server's clock may be wrong.
constexpr std::chrono::seconds kClocks{30};

struct DestroyInbox {
  void operator()(char* inbox) const { natsInbox_Destroy(inbox); }
};

/// What a stream answers to a message.
/// Source: JSPubAckResponse of nats-server
Result<bool> duplicate_of(const natsMsg& answer, const std::string& name) {
  const std::string text(natsMsg_GetData(&answer), static_cast<std::size_t>(natsMsg_GetDataLength(&answer)));
  FLEXI_TRY(auto fields, runtime::JsonObject::parse(text));
  FLEXI_TRY(auto failure, fields.json("error"));
  if (!failure) {
    FLEXI_TRY(auto duplicate, fields.boolean("duplicate"));
    return duplicate.value_or(false);
  }
  FLEXI_TRY(auto error, runtime::JsonObject::parse(*failure));
  FLEXI_TRY(auto code, error.integer("code"));
  FLEXI_TRY(auto description, error.string("description"));
  const auto message = name + " does not store the message: " + description.value_or("");
  return code == 400 ? core::invalid_argument(message) : core::unavailable(message);  // a full stream, one without a leader
}

/// Publishes all that there is at once, and waits once for the stream's answers. Core NATS has none: there the server has read them.
class NatsDestination final : public Destination {
 public:
  explicit NatsDestination(Server server) : server_(std::move(server)) {}

  void deliver(std::span<Outgoing> messages) override {
    const auto begin = Clock::now(), until = begin + kAnswers;
    std::vector<Outgoing*> open;
    for (auto& message : messages) open.push_back(&message);
    for (bool sent = false;;) {
      auto done = exchange(open, sent, until);
      std::erase(open, nullptr);
      if (done) return;
      disconnect();
      auto error = std::move(done).error();
      if (sent) error.sent = core::Sent::maybe, certain_since_ = std::chrono::system_clock::now();
      for (auto* message : open) message->answer = error;
      // The stream knows the ids of what it took when the connection broke, so the same again keeps the order.
      const bool again = sent && !stream_.empty() && error.kind == core::ErrorKind::unavailable;
      if (!again || Clock::now() > begin + kAgainFor) return;
      std::this_thread::sleep_for(kPause);
    }
  }
  Result<std::string> look() override { return Connection::look(server_); }

 private:
  /// @param open whoever is answered is null in it
  /// @param sent becomes true once the server may have one
  Result<void> exchange(std::vector<Outgoing*>& open, bool& sent, Clock::time_point until) {
    FLEXI_TRY(connect());
    FLEXI_TRY(leave_out_taken(open, until));
    const auto first = number_;
    for (auto*& message : open) {
      FLEXI_TRY(const bool taken, publish(*message));
      if (taken) sent = true;
      else message = nullptr;
    }
    FLEXI_TRY(connection_->flush(left(until)));
    if (!stream_.empty()) return wait(open, sent, first, until);
    for (auto*& message : open)
      if (message) message->answer = core::ok(), message = nullptr;
    return core::ok();
  }

  Result<void> connect() {
    if (connection_) return core::ok();
    FLEXI_TRY(auto connection, Connection::open(server_));
    FLEXI_TRY(stream_, connection.find_stream(stream_));
    char* inbox = nullptr;
    if (const auto status = natsInbox_Create(&inbox); status != NATS_OK) return connection.error_of(status);
    inbox_.reset(inbox);
    natsSubscription* answers = nullptr;
    const auto status = natsConnection_SubscribeSync(&answers, connection.client(), (std::string(inbox) + ".*").c_str());
    if (status != NATS_OK) return connection.error_of(status);
    connection_.emplace(std::move(connection));
    answers_.reset(answers);
    return core::ok();
  }

  void disconnect() {
    taken_.reset();
    answers_.reset();
    connection_.reset();
  }

  /// Those that an earlier run, or an attempt that was never answered, may have sent so long ago that the stream does not know their ids any more.
  Result<void> leave_out_taken(std::vector<Outgoing*>& open, Clock::time_point until) {
    auto oldest = certain_since_;
    for (auto* message : open) oldest = std::min(oldest, message->accepted_at);
    if (stream_.empty() || unreadable_ || oldest == certain_since_) return core::ok();
    auto read = read_taken(oldest, until);
    if (!read) {
      const auto kind = read.error().kind;
      unreadable_ = kind == core::ErrorKind::permission_denied || kind == core::ErrorKind::unimplemented;
      return unreadable_ ? core::unavailable(read.error().message) : std::move(read).error();
    }
    std::erase_if(open, [this](auto* message) {
      if (!taken_ || !taken_->contains(message->id)) return false;
      message->duplicate = true, message->answer = core::ok();
      return true;
    });
    return core::ok();
  }

  Result<void> read_taken(core::Timestamp oldest, Clock::time_point until) {
    if (!window_) {
      FLEXI_TRY(const auto info, connection_->info_of(stream_));
      window_ = std::chrono::nanoseconds(info->Config->Duplicates);
    }
    if (oldest + *window_ > std::chrono::system_clock::now() + kClocks) return core::ok();
    if (!taken_ || taken_->since() > oldest - kClocks) taken_.emplace(*connection_, stream_, server_.subject, oldest - kClocks);
    FLEXI_TRY(const bool all, taken_->read(until));
    if (all) return core::ok();
    return core::unavailable(server_.name + " is being read for what has arrived already");
  }

  /// @return false: it can't be sent, and its answer says why
  Result<bool> publish(Outgoing& message) {
    const auto reply = stream_.empty() ? std::string() : std::string(inbox_.get()) + "." + std::to_string(number_);
    ++number_;
    auto made = message_of(message, server_.subject, reply, server_.options.is_core() ? "" : server_.options.stream);
    if (made) {
      const auto status = natsConnection_PublishMsg(connection_->client(), made.value().get());
      if (status == NATS_OK) return true;
      if (status != NATS_MAX_PAYLOAD) return connection_->error_of(status);
      message.answer = connection_->error_of(status);
    } else {
      message.answer = std::move(made).error();
    }
    return false;
  }

  Result<void> wait(std::vector<Outgoing*>& open, bool& sent, std::uint64_t first, Clock::time_point until) {
    bool refused = false;
    for (auto missing = open.size() - static_cast<std::size_t>(std::count(open.begin(), open.end(), nullptr)); missing > 0; --missing) {
      natsMsg* next = nullptr;
      const auto status = natsSubscription_NextMsg(&next, answers_.get(), left(until).count());
      const Message answer(next);
      refused = refused || status == NATS_NO_RESPONDERS;
      if (status == NATS_NO_RESPONDERS) continue;
      if (status == NATS_TIMEOUT) return core::deadline_exceeded(server_.name + " has not confirmed the message in time");
      if (status != NATS_OK) return connection_->error_of(status);
      const std::string_view subject(natsMsg_GetSubject(answer.get()));
      std::uint64_t number = 0;
      std::from_chars(subject.data() + subject.rfind('.') + 1, subject.data() + subject.size(), number);
      auto*& message = open.at(number - first);
      if (auto duplicate = duplicate_of(*answer, server_.name)) message->duplicate = duplicate.value(), message->answer = core::ok();
      else message->answer = std::move(duplicate).error();
      message = nullptr;
    }
    if (!refused) return core::ok();
    sent = false;  // all others are answered
    return core::unavailable(server_.name + ": no stream takes it at the moment");
  }

  static milliseconds left(Clock::time_point until) { return std::max(std::chrono::duration_cast<milliseconds>(until - Clock::now()), milliseconds(1)); }

  const Server server_;
  std::string stream_;  ///< empty: core NATS
  std::optional<Connection> connection_;
  std::unique_ptr<char, DestroyInbox> inbox_;
  Subscription answers_;  ///< goes before its connection
  std::optional<TakenIds> taken_;
  core::Timestamp certain_since_ = std::chrono::system_clock::now();  ///< what was accepted since was sent by this run, and answered
  std::optional<std::chrono::nanoseconds> window_;                     ///< for which the stream knows ids
  bool unreadable_ = false;                                            ///< the stream shows nobody, or not us, what it took
  std::uint64_t number_ = 0;  ///< of the next message, as its answer's subject ends
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  CommonOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, Server::of(to, std::move(options), Server::Subject::one));
  return std::unique_ptr<Destination>(std::make_unique<NatsDestination>(std::move(server)));
}

}  // namespace flexi::connectors::nats
