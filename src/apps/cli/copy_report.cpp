// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/copy_report.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <functional>
#include <iostream>
#include <utility>

#include "apps/cli/terminal_line.hpp"
#include "apps/client/client_commands.hpp"
#include "apps/client/exchange.hpp"
#include "apps/flows/admin/table_progress.hpp"
#include "runtime/text/json.hpp"
#include "tables/read/single_snapshot.hpp"

namespace flexi::apps::cli {

namespace {

bool is_terminal() { return ::isatty(STDERR_FILENO) != 0; }
const char* erase_line() { return is_terminal() ? "\r\x1b[K" : ""; }

const char* hint_for(const core::Error& error) { return error.code == tables::kCannotFollow ? kOnceHint : ""; }

std::string mirror_summary(const Copied& copied) {
  return counted(copied.tables.size(), "table") + ": " + std::to_string(copied.read) +
         (copied.read == 1 ? " row or change read, " : " rows and changes read, ") + std::to_string(copied.written) +
         " written, " + (copied.filtered == 0 ? "" : std::to_string(copied.filtered) + " filtered, ") +
         std::to_string(copied.waiting) + " waiting, " + std::to_string(copied.failed) + " failed";
}

/// "3 of 8 tables, orders 40%, "
std::string tables_progress(const Copied& copied, const CopyRequest& request) {
  using Table = core::TableProgress;
  if (copied.tables.empty()) return {};
  const auto all = counted(copied.tables.size(), "table") + ", ";
  const auto following = std::ranges::count(copied.tables, Table::State::following, &Table::state);
  if (following == std::ssize(copied.tables)) return request.once ? all : "following " + all;
  auto text = std::to_string(following) + " of " + all;
  for (const auto& [name, state, rows, estimate, changes] : copied.tables)
    if (state == Table::State::copying)
      text += printable(name) + " " +
              (rows < estimate ? std::to_string(100 * rows / estimate) + "%" : counted(rows, "row")) + ", ";
  return text;
}

std::string summary_of(const Copied& copied) {
  return counted(copied.read, "message") + ", " + std::to_string(copied.waiting) + " waiting, " +
         std::to_string(copied.failed) + " failed, " + counted(copied.duplicates, "duplicate") + " (" +
         std::to_string(copied.read) + " read, " + std::to_string(copied.written) + " written, " +
         std::to_string(copied.filtered) + " filtered" +
         (copied.skipped == 0 ? "" : ", " + std::to_string(copied.skipped) + " already there") +
         (copied.escaped_cells == 0 ? "" : ", " + counted(copied.escaped_cells, "cell") + " escaped") + ")";
}

std::string duration_text(double seconds) {
  const auto whole = static_cast<std::int64_t>(std::min(seconds, 1e9)) + 1;
  return whole < 120    ? std::to_string(whole) + " s"
         : whole < 7200 ? std::to_string(whole / 60) + " min"
                        : std::to_string(whole / 3600) + " h";
}

const char* state_name(Copied::End end) {
  switch (end) {
    case Copied::End::complete: return "complete";
    case Copied::End::source_failed: return "source_failed";
    case Copied::End::broken_pipe: return "broken_pipe";
    case Copied::End::warned: return "warned";
    default: return "interrupted";
  }
}

bool was_cut_short(const Copied& copied) {
  return copied.end == Copied::End::interrupted || (copied.end == Copied::End::complete && copied.waiting > 0);
}

/// @param timeout the message, if --timeout has ended the run
std::string json_summary(const Copied& copied, const runtime::DiagnosticLog& diagnostics, double seconds,
                         const std::string& timeout) {
  runtime::JsonWriter json;
  json.begin_object()
      .field("end", timeout.empty() ? state_name(copied.end) : "timed_out")
      .field("read", copied.read)
      .field("written", copied.written)
      .field("filtered", copied.filtered);
  json.field("duplicates", copied.duplicates)
      .field("failed", copied.failed)
      .field("waiting", copied.waiting)
      .field("escaped_cells", copied.escaped_cells);
  json.field("waiting_elsewhere", copied.waiting_elsewhere);
  write_table_progress(json, copied.tables);
  runtime::write_diagnostics(json.key("diagnostics"), diagnostics.latest());
  return json.field("already_there", copied.skipped)
      .field("seconds", seconds)
      .field("error", timeout.empty() ? copied.failure : timeout)
      .field("state", copied.folder)
      .end_object()
      .take();
}

}  // namespace

std::string printable_lines(std::string_view text) {
  auto clean = printable(text);
  for (auto at = text.find('\n'); at != text.npos; at = text.find('\n', at + 1)) clean[at] = '\n';
  return clean;
}

std::string with_detail(const core::Error& error) {
  return error.message + (error.detail.empty() ? "" : " (" + error.detail + ")");
}

int report_copy_error(const core::Error& error) {
  std::cerr << "flexiconnect: " << printable_lines(with_detail(error)) << "\n" << hint_for(error);
  return exit_refused;
}

int run_reported_copy(Settings settings, CopyRequest request, const RunLimit& limit,
                      const std::shared_ptr<runtime::DiagnosticLog>& diagnostics, const CopyHooks& hooks) {
  request.on_terminal = is_terminal();
  if (settings.log_level == "info") settings.log_level = "warning";  // the report says the rest
  CopyReport report(request);
  const auto notice = [&report, &hooks](std::string_view text) {
    if (!hooks.hides_notice || !hooks.hides_notice(text)) report.notice(text);
  };
  CopyObserver observer{.progress = std::bind_front(&CopyReport::progress, &report),
                        .notice = notice,
                        .diagnostics = diagnostics,
                        .is_cancelled = [&limit] { return limit.must_stop(); },
                        .notices_failed_messages = settings.log_format != "json",
                        .before_start = hooks.before_start,
                        .after_stop = hooks.after_stop,
                        .after_input = hooks.after_input};
  if (request.is_mirror || request.on_terminal || request.no_wait)
    observer.failure = std::bind_front(&CopyReport::failure, &report);
  const auto copied = copy(settings, request, observer);
  if (!copied) return limit.report_failure(copied.error(), diagnostics->latest());
  if (hooks.before_summary) {
    report.progress(copied.value());  // a short run may not have announced its tables yet
    std::cerr << erase_line();
    const auto completed = hooks.before_summary(copied.value());
    if (!completed) return limit.report_failure(completed.error(), diagnostics->latest());
  }
  return report.finish(copied.value(), *diagnostics, limit);
}

void CopyReport::failure(const core::Error& error) {
  constexpr std::size_t kMaxFailures = 100;
  std::lock_guard lock(mutex_);
  if (failures_.size() == kMaxFailures) failures_.clear();
  if (!failures_.insert(error.message).second) return;
  // The detail has its own line, because the message may end with SQL.
  const auto detail = !error.message.contains(error.detail) ? "  (" + printable(error.detail) + ")\n" : "";
  std::cerr << erase_line() + ("flexiconnect: " + printable_lines(error.message)) + "\n" + detail + hint_for(error);
}

void CopyReport::announce_tables(const Copied& copied) {
  if (!request_.is_mirror) return;
  for (const auto& [name, state, rows, estimate, changes] : copied.tables) {
    const auto complete_rows = state == core::TableProgress::State::following ? rows : 0;
    if (std::exchange(announced_rows_[name], complete_rows) != complete_rows && complete_rows > 0)
      notice(name + ": " + counted(rows, "row") + " read");
  }
}

void CopyReport::notice(std::string_view text) {
  std::lock_guard lock(mutex_);
  std::cerr << erase_line() + printable(std::string(text)) + "\n";
}

std::string CopyReport::bar(const Copied& copied) const {
  constexpr std::size_t kBarWidth = 20;
  const auto finished = static_cast<double>(copied.written + copied.filtered + copied.failed);
  if (copied.fraction_read <= 0 || finished == 0) return {};
  const auto fraction =
      std::min(copied.fraction_read, 1.0) * finished / (finished + static_cast<double>(copied.waiting));
  const auto filled = static_cast<std::size_t>(fraction * kBarWidth);
  return "[" + std::string(filled, '#') + std::string(kBarWidth - filled, ' ') + "] " +
         std::to_string(static_cast<int>(fraction * 100)) + "%, " +
         duration_text(seconds() * (1 - fraction) / fraction) + " left, ";
}

void CopyReport::progress(const Copied& copied) {
  announce_tables(copied);
  std::lock_guard lock(mutex_);
  if (std::exchange(written_, copied.written) < copied.written && copied.failure.empty() &&
      std::exchange(was_failing_, false)) {
    failures_.clear();
    std::cerr << std::string(erase_line()) + "continuing\n";
  }
  was_failing_ |= !copied.failure.empty() && !failures_.empty();
  const auto reason =
      is_terminal() || failures_.contains(copied.failure) ? "retrying; see above" : printable(copied.failure);
  const auto now = Clock::now();
  if (const std::chrono::duration<double> since = now - sampled_at_; since.count() >= 1 || rate_ == 0) {
    const auto read = static_cast<std::int64_t>(copied.read), finished = copied.written + copied.filtered;
    // When nothing is being read, it is the rate at which the backlog is delivered.
    rate_ =
        static_cast<double>(read > sampled_read_ ? read - sampled_read_ : finished - sampled_count_) / since.count();
    sampled_read_ = read;
    sampled_count_ = finished;
    sampled_at_ = now;
  }
  const auto line = tables_progress(copied, request_) + bar(copied) + std::to_string(static_cast<std::int64_t>(rate_)) +
                    "/s, " + std::to_string(copied.read) + " read, " + std::to_string(copied.waiting) + " waiting, " +
                    std::to_string(copied.failed) + " failed" + (copied.failure.empty() ? "" : " (" + reason + ")");
  if (!is_terminal()) {
    if (now - logged_at_ >= std::chrono::seconds(30)) {
      logged_at_ = now;
      std::cerr << line + "\n";
    }
  } else if (::isatty(STDOUT_FILENO) == 0 || std::ranges::count(request_.to, "-") == 0) {
    std::cerr << erase_line() + within_terminal(line);
  }
}

void CopyReport::advise(const Copied& copied) {
  if (!copied.reasons.empty() && copied.failed > std::ssize(copied.reasons))
    notice(std::to_string(copied.reasons.size()) + " of the " + std::to_string(copied.failed) + " failures so far:");
  for (const auto& reason : copied.reasons) notice(reason);
  if (copied.end == Copied::End::source_failed && !failures_.contains(copied.failure))
    notice("flexiconnect: " + copied.failure);
  if (copied.skipped > 0)
    notice("skipped " + counted(copied.skipped, "message") + ", because a destination already had the same id");
  if (copied.escaped_cells > 0)
    notice("cells that a spreadsheet would run as formulas now start with an apostrophe (to keep them, add "
           "?escape_formulas=no)");
  const bool has_rest = copied.waiting > 0 || copied.has_unread;
  if (copied.end == Copied::End::warned)
    notice(
        has_rest
            ? "flexiconnect: --strict has stopped this run. Remove the cause, or accept it with --silence CODE, and "
              "run the command again to continue"
            : "flexiconnect: --strict fails this run because of what is reported above. No message is left to deliver");
  if (copied.folder.empty()) return;
  if (request_.once) {
    if (copied.failed > 0 || (has_rest && copied.read > 0))
      notice("the mirror is incomplete: the same command replaces it with a new snapshot");
    return;
  }
  const bool are_saved = !request_.rejects.empty();
  if (copied.failed > 0 && request_.is_mirror)  // sending them again would overwrite later changes
    notice("the mirror lacks the failed changes" + std::string(are_saved ? "" : ", which --rejects FILE saves") +
           ". Once their cause is fixed, add --snapshot TABLE --discard-failed");
  else if (copied.failed > 0 && !request_.discard_failed)
    notice("failed messages are kept. Run the same command with " +
           std::string(are_saved ? "" : "--rejects FILE to save them, ") +
           "--retry-failed to send them again, or --discard-failed");
  if (copied.failed_earlier > 0 && !request_.is_mirror)
    notice(counted(copied.failed_earlier, "message") +
           " failed in earlier runs. If you have corrected the source since, use --discard-failed: --retry-failed "
           "would send the old values. If you have corrected only the destination or its options, use --retry-failed");
  if (copied.failed > 0 && copied.can_reread)
    notice("to parse the source again with other options, use --restart. After --restart or a correction of the file, "
           "all rows are written again, so first remove the output, unless it is a table with ?upsert=COLUMN, or use "
           "--replace");
  if (has_rest && copied.end != Copied::End::warned)
    notice("interrupted: run the same command again to deliver the rest");
  else if (copied.may_be_behind)
    notice("interrupted, so the destination may be incomplete: run the same command again to continue");
}

int CopyReport::finish(const Copied& copied, const runtime::DiagnosticLog& diagnostics, const RunLimit& limit) {
  constexpr int kExitBrokenPipe = 128 + SIGPIPE;  // as for any program in a pipeline
  const bool is_broken = copied.end == Copied::End::broken_pipe;
  announce_tables(copied);
  const auto timeout = limit.has_timed_out() && was_cut_short(copied) ? limit.timeout_message(copied.failure) : "";
  if (!timeout.empty()) notice("flexiconnect: " + timeout);
  if (!is_broken || !copied.folder.empty()) advise(copied);
  std::cerr << erase_line();
  if (limit.result().is_wanted()) limit.result().print(json_summary(copied, diagnostics, seconds(), timeout));
  else if (!is_broken && (copied.end != Copied::End::source_failed || copied.read > 0 || copied.written > 0))
    notice(request_.is_mirror ? mirror_summary(copied) : summary_of(copied));
  if (is_broken) return kExitBrokenPipe;
  if (copied.end == Copied::End::warned || !timeout.empty()) return exit_refused;
  return copied.failed > 0 || copied.waiting > 0 || copied.has_unread || copied.end == Copied::End::source_failed
             ? exit_refused
             : exit_ok;
}

}  // namespace flexi::apps::cli
