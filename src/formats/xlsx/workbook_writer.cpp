// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/workbook_writer.hpp"

#include <xlsxwriter.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "formats/xlsx/cell_text.hpp"
#include "formats/zip/archive.hpp"
#include "runtime/late_library.hpp"
#include "runtime/temporary_file.hpp"

namespace flexi::formats::xlsx {

using core::Result;

FLEXI_LATE_LIBRARY(libxlsxwriter, FLEXI_SONAME_xlsxwriter, "writing xlsx files");
FLEXI_LATE(libxlsxwriter, format_set_bold);
FLEXI_LATE(libxlsxwriter, format_set_num_format);
FLEXI_LATE(libxlsxwriter, lxw_strerror);
FLEXI_LATE(libxlsxwriter, workbook_add_format);
FLEXI_LATE(libxlsxwriter, workbook_add_worksheet);
FLEXI_LATE(libxlsxwriter, workbook_close);
FLEXI_LATE(libxlsxwriter, workbook_new_opt);
FLEXI_LATE(libxlsxwriter, worksheet_freeze_panes);
FLEXI_LATE(libxlsxwriter, worksheet_set_column);
FLEXI_LATE(libxlsxwriter, worksheet_write_boolean);
FLEXI_LATE(libxlsxwriter, worksheet_write_number);
FLEXI_LATE(libxlsxwriter, worksheet_write_string);

namespace {

core::Error assembly_failure(const std::string& reason) {
  return core::unavailable("the workbook can't be assembled in " + runtime::temporary_folder() + ": " + reason +
                           " (set TMPDIR to a writable folder with free space)");
}

Result<void> check_written(lxw_error error) {
  if (error == LXW_NO_ERROR) return core::ok();
  return assembly_failure(lxw_strerror(error));
}

class SheetWriter {
 public:
  using Kind = WrittenCell::Kind;

  explicit SheetWriter(lxw_workbook* book) : book_(book), header_format_(workbook_add_format(book)) {
    format_set_bold(header_format_);
    constexpr std::pair<Kind, const char*> kCodes[] = {{Kind::long_integer, "0"},
                                                       {Kind::date, "yyyy-mm-dd"},
                                                       {Kind::timestamp, "yyyy-mm-dd hh:mm:ss"},
                                                       {Kind::clock, "hh:mm:ss"}};
    for (const auto& [kind, code] : kCodes) {
      formats_[kind] = workbook_add_format(book);
      format_set_num_format(formats_[kind], code);
    }
  }

  Result<void> write(const SheetContent& content) {
    sheet_ = workbook_add_worksheet(book_, content.name.c_str());
    if (!sheet_) return assembly_failure("the sheet " + content.name + " can't be added");
    FLEXI_TRY(write_header(content.columns));
    lxw_row_t row = 0;
    const SheetColumns::VisitCell add_cell = [&](std::size_t column, const WrittenCell& cell, std::string_view text) {
      return check_written(write_cell(row, static_cast<lxw_col_t>(column), cell, text));
    };
    FLEXI_TRY(content.replay([&](const rows::Row& record) {
      ++row;
      return content.columns.visit_cells(record, add_cell);
    }));
    if (std::ferror(sheet_->optimize_tmpfile) != 0) return assembly_failure("its rows can't be written");
    return core::ok();
  }

 private:
  Result<void> write_header(const SheetColumns& columns) {
    constexpr std::size_t kMinWidth = 12, kMaxWidth = 50;
    worksheet_freeze_panes(sheet_, 1, 0);
    for (lxw_col_t index = 0; const auto& column : columns.all()) {
      // A date that is wider than its column is shown as ####.
      const auto width = std::clamp(std::max(column.longest, column.plan.name().size()) + 4, kMinWidth, kMaxWidth);
      FLEXI_TRY(check_written(worksheet_set_column(sheet_, index, index, static_cast<double>(width), nullptr)));
      const auto name =
          column.plan.name().empty() ? "column " + std::to_string(index + 1) : escaped_text(column.plan.name());
      FLEXI_TRY(check_written(worksheet_write_string(sheet_, 0, index, name.c_str(), header_format_)));
      ++index;
    }
    return core::ok();
  }

