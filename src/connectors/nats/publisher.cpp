// SPDX-License-Identifier: Apache-2.0
#include "connectors/nats/publisher.hpp"

#include <algorithm>
#include <utility>

#include "connectors/nats/message.hpp"
#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::nats {

using core::Result;

namespace {

constexpr std::size_t kInitialWindow = 256, kMaxWindow = 4096, kMaxWindowBytes = std::size_t{2} << 20;
constexpr std::size_t kMaxGroupRecords = 256, kMaxGroupBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxStoredHeaderBytes = 65'535;
constexpr std::size_t kStorageOverheadBytes = 34;  ///< Source: nats-server, fileStoreMsgSize
/// No more is sent once less than this remains, so that the acknowledgements arrive in time.
constexpr std::chrono::milliseconds kReplyReserve{4'000};

bool subject_matches(std::string_view filter, std::string_view subject) {
  while (filter != ">") {
    const auto wanted = filter.substr(0, filter.find('.')), token = subject.substr(0, subject.find('.'));
    if (wanted != "*" && wanted != token) return false;
    if (wanted == filter || token == subject) return wanted == filter && token == subject;
    filter.remove_prefix(wanted.size() + 1);
    subject.remove_prefix(token.size() + 1);
  }
  return true;
}

}  // namespace

Publisher::Publisher(Client& client, std::string stream, Start start)
    : client_(client), stream_(std::move(stream)), subject_suffix_("@" + client.server().subject),
      window_(start == Start::fast ? kInitialWindow : 1), attribute_replies_(start == Start::after_error) {
  if (!stream_.empty()) inbox_ = client_.open_inbox(".*");
}

Result<void> Publisher::publish(std::span<core::Outgoing> records, const StreamInfo& info, Clock::time_point deadline) {
  // The duplicate window covers the whole stream, and the same record may go to several of its subjects.
  const bool only_subject =
      stream_.empty() || (info.subjects.size() == 1 && info.subjects.front() == client_.server().subject);
  id_suffix_ = only_subject ? std::string_view() : subject_suffix_;
  stream_subjects_ = info.subjects;
  max_message_bytes_ = std::min<std::uint64_t>(client_.max_message_bytes(), info.max_message_bytes);
  free_messages_ = info.free_messages;
  free_bytes_ = info.free_bytes;
  attribute_replies_ |= info.can_fill_up();
  unsent_ = records;
  last_new_sequence_ = 0;
  sent_any_ = false;
  if (std::exchange(requires_subscriber_, false) && stream_.empty()) return publish_to_subscriber(deadline);
  return stream_.empty() ? publish_core(deadline) : publish_to_stream(deadline);
}

Result<void> Publisher::publish_core(Clock::time_point deadline) {
  const auto group = write_group({}, kMaxCoreBatch);
  auto flushed = client_.flush(deadline);
  if (!flushed && flushed.error().kind != core::ErrorKind::permission_denied) flushed.error().sent = core::Sent::maybe;
  FLEXI_TRY(flushed);
  for (auto& outgoing : group.records) outgoing.stored = !outgoing.rejection;
  return core::ok();
}

/// If a message with a reply subject has no subscriber, the server answers 503, before the next PONG.
Result<void> Publisher::publish_to_subscriber(Clock::time_point deadline) {
  const auto inbox = client_.open_inbox();
  const auto group = write_group(inbox.subject, 1);
  client_.ping();
  for (;;) {
    auto frame = client_.expect(deadline);
    if (!frame && frame.error().kind != core::ErrorKind::permission_denied) frame.error().sent = core::Sent::maybe;
    if (!frame) return frame.error();
    if (frame.value()->type == Frame::Type::pong) break;
    if (frame.value()->subject == inbox.subject && frame.value()->status().starts_with("503"))
      return client_.failure("the subject has no stream and no subscriber, so the messages wait in this copy (to "
                             "publish them anyway, add ?stream=none)");
  }
  client_.unsubscribe(inbox.subscription);
  for (auto& outgoing : group.records) outgoing.stored = !outgoing.rejection;
  return core::ok();
}

Result<void> Publisher::publish_to_stream(Clock::time_point deadline) {
  for (fill_window(); !groups_.empty();) {
    auto frame = client_.expect(deadline);
    for (; frame && frame.value(); frame = client_.next_buffered()) on_reply(*frame.value());
    if (!frame) {
      frame.error().sent = core::Sent::maybe;
      return frame.error();
    }
    if (!refusal_ && Clock::now() + kReplyReserve < deadline) fill_window();
  }
  if (refusal_) return *refusal_;
  if (unsent_.empty()) attribute_replies_ = false;
  else window_ = std::max<std::size_t>(window_ / 4, 1);  // the stream is slow
  return core::ok();
}

void Publisher::fill_window() {
  const auto group_size = attribute_replies_ ? 1 : std::min(window_, kMaxGroupRecords);
  while (!unsent_.empty() && in_flight_ + group_size <= window_ && in_flight_bytes_ < kMaxWindowBytes) {
    const auto group = write_group(inbox_.subject + "." + std::to_string(first_group_ + groups_.size()), group_size);
    if (group.sent == 0) break;
    groups_.push_back(group);
    in_flight_ += group.sent;
    in_flight_bytes_ += group.bytes;
    if (groups_.size() == 1) client_.send();  // the server works while the rest is encoded
  }
}

/// The last record of the group is one that was sent.
Publisher::Group Publisher::write_group(std::string_view reply, std::size_t max_records) {
  Group group;
  std::size_t count = 0;
  while (count < unsent_.size() && group.sent < max_records && group.bytes < kMaxGroupBytes) {
    auto& outgoing = unsent_[count++];
    if (outgoing.finished() || !encode(outgoing)) continue;
    const std::string_view subject = outgoing.target.empty() ? client_.server().subject : outgoing.target;
    const std::uint64_t bytes =
        kStorageOverheadBytes + subject.size() + headers_.size() + outgoing.record.value_bytes().size();
    // The first record is sent even to a full stream: it may be a duplicate, and otherwise the server states the
    // reason.
    if (std::exchange(sent_any_, true) && (free_messages_ == 0 || bytes >= free_bytes_)) {
      count = unsent_.size();
      break;
    }
    free_messages_ -= std::min<std::uint64_t>(free_messages_, 1);
    free_bytes_ -= std::min(free_bytes_, bytes);
    append_publish(client_.output(), subject, reply, headers_, outgoing.record.value_bytes());
    group.records = unsent_.first(count);
    group.bytes += bytes;
    ++group.sent;
  }
  unsent_ = unsent_.subspan(count);
  return group;
}

/// Fills headers_.
/// @return false: the record is rejected
bool Publisher::encode(core::Outgoing& outgoing) {
  const auto& server = client_.server();
  const auto expected_stream = stream_.empty() ? std::string_view() : server.options.stream;
  const auto too_large = [&](std::string_view what, std::uint64_t bytes, std::uint64_t limit) {
    return core::invalid_argument(server.name + ": " + std::string(what) + " " + std::to_string(bytes) +
                                  " bytes, but the limit is " + std::to_string(limit));
  };
  if (!outgoing.target.empty() && !stream_.empty()) {
    id_suffix_ = target_suffix_.assign("@").append(outgoing.target);
    if (!stream_subjects_.empty() && std::ranges::none_of(stream_subjects_, [&](auto& filter) {
          return subject_matches(filter, outgoing.target);
        })) {
      outgoing.reject(core::not_found(server.name + ": the stream " + stream_ + " does not have the subject " +
                                      std::string(outgoing.target) + ": add it, and replay the message"));
      return false;
    }
  }
  auto encoded = encode_headers(headers_, outgoing.record, {outgoing.id, id_suffix_, expected_stream});
  const auto bytes = headers_.size() + outgoing.record.value_bytes().size();
  if (!encoded) outgoing.reject(std::move(encoded).error());
  else if (bytes > max_message_bytes_) outgoing.reject(too_large("the message has", bytes, max_message_bytes_));
  else if (!stream_.empty() && headers_.size() > kMaxStoredHeaderBytes)
    outgoing.reject(too_large("the headers have", headers_.size(), kMaxStoredHeaderBytes));
  return !outgoing.rejection;
}

void Publisher::on_reply(const Frame& frame) {
  if (frame.subscription != inbox_.subscription) return;
  const auto number = drivers::tcp::parse_decimal(frame.subject.substr(frame.subject.rfind('.') + 1));
  if (!number || *number < first_group_ || *number - first_group_ >= groups_.size()) return;
  auto& group = groups_[*number - first_group_];
  if (group.acknowledged == group.sent) return;

  auto ack = parse_publish_ack(frame, client_.server().name);
  has_reordered_ |= has_gap_ && ack && !ack.value().duplicate;
  has_gap_ |= !ack && ack.error().kind != core::ErrorKind::invalid_argument;
  if (!ack && group.sent == 1 && ack.error().kind == core::ErrorKind::invalid_argument) {
    group.records.back().reject(ack.error());
  } else if (!ack) {
    group.refused = true;
    if (!refusal_) refusal_ = core::unavailable(ack.error().message);
    if (group.sent > 1) refusal_->sent = core::Sent::maybe;
  }
  if (++group.acknowledged < group.sent) return;

  in_flight_ -= group.sent;
  in_flight_bytes_ -= group.bytes;
  if (!group.refused) {
    for (auto& outgoing : group.records) outgoing.stored = !outgoing.rejection;
    if (ack && !ack.value().duplicate && !group.records.back().by_id) last_new_sequence_ = ack.value().sequence;
    window_ = std::min(window_ + group.sent, kMaxWindow);
  }
  for (; !groups_.empty() && groups_.front().acknowledged == groups_.front().sent; ++first_group_) groups_.pop_front();
}

}  // namespace flexi::connectors::nats
