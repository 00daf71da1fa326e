// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/transfer_commands.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "apps/cli/command_log.hpp"
#include "apps/cli/progress.hpp"
#include "apps/client/client_commands.hpp"
#include "apps/transfer/places.hpp"
#include "apps/transfer/plain_users.hpp"
#include "apps/transfer/user_file.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"

namespace flexi::apps::cli {

using core::Result;
using namespace transfer;

namespace {

Parts parts_of(const std::string& what) { return (what != "logs" ? stores::kUsers : 0) | (what != "users" ? stores::kLogs : 0); }

std::string counts_text(const ExportCounts& counts, Parts parts) {
  std::string text;
  if (parts & stores::kUsers) text = std::to_string(counts.users) + " users";
  if (parts & stores::kLogs) text += (text.empty() ? "" : " and ") + std::to_string(counts.logs) + " log entries";
  return text;
}

core::awaitable<void> write_into(TransferStores stores, ExportWriter& file, Progress progress, core::Diagnostics diagnostics, std::optional<Result<ExportCounts>>& result) {
  Notice notice = [](const std::string& why) { std::cerr << why << ": starting from the beginning\n"; };
  result.emplace(co_await write_export(stores, file, std::move(progress), std::move(notice), std::move(diagnostics)));
}

core::awaitable<void> read_into(ExportReader& file, TransferStores stores, transfer::ImportOptions options, Progress progress, runtime::LogSink& log,
                                std::optional<Result<Imported>>& result) {
  result.emplace(co_await read_export(file, stores, options, std::move(progress), log));
}

Result<void> run(const Settings& settings, const ExportOptions& options) {
  const auto parts = parts_of(options.what);
  FLEXI_TRY(const auto places, find_places(settings, options.from, parts, "--from"));
  FLEXI_TRY(auto open, OpenPlaces::open(places, OpenPlaces::Missing::refuse));
  FLEXI_TRY(auto file, ExportWriter::open(options.file, {options.what, shown(places)}));
  if (file->state().begun) std::cerr << "resuming after " << counts_text(file->state().counts, parts) << "\n";
  const auto print = [](const runtime::LoggedDiagnostic& diagnostic) { std::cerr << diagnostic.line() << "\n"; };
  const core::Diagnostics diagnostics(std::make_shared<runtime::DiagnosticLog>(print, settings.silence_warnings));
  std::optional<Result<ExportCounts>> result;
  {
    const ProgressLine line;
    open->process().shards.run(write_into(open->stores(), *file, line.progress(), diagnostics, result));
  }
  if (!*result) {
    std::cerr << "the progress is saved in " << options.file << ".partial: run the same command again to resume\n";
    return result->error();
  }
  std::cout << "exported " << counts_text(result->value(), parts) << " to " << options.file << "\n";
  if (parts & stores::kUsers) std::cerr << "it contains password hashes: protect it like the database\n";
  return core::ok();
}

/// What fits into the column of the contract's table, and of a wide one.
std::size_t hash_bytes(const std::vector<Place>& places) {
  const auto is_narrow = [](auto& place) { return place.parts & stores::kUsers && place.settings.has_postgres() && !place.settings.authentication.wide_password_column; };
  return std::any_of(places.begin(), places.end(), is_narrow) ? 60 : 255;
}

void tell(const NamedUsers& users, const char* what) {
  if (users.count == 0) return;
  for (auto& name : users.names) std::cerr << name << "\n";
  std::cerr << users.count << " users " << what << "\n";
}

/// @param skipped what to say of the conflicts
Result<void> report_import(const Imported& done, Parts parts, const std::vector<Place>& places, const char* skipped) {
  std::cout << "imported " << counts_text(done.added, parts) << " into " << shown(places) << "; there already: " << counts_text(done.there, parts) << "\n";
  for (auto& conflict : done.conflicting) std::cerr << conflict << "\n";
  tell(done.unusable, "can't log in until they get a new password (flexiconnect users reset-password)");
  tell(done.too_long, "were skipped: their password hashes are too long for public.users. Run schemas/postgres/optional/widen_password.sql, "
                      "set authentication.wide_password_column = true, and import again");
  if (done.conflicts > 0)
    return core::conflict(std::to_string(done.conflicts) + " in the file were skipped: " + skipped);
  if (done.too_long.count > 0) return core::invalid_argument("not all users were imported");
  return core::ok();
}

Result<void> run(const Settings& settings, const ImportOptions& options) {
  FLEXI_TRY(auto file, ExportReader::open(options.file));
  auto parts = parts_of(file->header().what);
  if (!options.only.empty()) {
    const auto only = parts_of(options.only);
    if (only & ~parts)
      return core::invalid_argument(options.file + " holds no " + options.only + ", only " + file->header().what);
    parts = only;
  }
  FLEXI_TRY(const auto places, find_places(settings, options.to, parts, "--to"));
  FLEXI_TRY(auto open, OpenPlaces::open(places, OpenPlaces::Missing::make));
  std::optional<Result<Imported>> result;
  {
    const ProgressLine line;
    open->process().shards.run(read_into(*file, open->stores(), {.hash_bytes = hash_bytes(places)}, line.progress(), open->process().log, result));
  }
  if (!*result) {
    if (result->error().kind != core::ErrorKind::invalid_argument) std::cerr << "the progress is saved: run the same command again to resume\n";
    return result->error();
  }
  return report_import(result->value(), parts, places, "a different record already has their id or e-mail address");
}

core::awaitable<void> import_into(std::vector<core::User> users, OpenPlaces& open, transfer::ImportOptions options, std::optional<Result<Imported>>& result) {
  result.emplace(co_await import_plain_users(std::move(users), open.stores(), options, open.process().log));
}

Result<void> run(const Settings& settings, const UserImportOptions& options, CommandLog& log) {
  FLEXI_TRY(auto users, read_user_file(options.file));
  if (options.new_ids)
    for (auto& user : users) user.id = 0;
  FLEXI_TRY(const auto places, find_places(settings, {}, stores::kUsers, "the settings"));
  FLEXI_TRY(auto open, OpenPlaces::open(places, OpenPlaces::Missing::make));
  std::optional<Result<Imported>> result;
  open->process().shards.run(import_into(std::move(users), *open, {.hash_bytes = hash_bytes(places)}, result));
  FLEXI_TRY(const auto done, std::move(*result));
  if (done.added.users > 0)
    log.add({.name = "account", .data = "users imported: " + std::to_string(done.added.users), .severity = "INFO", .fields = R"({"event":"users_imported","caller":"cli"})"});
  return report_import(done, stores::kUsers, places, "correct their addresses, or add --new-ids if their ids are taken");
}

int ended(const Result<void>& result) {
  if (result) return exit_ok;
  std::cerr << "flexiconnect: " << result.error().message << (result.error().detail.empty() ? "" : " (" + result.error().detail + ")") << "\n";
  return exit_refused;
}

}  // namespace

int export_data(const Settings& settings, const ExportOptions& options) { return ended(run(settings, options)); }
int import_data(const Settings& settings, const ImportOptions& options) { return ended(run(settings, options)); }

int import_users(const Settings& settings, const UserImportOptions& options) {
  CommandLog log;
  const auto result = run(settings, options, log);
  log.store(settings);
  return ended(result);
}

}  // namespace flexi::apps::cli
