// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/data_commands.hpp"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <optional>

#include "apps/backup/backup.hpp"
#include "apps/cli/labels.hpp"
#include "apps/cli/progress.hpp"
#include "apps/client/client_commands.hpp"
#include "apps/client/exchange.hpp"
#include "apps/copy/saved_copies.hpp"
#include "apps/flows/admin/journal_restore.hpp"

namespace flexi::apps::cli {

using core::Result;

namespace {

int refuse_with(const core::Error& error) {
  std::cerr << "flexiconnect: " << error.message << (error.detail.empty() ? "" : " (" + error.detail + ")") << "\n";
  return exit_refused;
}

std::string in_words(const std::vector<std::string>& words) {
  std::string all;
  for (auto& word : words) all.append(all.empty() ? "" : ", ").append(word);
  return all;
}

/// What this system keeps in a backup, by the parts that the file has.
std::vector<std::string> held(const Settings& settings, const std::vector<std::string>& parts) {
  const auto there = settings.elsewhere();
  const struct {
    const char *part, *name;
    bool elsewhere;
  } kParts[] = {{"users", "users", (there & stores::kUsers) != 0},
                {"logs", "log entries", (there & stores::kLogs) != 0},
                {"mailbox", "caught mails", false},
                {"sent_mails", "the ledger of sent mails", (there & stores::kSentMails) != 0},
                {"queue", "the queue and its failed messages", settings.has_rabbitmq()},
                {"journal", "the journal of sources and destinations", settings.has_shared_journal()},
                {"idempotency", "idempotency keys", false}};
  std::vector<std::string> names;
  for (auto& [part, name, elsewhere] : kParts)
    if (!elsewhere && std::find(parts.begin(), parts.end(), part) != parts.end()) names.emplace_back(name);
  return names;
}

/// What no backup of the data folder holds, and how to save it.
void tell_the_rest(const Settings& settings) {
  settings.each_elsewhere([](auto& database, stores::Kept kept) {
    for (auto [part, what, name] :
         {std::tuple(stores::kUsers, "users", "users"), {stores::kLogs, "logs", "log entries"}})
      if (kept & part)
        std::cerr << "not included: " << name << ", which are in " << database.kKind.product
                  << ": `flexiconnect export " << what << " FILE`, or " << database.kKind.dump << ", saves them\n";
  });
  if (settings.has_shared_journal())
    std::cerr << "not included: the journal of flows, which is in PostgreSQL (use pg_dump)\n";
  if (settings.has_rabbitmq()) std::cerr << "not included: messages in RabbitMQ or its spool (let them drain first)\n";
  if (!list_saved_copies(settings.data_dir).empty())
    std::cerr
        << "not included: the positions and waiting messages of `copy` and `mirror` (stop them, and save the folder "
        << settings.data_dir << "/copies)\n";
}

std::string waiting_text(const Waiting& waiting) {
  std::int64_t all = 0;
  std::vector<std::string> each;
  for (auto& [action, count] : waiting) {
    all += count;
    each.push_back(std::to_string(count) + " " + printable(action));
  }
  return std::to_string(all) + (all == 1 ? " message waits" : " messages wait") + " in the backup's queue (" +
         in_words(each) + ")";
}

constexpr const char* kTwice =
    "Kept messages are delivered at the next start, even if they have been delivered since the backup.\n";

Result<Queued> ask(const Waiting& waiting) {
  std::cerr << waiting_text(waiting) << ".\n"
            << kTwice << "Parked messages become dead letters, which you can replay.\n";
  for (std::string answer;;) {
    std::cerr << "Keep or park them? [keep/park] " << std::flush;
    if (!std::getline(std::cin, answer)) return core::cancelled("nothing was restored");
    if (answer == "keep") return Queued::keep;
    if (answer == "park") return Queued::park;
  }
}

Result<Queued> decide(const Waiting& waiting, const std::string& queued) {
  if (queued == "park") return Queued::park;
  if (queued == "keep") return Queued::keep;
  if (::isatty(STDIN_FILENO)) return ask(waiting);
  std::cerr << waiting_text(waiting) << ". " << kTwice
            << "To make them dead letters instead, add --queued park; to silence this, add --queued keep.\n";
  return Queued::keep;
}

void report_accounts(const stores::sqlite::RestoredAccounts& accounts) {
  if (accounts.last_user_id > 0)
    std::cerr << "All sessions, tokens and mailed links have ended, and new users get ids above "
              << accounts.last_user_id << ".\n"
              << "Users have the passwords and rights that they had at the backup, even those removed since.\n";
  if (!accounts.key_names.empty())
    std::cerr << "These API keys work, even if they were revoked after the backup: "
              << printable(in_words(accounts.key_names))
              << "\nTo revoke one, run `flexiconnect keys revoke NAME` with the same --data-dir or --config.\n";
}

}  // namespace

int backup_data(const Settings& settings, const std::string& file) {
  auto saved = [&] {
    const ProgressLine line;
    return backup(settings.data_dir, file, line.progress());
  }();
  if (!saved) {
    const int code = refuse_with(saved.error());
    if (saved.error().kind == core::ErrorKind::not_found) tell_the_rest(settings);
    return code;
  }
  std::cout << "saved to " << file << std::endl;
  if ((settings.elsewhere() & (stores::kUsers | stores::kLogs)) || settings.has_rabbitmq() ||
      settings.has_shared_journal()) {
    if (auto parts = parts_of_backup(file))
      std::cerr << "included: " << in_words(held(settings, parts.value())) << "\n";
  }
  tell_the_rest(settings);
  return exit_ok;
}

int restore_data(const Settings& settings, const std::string& file, const std::string& queued) {
  std::optional<ProgressLine> line(std::in_place);
  RestoreOptions options;
  options.progress = line->progress();
  options.decide = [&](const Waiting& waiting) {
    line.reset();  // the question takes its place
    auto decided = decide(waiting, queued);
    line.emplace();
    return decided;
  };
  auto restored = restore(settings.data_dir, file, options);
  line.reset();
  if (!restored) return refuse_with(restored.error());
  std::cout << "restored from " << file << std::endl;
  std::cerr
      << "The server and commands such as `backup`, `users` and `keys` use this data only if their data folder is "
      << printable(settings.data_dir) << ".\n";
  for (auto& name : restored.value().set_aside)
    std::cerr << "a file without its database was in the way, and has been renamed to " << name << "\n";
  if (!(settings.elsewhere() & stores::kUsers)) report_accounts(restored.value().accounts);
  if (const auto journal = journal_of_backup(file); journal && journal.value())
    std::cerr << shown_label(restore_warnings(*journal.value()));
  return exit_ok;
}

}  // namespace flexi::apps::cli
