// SPDX-License-Identifier: Apache-2.0
#include "connectors/http/sync_options.hpp"

#include <algorithm>
#include <utility>

namespace flexi::connectors::http {

using core::Result;
using drivers::Endpoint;

namespace {

bool sets_any(const Endpoint& own, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(own.options, [names](auto& option) {
    return std::ranges::count(names, option.first) > 0;
  });
}

/// Not `items_optional`, which would hide that the child's array has another name.
Options inherited_options(const Options& parent, const Endpoint& own) {
  Options options{.items = parent.items,
                  .max_empty_pages = parent.max_empty_pages,
                  .max_page_bytes = parent.max_page_bytes,
                  .error_when = parent.error_when,
                  .follow_hosts = parent.follow_hosts,
                  .login_hosts = parent.login_hosts};
  if (sets_any(own, {"cursor", "page_param", "offset_param"})) return options;
  if (parent.parameter_path && !sets_any(own, {"body", "cursor_param"})) return options;
  for (const auto option : {&Options::cursor, &Options::cursor_param, &Options::page_param, &Options::offset_param})
    options.*option = parent.*option;
  // That one list has a single page says nothing of another.
  if (parent.last_when != "true") options.last_when = parent.last_when;
  options.trusts_cursor = true;
  return options;
}

Result<void> compile_child_request(ChildOptions& child, std::string_view address) {
  for (auto open = address.find('{'); open != address.npos; open = address.find('{')) {
    const auto close = address.find('}', open);
    if (close == address.npos) return core::invalid_argument("has a { without its }");
    child.literals.emplace_back(address.substr(0, open));
    FLEXI_TRY(child.fields.emplace_back(), item_field(std::string(address.substr(open + 1, close - open - 1))));
    address.remove_prefix(close + 1);
  }
  child.literals.emplace_back(address);
  if (child.fields.empty())
    return core::invalid_argument(
        "must be an array such as $.labels, or a path with a field such as /issues/{id}/comments");
  auto& reading = child.reading;
  reading.expects_list = !child.is_single;
  if (child.is_single) {
    reading.items = reading.cursor = reading.cursor_param = reading.page_param = reading.offset_param = "";
    reading.last_when = "true";
  }
  if (reading.polls()) return core::invalid_argument("takes no option every");
  return reading.compile();
}

Result<ChildOptions> read_child(const Endpoint& from, const std::string& option, const Options& parent) {
  Endpoint own{.scheme = from.scheme, .name = "option " + option};
  for (const auto& [name, value] : from.options)
    if (name.starts_with(option + ".")) own.options.emplace_back(name.substr(option.size() + 1), value);
  const auto value = from.option(option);
  const bool is_array = value.starts_with('$');
  ChildOptions child{.name = option.substr(option.find('.') + 1), .reading = inherited_options(parent, own)};
  FLEXI_TRY(own.read_options([&](runtime::OptionVisitor& v) {
    v.field("parent", child.parent, "The child whose rows it belongs to");
    if (is_array) return;
    v.field("optional", child.is_optional, "A missing field, a 404 or a 410 means that there are no rows");
    v.field("single", child.is_single, "The response is one row");
    child.reading.describe(v);
  }));
  if (is_array) {
    FLEXI_TRY(child.array, item_field(value));
  } else if (const auto compiled = compile_child_request(child, value); !compiled) {
    return own.wrong(compiled.error().message);
  }
  return child;
}

Result<std::vector<ChildOptions>> read_children(const Endpoint& from, const Options& parent) {
  std::vector<ChildOptions> children;
  const auto is_known = [&children](auto& name) { return std::ranges::count(children, name, &ChildOptions::name) > 0; };
  for (const auto& [name, value] : from.options) {
    if (!is_child_option(name)) continue;
    const auto option = name.substr(0, name.find('.', name.find('.') + 1));
    if (from.option(option).empty()) return core::invalid_argument("option " + option + " needs a path or an array");
    if (name != option) continue;
    FLEXI_TRY(auto child, read_child(from, option, parent));
    if (child.name.empty() || is_known(child.name))
      return core::invalid_argument("option " + option + " needs a name of its own");
    if (!child.parent.empty() && !is_known(child.parent))
      return core::invalid_argument("option " + option + ".parent must name an earlier child");
    children.push_back(std::move(child));
  }
  return children;
}

}  // namespace

void SyncOptions::describe(runtime::OptionVisitor& v) {
  v.field("since_param", since_param,
          "With sync --cursor: the query parameter, or the field of the body, that takes the last value");
  v.field("since_format", since_format, "How that parameter takes a time; auto: as the items have it",
          {.one_of = "auto, iso, date, seconds, milliseconds"});
  v.field("since_value", since_value, "The whole text of that parameter, such as updated:>={since}");
}

Result<void> SyncOptions::compile(const Endpoint& from, const Options& reading) {
  if (since_param.empty() && (since_format != "auto" || since_value != kSince))
    return core::invalid_argument("options since_format and since_value require since_param");
  if (!since_value.contains(kSince)) return core::invalid_argument("option since_value must contain {since}");
  if (since_param.starts_with("$.")) {
    if (!reading.body.starts_with('{'))
      return core::invalid_argument("since_param is a field of the request, so the option body must be a JSON object");
    FLEXI_TRY(since_path, field_of_option("since_param", since_param));
  }
  FLEXI_TRY(children, read_children(from, reading));
  if (is_used() && reading.polls())
    return core::invalid_argument("options since_param and child are for sync, which takes no option every");
  return core::ok();
}

Result<expressions::Path> item_field(const std::string& text) {
  const bool is_path = text.starts_with('$');
  if (!is_path && !text.empty() && text.find_first_of(".[") == text.npos)
    return expressions::Path{.text = "$." + text, .segments = {expressions::Path::Segment::named(text)}};
  const auto path = field_of_option("", is_path ? text : "$." + text);
  if (path && !path.value()->segments.empty()) return *path.value();
  return core::invalid_argument("\"" + text + "\" is not a field such as id or $.user.id");
}

}  // namespace flexi::connectors::http
