// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "core/refused_recipient.hpp"
#include "runtime/text/json.hpp"

namespace flexi::runtime {

/// [{"address":"…","answer":"…","waiting":false}], as answers, receipts and the ledgers of sent mails have it; "" for
/// nobody.
std::string to_json(const core::RefusedRecipients& refused);
/// to_json() read back. What is not understood is nobody: it is for people to read, and newer versions may say more.
core::RefusedRecipients read_refused(std::string_view json);
/// {"refused":[…]}, the `data` of an answer; "" for nobody.
std::string refused_data(const core::RefusedRecipients& refused);
/// The field `refused` of an object; none for nobody.
void write_refused(JsonWriter& json, const core::RefusedRecipients& refused);

}  // namespace flexi::runtime
