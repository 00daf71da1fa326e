// SPDX-License-Identifier: Apache-2.0
// Reads a stream as a member of a consumer group.
//
// Invariants
//   - An entry is acknowledged only after the intake has committed it.
//   - The checkpoint is the consumer's name. It is committed before the first read, so that a restart finds the pending
//   entries.
//   - Every connection reads this consumer's pending entries before any new one.
//
// Redis does not record when a stream was created. An idle consumer "flexiconnect-stream:RANDOM", which is deleted with
// the stream, distinguishes it from an earlier stream that had the same name and entry ids.

#include <unistd.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "connectors/redis/fields.hpp"
#include "connectors/redis/missing_stream.hpp"
#include "connectors/redis/redis.hpp"
#include "connectors/redis/session.hpp"
#include "core/diagnostics.hpp"
#include "core/message_id.hpp"
#include "core/source_lag.hpp"
#include "drivers/endpoint/first_run.hpp"
#include "drivers/tcp/decimal.hpp"

namespace flexi::connectors::redis {

using core::Result;
using drivers::tcp::parse_decimal;
using std::chrono::milliseconds;

namespace {

constexpr milliseconds kReplyTimeout{5'000}, kFinalCommitTimeout{2'000}, kIdleWait{250}, kCommitWait{10};
/// The processes of a cluster recognise what each other have committed, so claiming too early does no harm.
constexpr milliseconds kClaimAfterInCluster{5'000};
constexpr std::string_view kNewEntries = ">", kFirstId = "0-0";
constexpr std::size_t kMaxReadEntries = 4096, kTargetReadBytes = std::size_t{4} << 20, kMinReadBytes = 64 << 10,
                      kReadGrowth = 8;
constexpr unsigned kCounterBits = 20;  ///< of Origin::sequence; the others hold the time of the entry id

struct SourceOptions : CommonOptions {
  std::string group;
  static constexpr milliseconds kDefaultClaimAfter{60'000};
  milliseconds claim_after = kDefaultClaimAfter;

  void describe(runtime::OptionVisitor& v) {
    CommonOptions::describe(v);
    v.field("group", group, "The consumer group; each message goes to one of its members", {.never_empty = true});
    v.field("claim_after", claim_after,
            "Messages that another consumer has left unacknowledged for this long are claimed",
            {.least = milliseconds(100)});
  }
};

/// Creates the group if necessary, and returns the stream's identity. A reset names its group NAME-MILLISECONDS, and
/// that inherits the identity.
constexpr std::string_view kOpenGroupScript = R"(
local made = redis.pcall('XGROUP', 'CREATE', KEYS[1], ARGV[1], '0', 'MKSTREAM')
if made.err and not made.err:find('BUSYGROUP', 1, true) then return made end
local function identity_in(group)
  for _, consumer in ipairs(redis.call('XINFO', 'CONSUMERS', KEYS[1], group)) do
    if consumer[2]:sub(1, 20) == 'flexiconnect-stream:' then return consumer[2] end
  end
end
local identity = identity_in(ARGV[1])
if identity then return identity end
local function first_name(group) return group:match('^(.*)%-' .. string.rep('%d', 13) .. '$') or group end
if first_name(ARGV[1]) ~= ARGV[1] then
  for _, group in ipairs(redis.pcall('XINFO', 'GROUPS', KEYS[1])) do
    if first_name(group[2]) == first_name(ARGV[1]) then identity = identity_in(group[2]) or identity end
  end
end
redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], ARGV[1], identity or ARGV[2])
return identity or ARGV[2])";

/// Returns by how many the removed entries exceed those that the group has read, and corrects the group's counter so
/// that they are reported once. Returns nil if the server (before 7.0) or the login cannot tell.
constexpr std::string_view kCountLostScript = R"(
local function fields(list)
  local map = {}
  for i = 1, #list, 2 do map[list[i]] = list[i + 1] end
  return map
end
local stream = fields(redis.pcall('XINFO', 'STREAM', KEYS[1]))
if not stream['entries-added'] then return false end
local removed = stream['entries-added'] - stream.length
if removed == 0 then return 0 end
for _, list in ipairs(redis.pcall('XINFO', 'GROUPS', KEYS[1])) do
  local group = fields(list)
  if group.name == ARGV[1] then
    local lost = removed - (group['entries-read'] or removed)
    if lost <= 0 then return 0 end
    return not redis.pcall('XGROUP', 'SETID', KEYS[1], ARGV[1], group['last-delivered-id'], 'ENTRIESREAD', removed).err and lost
  end
end
return false)";

