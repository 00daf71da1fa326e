// SPDX-License-Identifier: Apache-2.0
#pragma once

// A stored label has `*` and `#` percent-encoded. Commands show them as the configuration does, and accept both forms.

#include <boost/json/object.hpp>
#include <string>

#include "apps/client/exchange.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps::cli {

inline std::string stored_label(const std::string& typed) {
  const runtime::MaskedTemplate masked(typed);
  return masked.unmask(runtime::percent_encode_only(masked.text, "*#"));
}

inline std::string shown_label(std::string label) {
  for (const char c : {'*', '#'}) {
    const auto escape = runtime::percent_escape(c);
    for (auto at = label.find(escape); at != label.npos; at = label.find(escape, at))
      label.replace(at, escape.size(), 1, c);
  }
  return label;
}

/// The API calls every queue "amqp", which is misleading without RabbitMQ.
/// @param system the data of GET /system
inline std::string shown_way(const std::string& way, const boost::json::object& system) {
  const auto* queue = system.if_contains("queue");
  const bool is_embedded = queue && queue->is_object() && text(queue->as_object(), "kind") == "embedded";
  return way == "amqp" && is_embedded ? "queue" : way;
}

}  // namespace flexi::apps::cli
