// SPDX-License-Identifier: Apache-2.0
#include "engine/superseded_rows.hpp"

#include <algorithm>
#include <compare>
#include <cstdlib>
#include <optional>
#include <tuple>
#include <vector>

#include "core/bytes.hpp"
#include "engine/field_edits.hpp"
#include "rows/row_parser.hpp"
#include "rows/spelled_numbers.hpp"
#include "rows/stored_times.hpp"
#include "runtime/text/cell_values.hpp"
#include "runtime/text/murmur.hpp"
#include "tables/similar_name.hpp"
#include "tables/sync/repeated_key.hpp"
#include "tables/verify/sorter.hpp"

namespace flexi::engine {

using core::Result;
using runtime::JsonMember;

namespace {

/// What is sorted for one row: by its key, and then by its number.
struct Candidate {
  std::string identity{};                          ///< the sized values of its key
  std::uint64_t number = 0, part = 0, digest = 0;  ///< `part` counts the files or pages
  std::string version{};

  void append_to(std::string& record) const {
    std::string big_endian;
    for (int shift = 56; shift >= 0; shift -= 8) big_endian += static_cast<char>(number >> shift);
    core::append_sized(record, identity);
    core::append_sized(record, big_endian);
    core::append_varint(record, part);
    core::append_varint(record, digest);
    core::append_sized(record, version);
  }

  static Candidate of(std::string_view record) {
    core::ByteReader reader(record);
    Candidate candidate{.identity = std::string(reader.sized())};
    for (const char byte : reader.sized()) candidate.number = candidate.number << 8 | static_cast<unsigned char>(byte);
    candidate.part = reader.varint();
    candidate.digest = reader.varint();
    candidate.version = reader.sized();
    return candidate;
  }
};

/// A cell that a column of times or numbers takes for NULL.
bool is_gap(std::string_view text, const rows::Row& row) {
  if (text.empty() || !row.is_csv_row) return text.empty();
  return rows::is_gap_word(text) || core::Headers{row.cell_format}.find("null") == text;
}

std::optional<long double> version_number(const std::string& text) {
  char* end = nullptr;
  const auto number = std::strtold(text.c_str(), &end);
  return *end == '\0' ? std::optional(number) : std::nullopt;
}

std::optional<runtime::DateTime> version_time(const std::string& text) {
  if (const auto time = rows::parse_stored_time(text)) return time;
  return rows::parse_stored_time(rows::with_zone_colon(text).value_or(""));
}

std::partial_ordering compare_versions(const std::string& one, const std::string& other) {
  if (one == other || one.empty() || other.empty()) return one.size() <=> other.size();
  if (const auto first = version_number(one), second = version_number(other); first && second)
    return *first <=> *second;
  const auto first = version_time(one), second = version_time(other);
  if (!first || !second) return std::partial_ordering::unordered;
  return std::tie(first->seconds, first->nanos) <=> std::tie(second->seconds, second->nanos);
}

class KeyContest {
 public:
  KeyContest(const rows::RowSpool& rows, const Precedence& precedence)
      : rows_(rows), precedence_(precedence), is_superseded_(static_cast<std::size_t>(rows.size())) {}

  /// @return for each row, whether it is superseded
  Result<std::vector<bool>> run() {
    FLEXI_TRY(rows_.for_each_row(std::bind_front(&KeyContest::enter, this)));
    FLEXI_TRY(sorter_.sort());
    for (;;) {
      FLEXI_TRY(const auto record, sorter_.next());
      if (record.empty()) return std::move(is_superseded_);
      auto candidate = Candidate::of(record);
      FLEXI_TRY(judge(candidate));
      previous_ = std::move(candidate);
    }
  }

 private:
  static constexpr std::size_t kSortBytes = 16 << 20;

  /// None: it is absent or NULL.
  std::optional<std::string_view> value_of(const std::string& name) const {
    const auto* field = name.empty() ? nullptr : tables::find_name(parser_.members(), name, &JsonMember::name);
    return field && field->kind != JsonMember::Kind::null ? std::optional(field->text) : std::nullopt;
  }

  std::uint64_t part_of(const rows::Row& row) {
    if (const auto pages = precedence_.page_starts; !pages.empty())
      return static_cast<std::uint64_t>(std::ranges::upper_bound(pages, static_cast<std::int64_t>(row.number)) -
                                        pages.begin());
    if (row.location.file != file_) ++files_;
    file_ = row.location.file;
    return files_;
  }

