// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "connectors/mysql/catalog.hpp"
#include "drivers/changes/event_format.hpp"
#include "runtime/text/cell_values.hpp"
#include "tables/ownership.hpp"

namespace flexi::connectors::mysql {

struct ReadOptions {
  Address address{};
  std::string query{}, cursor{}, payload{};
  std::chrono::milliseconds poll{500}, lag{5'000};
  ZeroDates zero_dates{};

  void describe(runtime::OptionVisitor& v);
  static core::Result<ReadOptions> of(const drivers::Endpoint& from);
};

struct WriteOptions {
  static constexpr const char* kDefaultId = "message_id";

  Address address{};
  std::string upsert{}, id = kDefaultId, payload{}, apply = "rows", document{}, triggers = "none";
  bool create = false, round = false;
  drivers::changes::AppliedFormat events{};
  tables::ClearOptions clear{};
  runtime::CellOptions cells{};

  bool is_mirror() const { return apply == "changes"; }
  void describe(runtime::OptionVisitor& v);
  static core::Result<WriteOptions> of(const drivers::Endpoint& to);
};

}  // namespace flexi::connectors::mysql
