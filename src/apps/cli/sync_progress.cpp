// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/sync_progress.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "apps/cli/copy_report.hpp"
#include "apps/cli/sync_report.hpp"
#include "apps/cli/terminal_line.hpp"
#include "apps/client/exchange.hpp"

namespace flexi::apps::cli {

SyncProgress::SyncProgress() : is_on_terminal_(::isatty(STDERR_FILENO) != 0) {}

void SyncProgress::begin(const std::vector<PlannedTable>& tables) {
  const std::lock_guard lock(mutex_);
  began_at_ = Clock::now();
  for (const auto& table : tables) tables_[table.name].estimated_rows = table.estimated_rows;
}

void SyncProgress::show(const std::string& table, std::int64_t read, bool is_read) {
  using namespace std::chrono_literals;
  const std::lock_guard lock(mutex_);
  auto& own = tables_[table];
  own.state = is_read ? Table::State::read : Table::State::reading;
  own.read = read;
  const auto now = Clock::now();
  const auto interval = is_read || read == 0 ? 0ms : 100ms;
  if (now - shown_at_ < (is_on_terminal_ ? interval : 30s) || (!is_on_terminal_ && read == 0)) return;
  shown_at_ = now;
  const auto text = printable(line(table, now));
  std::cerr << (is_on_terminal_ ? "\r\x1b[K" + within_terminal(text) : text + "\n") << std::flush;
}

std::string SyncProgress::line(const std::string& latest, Clock::time_point now) const {
  std::int64_t begun = 0, read = 0, expected = 0;
  tables::Names reading;
  for (const auto& [name, table] : tables_) {
    begun += table.state != Table::State::waiting;
    read += table.read;
    expected += table.state == Table::State::read ? table.read : std::max(table.read, table.estimated_rows);
    if (table.state == Table::State::reading) reading.push_back(name);
  }
  auto text =
      tables_.size() > 1 ? "table " + std::to_string(begun) + " of " + std::to_string(tables_.size()) + ": " : "";
  text += with_thousands(read) + (expected > read ? " of about " + with_thousands(expected) : "") + " rows";
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(now - began_at_).count();
  if (read > 0 && milliseconds > 0) text += ", " + with_thousands(read * 1'000 / milliseconds) + "/s";
  return text + (reading.empty() ? "; writing " + latest : "; reading " + tables::comma_separated(reading));
}

void SyncProgress::erase() const {
  if (is_on_terminal_) std::cerr << "\r\x1b[K" << std::flush;
}

void SyncProgress::notice(std::string_view text) {
  const std::lock_guard lock(mutex_);
  erase();
  std::cerr << printable_lines(text) + "\n";
}

}  // namespace flexi::apps::cli
