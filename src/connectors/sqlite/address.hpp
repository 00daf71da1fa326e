// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "drivers/endpoint/endpoint.hpp"
#include "drivers/endpoint/file_address.hpp"
#include "tables/read/cursor_begin.hpp"
#include "tables/write/options.hpp"

namespace flexi::connectors::sqlite {

using Address = drivers::FileAddress;

struct ReadOptions {
  std::string table{}, query{}, cursor{}, payload{}, changes{}, exclude{};
  std::chrono::milliseconds poll{1'000};
  tables::CursorBegin begin{};
  bool follow = true;

  static core::Result<ReadOptions> of(const drivers::Endpoint& from);
  void describe(runtime::OptionVisitor& v);
};

struct WriteOptions : tables::WriteOptions {
  std::string numbers = "auto";

  static core::Result<WriteOptions> of(const drivers::Endpoint& to);
  void describe(runtime::OptionVisitor& v);
};

}  // namespace flexi::connectors::sqlite