std::string new_consumer_name() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  return std::string(host) + ":" + core::MessageId::generate().str();
}

/// Reads one incarnation of the stream over one connection.
class GroupReader {
 public:
  /// Everything added to the intake so far must be committed.
  /// @param read_bytes the size of a reply to aim for; kept from run to run
  GroupReader(Session& session, const SourceOptions& options, std::string consumer, core::Intake& intake,
              std::size_t& read_bytes)
      : session_(session), options_(options), stream_(session.server().stream), consumer_(std::move(consumer)),
        intake_(intake), read_bytes_(read_bytes), added_(intake.committed_count()), acknowledged_(added_) {}

  /// @param resumes an earlier reader may have had the group
  /// @return not_found if the stream or the group has been deleted
  Result<void> run(bool resumes) {
    FLEXI_TRY(session_.open(deadline(), [this] { return intake_.stopping(); }));
    FLEXI_TRY(resumes ? core::ok() : report_missing_stream(session_, intake_, deadline()));
    const auto candidate = "flexiconnect-stream:" + core::MessageId::generate().str();
    FLEXI_TRY(const auto identity,
              session_.call({"EVAL", kOpenGroupScript, "1", stream_, options_.group, candidate}, deadline()));
    identity_ = identity.front().text;
    if (resumes && identity_ == candidate)
      intake_.diagnostics().report("records-repeat"_code, "the consumer group " + options_.group +
                                                              " is new or has been lost. If the stream still has "
                                                              "entries that were delivered, they are delivered again");
    intake_.report_connected();
    while (!intake_.stopping()) {
      auto stepped = step();
      // The server disconnects a client whose reply exceeds client-output-buffer-limit, without saying so.
      if (!stepped && stepped.error().sent == core::Sent::maybe && expects_large_reply_)
        read_bytes_ = std::max(read_bytes_ / 4, kMinReadBytes);
      FLEXI_TRY(stepped);
    }
    intake_.flush(kFinalCommitTimeout);
    return skip_replies(queue_acks());
  }

 private:
  /// Entries that are acknowledged together, once the intake has committed `end` records.
  struct PendingAck {
    std::string ids{};  ///< encoded words
    std::size_t count = 0;
    std::uint64_t end = 0;
  };

  static Clock::time_point deadline() { return Clock::now() + kReplyTimeout; }

  Result<void> step() {
    const auto acks = queue_acks();
    const auto count = std::min({read_size_, intake_.capacity(),
                                 core::Intake::kMaxUnacknowledged - static_cast<std::size_t>(added_ - acknowledged_)});
    const bool claim_due = read_from_ == kNewEntries && Clock::now() >= next_claim_;
    if (count > 0 && !claim_due) return read(count, acks);
    FLEXI_TRY(skip_replies(acks));
    // XAUTOCLAIM would return our own pending entries too.
    if (!pending_.empty()) intake_.wait_committed(pending_.front().end, kIdleWait);
    else if (count == 0) intake_.sleep(kCommitWait);
    else return claim(count);
    return core::ok();
  }

  /// @return the number of commands
  std::size_t queue_acks() {
    std::size_t commands = 0;
    auto& out = session_.output();
    for (const auto committed = intake_.committed_count(); !pending_.empty() && pending_.front().end <= committed;
         pending_.pop_front()) {
      ++commands;
      append_word_count(out, 3 + pending_.front().count);
      append_word(out, "XACK");
      append_word(out, stream_);
      append_word(out, options_.group);
      out += pending_.front().ids;
      acknowledged_ = pending_.front().end;
    }
    return commands;
  }

  Result<void> skip_replies(std::size_t count) {
    for (; count > 0; --count) {
      FLEXI_TRY(session_.read(deadline()));
    }
    return core::ok();
  }

  /// Nil counts as empty.
  Result<std::size_t> read_array_size() {
    FLEXI_TRY(const auto header, session_.read(deadline(), Extent::header));
    return header.front().elements;
  }

