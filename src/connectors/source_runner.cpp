// SPDX-License-Identifier: Apache-2.0
#include "connectors/source_runner.hpp"

#include <openssl/sha.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "runtime/text/hex.hpp"
#include "runtime/text/json.hpp"

namespace flexi::connectors {

namespace asio = boost::asio;
using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr int kOrderDigits = 16;            ///< of an id, hexadecimal: the rest is a digest of 64 bits
constexpr std::size_t kMostWaiting = 1024;  ///< while as many are being committed
constexpr milliseconds kFirstPause{100}, kLongestPause{10'000}, kSaveEvery{250};
constexpr std::chrono::seconds kPutTimeout{30}, kFirstRetry{1}, kLongestRetry{30};

/// An address as a place among the hops: printable, without a blank.
std::string hop_of(std::string_view name) {
  std::string hop = "from:";
  for (unsigned char c : name.substr(0, 200)) hop += c > 0x20 && c < 0x7f && c != '@' ? static_cast<char>(c) : '_';
  return hop;
}

/// 128 bits over all parts, each with its length.
std::string digest_of(std::initializer_list<std::string_view> parts) {
  std::string all;
  for (auto part : parts) all.append(std::to_string(part.size())).append(":").append(part);
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(all.data()), all.size(), digest);
  return runtime::to_hex(std::span(digest).first(16));
}

}  // namespace

SourceRunner::SourceRunner(Parts parts, const Process& process, unsigned shard)
    : parts_(std::move(parts)), process_(process), scope_(process.shards.executor(shard), "source", process.log),
      puts_(process.shards.executor(shard), "messages of a source", process.log), takes_(process.shards.executor(shard), "batches of a source", process.log),
      wake_(process.shards.executor(shard)), hop_(hop_of(parts_.name)), position_key_(parts_.action + " " + parts_.name),
      direct_({parts_.direct, parts_.positions, position_key_, hop_, puts_}),
      counter_(process.metrics.counter("flexi_source_messages_total", "Messages taken from sources", {{"action", parts_.action}, {"source", parts_.name}})) {}

SourceRunner::~SourceRunner() = default;

void SourceRunner::start() {
  asio::post(scope_.executor(), [this] { scope_.spawn(pump()); });
}

bool SourceRunner::give(Incoming incoming) {
  SourceMessage message{.id = {}, .payload = payload_of(incoming.content), .position = std::move(incoming.position), .at = std::chrono::system_clock::now()};
  const auto id = id_of(incoming, message.payload);
  message.id = id.empty() ? core::MessageId::generate() : core::MessageId::parse(id).value();
  message.comes_again = !id.empty();
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return stopping_ || waiting_.size() < kMostWaiting; });
  if (stopping_) return false;
  ++given_;
  waiting_.push_back(std::move(message));
  if (waiting_.size() == 1) asio::post(scope_.executor(), [this] { wake_.cancel(); });
  return true;
}

std::string SourceRunner::id_of(const Incoming& incoming, const core::Json& payload) const {
  std::string text;
  if (!parts_.id_field.empty()) {
    auto& headers = incoming.content.headers;
    const auto header = std::find_if(headers.begin(), headers.end(), [this](auto& one) { return one.first == parts_.id_field; });
    if (header != headers.end()) text = header->second;
    else if (runtime::is_json(incoming.content.bytes) && incoming.content.bytes.find('{') != std::string::npos)
      text = runtime::text_of_field(incoming.content.bytes, parts_.id_field);
    if (!text.empty()) text = digest_of({parts_.action, text});
  }
  // What stands in the message belongs to it: a place that was used before, by a source that was made anew, is no message of today's.
  if (!text.empty() || incoming.place.empty()) return text;
  text = digest_of({parts_.action, parts_.name, incoming.place, payload.text});
  if (incoming.order == 0) return text;
  char order[kOrderDigits + 1];
  std::snprintf(order, sizeof order, "%0*llx", kOrderDigits, static_cast<unsigned long long>(incoming.order));
  return text.replace(0, kOrderDigits, order);
}

