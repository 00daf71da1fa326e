// SPDX-License-Identifier: Apache-2.0
#include "apps/cli/commands.hpp"

#include <unistd.h>

#include <iostream>

#include "apps/client/exchange.hpp"
#include "apps/config/warning_codes.hpp"
#include "apps/server/generated_token.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/config/units.hpp"
#include "runtime/net/tls.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps::cli {

namespace {

/// A server's address may come from the browser.
const CLI::Validator kAddress(
    [](std::string& url) {
      url = base_url(runtime::unquoted(url));
      return std::string();
    },
    "");

/// @param here the server has these settings, too: it must have their certificate, for whatever name that is
HttpTls tls_of(const runtime::net::TlsOptions& options, bool here) {
  HttpTls tls{options.ca_file, options.certificate_file, options.key_file, options.verify};
  if (here) tls.public_key = runtime::net::public_key_of(options.certificate_file);
  return tls;
}

std::string comparable_url(std::string url) {
  if (!runtime::split_host_port(runtime::split_url(url).hosts).port) url += url.starts_with("https:") ? ":443" : ":80";
  constexpr std::string_view kLocalhost = "://localhost:";
  if (const auto at = url.find(kLocalhost); at != url.npos) url.replace(at, kLocalhost.size(), "://127.0.0.1:");
  return url;
}

bool is_loopback_url(const std::string& url) {
  return comparable_url(url).find("://127.") != url.npos || url.contains("://[::1]");
}

int run_valid(const LoadedSettings& loaded, const Commands::Run& run) {
  for (const auto& problem : loaded.problems) std::cerr << problem.path << ": " << problem.message << "\n";
  return loaded.problems.empty() ? run(loaded.settings) : int{exit_refused};
}

}  // namespace

CLI::Validator counted_in(std::chrono::milliseconds unit) {
  const auto read = [unit](std::string& text) {
    if (runtime::number_without_unit(text)) return std::string();
    const auto time = runtime::parse_duration(text);
    if (!time || *time % unit != std::chrono::milliseconds(0))
      return "must be a time such as 30s or 5m, not \"" + text + "\"";
    text = std::to_string(*time / unit);
    return std::string();
  };
  return CLI::Validator(read, "");
}

void SettingFlags::add_to(CLI::App& command, const std::string& group,
                          const std::function<bool(const std::string& flag)>& is_wanted) {
  command.add_option("--config", config_file,
                     "Configuration file (default: ./flexiconnect.toml if it exists; FLEXI_CONFIG)");
  for (auto& setting : runtime::list_settings([](runtime::OptionVisitor& v) { Settings().describe(v); })) {
    if (setting.is_secret || !is_wanted("--" + setting.flag)) continue;
    auto take = [this, flag = setting.flag](const std::string& value) { given.emplace_back(flag, value); };
    auto* option =
        command.add_option_function<std::string>("--" + setting.flag, take,
                                                 setting.doc +
                                                     (setting.allowed.empty() ? "" : " [" + setting.allowed + "]"));
    option->group(group)->default_str(setting.value)->type_name("");
    // Without a value the flag means true; the help shows the default all the same.
    if (setting.is_bool) option->expected(0, 1)->default_str("true")->option_text("=" + setting.value);
  }
}

LoadedSettings SettingFlags::load() const { return load_settings(role, config_file, {given.begin(), given.end()}); }

CLI::App& Commands::add(CLI::App& parent, const std::string& name, const std::string& what, std::function<int()> action,
                        const char* group) {
  auto* sub = parent.add_subcommand(name, what)->group(group);
  sub->footer("");  // else each would repeat the program's examples
  if (action)
    sub->final_callback([this, action = std::move(action)] {
      serve = false;
      code = action();
    });
  return *sub;
}

void Commands::add_url(CLI::App& command, const char* what) {
  command.add_option("--url", target.url, what)->transform(kAddress);
}

void Commands::add_target(CLI::App& command, bool with_json) {
  add_url(command, "The server's address (default: http.listen in the settings)");
  command.get_option("--url")->envname("FLEXI_URL");
  command
      .add_option("--token-file", target.token_file,
                  "File with an API key or the administrator's token (default: admin_token_file, or the token in the "
                  "data folder, for the server in the settings)")
      ->envname("FLEXI_ADMIN_TOKEN_FILE");
  if (with_json) command.add_flag("--json", target.json, "Print data as JSON");
}

void Commands::add_warning_flags(CLI::App& command, bool& strict) {
  command.add_flag("--strict", strict, "Stop at the first warning, and exit with 1");
  command.add_option("--silence", flags.silenced, "Ignore the warnings that have this code; repeatable")
      ->type_name("CODE")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check([](const std::string& name) { return core::Code::find(name) ? "" : unknown_warning_code(name); });
}

void Commands::add_data_dir(CLI::App& command) {
  command.add_option_function<std::string>(
      "--data-dir", [this](const std::string& value) { flags.given.emplace_back("data-dir", value); },
      "The data folder");
}

void Commands::add_folder_or_server(CLI::App& command) {
  // No variable: FLEXI_URL is meant for the commands that always need a server.
  add_url(command, "A running server instead of the data folder");
  command.add_option("--token-file", target.token_file, "File with the administrator's token, for --url")
      ->envname("FLEXI_ADMIN_TOKEN_FILE");
  command.add_option("--config", flags.config_file,
                     "Configuration file (default: ./flexiconnect.toml if it exists; FLEXI_CONFIG)");
  add_data_dir(command);
}

const Target& Commands::reached() {
  const bool here = target.url.empty();
  if (!here && !target.token_file.empty() && !target.url.starts_with("https:")) return target;
  const auto settings = flags.load().settings;
  if (here) target.url = settings.local_url();
  // The token goes only to the server that these settings describe.
  const bool needs_token = comparable_url(target.url) == comparable_url(settings.local_url()) &&
                           (settings.always_needs_admin_token() || !is_loopback_url(target.url));
  if (needs_token && target.token_file.empty() && ::access(settings.admin_token_file.c_str(), R_OK) == 0)
    target.token_file = settings.admin_token_file;
  const auto announced = target.token_file.empty() ? GeneratedToken::url_in(settings.data_dir) : "";
  if (!announced.empty() && comparable_url(announced) == comparable_url(target.url))
    target.token_file = GeneratedToken::file_in(settings.data_dir);
  target.tls = tls_of(settings.tls, here);
  return target;
}

int Commands::with_settings(const Run& run) {
  auto loaded = flags.load();
  for (const auto& name : flags.silenced) loaded.settings.silence_warnings.push_back(name);
  if (!loaded.problems.empty())
    result.print_failure("failed", loaded.problems.front().path + ": " + loaded.problems.front().message);
  return run_valid(loaded, run);
}

int Commands::with_servable_settings(const Run& run) const {
  auto loaded = flags.load();
  const auto files = loaded.settings.check_files();
  loaded.problems.insert(loaded.problems.end(), files.begin(), files.end());
  return run_valid(loaded, run);
}

}  // namespace flexi::apps::cli