  /// XREADGROUP replies with nil or [[stream, entries]].
  Result<void> read(std::size_t count, std::size_t queued_acks) {
    if (can_count_lost_) session_.queue({"EVAL", kCountLostScript, "1", stream_, options_.group});
    const auto block = std::to_string((pending_.empty() && !intake_.is_draining() ? kIdleWait : kCommitWait).count());
    session_.queue({"XREADGROUP", "GROUP", options_.group, consumer_, "COUNT", std::to_string(count), "BLOCK", block,
                    "STREAMS", stream_, read_from_});
    FLEXI_TRY(skip_replies(queued_acks));
    if (can_count_lost_) {
      FLEXI_TRY(const auto reply, session_.read(deadline()));
      const auto lost = parse_decimal(reply.front().text);
      can_count_lost_ = lost.has_value();
      if (lost > 0U) intake_.report_lost(*lost, "the stream was trimmed before the entries were read");
    }
    FLEXI_TRY(const auto streams, read_array_size());
    std::size_t entries = 0;
    if (streams > 0) {
      FLEXI_TRY(read_array_size());
      FLEXI_TRY(skip_replies(1));
      FLEXI_TRY(entries, read_entries());
    }
    core::report_backlog(intake_, entries >= count);
    if (read_from_ == kNewEntries && entries == 0) intake_.report_caught_up();
    if (read_from_ != kNewEntries) read_from_ = entries == 0 ? kNewEntries : last_id_;
    return core::ok();
  }

  /// XAUTOCLAIM replies with [next id, entries], followed since 7.0 by the ids of deleted entries.
  Result<void> claim(std::size_t count) {
    const auto min_idle = std::to_string(options_.claim_after.count());
    session_.queue({"XAUTOCLAIM", stream_, options_.group, consumer_, min_idle, claim_from_, "COUNT",
                    std::to_string(count)});
    FLEXI_TRY(const auto parts, read_array_size());
    FLEXI_TRY(const auto next, session_.read(deadline()));
    claim_from_ = next.front().text;
    if (claim_from_ == kFirstId) next_claim_ = Clock::now() + options_.claim_after / 2;
    FLEXI_TRY(read_entries());
    return skip_replies(parts > 2 ? parts - 2 : 0);
  }

  /// Reads [[id, [name, value, …]], …] entry by entry, so that memory does not depend on the size of the reply.
  Result<std::size_t> read_entries() {
    FLEXI_TRY(const auto count, read_array_size());
    std::size_t bytes = 1, deleted = 0;
    auto until = deadline();
    for (std::size_t i = 0; i < count; ++i) {
      FLEXI_TRY(const auto entry, session_.read(until));
      if (entry.size() < 3 || dropped_) continue;  // Redis 6.2 claims a deleted entry as nil
      for (const auto& token : entry) bytes += token.text.size();
      last_id_ = entry[1].text;
      append_word(open_.ids, last_id_);
      ++open_.count;
      if (entry[2].type == Token::Type::nil) {
        ++deleted;
      } else if (!add(last_id_, entry.subspan(3))) {
        push();
        until = deadline();
      }
    }
    push();
    if (deleted > 0) intake_.report_lost(deleted, "the entries were deleted before they were acknowledged");
    expects_large_reply_ = bytes * kReadGrowth > kMinReadBytes;
    if (count > 0)
      read_size_ =
          std::clamp<std::size_t>(read_bytes_ * count / bytes, 1, std::min(read_size_ * kReadGrowth, kMaxReadEntries));
    return count;
  }

  /// @param id "1797881797883-2": milliseconds and a counter
  bool add(std::string_view id, Reply fields) {
    const auto dash = id.find('-');
    const auto time = parse_decimal(id.substr(0, dash)).value_or(0),
               counter = parse_decimal(id.substr(dash + 1)).value_or(0);
    core::Origin origin{.partition = identity_,
                        .sequence = time << kCounterBits | (counter & ((1U << kCounterBits) - 1)),
                        .topic = stream_};
    // Ids chosen by the producer can use all 128 bits. Those that do not fit the sequence select a partition.
    if (const auto high_time = time >> (64 - kCounterBits), high_counter = counter >> kCounterBits;
        high_time != 0 || high_counter != 0)
      origin.partition =
          partition_.assign(identity_)
              .append(":")
              .append(std::to_string(high_time))
              .append("-")
              .append(std::to_string(high_counter));
    if (intake_.needs_dedup_keys()) origin.dedup_key = dedup_key_.assign(identity_).append(":").append(id);
    ++added_;
    return intake_.add(record_of(fields, options_.field, record_buffer_), origin);
  }

  void push() {
    if (open_.count == 0) return;
    open_.end = added_;
    dropped_ = !intake_.push();
    if (!dropped_) pending_.push_back(std::move(open_));
    open_ = {};
  }

