// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/positions.hpp"

namespace flexi::stores::sqlite {

using core::Result;
using drivers::sqlite::Atomicity;
using drivers::sqlite::Connection;

namespace {

constexpr drivers::sqlite::Migration kPositionsMigrations[] = {
    {1, "CREATE TABLE source_positions(source TEXT PRIMARY KEY, position TEXT NOT NULL) WITHOUT ROWID"}};

class SqlitePositions final : public core::Positions {
 public:
  explicit SqlitePositions(drivers::sqlite::Database& database) : database_(database) {}

  core::awaitable<Result<std::string>> load(std::string source, core::CallContext context) override {
    auto job = [source = std::move(source)](Connection& connection) -> Result<std::string> {
      auto row = connection.use("SELECT position FROM source_positions WHERE source = ?1");
      row.bind(1, std::string_view(source));
      FLEXI_TRY(auto found, row.step());
      return found ? row.text(0) : std::string();
    };
    return database_.read(std::move(job), std::move(context));
  }

  core::awaitable<Result<void>> save(std::string source, std::string position, core::CallContext context) override {
    auto job = [source = std::move(source), position = std::move(position)](Connection& connection) -> Result<void> {
      auto row = connection.use("INSERT INTO source_positions VALUES(?1, ?2) ON CONFLICT(source) DO UPDATE SET position = ?2");
      return row.bind(1, std::string_view(source)).bind(2, std::string_view(position)).run();
    };
    return database_.write(Atomicity::single_statement, std::move(job), std::move(context));
  }

 private:
  drivers::sqlite::Database& database_;
};

}  // namespace

Result<std::unique_ptr<core::Positions>> open_positions(drivers::sqlite::Database& database) {
  FLEXI_TRY(database.migrate("sources", kPositionsMigrations));
  return std::unique_ptr<core::Positions>(std::make_unique<SqlitePositions>(database));
}

}  // namespace flexi::stores::sqlite
