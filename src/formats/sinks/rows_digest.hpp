// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "formats/encode_options.hpp"
#include "rows/row.hpp"

namespace flexi::formats {

/// Tells whether a file would get the content that it has. Its bytes cannot tell: a database returns its rows in any
/// order, Avro has a random marker, and a workbook has its time.
class RowsDigest {
 public:
  enum class Order { matters, ignored };

  /// @param stamp_field tables::TableContent::stamp_field, whose value does not count
  explicit RowsDigest(Order order = Order::matters, std::string stamp_field = {})
      : order_(order), stamp_field_(std::move(stamp_field)) {}

  /// @param row of a RowSpool
  void add(const rows::Row& row);
  std::int64_t rows() const { return rows_; }
  /// @param context all else that decides the file
  std::string str(std::string_view context) const;

 private:
  std::string_view without_stamp(const rows::Row& row);

  Order order_;
  std::string stamp_field_, stamp_;
  rows::Row form_;  ///< the last row, without its value
  std::uint64_t form_hash_ = 0, hash_ = 0;
  std::int64_t rows_ = 0;
};

/// A context for RowsDigest. It has the release, which may have corrected a writer.
std::string text_of_encoding(EncodeOptions options);

}  // namespace flexi::formats
