// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/progress.hpp"
#include "connectors/postgres/table.hpp"

namespace flexi::connectors::postgres {

using core::Result;
using drivers::postgres::quoted_name;
using drivers::postgres::Rows;
using drivers::postgres::Value;
using std::chrono::milliseconds;

namespace {

constexpr int kMostRows = 200;  ///< that are fetched at once
constexpr std::size_t kMostGaps = 256;
constexpr milliseconds kPatience{30'000}, kLook{500}, kLookAtGaps{100};

struct ReadOptions {
  std::string cursor = "id", payload = "payload", listen{};
  milliseconds poll{1'000};
  TableAddress::Tls tls{};
  void describe(runtime::OptionVisitor& v) {
    v.field("cursor", cursor, "A column of integers of which each new row has more", {.never_empty = true});
    v.field("payload", payload, "The column that is the message; where there is none, the whole row is");
    v.field("listen", listen, "What NOTIFY names when there are new rows; the table's name unless set");
    v.field("poll", poll, "How often to look when nobody does", {.least = 10});
    tls.describe(v);
  }
};

class Outbox final : public Source {
 public:
  Outbox(TableAddress address, ReadOptions options) : address_(std::move(address)), options_(std::move(options)) {}

  Result<void> run(Intake& intake) override {
    auto result = read(intake);
    intake.settle(kPatience);
    table_ = {};
    return result;
  }

  Result<std::string> look() override {
    FLEXI_TRY(table_, Table::open(address_));
    FLEXI_TRY(prepare());
    return std::string();
  }

 private:
  Result<Rows> ask(const std::string& sql, std::vector<Value> values = {}) {
    auto rows = table_.connection->ask(sql, values, kPatience);
    if (!rows) return about(address_, std::move(rows).error());
    return rows;
  }

  Result<void> read(Intake& intake) {
    FLEXI_TRY(table_, Table::open(address_));
    FLEXI_TRY(prepare());
    progress_ = Progress::parse(intake.position()).value_or(Progress());
    if (progress_.table != table_.oid) progress_ = {}, progress_.table = table_.oid;
    intake.connected();
    while (!intake.stopping()) {
      FLEXI_TRY(look_for_restart());
      FLEXI_TRY(const bool more, look(intake));
      if (!more) {
        FLEXI_TRY(wait(intake));
      }
    }
    return core::ok();
  }

  /// Checks the columns, and makes of them what is asked again and again.
  Result<void> prepare() {
    const auto found = table_.columns.find(options_.cursor);
    if (found == table_.columns.end() || (found->second != "bigint" && found->second != "integer" && found->second != "smallint"))
      return core::unavailable(address_.name + ": the column \"" + options_.cursor + "\" is " + (found == table_.columns.end() ? "not there" : found->second) +
                               ": ?cursor= names one of integers that grow from row to row");
    const auto cursor = "t." + quoted_name(options_.cursor);
    const bool has_payload = table_.has(options_.payload);
    columns_ = cursor + "::bigint AS number, coalesce(" + (has_payload ? "t." + quoted_name(options_.payload) + "::text" : "row_to_json(t)::text") +
               ", 'null') AS payload FROM " + address_.table + " AS t WHERE " + cursor;
    order_ = " ORDER BY " + cursor + " LIMIT " + std::to_string(kMostRows);
    FLEXI_TRY(auto sequence,
              ask("SELECT pg_get_serial_sequence($1::text, $2::text)", {drivers::postgres::text(address_.table), drivers::postgres::text(options_.cursor)}));
    sequence_ = sequence.text(0, 0);
    FLEXI_TRY(ask("LISTEN " + quoted_name(options_.listen.empty() ? address_.plain : options_.listen)));
    return core::ok();
  }

  /// TRUNCATE … RESTART IDENTITY: the next row has a number that another had.
  Result<void> look_for_restart() {
    if (sequence_.empty()) return core::ok();
    auto value = ask("SELECT CASE WHEN is_called THEN last_value ELSE 0 END::bigint FROM " + sequence_);
    if (!value && table_.connection->state() == "42501") return sequence_.clear(), core::ok();  // it is not ours to read
    if (!value) return value.error();
    const auto now = value.value().integer(0, 0);
    if (now < progress_.sequence) progress_.begin_again();
    progress_.sequence = now;
    return core::ok();
  }

  /// @return whether to look again at once
  Result<bool> look(Intake& intake) {
    if (!progress_.gaps().empty()) {
      FLEXI_TRY(const auto writing, writers());
      progress_.note_writers(writing);  // of those that an earlier run has left
      FLEXI_TRY(const auto rows, rows_in_gaps());
      if (!give(intake, rows)) return false;
      if (rows.size() >= kMostRows) return true;
      progress_.close_gaps(writing);
      if (progress_.gaps().size() > kMostGaps) return false;
    }
    FLEXI_TRY(const auto rows, ask("SELECT " + columns_ + " > $1::bigint" + order_, {drivers::postgres::number(progress_.last())}));
    const auto gaps = progress_.gaps().size();
    if (!give(intake, rows)) return false;
    if (progress_.gaps().size() > gaps) {
      FLEXI_TRY(const auto writing, writers());
      progress_.note_writers(writing);
    }
    return rows.size() >= kMostRows;
  }

  Result<Rows> rows_in_gaps() {
    std::vector<std::string> from, to;
    for (auto& gap : progress_.gaps()) from.push_back(std::to_string(gap.from)), to.push_back(std::to_string(gap.to));
    return ask("SELECT number, payload FROM unnest($1::bigint[], $2::bigint[]) AS gap(a, b) CROSS JOIN LATERAL (SELECT " + columns_ +
                   " BETWEEN gap.a AND gap.b" + order_ + ") AS found ORDER BY number LIMIT " + std::to_string(kMostRows),
               {drivers::postgres::text_array(from), drivers::postgres::text_array(to)});
  }

  /// Who writes has locked the table before his row gets its number.
  Result<Progress::Writers> writers() {
    FLEXI_TRY(const auto rows, ask("SELECT virtualtransaction::text FROM pg_locks WHERE locktype = 'relation' AND relation = " + std::to_string(table_.oid) +
                                   "::oid AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) "
                                   "AND mode NOT IN ('AccessShareLock', 'RowShareLock')"));
    Progress::Writers writing;
    for (int row = 0; row < rows.size(); ++row) writing.emplace(rows.text(row, 0));
    return writing;
  }

  bool give(Intake& intake, const Rows& rows) {
    for (int row = 0; row < rows.size(); ++row) {
      const auto number = rows.integer(row, 0);
      progress_.take(number);
      core::Json payload{std::string(rows.text(row, 1))};
      auto content = content_of(payload);
      Incoming incoming{.content = content ? std::move(content).value() : Content{.bytes = std::move(payload.text)}};
      incoming.place = std::to_string(table_.oid) + " " + std::to_string(progress_.restarts) + " " + std::to_string(number);
      incoming.order = static_cast<std::uint64_t>(number);
      incoming.position = progress_.str();
      if (!intake.give(std::move(incoming))) return false;
    }
    return true;
  }

  Result<void> wait(Intake& intake) {
    auto left = progress_.gaps().empty() ? options_.poll : std::min(options_.poll, kLookAtGaps);
    while (left > milliseconds(0) && !intake.stopping()) {
      const auto now = std::min(left, kLook);
      auto told = table_.connection->wait_for_notice(now);
      if (!told) return about(address_, std::move(told).error());
      if (told.value()) break;
      left -= now;
    }
    return core::ok();
  }

  const TableAddress address_;
  const ReadOptions options_;
  Table table_;
  std::string columns_, order_, sequence_;
  Progress progress_;
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto address, TableAddress::of(from, options.tls));
  return std::unique_ptr<Source>(std::make_unique<Outbox>(std::move(address), std::move(options)));
}

}  // namespace flexi::connectors::postgres
