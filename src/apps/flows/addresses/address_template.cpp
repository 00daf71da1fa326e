// SPDX-License-Identifier: Apache-2.0
#include "apps/flows/addresses/address_template.hpp"

#include <algorithm>

#include "apps/flows/addresses/template_values.hpp"
#include "apps/flows/endpoints.hpp"
#include "expressions/nullable_template.hpp"
#include "formats/partition_folders.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/config/references.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;
using drivers::TemplateSupport;
using runtime::MaskedTemplate;

namespace {

constexpr std::string_view kSampleValue = "x", kSecretSegment = "/***";
constexpr auto kLiteralBraces = " (for a literal {{, write %7B%7B)";

/// Some servers and proxies decode a slash before they resolve "..", so encoding these would not be enough.
constexpr TemplateSupport kWebhookTemplates{
    .part = "path", .forbidden = "/\\", .forbidden_first = ".", .max_target_bytes = 4096};

Result<std::string> shown_webhook_path(const MaskedTemplate& masked, const Endpoint& endpoint) {
  FLEXI_TRY(const auto url, runtime::expand_address(masked.text));
  std::string shown;
  for (auto path = runtime::split_url(url).target; path.starts_with('/');) {
    const std::string segment(runtime::take_segment(path));
    shown += masked.unmask(segment) != segment || endpoint.name.contains(segment) ? segment : kSecretSegment;
  }
  return shown;
}

Result<void> check_target(const TemplateSupport& support, const std::string& target) {
  if (target.size() > support.max_target_bytes)
    return core::invalid_argument("the " + std::string(support.part) + " has more than " +
                                  std::to_string(support.max_target_bytes) + " bytes");
  const auto problem = support.target_problem ? support.target_problem(target) : "";
  if (!problem.empty())
    return core::invalid_argument("the " + std::string(support.part) + " \"" + target + "\" " + problem);
  return core::ok();
}

/// Each expression is compiled alone, because its check depends on what follows it, and the fixed texts may contain
/// braces.
class CheckedTemplate final : public expressions::Template {
 public:
  CheckedTemplate(const AddressTemplate& address, std::vector<std::shared_ptr<const Template>> values)
      : support_(*address.support), literals_(address.pattern.literals), values_(std::move(values)) {}

  Result<std::string> render(const core::Entry& entry, std::string_view action) const override {
    auto target = literals_.front();
    for (std::size_t i = 0; i < values_.size(); ++i) {
      FLEXI_TRY(const auto value, values_[i]->render(entry, action));
      target.append(value).append(literals_[i + 1]);
    }
    FLEXI_TRY(check_target(support_, target));
    return target;
  }

 private:
  const TemplateSupport& support_;
  const std::vector<std::string> literals_;
  const std::vector<std::shared_ptr<const Template>> values_;
};

core::Error templates_unsupported(const Endpoint& endpoint) {
  std::string schemes;
  for (const auto* connector : all_connectors())
    if (connector->templates) schemes.append(connector->schemes.front()).append(":, ");
  return endpoint.wrong("cannot have a template: only " + schemes + "http: and https: can" + kLiteralBraces);
}

/// Braces that are left after masking would silently become part of a name.
Result<void> refuse_stray_braces(const MaskedTemplate& masked, const Endpoint& endpoint) {
  if (runtime::has_template(masked.text))
    return endpoint.wrong("has more than " + std::to_string(MaskedTemplate::kMaxExpressions) + " expressions");
  if (MaskedTemplate(endpoint.plain_name).text.find("{{") != std::string::npos)
    return endpoint.wrong(std::string("has {{ without }}, or an unclosed quote between them") + kLiteralBraces);
  FLEXI_TRY(const auto expanded, runtime::expand_address(masked.text));
  if (runtime::has_template(expanded))
    return endpoint
        .wrong(std::string("has a template in the value of a ${…} reference: write it in the address itself") +
               kLiteralBraces);
  return core::ok();
}

}  // namespace

