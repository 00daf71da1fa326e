// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/stream_reader.hpp"

#include <algorithm>
#include <utility>

#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::nats {

using core::Result;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kPullWait{400}, kPullGrace{250}, kIdleWait{100}, kCommitWait{5}, kDrainWait{50},
    kFinalTimeout{2'000};
constexpr std::uint64_t kConcurrentPulls = 2, kFirstPullMessages = 16, kMaxPullMessages = 4096;
/// The server disconnects a client for which it buffers 64 MB.
constexpr std::uint64_t kTargetPullBytes = 2 << 20, kMaxPullBytes = 16 << 20;
constexpr std::size_t kMaxUnansweredPulls = 16;
/// During a backlog, messages are collected for up to this long, because each batch costs a commit.
constexpr milliseconds kBacklogLinger{10};

bool reads_every_message(const StreamInfo& stream, const ConsumerInfo& consumer) {
  const auto is_read = [&](const std::string& subject) { return subject_covers(consumer.filter, subject); };
  return stream.keeps_history && !stream.subjects.empty() &&
         std::all_of(stream.subjects.begin(), stream.subjects.end(), is_read);
}

}  // namespace

StreamReader::StreamReader(Client& client, core::Intake& intake, const StreamInfo& stream, ConsumerInfo consumer)
    : client_(client), intake_(intake), consumer_(std::move(consumer)), partition_(std::to_string(stream.created_ns)),
      gaps_are_losses_(reads_every_message(stream, consumer_)), decoder_(client.server().subject),
      pull_size_(kFirstPullMessages) {
  while (pulls_.size() < std::min(kConcurrentPulls, consumer_.max_waiting_pulls))
    pulls_.push_back({client_.open_inbox()});
  if (const auto saved = intake_.checkpoint(); saved.starts_with(partition_ + ":")) {
    const auto sequences = std::string_view(saved).substr(partition_.size() + 1);
    const auto colon = sequences.find(':');
    last_.consumer_sequence = drivers::tcp::parse_decimal(sequences.substr(0, colon)).value_or(0);
    last_.stream_sequence = drivers::tcp::parse_decimal(sequences.substr(colon + 1)).value_or(0);
  }
}

std::string StreamReader::checkpoint() const {
  return partition_ + ":" + std::to_string(last_.consumer_sequence) + ":" + std::to_string(last_.stream_sequence);
}

Result<void> StreamReader::run() {
  // A checkpoint also tells the next start that unacknowledged messages may be ours.
  if (intake_.checkpoint().empty() && !intake_.push(checkpoint())) return core::ok();
  while (!intake_.flush(kIdleWait) && !intake_.stopping()) {
  }
  while (!intake_.stopping()) {
    FLEXI_TRY(step());
  }
  return finish();
}

Result<void> StreamReader::step() {
  const auto is_stalled = [this] { return added_ - acknowledged_ >= consumer_.max_ack_pending; };
  push();
  if (!pending_.empty() && (is_stalled() || intake_.capacity() == 0))
    intake_.wait_committed(pending_.front().end, kIdleWait);
  send_acks();
  send_pulls();
  FLEXI_TRY(bool received, receive(pending_.empty() && outstanding() > 0 ? kIdleWait : kCommitWait));
  for (const auto until = Clock::now() + kBacklogLinger;
       received && last_.remaining > 0 && !batch_full_ && !is_stalled() && Clock::now() < until;) {
    send_pulls();
    FLEXI_TRY(received, receive(milliseconds(1)));
  }
  if (unanswered_pulls_ > kMaxUnansweredPulls)
    return client_.failure("the consumer " + consumer_.name + " does not answer");
  return client_.keep_alive();
}

/// Takes the messages that are already on their way, so that the next start need not recover them.
Result<void> StreamReader::finish() {
  const auto until = Clock::now() + kPullWait + kPullGrace;
  for (bool received = true; received && !dropped_ && outstanding() > 0 && Clock::now() < until;) {
    FLEXI_TRY(received, receive(kDrainWait));
  }
  for (const auto& pull : pulls_) client_.unsubscribe(pull.inbox.subscription);
  client_.send();
  push();
  intake_.flush(kFinalTimeout);
  send_acks();
  return client_.flush(Clock::now() + kFinalTimeout);
}

void StreamReader::send_acks() {
  for (const auto committed = intake_.committed_count(); !pending_.empty() && pending_.front().end <= committed;
       pending_.pop_front()) {
    client_.output() += pending_.front().operations;
    acknowledged_ = pending_.front().end;
  }
}

std::uint64_t StreamReader::outstanding() const {
  std::uint64_t messages = 0;
  for (const auto& pull : pulls_) messages += pull.remaining;
  return messages;
}

