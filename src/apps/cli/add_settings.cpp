// SPDX-License-Identifier: Apache-2.0
#include <cstdlib>
#include <iostream>
#include <memory>

#include "apps/cli/build_info.hpp"
#include "apps/cli/commands.hpp"
#include "apps/cli/completion.hpp"
#include "apps/cli/warnings.hpp"
#include "apps/config/access_settings.hpp"
#include "apps/config/settings_page.hpp"
#include "apps/server/try_endpoints.hpp"
#include "apps/sync/sync_action.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/certificate_errors.hpp"
#include "runtime/telemetry/diagnostic_log.hpp"
#include "services/mail/mail_templates.hpp"

namespace flexi::apps::cli {

namespace {

/// What `data` of a mail may hold, for whoever writes one.
void print_variables(const std::string& templates_dir) {
  if (templates_dir.empty()) return;
  const auto templates = services::mail::MailTemplates::load(templates_dir);
  if (!templates) return;
  for (const auto& [name, variables] : templates.value().variables()) {
    std::cout << "template " << name << " has the variables";
    for (const auto& variable : variables) std::cout << (variable == *variables.begin() ? " " : ", ") << variable;
    std::cout << "\n";
  }
}

constexpr std::chrono::milliseconds kTryFor{5'000};

int try_all(const Settings& settings, const core::Diagnostics& diagnostics) {
  int code = exit_ok;
  for (const auto& [path, name, found] : try_endpoints(settings, kTryFor, diagnostics, try_sync)) {
    if (found) {
      std::cout << path << ": " << name << " is there" << (found.value().empty() ? "" : ", " + found.value()) << "\n";
    } else if (found.error().kind == core::ErrorKind::unimplemented) {
      std::cout << path << ": " << name << " " << found.error().message << "\n";
    } else {
      std::cerr << path << ": " << found.error().message << "\n";
      code = exit_unreachable;
    }
  }
  if (settings.has_shared_journal()) {
    const auto probed = stores::journal::probe_shared(settings.journal);
    if (probed) {
      std::cout << "journal.url: " << probed.value() << "\n";
    } else {
      std::cerr << "journal.url: " << drivers::explain_certificate_error("the database", probed.error()).message
                << "\n";
      code = exit_unreachable;
    }
  }
  std::cout.flush();
  std::_Exit(code);  // who did not answer is still waited for, on a thread
}

int check_config(const Settings& settings, bool connect) {
  const auto print = [](const auto& diagnostic) { print_diagnostic(naming_its_action(diagnostic)); };
  const core::Diagnostics diagnostics(std::make_shared<runtime::DiagnosticLog>(print, settings.silence_warnings));
  settings.diagnose(diagnostics);
  std::cout << "the settings are valid\n";
  if (const auto notice = exposure_notice(settings); !notice.empty()) std::cout << notice << "\n";
  print_variables(settings.mail.templates_dir);
  return connect ? try_all(settings, diagnostics) : int{exit_ok};
}

void add_role(Commands& commands, CLI::App& command) {
  std::vector<std::string> names;
  for (const auto& role : all_roles())
    if (!role.command.empty()) names.emplace_back(role.command);
  const auto take = [&commands](const std::string& name) { commands.flags.role = {traits_of({name}).command}; };
  command.fallthrough()
      ->add_option_function<std::string>("--role", take, "Use the defaults of this service")
      ->check(CLI::IsMember(names));
}

void add_warnings(Commands& commands) {
  auto& code = commands.keep<std::string>();
  auto& as_json = commands.keep(false);
  const auto run = [&] { return explain_warnings(code, as_json); };
  auto& command = commands.add(commands.app, "warnings", "Explain the codes of warnings", run, kOther);
  command.add_option("code", code, "Only this one");
  command.add_flag("--json", as_json, "Print JSON");
}

void add_print_config(Commands& commands) {
  auto& common = commands.keep(false);
  auto& page = commands.keep(false);
  auto& command = commands.add(
      commands.app, "print-config", "Print the effective settings as a commented configuration file",
      [&] {
        if (page) {
          std::cout << settings_page();
          return int{exit_ok};
        }
        return commands.with_settings([&common](Settings settings) {
          const auto describe = [&settings](runtime::OptionVisitor& v) { settings.describe(v); };
          std::cout << runtime::print_config(describe, common ? std::optional(runtime::kEveryday) : std::nullopt);
          return int{exit_ok};
        });
      },
      kOther);
  add_role(commands, command);
  command.add_flag("--common", common, "Only the common settings");
  command.add_flag("--page", page, "Print the reference page of all settings instead, in Markdown");
}

}  // namespace

void add_settings(Commands& commands) {
  auto& connect = commands.keep(false);
  auto& check = commands.add(
      commands.app, "check-config", "Check the settings, and report every problem",
      [&] {
        return commands.with_servable_settings([&connect](const Settings& settings) {
          return check_config(settings, connect);
        });
      },
      kOther);
  add_role(commands, check);
  check.add_flag("--connect", connect,
                 "Also connect to every source, destination and server, within 5 s; exit code 3 if one is unavailable");
  add_print_config(commands);
  add_warnings(commands);
  commands.add(
      commands.app, "version", "Print the version, commit and build type",
      [] {
        std::cout << "flexiconnect " FLEXI_VERSION " (commit " << kCommit << ", " << kBuildType << " build)\n";
        return int{exit_ok};
      },
      kOther);
  auto& shell = commands.keep<std::string>();
  commands
      .add(
          commands.app, "completion", "Print shell completion: source <(flexiconnect completion bash)",
          [&] { return print_completion(commands.app, shell); }, kOther)
      .add_option("shell", shell, "bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember({"bash", "zsh", "fish"}));
}

}  // namespace flexi::apps::cli
