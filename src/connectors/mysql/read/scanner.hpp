// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "connectors/mysql/json_values.hpp"
#include "connectors/mysql/options.hpp"
#include "drivers/endpoint/polling_pool.hpp"
#include "tables/row_scan.hpp"

namespace flexi::connectors::mysql {

/// A read-only one, without limits on its statements.
core::Result<std::unique_ptr<Connection>> open_read_session(const Address& address,
                                                            const std::function<bool()>& interrupted);

/// Streams the rows of a table, view or query in a read-only session. ScanPosition::last holds SQL literals.
/// Lifetime/threads: one thread; the options outlive it. It is unusable after an error
class Scanner final : public tables::RowScan {
 public:
  /// A sort or a query can take this long before its first row.
  static constexpr std::chrono::minutes kSilence{30};

  /// @param stall_timeout applies between begin() and end()
  Scanner(const ReadOptions& options, std::chrono::milliseconds stall_timeout)
      : options_(options), stall_timeout_(stall_timeout) {}

  core::Result<void> connect(std::function<bool()> interrupted);
  /// Instead of connect() and begin(), for a connection whose transaction has begun.
  /// @param described none: it describes the rows itself
  core::Result<void> join_snapshot(std::unique_ptr<Connection> connection, std::function<bool()> interrupted,
                                   const std::optional<Table>& described);
  /// After that: leaves out these columns of a table, and a key that has one of them.
  void omit(std::span<const std::string> names);
  /// After join_snapshot(), also if it has failed.
  std::unique_ptr<Connection> take_connection() { return std::move(connection_); }
  /// These enclose each poll. The session's isolation level may have changed in between.
  core::Result<void> borrow_connection() { return pool_->borrow(connection_); }
  void give_back_connection() { pool_->give_back(connection_); }
  /// Starts a transaction, in which the table cannot be altered, and describes the rows.
  core::Result<void> begin();
  core::Result<void> end() override;
  core::Result<drivers::mysql::Rows> query(const std::string& sql) { return run(connection_->query(sql, kSilence)); }

  core::Result<void> scan(const std::string& condition, const Order& order, std::size_t limit,
                          const std::function<void()>& on_row) override;
  core::Result<void> resume(tables::ScanPosition& position, std::string condition, const Order& order,
                            const std::function<void()>& on_row) override;
  std::uint64_t row_hash() const override;
  /// Whether the row had this row_hash() before columns were added at its end.
  bool is_extended_row(std::uint64_t former_hash) const;
  void add_row(core::Intake& intake, tables::ScanPosition& position) override;
  /// During `on_row`: the columns, and then the order's values.
  std::span<const Cell> row() const { return row_; }
  /// As Intake::add().
  bool add_row(core::Intake& intake, std::string_view partition, std::uint64_t sequence);

  const ReadOptions& options() const { return options_; }
  const std::string& name() const { return options_.address.name; }
  Connection& connection() { return *connection_; }
  bool is_mariadb() const { return connection_->is_mariadb(); }
  unsigned long server_version() const { return connection_->server_version(); }
  const Table& table() const { return table_; }
  const std::string& from() const { return from_; }
  /// Empty: there is no key that sorts as it compares.
  Order key_order() const;
  /// The names and types of the key's columns, or without key_order() of all.
  std::string order_identity() const;

 private:
  template <class T>
  core::Result<T> run(core::Result<T> result) const {
    return options_.address.named(std::move(result));
  }
  core::Result<void> prepare_from();
  core::Result<Table> describe();
  std::string_view schema_of_row();
  bool add_payload(core::Intake& intake, const core::Origin& origin);

  const ReadOptions& options_;
  const std::chrono::milliseconds stall_timeout_;
  std::function<bool()> interrupted_;
  std::unique_ptr<drivers::PollingPool<Connection>> pool_;
  std::unique_ptr<Connection> connection_;
  Table table_;
  const Column* payload_ = nullptr;
  std::optional<RowPrinter> printer_;  ///< since the first row after begin()
  std::span<const Cell> row_;
  std::string query_lossy_column_;              ///< select_lossy_column() of the query
  Cell lossy_column_;                           ///< of `row_`
  std::vector<rows::NativeObject> json_nulls_;  ///< those in `schema_`
  std::string from_, schema_;
  mutable runtime::ByteBuffer hashed_;
};

}  // namespace flexi::connectors::mysql
