// SPDX-License-Identifier: Apache-2.0
// The delivery state is in the database: a unique id column, an upsert key or a cursor row. After a crash or an unknown
// outcome, records are simply written again. Records are committed in order. A refused record aborts its transaction
// and is found by halving the batch.

#include <algorithm>
#include <array>
#include <atomic>
#include <optional>

#include "connectors/postgres/change_destination.hpp"
#include "connectors/postgres/driver_options.hpp"
#include "connectors/postgres/inserter.hpp"
#include "connectors/postgres/migrations/table_registry.hpp"
#include "connectors/postgres/postgres.hpp"
#include "connectors/postgres/refusal.hpp"
#include "connectors/postgres/rows/table_builder.hpp"
#include "connectors/postgres/shared_connection.hpp"
#include "connectors/postgres/suggestions.hpp"
#include "core/destination_traits.hpp"
#include "drivers/endpoint/first_run.hpp"

namespace flexi::connectors::postgres {

using core::Result;

namespace {

/// No transaction is started after this much of a delivery, and a transaction that takes longer does not grow.
constexpr std::chrono::milliseconds kTimeSlice{1'000};

class TableDestination final : public core::Destination, public core::RecordDiagnosis, public drivers::FirstRunProbe {
 public:
  TableDestination(TableAddress address, WriteOptions options, TableBuilder::Roles roles)
      : address_(std::move(address)), options_(std::move(options)), roles_(roles) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    suspects_record_ = has_timed_out_ = false;
    auto result = write(delivery);
    if (result) {
      shared_.give_back(std::move(table_.connection));
      return result;
    }
    close();
    result.error().kind = core::ErrorKind::unavailable;
    return result;
  }

  bool suspects_record() const override { return suspects_record_; }

  /// Tries a later record and then this one, in transactions that are rolled back.
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing> following) override {
    if (has_timed_out_) return false;  // it may only be waiting for a lock
    const auto deadline = Clock::now() + kTimeSlice;
    const auto is_taken = [&](const core::Outgoing& other) {
      return Clock::now() < deadline && inserter_->rehearse(other).has_value();
    };
    const bool is_culprit = open() && inserter_ && claim_fence() && std::ranges::any_of(following, is_taken) &&
                            !inserter_->rehearse(record) && may_concern_one_record(inserter_->sqlstate());
    close();
    return is_culprit;
  }

  void set_fence(std::string_view writer, std::uint64_t token) override { fence_.emplace(writer, token); }
  std::uint64_t skipped_records() const override { return skipped_records_; }

  Result<std::string> probe() override {
    const auto opened = open();
    const bool exists = inserter_.has_value();
    close();
    if (!opened) return opened.error();
    return std::string(exists ? "" : "as a new table");
  }

  Result<std::string> probe_first_run() override {
    auto checked = open();
    if (checked && !inserter_) checked = check_create_privilege();
    else if (checked && inserter_->target().needs_cursor()) checked = check_cursor_privileges(table_, address_);
    close();
    if (!checked) return checked.error();
    return std::string();
  }

 private:
  using Clock = std::chrono::steady_clock;

  bool overwrites_by_key() const override { return !options_.upsert.empty(); }

  Result<void> check_create_privilege() const {
    constexpr const char* kSelectGrant = R"(
SELECT format('GRANT CREATE ON SCHEMA %I TO %I', nspname, current_user) FROM pg_namespace, parse_ident($1::text) AS parts
WHERE nspname = coalesce(parts[cardinality(parts) - 1], current_schema()::text) AND NOT has_schema_privilege(oid, 'CREATE'))";
    const auto grant = table_.connection->ask(kSelectGrant, {pg::text(address_.table)}, kTimeSlice);
    if (!grant || grant.value().size() == 0) return core::ok();
    return core::permission_denied(address_.name + ": the role may not create the table. To fix it: " +
                                   std::string(grant.value().text(0, 0)));
  }

  Result<void> write(const core::Delivery& delivery) {
    auto result = open();
    if (result && !inserter_) result = create_table(delivery);
    if (result && !inserter_) return result;
    if (result) result = claim_fence();
    if (result) result = load_cursor(delivery.writer);
    if (result) result = store(delivery.records);
    else result.error().sent = core::Sent::no;
    if (result) check_unfilled_columns(delivery.records.front());
    if (result) registration_.note(*table_.connection, table_.oid, delivery.label);
    return result;
  }

