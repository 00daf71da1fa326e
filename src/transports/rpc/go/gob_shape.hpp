// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>

#include "transports/rpc/go/gob_reader.hpp"
#include "transports/rpc/go/messages.hpp"

namespace flexi::transports::rpc::go {

template <class Members, class Message, std::size_t... I>
std::array<GobTarget, sizeof...(I)> targets_of(Message& message, std::index_sequence<I...>) {
  constexpr auto kMembers = Members::members();
  return {GobTarget{kMembers[I].name,
                    std::visit([&](auto at) -> decltype(GobTarget::to) { return &(message.*at); }, kMembers[I].at),
                    kMembers[I].extra}...};
}

/// Reads the next value into one of our messages.
template <class Members>
GobReader::Step read_as(GobReader& reader, auto& message) {
  const auto targets = targets_of<Members>(message, std::make_index_sequence<Members::members().size()>());
  return reader.next({Members::kName, targets});
}
template <class Message>
GobReader::Step read_message(GobReader& reader, Message& message) {
  return read_as<Message>(reader, message);
}

/// Reads the next value where it should be a text.
inline GobReader::Step read_text(GobReader& reader, std::string_view& text) {
  const GobTarget target{"", &text};
  return reader.next({"string", {&target, 1}});
}

}  // namespace flexi::transports::rpc::go
