// SPDX-License-Identifier: Apache-2.0
#pragma once

// Carries Outgoing::is_csv_row and cell_format with a request, from a source or a hook. Only hops pass through the
// spool, RabbitMQ and its dead letters without changing a message's body or id.
//
// Format: the hop "cells:" + ("1" for a CSV row, else "0") + the cell format in hexadecimal + "@-1". Receipts leave out
// a hop with that time.

#include <charconv>
#include <string>
#include <string_view>

#include "core/call_context.hpp"
#include "core/destination.hpp"
#include "runtime/text/hex.hpp"

namespace flexi::drivers::wire {

struct CellHop {
  static constexpr std::string_view kPrefix = " cells:", kSuffix = "@-1";

  bool is_csv_row = false;
  std::string cell_format{};

  /// The record's hops, followed by this one if it needs it.
  static core::Result<std::string> hops_of(const core::Outgoing& record) {
    std::string hops(record.hops);
    if (!record.is_csv_row && record.cell_format.empty()) return hops;
    hops.append(kPrefix)
        .append(record.is_csv_row ? "1" : "0")
        .append(runtime::to_hex(record.cell_format))
        .append(kSuffix);
    if (hops.size() > core::CallContext::kMaxHopsBytes)
      return core::invalid_argument(
          "the source's option null is too long to pass through RabbitMQ: set it on the destination instead");
    return hops;
  }

  /// Reads the hop, and removes it.
  static CellHop take_from(std::string& hops) {
    const auto begin = hops.find(kPrefix), end = hops.find(kSuffix, begin);
    if (end == hops.npos) return {};
    CellHop hop{.is_csv_row = hops[begin + kPrefix.size()] == '1'};
    for (auto at = begin + kPrefix.size() + 1; at + 2 <= end; at += 2) {
      unsigned char byte = 0;
      std::from_chars(&hops[at], &hops[at + 2], byte, 16);
      hop.cell_format += static_cast<char>(byte);
    }
    hops.erase(begin, end + kSuffix.size() - begin);
    return hop;
  }
};

}  // namespace flexi::drivers::wire
