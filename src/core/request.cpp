// SPDX-License-Identifier: Apache-2.0
#include "core/request.hpp"

#include <algorithm>

namespace flexi::core {

namespace {
constexpr std::pair<Ack, std::string_view> kAcks[] = {{Ack::accepted, "accepted"}, {Ack::stored, "stored"}};
}  // namespace

std::string_view to_string(Ack ack) { return ack == Ack::accepted ? "accepted" : "stored"; }

std::optional<Ack> ack_from(std::string_view name) {
  for (auto& [value, text] : kAcks)
    if (text == name) return value;
  return std::nullopt;
}

bool is_administrative(std::string_view action) {
  const auto dot = action.find('.');
  if (dot == action.npos) return false;
  constexpr std::string_view kSubjects[] = {"logs", "mails", "users", "keys", "dlq", "receipts", "ledger", "system", "lab", "backlogs", "sources", "flows"};
  return std::find(std::begin(kSubjects), std::end(kSubjects), action.substr(0, dot)) != std::end(kSubjects);
}

}  // namespace flexi::core
