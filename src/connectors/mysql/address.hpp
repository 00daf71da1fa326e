// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/mysql/connection.hpp"
#include "drivers/mysql/sql_text.hpp"

namespace flexi::connectors::mysql {

using drivers::mysql::Cell;
using drivers::mysql::Connection;
using drivers::mysql::literal;
using drivers::mysql::quoted_name;
using drivers::mysql::quoted_names;

/// mysql://user:password@host/database/table
struct Address {
  drivers::mysql::Login login{};
  std::string table{};  ///< empty: the address ends with the database
  std::string name{};   ///< Endpoint::name

  /// Reads the TLS options together with the caller's.
  static core::Result<Address> of(const drivers::Endpoint& endpoint, const runtime::Describe& describe);
  /// Its errors do not name the address.
  core::Result<std::unique_ptr<Connection>> connect(const std::function<bool()>& interrupted = {}) const;

  /// Begins an error's message with the address.
  template <class T>
  core::Result<T> named(core::Result<T> result) const {
    if (!result) result.error().message.insert(0, name + ": ");
    return result;
  }
};

}  // namespace flexi::connectors::mysql
