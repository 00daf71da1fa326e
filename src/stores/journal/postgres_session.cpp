// SPDX-License-Identifier: Apache-2.0
#include "stores/journal/postgres_session.hpp"

#include <functional>
#include <random>
#include <utility>

namespace flexi::stores::journal {

namespace {

constexpr std::size_t kMaxAbandonedSessions = 1024;

std::string new_session_tag() {
  std::random_device device;
  return "/*" + std::to_string(std::uniform_int_distribution<std::uint64_t>()(device)) + "*/ ";
}

}  // namespace

void AbandonedSessions::add(std::string tag) {
  std::lock_guard lock(mutex_);
  if (tags_.size() == kMaxAbandonedSessions) tags_.pop_front();
  tags_.push_back(std::move(tag));
}

void AbandonedSessions::terminate(JournalSession& session, std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  if (tags_.empty()) return;
  const auto tags = std::exchange(tags_, {});
  lock.unlock();
  Parameters p;
  // An idle backend may belong to a pooler, and serve another client next.
  const auto sql =
      "SELECT wait_event IS NOT DISTINCT FROM 'SyncRep', pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname "
      "= current_database()"
      " AND usename = session_user AND state <> 'idle' AND split_part(query, ' ', 1) || ' ' IN (SELECT encode(unnest(" +
      p.array(tags, std::identity()) + "), 'escape'))";
  const auto rows = session.ask(sql, p.values(), timeout);
  if (!rows) {
    for (const auto& tag : tags)
      if (session.is_broken()) add(tag);
    return;
  }
  for (int i = 0; i < rows.value().size(); ++i)
    if (rows.value().integer(i, 0) != 0) blames_standby_until_ = std::chrono::steady_clock::now() + 3 * timeout;
}

JournalSession::JournalSession(std::unique_ptr<pg::BlockingConnection> connection, AbandonedSessions& abandoned)
    : connection_(std::move(connection)), abandoned_(abandoned), tag_(new_session_tag()) {}

JournalSession::~JournalSession() {
  if (is_broken()) abandoned_.add(tag_);
}

}  // namespace flexi::stores::journal
