// SPDX-License-Identifier: Apache-2.0
// The table's unique id column is the only delivery state: after a crash or an unknown outcome, records are simply inserted again.
// Records are committed in order. A refused record aborts its transaction and is found by halving the batch.

#include <algorithm>
#include <array>

#include "connectors/postgres/inserter.hpp"
#include "connectors/postgres/postgres.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// No transaction is started after this much of a delivery, and a transaction that takes longer does not grow.
constexpr std::chrono::milliseconds kTimeSlice{1'000};
/// The server gives up first, so that abandoned statements do not pile up behind a lock.
constexpr std::chrono::milliseconds kServerTimeout = Inserter::kStatementTimeout - std::chrono::milliseconds(250);

struct WriteOptions {
  TargetColumns columns{};
  TableAddress::Tls tls{};
  void describe(runtime::OptionVisitor& v) {
    v.field("id", columns.id, "The unique text column that keeps a message from being stored twice", {.never_empty = true});
    v.field("payload", columns.payload, "The column for the message; without it, the message's fields go into the columns of the same names");
    tls.describe(v);
  }
};

/// Triggers can raise any code, so the list names the classes that concern the connection, the server or the schema.
bool concerns_one_record(std::string_view sqlstate) {
  constexpr std::array kOthers{"", "08", "0A", "25", "26", "28", "3D", "3F", "40", "42", "53", "55", "57", "58", "72", "F0", "HV", "XX"};
  constexpr std::string_view kGeneratedAlways = "428C9", kSequenceExhausted = "2200H";
  return sqlstate == kGeneratedAlways || (sqlstate != kSequenceExhausted && std::find(kOthers.begin(), kOthers.end(), sqlstate.substr(0, 2)) == kOthers.end());
}

class TableDestination final : public core::Destination {
 public:
  TableDestination(TableAddress address, TargetColumns columns) : address_(std::move(address)), columns_(std::move(columns)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    auto result = open();
    if (result) result = store(delivery.records);
    else result.error().sent = core::Sent::no;
    if (result) return result;
    table_ = {};
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  Result<std::string> probe() override {
    const auto opened = open();
    table_ = {};
    if (!opened) return opened.error();
    return std::string();
  }

 private:
  using Clock = std::chrono::steady_clock;

  Result<void> open() {
    if (table_.connection && table_.connection->is_alive()) return core::ok();
    FLEXI_TRY(table_, Table::open(address_));
    if (auto set = table_.connection->set_statement_timeout(kServerTimeout); !set) return about(address_, std::move(set).error());
    return inserter_.check_table();
  }

  Result<void> store(std::span<core::Outgoing> records) {
    const auto deadline = Clock::now() + kTimeSlice;
    bool described = false;
    for (auto rest = records; !rest.empty() && (rest.size() == records.size() || Clock::now() < deadline);) {
      const auto part = rest.first(std::min(rest.size(), transaction_records_));
      const auto start = Clock::now();
      auto inserted = inserter_.insert(part);
      const bool slow = Clock::now() - start > kTimeSlice;
      if (inserted) {
        for (auto& outgoing : part.first(inserted.value())) outgoing.stored = true;
        rest = rest.subspan(inserted.value());
        if (!slow) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
      } else if (!concerns_one_record(inserter_.sqlstate())) {
        if (slow) transaction_records_ = part.size() / 16 + 1;
        return inserted.error();
      } else if (!std::exchange(described, true)) {
        // The record may fit a column that was added or altered since we connected.
        FLEXI_TRY(table_.describe(address_));
        FLEXI_TRY(inserter_.check_table());
        transaction_records_ = (part.size() + 1) / 2;
      } else if (part.size() > 1) {
        transaction_records_ = part.size() / 2;
      } else {
        if (inserted.error().kind == core::ErrorKind::internal) inserted.error().kind = core::ErrorKind::invalid_argument;
        rest.front().reject(std::move(inserted).error());
        rest = rest.subspan(1);
      }
    }
    return core::ok();
  }

  const TableAddress address_;
  const TargetColumns columns_;
  Table table_;
  Inserter inserter_{address_, columns_, table_};
  std::size_t transaction_records_ = 1024;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto address, TableAddress::of(to, options.tls));
  return std::unique_ptr<core::Destination>(std::make_unique<TableDestination>(std::move(address), std::move(options.columns)));
}

}  // namespace flexi::connectors::postgres
