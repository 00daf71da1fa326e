// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "runtime/config/options.hpp"

namespace flexi::runtime::net {

/// `[tls]`: the certificates of this process, for everything that it serves and calls.
struct TlsOptions {
  std::string certificate_file{};
  std::string key_file{};
  std::string ca_file{};
  bool verify = true;
  std::string client_ca_file{};

  void describe(runtime::OptionVisitor& visitor);
  runtime::Problems validate() const;
};

}  // namespace flexi::runtime::net