Result<std::optional<AddressTemplate>> AddressTemplate::of(const std::string& url) {
  const MaskedTemplate masked(url);
  FLEXI_TRY(const auto endpoint, Endpoint::parse(url));
  FLEXI_TRY(refuse_stray_braces(masked, endpoint));
  if (masked.expressions.empty()) return std::optional<AddressTemplate>();
  const auto* connector = endpoint.scheme.starts_with("http") ? nullptr : connector_of(endpoint);
  const auto* support = connector                             ? connector->templates
                        : endpoint.scheme.starts_with("http") ? &kWebhookTemplates
                                                              : nullptr;
  if (!support) return templates_unsupported(endpoint);

  FLEXI_TRY(const auto marked, Endpoint::parse(masked.text));
  auto text = support->option.empty() ? marked.path : marked.option(support->option);
  if (support->drops_leading_slash && marked.hosts.empty() && text.starts_with('/')) text.erase(0, 1);
  if (!connector) {
    FLEXI_TRY(text, shown_webhook_path(masked, marked));
  }
  AddressTemplate address{.support = support, .expressions = masked.expressions};
  for (std::size_t i = 0; i < masked.expressions.size(); ++i) {
    const auto marker = MaskedTemplate::marker(i);
    const auto at = text.find(marker);
    if (at == text.npos)
      return endpoint.wrong("can have a template only in its " + std::string(support->part) +
                            ", not in the host, the login or another option" + kLiteralBraces);
    if (at == 0 && i > 0)
      return endpoint.wrong(
          "has adjacent expressions, whose values could be confused: separate them, or join them in one with ||");
    address.pattern.literals.push_back(text.substr(0, at));
    address.pattern.deep.push_back(has_deep_value(*support, masked.expressions[i]));
    text.erase(0, at + marker.size());
  }
  address.pattern.literals.push_back(std::move(text));
  if (const auto checked = check_target(*support, address.pattern.with(kSampleValue)); !checked)
    return endpoint.wrong(checked.error().message);
  FLEXI_TRY(address.sample, Endpoint::parse(sample_address(url)));
  address.sample.name = endpoint.name;
  return std::optional(std::move(address));
}

Result<std::shared_ptr<const expressions::Template>> AddressTemplate::compile() const {
  std::vector<std::shared_ptr<const expressions::Template>> values;
  for (std::size_t i = 0; i < expressions.size(); ++i) {
    const auto rules = TemplateValue::of(*this, i);
    FLEXI_TRY(auto value, expressions::compile_nullable_template(expressions[i], rules,
                                                                 rules.is_partition ? formats::kNullPartition : ""));
    values.push_back(std::move(value));
  }
  return std::shared_ptr<const expressions::Template>(std::make_shared<CheckedTemplate>(*this, std::move(values)));
}

bool AddressTemplate::is_read_by(const std::string& source_url) const {
  const auto source = Endpoint::parse(source_url);
  return source && support->is_read_by && is_same_server(source.value(), sample) &&
         support->is_read_by(source.value(), pattern);
}

std::string sample_address(const std::string& url) {
  const MaskedTemplate masked(url);
  return masked.unmask(masked.text, kSampleValue);
}

Result<void> refuse_template(std::string_view url) {
  if (!runtime::has_template(url)) return core::ok();
  FLEXI_TRY(const auto endpoint, Endpoint::parse(url));
  return endpoint.wrong(std::string("cannot have a template: only a destination of an action or a copy can") +
                        kLiteralBraces);
}

std::string webhook_request_target(std::string_view url, std::string_view target) {
  auto configured = runtime::split_url(url).target;
  std::string result;
  while (!target.empty()) {
    const auto rendered = runtime::take_segment(target), fixed = runtime::take_segment(configured);
    result += rendered == kSecretSegment ? fixed : rendered;
  }
  return result.append(configured);
}

}  // namespace flexi::apps
