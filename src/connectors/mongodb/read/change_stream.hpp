// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <charconv>

#include "connectors/mongodb/address.hpp"
#include "connectors/mongodb/document.hpp"

namespace flexi::connectors::mongodb {

/// Opens the stream of the address's collection, or else of its database.
/// @param stage follows $changeStream, unless it is empty
inline Document watch_command(const Address& address, const Document& options, const Document& stage = {}) {
  Document pipeline, command;
  pipeline.document("0", Document().document("$changeStream", options));
  if (stage.view().first()) pipeline.document("1", stage);
  address.collection.empty() ? command.int32("aggregate", 1) : command.text("aggregate", address.collection);
  command.array("pipeline", pipeline).document("cursor", Document().int32("batchSize", 0));
  return command;
}

/// The cluster time that a resume token begins with, after the type byte 0x82. 0: a compatible server has another
/// format.
inline std::uint64_t token_time(View token) {
  constexpr std::size_t kEnd = 18;
  const auto digits = token["_data"].bytes();
  std::uint64_t time = 0;
  if (digits.starts_with("82") && digits.size() > kEnd)
    std::from_chars(digits.data() + 2, digits.data() + kEnd, time, 16);
  return time;
}

}  // namespace flexi::connectors::mongodb
