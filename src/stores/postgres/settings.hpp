// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sstream>

#include "drivers/postgres/conninfo.hpp"
#include "stores/database.hpp"
#include "stores/postgres/account_store.hpp"
#include "stores/postgres/key_store.hpp"
#include "stores/postgres/ledger.hpp"
#include "stores/postgres/sent_mails.hpp"
#include "stores/postgres/user_store.hpp"

namespace flexi::stores::postgres {

/// What the program has of PostgreSQL: its settings, and how it is opened.
struct PostgresSettings {
  drivers::postgres::PostgresOptions postgres{};

  static constexpr DatabaseKind kKind{
      .name = "postgresql",
      .product = "PostgreSQL",
      .keeps = kUsers | kSentMails,
      .setting = "postgres.dsn (DSN)",
      .variables = "DSN (FLEXI_POSTGRES_DSN)",
      .dump = "pg_dump",
      .connecting = "still connecting to the database"};
  std::string& url() { return postgres.dsn; }
  const std::string& url() const { return postgres.dsn; }
  /// Whether `text` is the DSN of one.
  static bool names(std::string_view text) {
    return text.starts_with("postgresql://") || text.starts_with("postgres://") ||
           (text.contains('=') && text.find('/') > text.find('='));
  }
  std::string where() const {
    const auto info = drivers::postgres::Conninfo::parse(postgres.dsn);
    return info ? info.value().where() : "";
  }
  /// The DSN by what tells one database from another; empty: it is a URL, and its login alone is secret.
  core::Result<std::string> shown() const {
    const auto info = drivers::postgres::Conninfo::parse(postgres.dsn);
    if (!info) return core::invalid_argument("the DSN " + info.error().message);
    if (!info.value().unshown.empty() || postgres.dsn.starts_with("postgres")) return info.value().unshown;
    std::string all = "postgresql";
    std::istringstream words(postgres.dsn);
    for (std::string word; words >> word;)
      for (auto* known : {"host=", "hostaddr=", "port=", "dbname=", "service="})
        if (word.starts_with(known)) all += " " + word;
    return all;
  }
  void describe(runtime::OptionVisitor& v) {
    v.group(
        "postgres",
        "PostgreSQL: users, and the ids of mails that were sent by SMTP. Without it they are kept in the data folder",
        postgres);
  }
  void validate(runtime::Problems& problems) const {
    runtime::append_problems(problems, "postgres", postgres.validate());
  }
  core::Result<OpenDatabase> open(Kept kept, DatabaseParts parts) const {
    auto database = std::make_shared<drivers::postgres::Database>(postgres, parts.executor, parts.log, parts.metrics,
                                                                  std::move(parts.on_health));
    OpenDatabase open{.stop = [database] { return database->stop(); }};
    if (kept & kUsers) open.users = open_user_store(*database);
    if (kept & kUsers) open.keys = open_key_store(*database);
    if (kept & kUsers) open.accounts = open_account_store(*database);
    if (kept & kSentMails) {
      open.ledger = open_ledger(*database);
      open.sent_mails = open_sent_mails(*database, parts.remember_mails);
    }
    database->start();
    return open;
  }
};

}  // namespace flexi::stores::postgres
