// SPDX-License-Identifier: Apache-2.0
#include "services/broker/batch_body.hpp"

#include "runtime/config/typed_values.hpp"
#include "runtime/text/json.hpp"

namespace flexi::services::broker {

core::Result<BatchBody> BatchBody::of(runtime::NamedAddress entry) {
  std::erase_if(entry.settings, [](auto& setting) { return setting.first != kKey; });
  if (entry.settings.empty()) return BatchBody();
  std::string text;
  runtime::read_settings(entry, [&text](runtime::OptionVisitor& v) { v.field(kKey, text, {}); });
  const auto open = text.find("{{"), close = text.find("}}", open);
  if (close != text.npos && text.find("{{", close) == text.npos &&
      runtime::trimmed(text.substr(open + 2, close - open - 2)) == "messages") {
    BatchBody body{.prefix = text.substr(0, open) + "[", .suffix = "]" + text.substr(close + 2)};
    if (runtime::is_json(body.prefix + R"({"a":1})" + body.suffix)) return body;
  }
  return core::invalid_argument(
      R"(batch_body must be JSON with {{ messages }} in place of one value, as in '{"events": {{ messages }} }')");
}

}  // namespace flexi::services::broker
