// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "drivers/endpoint/endpoint.hpp"
#include "tables/write/options.hpp"

namespace flexi::connectors::sqlite {

struct Address {
  std::string path;  ///< absolute
  std::string name;  ///< Endpoint::name

  static core::Result<Address> of(const drivers::Endpoint& endpoint);
  /// Puts the name before an error.
  template <class T>
  core::Result<T> about(core::Result<T> result) const {
    if (!result) result.error().message.insert(0, name + ": ");
    return result;
  }
};

struct ReadOptions {
  std::string table{}, query{}, cursor{}, payload{}, changes{}, exclude{};
  std::chrono::milliseconds poll{1'000};

  static core::Result<ReadOptions> of(const drivers::Endpoint& from);
  void describe(runtime::OptionVisitor& v);
};

struct WriteOptions : tables::WriteOptions {
  std::string numbers = "auto";

  static core::Result<WriteOptions> of(const drivers::Endpoint& to);
  void describe(runtime::OptionVisitor& v);
};

}  // namespace flexi::connectors::sqlite
