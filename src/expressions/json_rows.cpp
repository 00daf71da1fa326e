// SPDX-License-Identifier: Apache-2.0
#include "expressions/json_rows.hpp"

#include <algorithm>
#include <cctype>

#include "expressions/json_parser.hpp"

namespace flexi::expressions {

namespace {

std::string_view sqlite_type_name(const Value& value) {
  switch (value.kind) {
    case Value::Kind::null: return "null";
    case Value::Kind::boolean: return value.text;
    case Value::Kind::number: return value.text.find_first_of(".eE") == value.text.npos ? "integer" : "real";
    case Value::Kind::string: return "text";
    case Value::Kind::array: return "array";
    case Value::Kind::object: break;
  }
  return "object";
}

std::string_view name_in_path(const Member& member) {
  const auto name = member.name;
  const bool is_word = !name.empty() && std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c); });
  return is_word && !std::isdigit(static_cast<unsigned char>(name.front())) ? name : member.literal;
}

core::Error invalid_root(std::string_view root) {
  return core::invalid_argument(excerpt(root) + " is not a JSON path, such as '$.lines[0]'");
}

}  // namespace

core::Result<void> JsonRows::start(std::string_view json, std::string_view root) {
  clear();
  arena_.clear();
  json_ = arena_.keep(json);
  root_ = arena_.keep(root);
  const auto parsed = parse_json(json, arena_);
  if (!parsed) return core::invalid_argument(excerpt(json) + " " + parsed.error().message);
  if (!root.starts_with('$')) return invalid_root(root);
  document_ = parsed.value();
  last_id_ = row_number_ = 0;
  nodes_.push_back({.value = &document_});
  bool exists = true;
  for (auto path = root.substr(1); exists && !path.empty();) {
    FLEXI_TRY(exists, follow(path));
  }
  root_nodes_ = nodes_.size();
  if (exists && depth_ == Depth::members && nodes_.back().value->is_container()) exists = descend(0);
  if (!exists) clear();
  return core::ok();
}

core::Result<bool> JsonRows::follow(std::string_view& path) {
  const auto& parent = *nodes_.back().value;
  if (path.starts_with('[')) {
    const auto close = path.find(']');
    const auto inside = path.substr(1, close - 1);
    const auto index =
        inside == "#" ? 0 : Value::number(inside.substr(inside.starts_with("#-") ? 2 : 0)).to_integer().value_or(-1);
    if (close == path.npos || index < 0) return invalid_root(root_);
    path.remove_prefix(close + 1);
    return parent.kind == Value::Kind::array && descend(inside.starts_with('#') ? parent.size - index : index);
  }
  const bool is_quoted = path.starts_with(".\"");
  const auto end = is_quoted ? path.find('"', 2) : std::min(path.find_first_of(".[", 1), path.size());
  if (!path.starts_with('.') || end == path.npos || end == 1) return invalid_root(root_);
  const auto name = path.substr(0, end).substr(is_quoted ? 2 : 1);
  path.remove_prefix(is_quoted ? end + 1 : end);
  if (parent.kind != Value::Kind::object) return false;
  const auto literal = '"' + std::string(name) + '"';
  const auto members = parent.members();
  return descend(std::ranges::find_if(members,
                                      [&](auto& member) { return member.name == name || member.literal == literal; }) -
                 members.begin());
}

bool JsonRows::descend(std::int64_t index) {
  const auto members = nodes_.back().value->members();
  if (index < 0 || index >= std::ssize(members)) return false;
  nodes_.push_back({.value = &members[index].value, .index = static_cast<std::uint32_t>(index), .id = ++last_id_});
  return true;
}

void JsonRows::next() {
  ++row_number_;
  if (depth_ == Depth::tree && descend(0)) return;
  while (nodes_.size() > root_nodes_) {
    const auto sibling = nodes_.back().index + 1;
    nodes_.pop_back();
    if (descend(sibling)) return;
  }
  clear();
}

Value JsonRows::read(Column column) {
  const auto& value = *nodes_.back().value;
  const bool is_root = nodes_.size() == root_nodes_;
  switch (column) {
    case Column::key: return is_root ? Value() : key();
    case Column::value: return value;
    case Column::type: return Value::string(sqlite_type_name(value));
    case Column::atom: return value.is_container() ? Value() : value;
    case Column::id: return number(nodes_.back().id);
    case Column::parent: return is_root || depth_ == Depth::members ? Value() : number(nodes_[nodes_.size() - 2].id);
    case Column::fullkey: return path_of(nodes_.size());
    case Column::path: return path_of(depth_ == Depth::members ? root_nodes_ : nodes_.size() - 1);
    case Column::json: return Value::string(json_);
    case Column::root: break;
  }
  return Value::string(root_);
}

Value JsonRows::key() {
  const auto& parent = *nodes_[nodes_.size() - 2].value;
  const auto index = nodes_.back().index;
  return parent.kind == Value::Kind::array ? number(index) : Value::string(parent.members()[index].name);
}

Value JsonRows::number(std::int64_t number) {
  text_ = std::to_string(number);
  return Value::number(text_);
}

Value JsonRows::path_of(std::size_t node_count) {
  const bool repeats_root = depth_ == Depth::members;
  text_ = repeats_root ? root_ : "$";
  for (auto i = repeats_root ? root_nodes_ : 1; i < node_count; ++i) {
    const auto& parent = *nodes_[i - 1].value;
    if (parent.kind == Value::Kind::array) text_.append("[").append(std::to_string(nodes_[i].index)).append("]");
    else text_.append(".").append(name_in_path(parent.members()[nodes_[i].index]));
  }
  return Value::string(text_);
}

}  // namespace flexi::expressions
