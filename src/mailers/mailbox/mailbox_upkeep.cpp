// SPDX-License-Identifier: Apache-2.0
#include <limits>

#include "core/timestamp.hpp"
#include "mailers/mailbox/mailbox.hpp"

namespace flexi::mailers::mailbox {

using drivers::sqlite::Connection;

namespace {

/// A mail's pages are freed one by one: 50 mails of some KiB take about a millisecond.
constexpr int kStep = 50;

std::int64_t time_before_now(std::chrono::milliseconds age) { return core::to_unix_micros(std::chrono::system_clock::now() - age); }

}  // namespace

void MailboxOptions::describe(runtime::OptionVisitor& v) {
  v.field("retention_age", retention_age, "Caught mails older than this are removed, e.g. 90d; 0 keeps them", {.least_bare = runtime::kRemovesByAge, .least = 0, .audience = runtime::kEveryday});
  v.field("retention_max_bytes", retention_max_bytes, "The oldest caught mails are removed when their total size exceeds this, e.g. 500MB; 0 keeps them",
          {.least_bare = runtime::kRemovesBySize, .least = 0, .audience = runtime::kEveryday});
  v.field("remember_removed", remember_removed, "How long the id of a removed mail is remembered, so that the same message again does not bring it back",
          {.least_bare = runtime::kForgetsByAge, .least = 0});
}

core::Result<int> MailboxUpkeep::remove_mails(Connection& connection) const {
  if (options_.retention_age.count() > 0) {
    auto old = connection.use("DELETE FROM mails WHERE seq IN (SELECT seq FROM mails WHERE created_at < ?1 ORDER BY created_at, seq LIMIT ?2)");
    old.bind(1, time_before_now(options_.retention_age)).bind(2, std::int64_t{kStep});
    FLEXI_TRY(old.run());
    if (const int gone = connection.changes(); gone > 0) return gone;
  }
  if (options_.retention_max_bytes <= 0) return 0;
  // The oldest whose bytes, counted from the oldest on, don't reach what is too much; and the one that does.
  auto big = connection.use(
      "DELETE FROM mails WHERE seq IN (SELECT seq FROM (SELECT seq, sum(bytes) OVER (ORDER BY created_at, seq) - bytes AS before FROM "
      "(SELECT seq, created_at, bytes FROM mails ORDER BY created_at, seq LIMIT ?2)) WHERE before < (SELECT bytes FROM mails_total) - ?1)");
  big.bind(1, options_.retention_max_bytes).bind(2, std::int64_t{kStep});
  FLEXI_TRY(big.run());
  return connection.changes();
}

/// As remove_mails(), all steps at once.
core::Result<runtime::Removal> MailboxUpkeep::removal(Connection& connection) const {
  runtime::Removal removal;
  const auto oldest = options_.retention_age.count() > 0 ? time_before_now(options_.retention_age) : std::numeric_limits<std::int64_t>::min();
  const auto most = options_.retention_max_bytes > 0 ? options_.retention_max_bytes : std::numeric_limits<std::int64_t>::max();
  auto rows = connection.use("SELECT sender, created_at < ?1 OR before < (SELECT bytes FROM mails_total) - ?2 FROM "
                             "(SELECT sender, created_at, sum(bytes) OVER (ORDER BY created_at, seq) - bytes AS before FROM mails)");
  rows.bind(1, oldest).bind(2, most);
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return removal;
    ++removal.there;
    if (rows.integer(1) == 0) continue;
    ++removal.going;
    if (removal.owners.size() < 10) removal.owners.insert(rows.text(0));
  }
}

core::Result<int> MailboxUpkeep::purge(Connection& connection) const {
  const bool has_retention = options_.retention_age.count() > 0 || options_.retention_max_bytes > 0;
  if (has_retention && (!guard_ || guard_->may_remove([&] { return removal(connection); }))) {
    FLEXI_TRY(const int gone, remove_mails(connection));
    if (guard_) guard_->removed(static_cast<std::uint64_t>(gone), gone == 0);
    if (gone > 0) return gone;
  }
  auto forgotten = connection.use("DELETE FROM mails_removed WHERE id IN (SELECT id FROM mails_removed WHERE removed_at < ?1 ORDER BY removed_at LIMIT ?2)");
  forgotten.bind(1, time_before_now(options_.remember_removed)).bind(2, std::int64_t{kStep} * 10);
  FLEXI_TRY(forgotten.run());
  return connection.changes();
}

bool MailboxUpkeep::purge_some(Connection& connection) const {
  // A failure (a full disk) has removed nothing; the next write brings another try.
  auto gone = purge(connection);
  return gone && gone.value() > 0;
}

}  // namespace flexi::mailers::mailbox
