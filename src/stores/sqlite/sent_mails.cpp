// SPDX-License-Identifier: Apache-2.0
#include "stores/sqlite/sent_mails.hpp"

#include <algorithm>
#include <charconv>

#include "core/hops.hpp"
#include "core/timestamp.hpp"
#include "drivers/sqlite/queries.hpp"
#include "runtime/page_budget.hpp"
#include "runtime/text/lines.hpp"
#include "runtime/text/refused_json.hpp"

namespace flexi::stores::sqlite {

using core::awaitable, core::CallContext, core::MailClaim, core::MessageId, core::Result, core::SentMail;
using drivers::sqlite::Acceptance, drivers::sqlite::AcceptedBy, drivers::sqlite::Atomicity, drivers::sqlite::Connection, drivers::sqlite::LedgerBook;
using drivers::sqlite::Statement;

namespace {

enum Stored : std::int64_t { sending = 0, sent_ = 1, unsent = 2 };

constexpr drivers::sqlite::Migration kMailMigrations[] = {{1, R"(
  CREATE TABLE sent_mails(
    seq INTEGER PRIMARY KEY AUTOINCREMENT,
    id TEXT NOT NULL UNIQUE,
    digest BLOB NOT NULL,
    state INTEGER NOT NULL,
    at INTEGER NOT NULL,
    lease_until INTEGER NOT NULL,
    token INTEGER NOT NULL,
    attempts INTEGER NOT NULL,
    accepted_at INTEGER NOT NULL,
    via TEXT NOT NULL,
    published INTEGER NOT NULL,
    trace_id BLOB NOT NULL,
    hops TEXT NOT NULL,
    sender TEXT NOT NULL,
    recipients TEXT NOT NULL,
    subject TEXT NOT NULL);
  CREATE INDEX sent_mails_by_time ON sent_mails(accepted_at, seq) WHERE state < 2;
  CREATE INDEX sent_mails_by_age ON sent_mails(at);
  CREATE INDEX sent_mails_under_way ON sent_mails(state) WHERE state = 0;
)"}, {2, R"(
  ALTER TABLE sent_mails ADD COLUMN answer TEXT NOT NULL DEFAULT '';
  DROP INDEX sent_mails_by_time;
  CREATE INDEX sent_mails_by_time ON sent_mails(accepted_at, seq);
)"}, {3, R"(
  ALTER TABLE sent_mails ADD COLUMN refused TEXT NOT NULL DEFAULT '';
  CREATE TABLE waiting_mails(id TEXT PRIMARY KEY, due_at INTEGER NOT NULL, mime BLOB NOT NULL);
  CREATE INDEX waiting_mails_by_time ON waiting_mails(due_at);
)"}};

std::int64_t micros_now() { return core::to_unix_micros(std::chrono::system_clock::now()); }
std::int64_t micros(std::chrono::milliseconds time) { return std::chrono::duration_cast<std::chrono::microseconds>(time).count(); }

template <std::size_t N>
std::string_view bytes_of(const std::array<std::uint8_t, N>& bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

core::Error held_by_another(std::int64_t left_micros) {
  auto error = core::unavailable("this mail is being sent already");
  error.retry_after = std::chrono::milliseconds(left_micros / 1000 + 1);
  return error;
}

/// What is there under an id.
struct Found {
  std::string digest;
  std::int64_t state, lease_until, token;
  Acceptance acceptance;
  bool published;
  std::string refused;
};

Result<std::optional<Found>> find(Connection& connection, const MessageId& id) {
  auto row = connection.use("SELECT digest, state, lease_until, token, via, accepted_at, published, refused FROM sent_mails WHERE id = ?1");
  row.bind(1, id.str());
  FLEXI_TRY(auto found, row.step());
  if (!found) return std::optional<Found>();
  return std::optional(Found{row.text(0), row.integer(1), row.integer(2), row.integer(3),
                             {core::via_from(row.text_view(4)).value_or(core::Via::automatic), row.integer(5)}, row.integer(6) != 0, row.text(7)});
}

/// Bound texts must live as long as the statement.
struct Texts {
  std::string recipients, hops;
  explicit Texts(const SentMail& mail) : recipients(runtime::join_lines(mail.to)), hops(core::shorten_hops(mail.hops, mail.accepted_at)) {}
};

void bind_mail(Statement& s, const SentMail& mail, const Texts& texts, std::int64_t now, std::int64_t lease_until) {
  s.bind(1, mail.id.str()).bind_blob(2, bytes_of(mail.digest)).bind(3, now).bind(4, lease_until).bind(5, core::to_unix_micros(mail.accepted_at));
  s.bind(6, core::to_string(mail.via)).bind(7, std::int64_t{mail.published}).bind_blob(8, bytes_of(mail.trace_id));
  s.bind(9, std::string_view(texts.hops));
  s.bind(10, std::string_view(mail.from)).bind(11, std::string_view(texts.recipients)).bind(12, std::string_view(mail.subject));
}

Result<MailClaim> claim_in(Connection& connection, const SentMail& mail, std::chrono::milliseconds lease, LedgerBook* book) {
  FLEXI_TRY(auto found, find(connection, mail.id));
  const auto now = micros_now();
  const bool same = found && found->digest == bytes_of(mail.digest);
  if (found && !same && found->state != unsent) return core::conflict("this id was used for another mail");
  if (found && found->state == sent_) {
    if (book) {
      const Acceptance again{mail.via, core::to_unix_micros(mail.accepted_at)};
      const auto by = mail.published ? AcceptedBy::publisher : AcceptedBy::store;
      FLEXI_TRY(book->repeated(connection, core::actions::kMail, mail.id.str(), found->acceptance, again, by));
    }
    return MailClaim{.sent_before = true, .refused = runtime::read_refused(found->refused)};
  }
  if (found && found->state == sending && found->lease_until > now) return held_by_another(found->lease_until - now);
  const Texts texts(mail);
  const auto until = now + micros(lease);
  if (!found) {
    auto insert = connection.use(
        "INSERT INTO sent_mails(id, digest, state, at, lease_until, token, attempts, accepted_at, via, published, trace_id, hops, sender, recipients, subject) "
        "VALUES(?1, ?2, 0, ?3, ?4, 1, 1, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12)");
    bind_mail(insert, mail, texts, now, until);
    FLEXI_TRY(insert.run());
    return MailClaim{.token = 1};
  }
  auto update = connection.use(
      "UPDATE sent_mails SET digest = ?2, state = 0, at = ?3, lease_until = ?4, token = token + 1, attempts = attempts * ?13 + 1, accepted_at = ?5, "
      "via = ?6, published = ?7, trace_id = ?8, hops = ?9, sender = ?10, recipients = ?11, subject = ?12 WHERE id = ?1");
  bind_mail(update, mail, texts, now, until);
  FLEXI_TRY(update.bind(13, std::int64_t{same}).run());  // another mail in its place begins at its own first attempt
  return MailClaim{.token = found->token + 1};
}

Result<bool> sent_in(Connection& connection, const MessageId& id, const core::TakenMail& taken, LedgerBook* book) {
  FLEXI_TRY(auto found, find(connection, id));
  if (!found) return core::not_found("no such mail was claimed");
  if (found->state == sent_) return false;
  const auto now = micros_now();
  const auto refused = runtime::to_json(taken.refused);
  auto update = connection.use("UPDATE sent_mails SET state = 1, at = ?2, lease_until = 0, answer = ?3, refused = ?4 WHERE id = ?1");
  FLEXI_TRY(update.bind(1, id.str()).bind(2, now).bind(3, std::string_view(taken.answer)).bind(4, std::string_view(refused)).run());
  if (!taken.mime.empty()) {
    auto insert = connection.use("INSERT OR REPLACE INTO waiting_mails(id, due_at, mime) VALUES(?1, ?2, ?3)");
    FLEXI_TRY(insert.bind(1, id.str()).bind(2, now + micros(taken.again)).bind_blob(3, taken.mime).run());
  }
  if (book) book->stored(core::actions::kMail, found->acceptance.via, found->published ? AcceptedBy::publisher : AcceptedBy::store);
  return true;
}

#define FLEXI_SENT_FIELDS \
  "SELECT id, accepted_at, sender, recipients, subject, seq, state, at, lease_until, attempts, via, trace_id, hops, published, digest, answer, refused FROM sent_mails "

SentMail::State state_of(std::int64_t stored, std::int64_t lease_until) {
  if (stored == sent_) return SentMail::State::sent;
  if (stored == unsent) return SentMail::State::unsent;
  return lease_until > micros_now() ? SentMail::State::sending : SentMail::State::undecided;
}

Result<SentMail> read_mail(const Statement& row) {
  SentMail mail;
  FLEXI_TRY(mail.id, MessageId::parse(row.text_view(0)));
  mail.accepted_at = core::from_unix_micros(row.integer(1));
  mail.from = row.text(2), mail.to = runtime::split_lines(row.text_view(3)), mail.subject = row.text(4);
  mail.state = state_of(row.integer(6), row.integer(8));
  mail.at = core::from_unix_micros(row.integer(7));
  mail.attempts = static_cast<unsigned>(row.integer(9));
  mail.via = core::via_from(row.text_view(10)).value_or(core::Via::automatic);
  if (const auto trace = row.text_view(11); trace.size() == mail.trace_id.size()) std::copy(trace.begin(), trace.end(), mail.trace_id.begin());
  mail.hops = core::lengthen_hops(row.text_view(12), mail.accepted_at);
  mail.published = row.integer(13) != 0;
  if (const auto digest = row.text_view(14); digest.size() == mail.digest.size()) std::copy(digest.begin(), digest.end(), mail.digest.begin());
  mail.answer = row.text(15);
  mail.refused = runtime::read_refused(row.text_view(16));
  return mail;
}

/// The one that is due for the longest, claimed.
Result<std::optional<core::WaitingMail>> next_waiting_in(Connection& connection, std::chrono::milliseconds lease) {
  const auto now = micros_now();
  auto row = connection.use("SELECT m.id, m.token, m.sender, m.refused, m.at, w.mime FROM waiting_mails w JOIN sent_mails m ON m.id = w.id "
                            "WHERE w.due_at <= ?1 AND m.lease_until <= ?1 ORDER BY w.due_at LIMIT 1");
  FLEXI_TRY(auto found, row.bind(1, now).step());
  if (!found) return std::optional<core::WaitingMail>();
  FLEXI_TRY(auto id, MessageId::parse(row.text_view(0)));
  core::WaitingMail mail{.id = std::move(id), .token = row.integer(1) + 1, .from = row.text(2), .refused = runtime::read_refused(row.text_view(3)), .mime = row.text(5)};
  mail.age = std::chrono::milliseconds((now - row.integer(4)) / 1000);
  auto update = connection.use("UPDATE sent_mails SET token = ?2, lease_until = ?3 WHERE id = ?1");
  FLEXI_TRY(update.bind(1, mail.id.str()).bind(2, mail.token).bind(3, now + micros(lease)).run());
  return std::optional(std::move(mail));
}

Result<bool> waited_in(Connection& connection, const MessageId& id, std::int64_t token, const core::RefusedRecipients& refused, std::chrono::milliseconds again) {
  const auto left = runtime::to_json(refused);
  auto update = connection.use("UPDATE sent_mails SET refused = ?3, lease_until = 0 WHERE id = ?1 AND token = ?2");
  FLEXI_TRY(update.bind(1, id.str()).bind(2, token).bind(3, std::string_view(left)).run());
  if (connection.changes() == 0) return false;
  if (std::any_of(refused.begin(), refused.end(), [](auto& one) { return one.waiting; })) {
    auto later = connection.use("UPDATE waiting_mails SET due_at = ?2 WHERE id = ?1");
    FLEXI_TRY(later.bind(1, id.str()).bind(2, micros_now() + micros(again)).run());
    return true;
  }
  auto over = connection.use("DELETE FROM waiting_mails WHERE id = ?1");
  FLEXI_TRY(over.bind(1, id.str()).run());
  return true;
}

struct Position {
  std::int64_t accepted_at = INT64_MAX, seq = INT64_MAX;
};

/// "<accepted_at>.<seq>" of the last mail of the page before.
Result<Position> parse_cursor(std::string_view cursor) {
  Position position;
  if (cursor.empty()) return position;
  const char* end = cursor.data() + cursor.size();
  auto time = std::from_chars(cursor.data(), end, position.accepted_at);
  if (time.ec == std::errc() && time.ptr != end && *time.ptr == '.') {
    auto seq = std::from_chars(time.ptr + 1, end, position.seq);
    if (seq.ec == std::errc() && seq.ptr == end) return position;
  }
  return core::invalid_argument("cursor must be the `next` of an earlier page");
}

Result<core::SentMailPage> read_page(Connection& connection, Position after, unsigned limit) {
  core::SentMailPage page;
  runtime::PageBudget budget;
  auto rows = connection.use(FLEXI_SENT_FIELDS "WHERE (accepted_at, seq) < (?1, ?2) ORDER BY accepted_at DESC, seq DESC LIMIT ?3");
  // One more than asked for tells whether another page follows.
  rows.bind(1, after.accepted_at).bind(2, after.seq).bind(3, std::int64_t{limit} + 1);
  Position last;
  for (;;) {
    FLEXI_TRY(auto found, rows.step());
    if (!found) return page;
    if (page.mails.size() == limit || !budget.take({rows.text_view(2), rows.text_view(3), rows.text_view(4)})) {
      page.next = std::to_string(last.accepted_at) + "." + std::to_string(last.seq);
      return page;
    }
    FLEXI_TRY(auto mail, read_mail(rows));
    page.mails.push_back(std::move(mail));
    last = {rows.integer(1), rows.integer(5)};
  }
}

}  // namespace

void SentMailsOptions::describe(runtime::OptionVisitor& v) {
  v.field("remember", remember, "How long the id of a sent mail is remembered, so that a repeated message is not sent twice; 0: forever",
          {.least_bare = runtime::kForgetsByAge, .least = std::chrono::hours(1), .or_zero = true});
}

Result<std::unique_ptr<SqliteSentMails>> SqliteSentMails::open(drivers::sqlite::Database& database, SentMailsOptions options, LedgerBook* book) {
  FLEXI_TRY(database.migrate("sent_mails", kMailMigrations));
  FLEXI_TRY(database.write_now([](Connection& connection) -> Result<void> {
    FLEXI_TRY(connection.use("UPDATE sent_mails SET lease_until = 0 WHERE state = 0").run());
    return connection.use("UPDATE sent_mails SET lease_until = 0 WHERE id IN (SELECT id FROM waiting_mails)").run();
  }));
  return std::unique_ptr<SqliteSentMails>(new SqliteSentMails(database, options, book));
}

awaitable<Result<MailClaim>> SqliteSentMails::claim(SentMail mail, std::chrono::milliseconds lease, CallContext context) {
  auto job = [mail = std::move(mail), lease, book = book_](Connection& connection) { return claim_in(connection, mail, lease, book); };
  co_return co_await database_.write(Atomicity::many_statements, std::move(job), std::move(context));
}

awaitable<Result<void>> SqliteSentMails::extend(MessageId id, std::int64_t token, std::chrono::milliseconds lease, CallContext context) {
  auto job = [id = std::move(id), token, lease](Connection& connection) -> Result<bool> {
    auto update = connection.use("UPDATE sent_mails SET lease_until = ?3 WHERE id = ?1 AND token = ?2 AND lease_until > 0");
    FLEXI_TRY(update.bind(1, id.str()).bind(2, token).bind(3, micros_now() + micros(lease)).run());
    return true;
  };
  auto extended = co_await database_.write(Atomicity::single_statement, std::move(job), std::move(context));
  if (!extended) co_return extended.error();
  co_return core::ok();
}

awaitable<Result<void>> SqliteSentMails::sent(MessageId id, std::int64_t, core::TakenMail taken, CallContext context) {
  auto job = [id = std::move(id), taken = std::move(taken), book = book_](Connection& connection) { return sent_in(connection, id, taken, book); };
  auto noted = co_await database_.write(Atomicity::many_statements, std::move(job), std::move(context));
  if (!noted) co_return noted.error();
  co_return core::ok();
}

awaitable<Result<void>> SqliteSentMails::release(MessageId id, std::int64_t token, std::string answer, CallContext context) {
  auto job = [id = std::move(id), token, answer = std::move(answer)](Connection& connection) -> Result<bool> {
    auto update = connection.use("UPDATE sent_mails SET state = 2, at = ?3, lease_until = 0, answer = ?4 WHERE id = ?1 AND token = ?2 AND state = 0");
    FLEXI_TRY(update.bind(1, id.str()).bind(2, token).bind(3, micros_now()).bind(4, std::string_view(answer)).run());
    return true;
  };
  auto released = co_await database_.write(Atomicity::single_statement, std::move(job), std::move(context));
  if (!released) co_return released.error();
  co_return core::ok();
}

awaitable<Result<std::optional<core::WaitingMail>>> SqliteSentMails::next_waiting(std::chrono::milliseconds lease, CallContext context) {
  auto look = [](Connection& connection) -> Result<bool> {
    auto row = connection.use("SELECT 1 FROM waiting_mails WHERE due_at <= ?1 LIMIT 1");
    return row.bind(1, micros_now()).step();
  };
  auto due = co_await database_.read(std::move(look), context);  // it is asked all the time, and a write costs a commit
  if (!due) co_return due.error();
  if (!due.value()) co_return std::optional<core::WaitingMail>();
  auto job = [lease](Connection& connection) { return next_waiting_in(connection, lease); };
  co_return co_await database_.write(Atomicity::many_statements, std::move(job), std::move(context));
}

awaitable<Result<void>> SqliteSentMails::waited(MessageId id, std::int64_t token, core::RefusedRecipients refused, std::chrono::milliseconds again, CallContext context) {
  auto job = [id = std::move(id), token, refused = std::move(refused), again](Connection& connection) { return waited_in(connection, id, token, refused, again); };
  auto noted = co_await database_.write(Atomicity::many_statements, std::move(job), std::move(context));
  if (!noted) co_return noted.error();
  co_return core::ok();
}

awaitable<Result<core::SentMailPage>> SqliteSentMails::list(unsigned limit, std::string cursor, CallContext context) {
  auto after = parse_cursor(cursor);
  if (!after) co_return after.error();
  if (limit < 1 || limit > 500) co_return core::invalid_argument("limit must be 1 to 500");
  auto job = [after = after.value(), limit](Connection& connection) { return read_page(connection, after, limit); };
  co_return co_await database_.read(std::move(job), std::move(context));
}

awaitable<Result<SentMail>> SqliteSentMails::get(MessageId id, CallContext context) {
  auto job = [id = std::move(id), counted = book_ != nullptr](Connection& connection) -> Result<SentMail> {
    auto row = connection.use(FLEXI_SENT_FIELDS "WHERE id = ?1");
    row.bind(1, id.str());
    FLEXI_TRY(auto found, row.step());
    if (!found) return core::not_found("no such mail");
    FLEXI_TRY(auto mail, read_mail(row));
    if (counted) {
      FLEXI_TRY(mail.duplicates, LedgerBook::repeats(connection, core::actions::kMail, id.str()));
    }
    return mail;
  };
  co_return co_await database_.read(std::move(job), std::move(context));
}

awaitable<Result<core::KnownIds>> SqliteSentMails::known(std::vector<MessageId> ids, CallContext context) {
  auto job = [ids = std::move(ids), remember = options_.remember](Connection& connection) -> Result<core::KnownIds> {
    const auto now = std::chrono::system_clock::now();
    FLEXI_TRY(auto known, find_ids(connection, ids, "SELECT 1 FROM sent_mails WHERE id = ?1 AND state = 1"));
    if (remember.count() > 0) known.kept_since = now - remember;
    return known;
  };
  co_return co_await database_.read(std::move(job), std::move(context));
}

bool SqliteSentMails::purge_some(Connection& connection) const {
  constexpr std::int64_t kStep = 500;
  if (options_.remember.count() == 0) return false;
  const auto now = micros_now();
  auto old = connection.use("DELETE FROM sent_mails WHERE seq IN (SELECT seq FROM sent_mails WHERE at < ?1 AND lease_until < ?2 "
                            "AND id NOT IN (SELECT id FROM waiting_mails) ORDER BY at LIMIT ?3)");
  return old.bind(1, now - micros(options_.remember)).bind(2, now).bind(3, kStep).run() && connection.changes() == kStep;
}

#undef FLEXI_SENT_FIELDS

Result<std::int64_t> count_waiting_mails(Connection& connection) {
  {
    auto table = connection.use("SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = 'waiting_mails'");
    FLEXI_TRY(auto there, table.step());
    if (!there) return 0;
  }
  auto row = connection.use("SELECT count(*) FROM waiting_mails");
  FLEXI_TRY(row.step());
  return row.integer(0);
}

Result<void> give_up_waiting_mails(drivers::sqlite::Database& database) {
  FLEXI_TRY(database.migrate("sent_mails", kMailMigrations));
  return database.write_now([](Connection& connection) -> Result<void> {
    // In JSON's texts the quotes have a backslash before them, so only the field is met.
    FLEXI_TRY(connection.use("UPDATE sent_mails SET refused = replace(refused, '\"waiting\":true', '\"waiting\":false') "
                             "WHERE id IN (SELECT id FROM waiting_mails)").run());
    return connection.use("DELETE FROM waiting_mails").run();
  });
}

}  // namespace flexi::stores::sqlite
