// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <fstream>
#include <iostream>
#include <sstream>

#include "apps/cli/commands.hpp"
#include "apps/flows/copy.hpp"
#include "drivers/wire/content.hpp"
#include "pipeline/shape.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::apps::cli {

namespace {

/// "12,345 messages, 2,300 a second, 17 waiting, 2 failed".
class CopyProgress {
 public:
  void tell(const Copied& now) {
    const auto time = std::chrono::steady_clock::now();
    const std::chrono::duration<double> since = time - told_;
    const auto rate = static_cast<std::uint64_t>(static_cast<double>(now.read - last_) / std::max(since.count(), 0.001));
    told_ = time, last_ = now.read;
    // A terminal has one line that changes, a log a line every so often.
    if (terminal_) std::cerr << "\r\x1b[K" << words(now) << ", " << rate << " a second" << failure(now) << std::flush;
    else if (time - logged_ >= std::chrono::seconds(30)) logged_ = time, std::cerr << words(now) << ", " << rate << " a second" << failure(now) << std::endl;
  }
  void end(const Copied& now) const { std::cerr << (terminal_ ? "\r\x1b[K" : "") << words(now) << std::endl; }

 private:
  static std::string words(const Copied& now) {
    return std::to_string(now.read) + (now.read == 1 ? " message, " : " messages, ") + std::to_string(now.waiting) + " waiting, " + std::to_string(now.failed) +
           " failed" + (now.duplicates == 0 ? "" : ", " + std::to_string(now.duplicates) + (now.duplicates == 1 ? " duplicate" : " duplicates"));
  }
  static std::string failure(const Copied& now) { return now.source_failure.empty() ? "" : " (" + now.source_failure + ")"; }
  const bool terminal_ = ::isatty(STDERR_FILENO) != 0;
  std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now(), logged_ = told_;
  std::uint64_t last_ = 0;
};

struct CopyOptions {
  std::string from{};
  std::vector<std::string> to{};
};

int copy_messages(Settings settings, const CopyOptions& options) {
  if (settings.log_level == "info") settings.log_level = "warning";  // the progress says the rest
  CopyProgress progress;
  auto copied = copy(settings, options.from, options.to, [&progress](const Copied& now) { progress.tell(now); });
  if (!copied) {
    std::cerr << "flexiconnect: " << copied.error().message << (copied.error().detail.empty() ? "" : " (" + copied.error().detail + ")") << "\n";
    return exit_refused;
  }
  progress.end(copied.value());
  if (copied.value().failed == 0) return exit_ok;
  std::cerr << "what failed is kept: start `flexiconnect --data-dir " << copied.value().folder
            << "` to see it on its page; after `flexiconnect dlq replay --all`, stop that server and run this copy again\n";
  return exit_refused;
}

/// What the action's services would get of a message.
int try_action(const Settings& settings, const std::string& action, const std::string& file) {
  const auto refuse = [](const std::string& why) {
    std::cerr << "flexiconnect: " << why << "\n";
    return exit_refused;
  };
  const auto found = settings.actions.find(action);
  if (found == settings.actions.end()) return refuse("the settings have no action " + action);
  std::ostringstream text;
  if (file == "-") text << std::cin.rdbuf();
  else if (std::ifstream in(file, std::ios::binary); !(text << in.rdbuf())) return refuse(file + " can't be read, or is empty");
  core::Request request{.id = core::MessageId::generate(),
                        .action = action,
                        .payload = drivers::wire::payload_of({.bytes = std::string(runtime::trimmed(text.str()))})};
  auto shape = pipeline::Shape::make(found->second.when, found->second.shape);
  auto payload = shape ? shape.value()->apply(request) : core::Result<std::optional<core::Json>>(shape.error());
  if (!payload) return refuse(payload.error().message);
  if (!payload.value()) return refuse("it is left out: `when` is not true");
  std::cout << payload.value()->text << "\n";
  return exit_ok;
}

}  // namespace

void add_copies(Commands& commands) {
  auto& action = commands.keep<std::string>();
  auto& file = commands.keep<std::string>("-");
  auto& attempt = commands.add(
      commands.app, "try", "Show what an action's `when` and `shape` make of a message",
      [&] { return commands.with_settings([&](const Settings& settings) { return try_action(settings, action, file); }); }, kOther);
  attempt.add_option("action", action, "An action of the settings")->required();
  attempt.add_option("file", file, "The message; - (the default) reads it from standard input");

  auto& options = commands.keep<CopyOptions>();
  auto& command = commands.add(
      commands.app, "copy", "Move messages from a source to destinations, each stored once",
      [&] { return commands.with_settings([&](const Settings& settings) { return copy_messages(settings, options); }); }, kServe);
  command.add_option("source", options.from, "Where they come from: nats://host:4222/subject, file:orders.jsonl, - (docs/endpoints.md)")->required();
  command.add_option("destination", options.to, "Where they go; several: each gets every message")->required();
  commands.add_data_dir(command);
  command.footer("It ends with the source, or at Ctrl-C; the same command goes on where it stopped.");
}

}  // namespace flexi::apps::cli
