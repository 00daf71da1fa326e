// SPDX-License-Identifier: Apache-2.0
// The replication protocol: when records are pushed, and what is confirmed to the server.
#include <algorithm>

#include "connectors/postgres/changes/transaction_reader.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using namespace std::chrono_literals;

namespace {

class ChangeStream {
 public:
  ChangeStream(Capture& capture, pg::BlockingConnection& connection)
      : capture_(capture), intake_(capture.intake), position_(capture.position), connection_(connection), reader_(capture, [this] { return push(); }) {}

  Result<void> run() {
    FLEXI_TRY(start());
    while (!intake_.stopping() && is_published_) {
      FLEXI_TRY(step());
    }
    // Records beyond the last push are dropped. The slot need not wait for the next run to release its WAL.
    if (intake_.flush(1s)) (void)confirm(false);
    return core::ok();
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr auto kLinger = 2ms, kLongestLinger = 20ms, kIdleWait = 250ms;
  static constexpr auto kStatusInterval = 1s, kCheckInterval = 5s, kCommandTimeout = 30s;
  /// While it decodes a large transaction, the server answers only at half of its wal_sender_timeout.
  static constexpr auto kSilenceLimit = 120s;

  Result<void> start() {
    FLEXI_TRY(const auto system, connection_.run("IDENTIFY_SYSTEM", kCommandTimeout));
    end_at_start_ = parse_lsn(system.text(0, 2));
    if (end_at_start_ < position_.lsn)
      return core::invalid_argument("the server's WAL ends before the position that was read: it has been restored to an earlier state. Reset the source");
    std::string names;  // the replication protocol has no escape strings
    for (const char c : pg::quoted_name(capture_.publication)) names.append(c == '\'' ? 2 : 1, c);
    auto started = connection_.run("START_REPLICATION SLOT " + pg::quoted_name(position_.slot) + " LOGICAL " + lsn_text(position_.lsn) +
                                       " (proto_version '1', publication_names '" + names + "')",
                                   kCommandTimeout);
    if (!started) return with_server_words(std::move(started).error());
    return confirm(true);
  }

  Result<void> step() {
    auto read = connection_.read_stream(has_unpushed() ? kLinger : kIdleWait);
    if (!read) return with_server_words(std::move(read).error());
    const bool is_idle = read.value().empty();
    if (!is_idle) {
      FLEXI_TRY(handle(read.value()));
    }
    if (intake_.stopping()) return core::ok();
    const auto now = Clock::now();
    if (!is_idle) heard_at_ = now;
    const bool is_caught_up = !reader_.in_transaction() && position_.lsn >= end_at_start_ && (is_idle || intake_.is_draining());
    if ((has_unpushed() && (is_idle || now > pushed_at_ + kLongestLinger)) || (is_caught_up && intake_.is_draining())) {
      FLEXI_TRY(push());
    }
    if (is_caught_up) intake_.report_caught_up();
    if (now > heard_at_ + kSilenceLimit) return core::unavailable("the server has not answered for two minutes");
    if (now > checked_at_ + kCheckInterval) return check();
    return now > confirmed_at_ + kStatusInterval ? confirm(true) : core::ok();
  }

  Result<void> handle(std::string_view bytes) {
    if (!message_.parse(bytes)) return core::unavailable("the server has sent a malformed replication message");
    if (message_.kind == StreamMessage::Kind::begin || message_.lsn >= end_at_start_) report_connected();
    if (message_.kind != StreamMessage::Kind::keepalive) return reader_.read(message_);
    if (!reader_.in_transaction()) position_.lsn = std::max(position_.lsn, message_.lsn);
    return message_.wants_reply ? confirm(false) : core::ok();
  }

  /// Not at the start, because an error in the stream may come at every attempt.
  void report_connected() {
    if (!std::exchange(is_connected_, true)) intake_.report_connected();
  }

  bool has_unpushed() const { return position_.count != pushed_count_; }

  /// Intake::push() would block under back-pressure, and the server ends a silent connection.
  Result<void> push() {
    while (intake_.capacity() == 0 && !intake_.stopping()) {
      intake_.wait_committed(intake_.committed_count() + 1, 50ms);
      if (Clock::now() < confirmed_at_ + kStatusInterval / 4) continue;
      FLEXI_TRY(confirm(false));
      FLEXI_TRY(measure_slot());
      heard_at_ = Clock::now();
    }
    intake_.push(position_.str());
    pushed_count_ = position_.count;
    pushed_at_ = Clock::now();
    return core::ok();
  }

  Result<void> confirm(bool wants_reply) {
    confirmed_at_ = Clock::now();
    const auto committed = ChangePosition::parse(intake_.checkpoint());
    return connection_.write_stream(status_update(committed ? committed->lsn : 0, wants_reply), kCommandTimeout);
  }

  Result<void> measure_slot() {
    FLEXI_TRY(const auto slot, capture_.catalog.slot(position_.slot));
    if (slot) intake_.report_retained(slot->retained_bytes);
    return core::ok();
  }

  /// Also saves the position that keepalives have advanced, so that a slot of quiet tables releases its WAL.
  Result<void> check() {
    checked_at_ = Clock::now();
    FLEXI_TRY(push());
    FLEXI_TRY(measure_slot());
    FLEXI_TRY(const auto published, capture_.catalog.published_tables(capture_.publication));
    is_published_ = published && std::ranges::all_of(capture_.tables, [&published](auto& table) { return published->contains(table.oid); });
    return core::ok();
  }

  Capture& capture_;
  core::Intake& intake_;
  ChangePosition& position_;
  pg::BlockingConnection& connection_;
  TransactionReader reader_;
  StreamMessage message_;
  Lsn end_at_start_ = 0;
  std::uint64_t pushed_count_ = position_.count;
  Clock::time_point heard_at_ = Clock::now(), pushed_at_{}, confirmed_at_{}, checked_at_{};
  bool is_published_ = true, is_connected_ = false;
};

}  // namespace

Result<void> read_changes(Capture& capture, pg::BlockingConnection& replication) { return ChangeStream(capture, replication).run(); }

}  // namespace flexi::connectors::postgres