void StreamReader::send_pulls() {
  const auto now = Clock::now();
  for (auto& each : pulls_) {
    if (now >= each.expires) each.remaining = 0;
    if (each.remaining > 0 || dropped_) continue;
    const auto room_within = [this](std::uint64_t limit, std::uint64_t used) {
      return limit - std::min(limit, used + outstanding());
    };
    PullRequest request{.messages =
                            std::min({pull_size_, consumer_.max_pull_messages, consumer_.max_ack_pending,
                                      room_within(intake_.capacity(), added_ - pushed_),
                                      room_within(core::Intake::kMaxUnacknowledged / 2, added_ - acknowledged_)}),
                        .wait = std::min<std::chrono::nanoseconds>(kPullWait, consumer_.max_pull_time)};
    if (request.messages == 0) continue;
    // nats-server 2.9 skips a redelivery that exceeds a pull's byte limit.
    if (added_ >= consumer_.unacknowledged)
      request.bytes = std::min(kMaxPullBytes + client_.max_message_bytes(), consumer_.max_pull_bytes);
    pull(client_, consumer_, each.inbox, request);
    each.requested = each.remaining = request.messages;
    each.expires = now + request.wait + kPullGrace;
    ++unanswered_pulls_;
  }
}

/// Handles the frames of one read, or as many as fill the batch.
/// @return whether there were any
Result<bool> StreamReader::receive(milliseconds wait) {
  FLEXI_TRY(const auto* frame, client_.next(Clock::now() + wait));
  const bool received = frame != nullptr;
  while (frame) {
    FLEXI_TRY(on_frame(*frame));
    if (batch_full_) break;
    FLEXI_TRY(frame, client_.next_buffered());
  }
  return received;
}

Result<void> StreamReader::on_frame(const Frame& frame) {
  const auto pull = std::find_if(pulls_.begin(), pulls_.end(), [&](const Pull& each) {
    return each.inbox.subscription == frame.subscription;
  });
  if (pull == pulls_.end() || dropped_) return core::ok();
  unanswered_pulls_ = 0;
  const auto delivery = DeliveryInfo::parse(frame.reply);
  if (!delivery) return on_status(*pull, frame.status());
  if (pull->remaining > 0) --pull->remaining;
  add(frame, *delivery);
  return core::ok();
}

Result<void> StreamReader::on_status(Pull& pull, std::string_view status) {
  // Other members fill the queue; retried when the pull expires.
  if (status.starts_with("409 Exceeded MaxWaiting")) return core::ok();
  if (status.starts_with("409 Batch Completed")) return core::ok();  // its last message has already ended the pull
  const bool can_fit = pull.remaining < pull.requested || consumer_.max_pull_bytes > client_.max_message_bytes();
  const bool ended = status.starts_with("404") || status.starts_with("408") ||
                     (status.starts_with("409 Message Size Exceeds MaxBytes") && can_fit);
  if (!ended)
    return client_.failure("the consumer " + consumer_.name +
                           (status == "503" ? " is not available" : " answered " + std::string(status)));
  // A pull also expires while the consumer waits for acknowledgements.
  const bool found_nothing = !status.starts_with("409") && pull.remaining == pull.requested && added_ == acknowledged_;
  empty_pulls_ = found_nothing ? empty_pulls_ + 1 : 0;
  // Other members may have taken the rest.
  if (empty_pulls_ > (last_.remaining == 0 ? 0 : 2 * kConcurrentPulls)) intake_.report_caught_up();
  pull.remaining = 0;
  return core::ok();
}

void StreamReader::add(const Frame& frame, const DeliveryInfo& delivery) {
  const bool consecutive = delivery.deliveries == 1 && last_.stream_sequence != 0 &&
                           delivery.consumer_sequence == last_.consumer_sequence + 1;
  if (gaps_are_losses_ && consecutive && delivery.stream_sequence > last_.stream_sequence)
    lost_ += delivery.stream_sequence - last_.stream_sequence - 1;
  last_ = delivery;
  if (delivery.deliveries > 1) last_.stream_sequence = 0;

  core::Origin origin{.partition = partition_, .sequence = delivery.stream_sequence, .topic = frame.subject};
  if (intake_.needs_dedup_keys())
    origin.dedup_key = dedup_key_.assign(partition_).append(":").append(std::to_string(origin.sequence));
  batch_full_ = !intake_.add(decoder_.decode(frame), origin);
  append_publish(open_acks_, frame.reply, {}, {}, {});
  open_bytes_ += frame.reply.size() + frame.headers.size() + frame.payload.size();
  ++added_;
}

void StreamReader::push() {
  if (added_ == pushed_) return;
  if (lost_ > 0)
    intake_.report_lost(std::exchange(lost_, 0), "the stream removed the messages before they were delivered");
  pull_size_ = std::clamp<std::uint64_t>(kTargetPullBytes * (added_ - pushed_) / std::exchange(open_bytes_, 0), 1,
                                         kMaxPullMessages);
  pushed_ = added_;
  batch_full_ = false;
  dropped_ = !intake_.push(checkpoint());
  intake_.report_lag(last_.remaining);
  if (!dropped_) pending_.push_back({std::exchange(open_acks_, {}), added_});
}

}  // namespace flexi::connectors::nats