std::uint64_t SourceRunner::taken() const {
  std::lock_guard lock(mutex_);
  return taken_;
}

bool SourceRunner::settle(milliseconds patience) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [this] { return taken_ == given_ || over_; });
  return taken_ == given_;
}

bool SourceRunner::wait(milliseconds time) {
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, time, [this] { return stopping_; });
}

bool SourceRunner::stopping() const {
  std::lock_guard lock(mutex_);
  return stopping_;
}

std::string SourceRunner::position() const {
  std::lock_guard lock(mutex_);
  return position_;
}

void SourceRunner::connected() {
  std::lock_guard lock(mutex_);
  if (!failure_.empty()) process_.log.info("a source can be read again", {{"source", parts_.name}, {"action", parts_.action}});
  failure_.clear();
}

SourceRunner::Status SourceRunner::status() const {
  std::lock_guard lock(mutex_);
  return {taken_before_ + taken_, ended_, failure_};
}

void SourceRunner::read() {
  std::chrono::seconds retry = kFirstRetry;
  while (!stopping()) {
    Result<void> result = core::ok();
    try {
      result = parts_.source->run(*this);
    } catch (const std::exception& e) {
      result = core::internal("internal error", e.what());
    }
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return taken_ == given_ || stopping_; });
    taken_before_ += std::exchange(taken_, 0), given_ = 0;
    if (result) {
      ended_ = !stopping_;
      break;
    }
    if (stopping_) break;
    if (failure_.empty()) retry = kFirstRetry;  // it could be read in between
    const auto level = failure_ == result.error().message ? runtime::LogLevel::debug : runtime::LogLevel::warning;
    failure_ = result.error().message;
    process_.log.write(level, "a source can't be read",
                       {{"source", parts_.name},
                        {"action", parts_.action},
                        {"because", failure_},
                        {"detail", result.error().detail},
                        {"again_in_seconds", retry.count()}});
    lock.unlock();
    wait(retry);
    retry = std::min(retry * 2, kLongestRetry);
  }
  std::lock_guard lock(mutex_);
  reading_ = false;
  asio::post(scope_.executor(), [this] { wake_.cancel(); });
}

core::awaitable<void> SourceRunner::pause(milliseconds time) {
  wake_.expires_after(time);
  boost::system::error_code ignored;
  co_await wake_.async_wait(asio::redirect_error(asio::use_awaitable, ignored));
}

core::awaitable<void> SourceRunner::load_position() {
  while (!stopping()) {
    auto position = co_await parts_.positions.load(position_key_, core::CallContext::with_timeout(kPutTimeout));
    const auto direct = co_await direct_.load();
    if (position && direct) {
      std::lock_guard lock(mutex_);
      position_ = saved_ = std::move(position).value();
      co_return;
    }
    process_.log.warning("a source waits for its position", {{"source", parts_.name}, {"because", (position ? direct.error() : position.error()).message}});
    co_await pause(kLongestPause);
  }
}

/// What it names is on disk already: kept late, some messages are given again, and known by their ids.
core::awaitable<void> SourceRunner::save_position() {
  auto now = position();
  if (now == saved_) co_return;
  saved_at_ = std::chrono::steady_clock::now();
  auto saved = co_await parts_.positions.save(position_key_, now, core::CallContext::with_timeout(kPutTimeout));
  if (saved) saved_ = std::move(now);
}

