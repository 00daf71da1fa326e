// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources. Converts between AMQP messages and records.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/destination.hpp"
#include "drivers/amqp/wire.hpp"

namespace flexi::connectors::amqp {

/// Holds Outgoing::id when `message_id` is the original sender's.
inline constexpr std::string_view kIdHeader = "X-Flexi-Id";

/// The results view the arguments and this object, until the next call of the same function.
class RecordDecoder {
 public:
  /// @param all_properties also carry message_id, app_id, expiration and priority, as headers
  explicit RecordDecoder(bool all_properties) : all_properties_(all_properties) {}

  /// Requires Message::encoded_properties.
  core::Record record_of(const drivers::amqp::Message& message, std::string_view key);
  /// Origin::stable_form. Stored ids are digests of it, so it must never change.
  core::Record stable_form_of(const drivers::amqp::Message& message, std::string_view key);
  /// The first header in which record_of() has replaced invalid UTF-8. Empty: there was none.
  const std::string& altered_header() const { return altered_header_; }

 private:
  const bool all_properties_;
  drivers::amqp::Pool pool_;
  std::string headers_, stable_headers_, text_, altered_header_;
};

class PropertyEncoder {
 public:
  /// The result views `outgoing` and this object, until the next call.
  /// @return invalid_argument if a header's name is too long
  core::Result<amqp_basic_properties_t> properties_of(const core::Outgoing& outgoing);

 private:
  drivers::amqp::Pool pool_;
  std::vector<amqp_table_entry_t> entries_;
  std::string content_type_;
};

}  // namespace flexi::connectors::amqp
