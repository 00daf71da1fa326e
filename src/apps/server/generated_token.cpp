// SPDX-License-Identifier: Apache-2.0
#include "apps/server/generated_token.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "apps/client/secret.hpp"
#include "services/authentication/tokens.hpp"

namespace flexi::apps {

namespace {

std::string admin_url_file(const std::string& data_dir) { return data_dir + "/admin.url"; }

void replace_first(std::string& text, std::string_view part, std::string_view replacement) {
  if (const auto at = text.find(part); at != text.npos) text.replace(at, part.size(), replacement);
}

}  // namespace

GeneratedToken::GeneratedToken(const std::string& data_dir) : data_dir_(data_dir) {
  ::unlink(admin_url_file(data_dir_).c_str());
}

GeneratedToken::~GeneratedToken() { ::unlink(admin_url_file(data_dir_).c_str()); }

bool GeneratedToken::is_needed(const Settings& settings) {
  return settings.role == Role::all_in_one && settings.admin_token_file.empty() && !settings.is_development();
}

std::string GeneratedToken::file_in(const std::string& data_dir) { return data_dir + "/admin.token"; }

std::string GeneratedToken::url_in(const std::string& data_dir) {
  std::string url;
  std::ifstream(admin_url_file(data_dir)) >> url;
  return url;
}

core::Result<std::string> GeneratedToken::read() const {
  const auto file = file_in(data_dir_);
  FLEXI_TRY(services::authentication::ensure_token_key(file));
  FLEXI_TRY(auto token, cli::read_token_file(file));
  if (token.empty()) return core::invalid_argument(fmt::format("{} is empty: delete it to get a new token", file));
  return token;
}

core::Result<std::string> GeneratedToken::announce(std::string endpoint) const {
  namespace fs = std::filesystem;
  replace_first(endpoint, "://0.0.0.0:", "://127.0.0.1:");
  replace_first(endpoint, "://[::]:", "://[::1]:");
  const auto file = admin_url_file(data_dir_);
  std::ofstream out(file);
  std::error_code failure;
  fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write, failure);
  out << endpoint << '\n' << std::flush;
  if (!out || failure)
    return core::unavailable(fmt::format("{} cannot be written, so commands need --token-file", file));
  return endpoint;
}

}  // namespace flexi::apps