  /// By the first message, and only if the user has not chosen the payload column.
  void check_unfilled_columns(const core::Outgoing& first) {
    if (has_checked_columns_ || roles_.payload) return;
    has_checked_columns_ = true;
    const auto names = inserter_->unfilled_columns(first);
    if (names.empty()) return;
    diagnostics().report("columns-left-empty"_code,
                         "the column \"payload\" takes the whole message, so its fields do not fill " + names,
                         "to fill them, add ?payload=none; to accept this, add ?payload=payload");
  }

  /// Leaves no inserter if the table has yet to be created.
  Result<void> open() {
    FLEXI_TRY(const bool is_continuous, shared_.borrow(table_.connection));
    if (is_continuous) return core::ok();
    forget_table();
    if (options_.create) builder_.emplace(address_, options_, table_, diagnostics());
    FLEXI_TRY(describe());
    return table_.oid == 0 ? core::ok() : prepare();
  }

  Result<void> describe() {
    auto described = builder_ ? builder_->describe() : table_.describe(address_);
    if (!described && described.error().kind == core::ErrorKind::not_found)
      described.error().message.insert(address_.name.size() + 2, "?create=yes is not set, and ");
    return described ? described : with_suggested_table(described.error(), *table_.connection, address_);
  }

  /// Rejects the first record instead, if no table can be derived from it.
  Result<void> create_table(const core::Delivery& delivery) {
    auto roles = roles_;
    roles.id |= delivery.writer.empty() && options_.upsert.empty() && options_.id != WriteOptions::kNoId;
    FLEXI_TRY(auto created, builder_->create(delivery.records, roles));
    if (!created.refusal) return prepare();
    delivery.records.front().reject(std::move(*created.refusal));
    return core::ok();
  }

  /// Alters the table as the records require. @return those that it takes; none if the first is rejected
  Result<std::span<core::Outgoing>> fit_table(std::span<core::Outgoing> records) {
    if (!builder_ || inserter_->target().payload) return records;
    FLEXI_TRY(auto fit, builder_->fit(records));
    FLEXI_TRY(fit.is_described_again ? prepare_again() : core::ok());
    if (fit.refusal) records.front().reject(std::move(*fit.refusal));
    return records.first(fit.count);
  }

  Result<void> prepare_again() {
    const bool needed_cursor = inserter_->target().needs_cursor();
    FLEXI_TRY(prepare());
    if (inserter_->target().needs_cursor() != needed_cursor)
      return core::unavailable(address_.name + ": its column for message ids has changed");
    return core::ok();
  }

  Result<void> prepare() {
    inserter_.reset();
    FLEXI_TRY(auto target, Target::of(table_, address_, options_));
    if (auto prepared = losses_.prepare(table_); !prepared) return about(address_, std::move(prepared).error());
    return inserter_.emplace(address_, options_, table_, std::move(target), fence_ ? &*fence_ : nullptr, losses_)
        .check_table();
  }

  void close() {
    shared_.discard(std::move(table_.connection));
    forget_table();
  }

  void forget_table() {
    inserter_.reset();
    builder_.reset();
    cursor_.reset();
    table_ = {.connection = std::move(table_.connection)};
    is_claimed_ = false;
  }

  Result<void> claim_fence() {
    if (!fence_ || is_claimed_) return core::ok();
    const auto& target = inserter_->target();
    if (auto claimed = fence_->claim(table_, target.id && target.key.empty()); !claimed)
      return about(address_, std::move(claimed).error());
    is_claimed_ = true;
    return core::ok();
  }

  Result<void> load_cursor(std::string_view writer) {
    if (!inserter_->target().needs_cursor() || (cursor_ && cursor_->writer() == writer)) return core::ok();
    if (writer.empty())
      return core::unavailable(
          address_.name +
          ": without a journal, the table needs ?upsert= or a column for message ids. To fix it: ALTER TABLE " +
          address_.table + " ADD COLUMN \"message_id\" text UNIQUE");
    auto cursor = CursorRow::load(table_, writer);
    if (!cursor && table_.connection->state() == "42501")
      cursor.error().message += " (or add ?upsert= with the table's key, which needs no position)";
    if (!cursor) return about(address_, std::move(cursor).error());
    cursor_ = std::move(cursor).value();
    return core::ok();
  }

