// SPDX-License-Identifier: Apache-2.0
#pragma once

// What an integer cursor selects for a whole row, and how that becomes a message. Values whose JSON depends on the
// session's settings, and those of rare types, come from the server's to_json().

#include <string>
#include <string_view>

#include "connectors/postgres/rows/row_schema.hpp"
#include "drivers/changes/postgres/row_text.hpp"

namespace flexi::connectors::postgres {

class RowJson {
 public:
  /// How the server would print values.
  struct Session {
    bool is_in_utc = false, has_shortest_floats = false;
  };

  RowJson() = default;
  RowJson(const RowSchema& schema, Session session);

  /// Of the relation `t`, with a comma before each. Their names are not those of its columns.
  const std::string& select_list() const { return select_list_; }
  /// @param fields those of select_list(), each after its length
  /// @return false: they do not fit it
  bool read(std::string_view fields);

  // Of the last row.
  std::string_view text() const { return text_.text(); }
  /// For RowSchema::text().
  std::string_view json_nulls() const { return text_.json_nulls(); }
  /// Whether an array does not begin at 1, which its JSON cannot show.
  bool has_lost_bounds() const { return has_lost_bounds_; }

  /// Origin::schema of rows that stay cells. Empty: none can.
  const std::string& cell_layout() const { return cell_layout_; }
  /// @param fields as for read()
  /// @return false: the row needs its JSON, and `cells` is unchanged
  bool to_cells(std::string_view fields, std::string& cells) const;
  /// As read(), for the result of to_cells().
  bool read_cells(std::string_view cells) { return read(cells.substr(cell_count_.size())); }

 private:
  drivers::changes::RowText text_;
  std::string select_list_, cell_layout_;
  std::string cell_count_;  ///< as COPY sends it
  bool has_arrays_ = false, has_lost_bounds_ = false;
};

}  // namespace flexi::connectors::postgres