core::awaitable<void> SourceRunner::pump() {
  co_await load_position();
  {
    std::lock_guard lock(mutex_);
    reading_ = !stopping_;
    if (reading_) thread_ = std::thread([this] { read(); });
  }
  SourceBatch delivered;  // their destination has them, and the queue does not know yet
  while (!out_of_time_) {
    SourceBatch batch;
    bool reading;
    {
      std::lock_guard lock(mutex_);
      batch.messages.swap(waiting_);
      reading = reading_;
      changed_.notify_all();
    }
    // The short write before the long one: while the last are noted, these are on their way.
    co_await direct_.prepare(batch);
    if (!delivered.messages.empty()) takes_.spawn(take(std::exchange(delivered, {})));
    if (batch.messages.empty()) {
      co_await takes_.join();
      co_await save_position();
      if (!reading || out_of_time_) break;
      std::unique_lock lock(mutex_);
      if (!waiting_.empty() || !reading_) continue;
      // Whoever changes that posts the wake-up behind us.
      lock.unlock();
      co_await pause(std::chrono::hours(24));
      continue;
    }
    const bool all = co_await direct_.deliver(batch);
    co_await takes_.join();
    if (out_of_time_) break;  // those before these are not taken
    if (all) delivered = std::move(batch);
    else co_await take(std::move(batch));  // what goes into the queue must be there before the next are on their way
    if (std::chrono::steady_clock::now() - saved_at_ > kSaveEvery) co_await save_position();
  }
  co_await save_position();
  co_await direct_.end();
}

/// Until it is on the disk where each of them is. One that can't be holds up those behind it.
core::awaitable<void> SourceRunner::take(SourceBatch batch) {
  co_await direct_.note(batch);
  co_await put_all(batch.messages);
  const auto refused = std::find_if(batch.messages.begin(), batch.messages.end(), [](auto& message) { return !message.taken; });
  const auto count = static_cast<std::uint64_t>(refused - batch.messages.begin());
  counter_.add(static_cast<double>(count));
  out_of_time_ = refused != batch.messages.end();
  if (!out_of_time_) direct_.close(batch);
  std::lock_guard lock(mutex_);
  taken_ += count;
  for (auto it = batch.messages.begin(); it != refused; ++it)
    if (!it->position.empty()) position_ = std::move(it->position);
  changed_.notify_all();
}

/// Until the queue has them all, or there is no more time.
core::awaitable<void> SourceRunner::put_all(std::vector<SourceMessage>& messages) {
  for (milliseconds longer = kFirstPause;; longer = std::min(longer * 2, kLongestPause)) {
    refusal_.reset();
    for (auto& message : messages)
      if (!message.taken) puts_.spawn(put(message));
    co_await puts_.join();
    if (!refusal_ || hurried_) co_return;
    const auto level = longer == kFirstPause ? runtime::LogLevel::warning : runtime::LogLevel::debug;
    process_.log.write(level, "a source waits for the queue", {{"source", parts_.name}, {"because", refusal_->message}, {"detail", refusal_->detail}});
    co_await pause(longer);
  }
}

core::awaitable<void> SourceRunner::put(SourceMessage& message) {
  core::Request request;
  request.id = message.id;
  request.action = parts_.action;
  request.payload = message.payload;
  request.via = core::Via::amqp;
  request.ack = core::Ack::accepted;
  request.accepted_at = message.at;
  auto context = core::CallContext::with_timeout(kPutTimeout);
  context.trace = core::TraceContext::begin();
  context.add_hop(hop_);
  auto reply = co_await parts_.queue.handle(std::move(request), std::move(context));
  // A conflict is with itself: it became a dead letter, and an operator has it.
  message.taken = reply || reply.error().kind == core::ErrorKind::conflict;
  if (!message.taken) refusal_ = std::move(reply).error();
}

core::awaitable<void> SourceRunner::end(core::StopOptions options) {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    changed_.notify_all();
  }
  wake_.cancel();
  asio::steady_timer grace(scope_.executor(), options.grace);
  grace.async_wait([this](boost::system::error_code ended) {
    if (ended) return;
    hurried_ = true;
    direct_.hurry();
    wake_.cancel();
    puts_.cancel();
  });
  co_await scope_.join();
  grace.cancel();
  {
    std::lock_guard lock(mutex_);
    over_ = true;
    changed_.notify_all();
  }
  if (thread_.joinable()) thread_.join();
  co_await asio::post(scope_.executor(), asio::use_awaitable);  // behind what the thread has posted
}

core::awaitable<void> SourceRunner::stop(core::StopOptions options) { co_await asio::co_spawn(scope_.executor(), end(options), asio::use_awaitable); }

}  // namespace flexi::connectors
