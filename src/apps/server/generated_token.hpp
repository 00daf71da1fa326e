// SPDX-License-Identifier: Apache-2.0
#pragma once

// The administrator's token of a single process without admin_token_file.
//
// The data folder has it in `admin.token`, which lasts across restarts. While a server accepts it, `admin.url` has that
// server's address. Commands send the token only to this address, so no other server learns it.

#include <string>

#include "apps/config/settings.hpp"

namespace flexi::apps {

/// Lifetime/threads: one thread; the data folder stays locked while it lives
class GeneratedToken {
 public:
  /// Withdraws the address that a killed server has left.
  explicit GeneratedToken(const std::string& data_dir);
  ~GeneratedToken();
  GeneratedToken(const GeneratedToken&) = delete;
  GeneratedToken& operator=(const GeneratedToken&) = delete;

  static bool is_needed(const Settings& settings);
  static std::string file_in(const std::string& data_dir);
  /// The address of the server that accepts the token in this folder; empty: there is none.
  static std::string url_in(const std::string& data_dir);

  /// Creates the token if it is missing.
  core::Result<std::string> read() const;
  /// @param endpoint of the HTTP listener
  /// @return the address at which this machine reaches it
  core::Result<std::string> announce(std::string endpoint) const;

 private:
  const std::string data_dir_;
};

}  // namespace flexi::apps
