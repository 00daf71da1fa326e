// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/endpoint/targets.hpp"
#include "expressions/template.hpp"

namespace flexi::apps {

/// A destination's address with expressions in double braces: "file:out/{{ $.country }}.jsonl".
struct AddressTemplate {
  const drivers::TemplateSupport* support = nullptr;
  drivers::Endpoint sample{};  ///< with a plain value in place of each expression, except in its name
  /// Of a webhook: percent-encoded, with *** for each secret segment, because targets are shown.
  drivers::TargetPattern pattern{};
  std::vector<std::string> expressions{};  ///< with their braces

  /// @return none if it has no template; invalid_argument if one is malformed or misplaced
  static core::Result<std::optional<AddressTemplate>> of(const std::string& url);

  /// Its render() refuses every value that the destination could misread.
  core::Result<std::shared_ptr<const expressions::Template>> compile() const;
  /// Whether this source could read one of its targets.
  bool is_read_by(const std::string& source_url) const;
};

/// The address with a plain value in place of each expression.
std::string sample_address(const std::string& url);
/// Refuses a template in the address of a source or of alerts.
core::Result<void> refuse_template(std::string_view url);
/// The path and query to request.
/// @param url ServiceAddress::url
/// @param target Request::target
std::string webhook_request_target(std::string_view url, std::string_view target);

}  // namespace flexi::apps