  Session& session_;
  const SourceOptions& options_;
  const std::string stream_, consumer_;
  core::Intake& intake_;
  std::size_t& read_bytes_;
  bool expects_large_reply_ = false;
  std::string identity_, last_id_;
  std::string read_from_{kFirstId}, claim_from_{kFirstId};
  Clock::time_point next_claim_{};
  std::size_t read_size_ = kReadGrowth;  ///< adapts to the size of the entries
  bool can_count_lost_ = true;
  bool dropped_ = false;  ///< the intake refused a batch, so it must get no later entry
  std::uint64_t added_, acknowledged_;
  PendingAck open_;
  std::deque<PendingAck> pending_;
  std::string record_buffer_, partition_, dedup_key_;
};

/// Reads a stream from its start without a consumer group.
class RedisPeek final : public core::Source, public drivers::FirstRunProbe {
 public:
  RedisPeek(Server server, std::string field) : session_(std::move(server)), field_(std::move(field)) {}

  Result<void> run(core::Intake& intake) override {
    auto result = read(intake);
    session_.close();
    return result;
  }

  bool redelivers() const override { return false; }
  Result<std::string> probe_first_run() override { return probe_existing_stream(session_.server()); }

 private:
  Result<void> read(core::Intake& intake) {
    constexpr std::size_t kMaxPeekEntries = 256;
    FLEXI_TRY(session_.open(Clock::now() + kReplyTimeout, [&intake] { return intake.stopping(); }));
    FLEXI_TRY(report_missing_stream(session_, intake, Clock::now() + kReplyTimeout));
    intake.report_connected();
    std::string last = intake.checkpoint(), buffer;
    while (!intake.stopping()) {
      const auto count = std::to_string(std::clamp<std::size_t>(intake.capacity(), 1, kMaxPeekEntries));
      session_.queue({"XRANGE", session_.server().stream, last.empty() ? "-" : "(" + last, "+", "COUNT", count});
      FLEXI_TRY(const auto header, session_.read(Clock::now() + kReplyTimeout, Extent::header));
      const auto entries = header.front().elements;
      if (entries == 0) break;
      for (std::size_t i = 0; i < entries && !intake.stopping(); ++i) {
        FLEXI_TRY(const auto entry, session_.read(Clock::now() + kReplyTimeout));
        if (entry.size() < 3) continue;
        last = entry[1].text;
        if (!intake.add(record_of(entry.subspan(3), field_, buffer), {.topic = session_.server().stream}))
          intake.push(last);
      }
      intake.push(last);
    }
    return core::ok();
  }

  Session session_;
  const std::string field_;
};

class RedisSource final : public core::Source, public drivers::QueueReader, public drivers::FirstRunProbe {
 public:
  /// @param has_own_group no other application has members in it
  RedisSource(Server server, SourceOptions options, bool has_own_group)
      : session_(std::move(server)), options_(std::move(options)), has_own_group_(has_own_group) {}

  Result<void> run(core::Intake& intake) override {
    if (has_own_group_ && intake.member() != core::Intake::Member::only &&
        options_.claim_after == SourceOptions::kDefaultClaimAfter)
      options_.claim_after = kClaimAfterInCluster;
    auto consumer = intake.checkpoint();
    bool resumes = !consumer.empty();
    if (consumer.empty()) {
      consumer = new_consumer_name();
      if (!intake.push(consumer)) return core::ok();
    }
    while (!intake.stopping()) {
      if (!intake.flush(kIdleWait)) continue;
      auto result = GroupReader(session_, options_, consumer, intake, read_bytes_).run(std::exchange(resumes, true));
      session_.close();
      // A deleted stream is not a failure: the next reader creates it again.
      if (!result && result.error().kind != core::ErrorKind::not_found && !intake.stopping()) return result;
    }
    return core::ok();
  }

  bool redelivers() const override { return true; }
  Result<std::string> probe() override { return session_.probe(diagnostics()); }
  Result<std::string> probe_first_run() override { return probe_existing_stream(session_.server()); }
  Result<bool> can_start_later() override { return true; }

 private:
  Session session_;
  SourceOptions options_;
  const bool has_own_group_;
  std::size_t read_bytes_ = kTargetReadBytes;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  SourceOptions options;
  options.group = from.reader;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto server, server_of(from, options));
  if (from.peek)
    return std::unique_ptr<core::Source>(std::make_unique<RedisPeek>(std::move(server), std::move(options.field)));
  const bool has_own_group = options.group == from.reader;
  return std::unique_ptr<core::Source>(std::make_unique<RedisSource>(std::move(server), std::move(options),
                                                                     has_own_group));
}

}  // namespace flexi::connectors::redis