  /// The sink refuses a row without a key.
  Result<void> enter(const rows::Row& row) {
    if (!parser_.parse(row)) return core::ok();
    Candidate candidate{.number = row.number, .part = part_of(row)};
    for (const auto& name : precedence_.key) {
      const auto value = value_of(name);
      if (!value || (value->empty() && precedence_.key.size() == 1)) return core::ok();
      core::append_sized(candidate.identity, *value);
    }
    candidate.version = with_iso_date(value_of(precedence_.version_field).value_or(""), row);
    if (is_gap(candidate.version, row)) candidate.version.clear();
    if (precedence_.keeps_versions) candidate.identity += candidate.version;
    // An absent field equals NULL, and the order of the fields does not matter.
    for (const auto& field : parser_.members())
      if (field.kind != JsonMember::Kind::null)
        candidate.digest += runtime::murmur64(field.text, runtime::murmur64(field.name));
    record_.clear();
    candidate.append_to(record_);
    return sorter_.add(record_);
  }

  Result<void> judge(const Candidate& next) {
    if (next.identity != winner_.identity) {
      winner_ = next;
      return core::ok();
    }
    const bool may_differ = precedence_.later_wins && next.part != previous_.part;
    const auto order = compare_versions(next.version, winner_.version);
    const bool is_conflict = next.digest != previous_.digest && !may_differ;
    // A later page shows a later moment, whatever its versions say.
    const bool is_unordered = order == std::partial_ordering::unordered && precedence_.page_starts.empty();
    if (is_conflict || is_unordered) {
      if (!precedence_.keeps_conflicts) return is_conflict ? conflict_of(next) : unordered(next);
      winner_ = next;
    } else if (order == std::partial_ordering::less || next.digest == winner_.digest) {
      is_superseded_[next.number] = true;
    } else {
      is_superseded_[winner_.number] = true;
      winner_ = next;
    }
    return core::ok();
  }

  core::Error conflict_of(const Candidate& next) const {
    tables::Names values;
    for (core::ByteReader reader(next.identity); values.size() < precedence_.key.size();)
      values.emplace_back(reader.sized());
    const auto places = " in " + rows_.locate(previous_.number) + " and " + rows_.locate(next.number);
    auto error = tables::repeated_key_error(precedence_.key, tables::comma_separated(values),
                                            precedence_.is_primary_key, places);
    if (next.part != previous_.part) error.message += ". To let the newest row win, add --cursor COLUMN";
    return error;
  }

  core::Error unordered(const Candidate& next) const {
    return core::invalid_argument(rows_.locate(winner_.number) + " and " + rows_.locate(next.number) +
                                  " have the same key, but their values in \"" + precedence_.version_field +
                                  "\" are not both times or numbers: correct them, or choose another --cursor");
  }

  const rows::RowSpool& rows_;
  const Precedence& precedence_;
  rows::RowParser parser_;
  tables::Sorter sorter_{kSortBytes};
  std::string record_, file_;
  std::uint64_t files_ = 0;
  Candidate previous_, winner_;
  std::vector<bool> is_superseded_;
};

}  // namespace

Result<bool> check_versions(const rows::RowSpool& rows, const std::string& field) {
  rows::RowParser parser;
  bool has_field = false, has_version = false;
  std::string problem;
  FLEXI_TRY(rows.for_each_row([&](const rows::Row& row) -> Result<void> {
    const auto* found = parser.parse(row) ? tables::find_name(parser.members(), field, &JsonMember::name) : nullptr;
    has_field |= found != nullptr;
    if (!found || found->kind == JsonMember::Kind::null || is_gap(found->text, row)) return core::ok();
    if (found->text.find_first_of("0123456789") != found->text.npos) has_version = true;
    else if (problem.empty())
      problem =
          rows.place_of(row.location, row.number) + ": " +
          runtime::cell_problem(field, found->text,
                                "is no time or number, as --cursor needs (correct it, or add ?null= to the source)");
    if (has_version && !problem.empty()) return core::invalid_argument(problem);
    return core::ok();
  }));
  return has_field;
}

Result<std::int64_t> remove_superseded_rows(rows::RowSpool& rows, const Precedence& precedence) {
  FLEXI_TRY(const auto is_superseded, KeyContest(rows, precedence).run());
  const std::int64_t count = std::count(is_superseded.begin(), is_superseded.end(), true);
  const auto unless_superseded = [&is_superseded](const rows::Row& row) {
    return is_superseded[row.number] ? std::nullopt : std::optional(row);
  };
  FLEXI_TRY(count > 0 ? rows.rewrite(unless_superseded) : core::ok());
  return count;
}

}  // namespace flexi::engine
