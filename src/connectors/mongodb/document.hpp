// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <bson/bson.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace flexi::connectors::mongodb {

/// The largest document. Source: MongoDB manual, "Limits and Thresholds"
inline constexpr std::size_t kMaxDocumentBytes = 16 << 20;

class Element;

/// Views the bytes of a document or an array. Without any, it is missing, and has no elements.
struct View {
  std::string_view bytes{};

  explicit operator bool() const { return !bytes.empty(); }
  Element operator[](const char* name) const;
  Element first() const;
  /// The elements that are documents.
  std::vector<View> documents() const;
};

/// One element of a View, or a missing one. A value of another type than is asked for reads as empty or 0.
class Element {
 public:
  explicit operator bool() const { return exists_; }
  Element operator[](const char* name) const { return view()[name]; }
  void next() { exists_ = exists_ && bson_iter_next(&iterator_); }

  bson_type_t type() const { return exists_ ? bson_iter_type(&iterator_) : BSON_TYPE_EOD; }
  std::string_view name() const { return bson_iter_key(&iterator_); }
  View view() const;
  /// Of a string or binary data.
  std::string_view bytes() const;
  std::int64_t integer() const { return exists_ ? bson_iter_as_int64(&iterator_) : 0; }
  /// Seconds in the upper half, and the increment in the lower.
  std::uint64_t timestamp() const;
  const bson_iter_t* get() const { return &iterator_; }

 private:
  friend struct View;
  bson_iter_t iterator_{};
  bool exists_ = false;
};

/// A document, or an array, that is being built.
class Document {
 public:
  Document() : bson_(bson_new()) {}
  explicit Document(View copied);

  Document& text(std::string_view name, std::string_view value);
  Document& int32(std::string_view name, std::int32_t value);
  Document& int64(std::string_view name, std::int64_t value);
  Document& boolean(std::string_view name, bool value);
  Document& timestamp(std::string_view name, std::uint64_t value);
  Document& document(std::string_view name, const Document& value);
  Document& array(std::string_view name, const Document& elements);
  Document& copy(std::string_view name, const Element& value);

  /// The name of an array's next element.
  std::string next_index() { return std::to_string(count_++); }
  std::size_t count() const { return count_; }
  View view() const { return {{reinterpret_cast<const char*>(bson_get_data(get())), get()->len}}; }
  /// The cast drops an alignment that the typedef promises, and that libbson's own allocations lack.
  bson_t* get() const { return static_cast<bson_t*>(bson_.get()); }

 private:
  struct Free {
    void operator()(void* bson) const { bson_destroy(static_cast<bson_t*>(bson)); }
  };
  std::unique_ptr<void, Free> bson_;
  std::size_t count_ = 0;
};

/// The bytes of {"_id": id}, which tell one id from another.
std::string id_bytes(const Element& id);

}  // namespace flexi::connectors::mongodb