  lxw_error write_cell(lxw_row_t row, lxw_col_t column, const WrittenCell& cell, std::string_view text) {
    switch (cell.kind) {
      case Kind::empty: return LXW_NO_ERROR;
      case Kind::text: return worksheet_write_string(sheet_, row, column, escaped_text(text).c_str(), nullptr);
      case Kind::boolean: return worksheet_write_boolean(sheet_, row, column, cell.number != 0, nullptr);
      default: return worksheet_write_number(sheet_, row, column, cell.number, formats_[cell.kind]);
    }
  }

  lxw_workbook* const book_;
  lxw_format* const header_format_;
  std::map<Kind, lxw_format*> formats_;
  lxw_worksheet* sheet_ = nullptr;
};

/// libxlsxwriter does not check the writes to its own temporary files, so a full disk can cut a sheet short.
Result<void> check_sheet_ends(const runtime::TemporaryFile& file) {
  constexpr std::size_t kTailBytes = 32;
  FLEXI_TRY(const auto archive, zip::Archive::open(file.fd(), INT64_MAX));
  for (const auto& name : archive.names()) {
    if (!name.starts_with("xl/worksheets/sheet")) continue;
    FLEXI_TRY(const auto stream, archive.read(name));
    std::string tail;
    for (;;) {
      FLEXI_TRY(const auto bytes, stream());
      if (bytes.empty()) break;
      tail += bytes;
      tail.erase(0, tail.size() - std::min(tail.size(), kTailBytes));
    }
    if (!tail.contains("</worksheet>")) return core::invalid_argument("a sheet is incomplete");
  }
  return core::ok();
}

}  // namespace

Result<void> write_workbook(std::span<const SheetContent> sheets, const ByteSink& sink) {
  FLEXI_TRY(const auto file, runtime::TemporaryFile::create());
  auto folder = runtime::temporary_folder();
  lxw_workbook_options options{};
  options.constant_memory = LXW_TRUE;
  options.tmpdir = folder.data();
  const auto close = [](lxw_workbook* opened) { workbook_close(opened); };
  const auto path = "/proc/self/fd/" + std::to_string(file.fd());
  std::unique_ptr<lxw_workbook, decltype(close)> book(workbook_new_opt(path.c_str(), &options));
  if (!book) return assembly_failure("it can't be created");
  SheetWriter writer(book.get());
  for (const auto& sheet : sheets) {
    FLEXI_TRY(writer.write(sheet));
  }
  FLEXI_TRY(check_written(workbook_close(book.release())));
  if (const auto whole = check_sheet_ends(file); !whole) return assembly_failure(whole.error().message);
  return file.copy_to(sink);
}

Result<void> check_row_count(std::size_t rows) {
  if (rows < kMaxSheetRows) return core::ok();
  return core::invalid_argument("a sheet has at most 1,048,575 rows below its header: filter the rows, divide them "
                                "with a template, or write CSV or Parquet");
}

std::string sheet_name_for(std::string_view table, std::size_t number) {
  constexpr std::size_t kMaxUnits = 31;
  const auto suffix = number > 1 ? "_" + std::to_string(number) : "";
  std::string name;
  for (auto units = suffix.size(); const char c : table) {
    const auto byte = static_cast<unsigned char>(c);
    if ((byte & 0xC0) != 0x80) units += byte >= 0xF0 ? 2 : 1;
    if (units > kMaxUnits) break;
    name += byte < ' ' || std::string_view("[]:*?/\\").find(c) != table.npos ? '_' : c;
  }
  if (name.empty()) name = "Sheet1";
  if (name.front() == '\'') name.front() = '_';
  if (name.back() == '\'') name.back() = '_';
  if (runtime::in_lower_case(name) == "history") name += '_';  // Excel reserves it
  return name + suffix;
}

}  // namespace flexi::formats::xlsx
