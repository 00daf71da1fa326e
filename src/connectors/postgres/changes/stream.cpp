// SPDX-License-Identifier: Apache-2.0
// The replication protocol: when records are pushed, and what is confirmed to the server.
#include <algorithm>

#include "connectors/postgres/changes/history_check.hpp"
#include "connectors/postgres/changes/transaction_reader.hpp"
#include "core/source_lag.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using namespace std::chrono_literals;

namespace {

class ChangeStream {
 public:
  ChangeStream(Capture& capture, pg::BlockingConnection& connection)
      : capture_(capture), intake_(capture.intake), position_(capture.position), connection_(connection),
        migrations_(capture), reader_(capture, migrations_, [this] { return push(); }) {}

  Result<void> run() {
    FLEXI_TRY(start());
    FLEXI_TRY(check());
    while (!intake_.stopping() && !must_restart()) {
      FLEXI_TRY(step());
    }
    FLEXI_TRY(intake_.stopping() ? core::ok() : push());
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

  bool must_restart() const { return !has_same_tables_ || reader_.must_restart() || position_.has_diverged; }

  Result<void> start() {
    FLEXI_TRY(const auto system, connection_.run("IDENTIFY_SYSTEM", kCommandTimeout));
    end_at_start_ = parse_lsn(system.text(0, 2));
    if (std::exchange(position_.publication, capture_.publication) != capture_.publication) {
      position_.last_commit = position_.lsn;
      position_.last_commit_micros = 0;
    }
    FLEXI_TRY(const auto slot, capture_.catalog.slot(position_.slot));
    history_ = HistoryCheck(position_, slot ? slot->confirmed : 0);
    if (slot && slot->lacks_failover) {
      auto altered = connection_.run("ALTER_REPLICATION_SLOT " + pg::quoted_name(position_.slot) + " (FAILOVER true)",
                                     kCommandTimeout);
      if (!altered) return with_server_words(std::move(altered).error());
    }
    std::string names;  // the replication protocol has no escape strings
    for (const char c : pg::quoted_name(capture_.publication)) names.append(c == '\'' ? 2 : 1, c);
    auto started =
        connection_.run("START_REPLICATION SLOT " + pg::quoted_name(position_.slot) + " LOGICAL " +
                            lsn_text(history_.start()) + " (proto_version '1', publication_names '" + names + "')",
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
    if (intake_.stopping() || must_restart()) return core::ok();
    const auto now = Clock::now();
    if (!is_idle) heard_at_ = now;
    const bool is_between_transactions = history_.has_passed() && !reader_.in_transaction();
    FLEXI_TRY(is_between_transactions ? migrations_.advance() : core::ok());
    const bool is_caught_up = is_between_transactions && migrations_.has_settled() && position_.lsn >= end_at_start_ &&
                              (is_idle || intake_.is_draining());
    if ((has_unpushed() && (is_idle || now > pushed_at_ + longest_linger())) ||
        (is_caught_up && intake_.is_draining())) {
      FLEXI_TRY(push());
    }
    if (is_caught_up) intake_.report_caught_up();
    if (is_idle && is_between_transactions) request_flush();
    if (now > heard_at_ + kSilenceLimit) return core::unavailable("the server has not answered for two minutes");
    if (now > checked_at_ + kCheckInterval) return check();
    return now > confirmed_at_ + kStatusInterval ? confirm(true) : core::ok();
  }

  Result<void> handle(std::string_view bytes) {
    if (!message_.parse(bytes)) return core::unavailable("the server has sent a malformed replication message");
    position_.has_diverged = !history_.accepts(message_);
    if (position_.has_diverged) return core::ok();
    if (message_.kind == StreamMessage::Kind::begin || message_.lsn >= end_at_start_) report_connected();
    if (message_.kind == StreamMessage::Kind::begin) core::report_commit_time(intake_, message_.committed_at);
    if (message_.kind != StreamMessage::Kind::keepalive) return reader_.read(message_);
    if (!reader_.in_transaction()) core::report_backlog(intake_, message_.lsn < end_at_start_);
    if (!reader_.in_transaction()) position_.lsn = std::max(position_.lsn, message_.lsn);
    return message_.wants_reply ? confirm(false) : core::ok();
  }

  /// A quiet server flushes only whole pages of WAL, so the position that is awaited may be inside a record. The stream
  /// then ends before it until the next commit, or for 15 seconds. An empty transaction with an id is such a commit.
  void request_flush() {
    constexpr Lsn kPageBytes = 8192;
    const auto awaited = std::max(end_at_start_, migrations_.awaited_lsn());
    if (awaited <= position_.lsn || awaited % kPageBytes != 0 || awaited == flushed_beyond_) return;
    flushed_beyond_ = awaited;
    (void)capture_.catalog.run("SELECT txid_current()");  // without it, the wait is only longer
  }

  /// Not at the start, because an error in the stream may come at every attempt.
  void report_connected() {
    if (!std::exchange(is_connected_, true)) intake_.report_connected();
  }

  /// While further changes are certain to follow, larger batches save the destination's round trips.
  Clock::duration longest_linger() const {
    if (reader_.in_transaction() || position_.lsn < end_at_start_) return 1s;
    return kLongestLinger;
  }

  bool has_unpushed() const { return position_.count != pushed_count_; }

  /// Intake::push() would block under back-pressure, and the server ends a silent connection.
  Result<void> push() {
    while (intake_.capacity() == 0 && !intake_.stopping()) {
      intake_.wait_committed(intake_.committed_count() + 1, 50ms);
      if (Clock::now() < confirmed_at_ + kStatusInterval / 4) continue;
      FLEXI_TRY(confirm(false));
      heard_at_ = Clock::now();
    }
    intake_.push(position_.str());
    pushed_count_ = position_.count;
    pushed_at_ = Clock::now();
    return core::ok();
  }

  Result<void> confirm(bool wants_reply) {
    confirmed_at_ = Clock::now();
    capture_.report_tables();
    const auto committed = ChangePosition::parse(intake_.checkpoint());
    return connection_.write_stream(status_update(committed && history_.has_passed() ? committed->lsn : 0, wants_reply),
                                    kCommandTimeout);
  }

  /// Also saves the position that keepalives have advanced, so that a slot of quiet tables releases its WAL.
  Result<void> check() {
    checked_at_ = Clock::now();
    std::erase_if(position_.snapshot_lsns, [this](auto& entry) { return entry.second <= position_.lsn; });
    FLEXI_TRY(push());
    FLEXI_TRY(const auto published, capture_.catalog.published_tables(capture_.publication));
    FLEXI_TRY(const bool have_same_names, capture_.catalog.have_same_names(capture_.tables));
    std::vector<std::uint32_t> oids(capture_.tables.size());
    std::ranges::transform(capture_.tables, oids.begin(), &CapturedTable::oid);
    FLEXI_TRY(const auto problems, capture_.catalog.unpublishable(oids));
    has_same_tables_ = have_same_names && problems.empty() && published &&
                       std::ranges::all_of(oids, [&published](auto oid) { return published->contains(oid); });
    FLEXI_TRY(const auto others, TableChoice::of(capture_.catalog, capture_.table_query(), capture_.tables));
    has_same_tables_ &= others.tables.empty() && others.problem() == capture_.left_out.problem();
    return has_same_tables_ ? migrations_.check() : core::ok();
  }

  Capture& capture_;
  core::Intake& intake_;
  ChangePosition& position_;
  pg::BlockingConnection& connection_;
  MigrationWatch migrations_;
  TransactionReader reader_;
  HistoryCheck history_;
  StreamMessage message_;
  Lsn end_at_start_ = 0, flushed_beyond_ = 0;
  std::uint64_t pushed_count_ = position_.count;
  Clock::time_point heard_at_ = Clock::now(), pushed_at_{}, confirmed_at_{}, checked_at_{};
  bool has_same_tables_ = true, is_connected_ = false;
};

}  // namespace

Result<void> read_changes(Capture& capture, pg::BlockingConnection& replication) {
  return ChangeStream(capture, replication).run();
}

}  // namespace flexi::connectors::postgres
