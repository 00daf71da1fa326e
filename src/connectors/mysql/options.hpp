// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "connectors/mysql/catalog.hpp"
#include "tables/read/cursor_begin.hpp"
#include "tables/write/options.hpp"

namespace flexi::connectors::mysql {

struct ReadOptions {
  Address address{};
  std::string query{}, cursor{}, payload{};
  std::chrono::milliseconds poll{500}, lag{5'000};
  bool is_lag_given = false;
  tables::CursorBegin begin{};
  ZeroDates zero_dates{};

  void describe(runtime::OptionVisitor& v);
  static core::Result<ReadOptions> of(const drivers::Endpoint& from);
};

struct WriteOptions : tables::WriteOptions {
  Address address{};
  std::string triggers = "none";

  void describe(runtime::OptionVisitor& v);
  static core::Result<WriteOptions> of(const drivers::Endpoint& to);
};

}  // namespace flexi::connectors::mysql