  /// The record may fit a column that was added or altered since we connected. Values that a type or constraint refuses
  /// come in thousands.
  Result<bool> describe_again(const core::Error& error, bool described) {
    if (described || (error.kind != core::ErrorKind::not_found && Clock::now() < described_at_ + kTimeSlice))
      return false;
    described_at_ = Clock::now();
    FLEXI_TRY(describe());
    FLEXI_TRY(prepare_again());
    return true;
  }

  Result<void> store(std::span<core::Outgoing> records) {
    const auto deadline = Clock::now() + kTimeSlice;
    auto rest = records;
    for (; cursor_ && !rest.empty() && cursor_->covers(rest.front()); rest = rest.subspan(1))
      rest.front().stored = true;
    for (bool described = false; !rest.empty() && (rest.size() == records.size() || Clock::now() < deadline);) {
      FLEXI_TRY(const auto part, fit_table(rest.first(std::min(rest.size(), transaction_records_))));
      if (part.empty()) break;
      const auto start = Clock::now();
      auto inserted = inserter_->insert(part, cursor_ ? &*cursor_ : nullptr, builder_ ? &builder_->guard() : nullptr);
      const bool slow = Clock::now() - start > kTimeSlice;
      if (inserted) {
        for (auto& outgoing : part.first(inserted.value())) outgoing.stored = true;
        skipped_records_ += inserter_->skipped();
        losses_.report(table_, address_, diagnostics());
        rest = rest.subspan(inserted.value());
        if (!slow) transaction_records_ = std::min(2 * transaction_records_, max_batch_records());
        continue;
      }
      if (inserter_->is_outdated() && Clock::now() < deadline + kTimeSlice) {
        FLEXI_TRY(describe());
        FLEXI_TRY(prepare_again());
        continue;
      }
      if (!concerns_one_record(inserter_->sqlstate())) {
        if (slow) transaction_records_ = part.size() / 16 + 1;
        has_timed_out_ = inserted.error().kind == core::ErrorKind::deadline_exceeded;
        suspects_record_ =
            has_timed_out_ || may_concern_one_record(inserter_->sqlstate()) || table_.connection->is_broken();
        return inserted.error();
      }
      FLEXI_TRY(const bool fresh, describe_again(inserted.error(), described));
      described |= fresh;
      if (fresh || (part.size() > 1 && !inserter_->has_refused_first())) {
        if (!fresh) transaction_records_ = part.size() / 2;
        continue;
      }
      rest.front().reject(inserter_->rejection(std::move(inserted).error()));
      rest = rest.subspan(1);
      if (cursor_) break;  // the rejection is committed before the cursor passes it
    }
    return core::ok();
  }

  const TableAddress address_;
  const WriteOptions options_;
  const TableBuilder::Roles roles_;
  SharedConnection shared_{address_};
  Table table_;
  std::optional<TableBuilder> builder_;
  WriterRegistration registration_;
  std::optional<Fence> fence_;
  InsertLossDetector losses_{options_.round};
  bool is_claimed_ = false, suspects_record_ = false, has_timed_out_ = false, has_checked_columns_ = false;
  std::optional<Inserter> inserter_;
  std::optional<CursorRow> cursor_;
  Clock::time_point described_at_{};
  std::size_t transaction_records_ = 1024;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(read_own_options(to, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (options.apply == "changes") return make_change_destination(to, options);
  if (!to.option("events").empty())
    return to.wrong("option events requires apply=changes; to store Debezium's events, set it on the change source");
  if (!options.document.empty()) return to.wrong("option document requires apply=changes");
  if (options.triggers != "auto") return to.wrong("option triggers requires apply=changes");
  if (!to.option("own").empty() || !to.option("truncate").empty())
    return to.wrong("the options own and truncate require apply=changes");
  FLEXI_TRY(auto address, TableAddress::of(to, options.tls));
  if (const auto checked = options.cells.check(); !checked) return to.wrong(checked.error().message);
  const auto names_column = [&to](std::string_view option) {
    return !to.option(option).empty() && to.option(option) != "none";
  };
  const TableBuilder::Roles roles{.id = names_column("id"),
                                  .payload = names_column("payload") && options.upsert.empty()};
  return std::unique_ptr<core::Destination>(std::make_unique<TableDestination>(std::move(address), std::move(options),
                                                                               roles));
}

}  // namespace flexi::connectors::postgres
