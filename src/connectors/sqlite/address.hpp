// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "drivers/changes/event_format.hpp"
#include "drivers/endpoint/endpoint.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/ownership.hpp"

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

struct WriteOptions {
  static constexpr const char* kDefaultId = "message_id";
  std::string table{}, id = kDefaultId, payload{}, upsert{}, apply = "rows", document{};
  bool create = false, round = false;
  drivers::changes::AppliedFormat events{};
  tables::ClearOptions clear{};
  runtime::CellOptions cells{};

  static core::Result<WriteOptions> of(const drivers::Endpoint& to);
  void describe(runtime::OptionVisitor& v);
  bool is_mirror() const { return apply == "changes"; }
};

}  // namespace flexi::connectors::sqlite
