// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "drivers/endpoint/endpoint.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::drivers {

/// Of a database that is one file.
struct FileAddress {
  std::string path;  ///< absolute
  std::string name;  ///< Endpoint::name

  static core::Result<FileAddress> of(const Endpoint& endpoint) {
    std::error_code failed;
    const auto file = std::filesystem::absolute(runtime::expand_home(endpoint.path), failed).lexically_normal();
    if (failed || !endpoint.hosts.empty() || endpoint.path == ":memory:")
      return endpoint.wrong("names no file: write " + endpoint.scheme + ":shop.db, or " + endpoint.scheme +
                            ":///var/lib/shop.db");
    return FileAddress{.path = file.string(), .name = endpoint.name};
  }

  /// Puts the name before an error.
  template <class T>
  core::Result<T> about(core::Result<T> result) const {
    if (!result) result.error().message.insert(0, name + ": ");
    return result;
  }
};

}  // namespace flexi::drivers
