// SPDX-License-Identifier: Apache-2.0
#include "connectors/mongodb/document.hpp"

namespace flexi::connectors::mongodb {

namespace {

int length_of(std::string_view text) { return static_cast<int>(text.size()); }
const char* data_of(std::string_view text) { return text.empty() ? "" : text.data(); }
const std::uint8_t* bytes_of(View view) { return reinterpret_cast<const std::uint8_t*>(view.bytes.data()); }

}  // namespace

Element View::first() const {
  Element element;
  element.exists_ = *this && bson_iter_init_from_data(&element.iterator_, bytes_of(*this), bytes.size());
  element.next();
  return element;
}

Element View::operator[](const char* name) const {
  auto element = first();
  while (element && element.name() != name) element.next();
  return element;
}

std::vector<View> View::documents() const {
  std::vector<View> all;
  for (auto element = first(); element; element.next())
    if (element.view()) all.push_back(element.view());
  return all;
}

View Element::view() const {
  const std::uint8_t* data = nullptr;
  std::uint32_t size = 0;
  if (type() == BSON_TYPE_DOCUMENT) bson_iter_document(&iterator_, &size, &data);
  if (type() == BSON_TYPE_ARRAY) bson_iter_array(&iterator_, &size, &data);
  return {{reinterpret_cast<const char*>(data), size}};
}

std::string_view Element::bytes() const {
  const std::uint8_t* data = nullptr;
  std::uint32_t size = 0;
  if (type() == BSON_TYPE_UTF8) data = reinterpret_cast<const std::uint8_t*>(bson_iter_utf8(&iterator_, &size));
  if (type() == BSON_TYPE_BINARY) bson_iter_binary(&iterator_, nullptr, &size, &data);
  return {reinterpret_cast<const char*>(data), size};
}

std::uint64_t Element::timestamp() const {
  std::uint32_t seconds = 0, increment = 0;
  if (type() == BSON_TYPE_TIMESTAMP) bson_iter_timestamp(&iterator_, &seconds, &increment);
  return std::uint64_t{seconds} << 32 | increment;
}

Document::Document(View copied)
    : bson_(copied ? bson_new_from_data(bytes_of(copied), copied.bytes.size()) : bson_new()) {}

Document& Document::text(std::string_view name, std::string_view value) {
  bson_append_utf8(get(), data_of(name), length_of(name), data_of(value), length_of(value));
  return *this;
}

Document& Document::int32(std::string_view name, std::int32_t value) {
  bson_append_int32(get(), data_of(name), length_of(name), value);
  return *this;
}

Document& Document::int64(std::string_view name, std::int64_t value) {
  bson_append_int64(get(), data_of(name), length_of(name), value);
  return *this;
}

Document& Document::boolean(std::string_view name, bool value) {
  bson_append_bool(get(), data_of(name), length_of(name), value);
  return *this;
}

Document& Document::timestamp(std::string_view name, std::uint64_t value) {
  bson_append_timestamp(get(), data_of(name), length_of(name), static_cast<std::uint32_t>(value >> 32),
                        static_cast<std::uint32_t>(value));
  return *this;
}

Document& Document::document(std::string_view name, const Document& value) {
  bson_append_document(get(), data_of(name), length_of(name), value.get());
  return *this;
}

Document& Document::array(std::string_view name, const Document& elements) {
  bson_append_array(get(), data_of(name), length_of(name), elements.get());
  return *this;
}

Document& Document::copy(std::string_view name, const Element& value) {
  if (value) bson_append_iter(get(), data_of(name), length_of(name), value.get());
  return *this;
}

std::string id_bytes(const Element& id) { return std::string(Document().copy("_id", id).view().bytes); }

}  // namespace flexi::connectors::mongodb
