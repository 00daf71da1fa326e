// SPDX-License-Identifier: Apache-2.0
#include "formats/sinks/kept_files.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "formats/container_formats.hpp"
#include "formats/sinks/staged_files.hpp"

namespace flexi::formats {

using core::Result;
using tables::Names;

Result<void> KeptFiles::open(const Names& listed, const FileState* described, bool drops_empty) {
  for (const auto& name : listed) {
    File file{.name = name, .record = {.version = files_.version_of(name)}};
    const auto* record = described && described->kept ? described->find_intact(files_, name) : nullptr;
    bool is_empty = false;
    if (record) {
      file = {.name = name, .record = *record, .is_described = true, .columns = described->kept->columns};
      is_empty = record->rows == 0;
    } else {
      FLEXI_TRY(const auto* stored, load(file));
      FLEXI_TRY(is_empty, stored->is_empty());
      FLEXI_TRY(file.columns, stored->columns());
    }
    if (!is_empty || !drops_empty) all_.push_back(std::move(file));
  }
  if (!all_.empty()) columns_ = all_.front().columns;
  return core::ok();
}

Result<const StoredRows*> KeptFiles::load(const File& file) {
  if (loaded_ && loaded_->name() == file.name) return &*loaded_;
  const auto download = [&](const ByteSink& sink) {
    return files_.read(file.name, [&](std::string_view bytes) -> Result<void> {
      FLEXI_TRY(context_.may_continue());
      return sink(bytes);
    });
  };
  loaded_.reset();
  FLEXI_TRY(auto stored,
            StoredRows::of(encoding_.options, file.name, file.content ? content_of(file) : FileSet::Content(download)));
  return &loaded_.emplace(std::move(stored));
}

Result<void> KeptFiles::for_each_row(const File& file, const rows::VisitRow& visit) {
  constexpr std::uint64_t kRowsPerCheck = 4'096;
  FLEXI_TRY(const auto* stored, load(file));
  return stored->for_each_row([&, count = std::uint64_t{0}](const rows::Row& row) mutable -> Result<void> {
    FLEXI_TRY(++count % kRowsPerCheck == 0 ? context_.may_continue() : core::ok());
    return visit(row);
  });
}

Result<KeptFiles::Encoded> KeptFiles::encode(rows::RowSpool& rows, const FileEncoding& encoding,
                                             const Names& former_columns) const {
  EncodedFiles encoded(encoding, rows, context_);
  FLEXI_TRY(encoded.encode(former_columns));
  FLEXI_TRY(auto stored, StoredRows::of(encoding_.options, "the new file", encoded.content_of(encoding.file)));
  return Encoded{std::move(stored), encoded.columns(), encoded.escaped_cells()};
}

Result<KeptFiles::Encoded> KeptFiles::adopt(rows::RowSpool& rows, const Names& former_columns) {
  const auto* container = container_format(encoding_.options.format, {});
  if (container && !all_.empty()) {
    FLEXI_TRY(shared_.types, container->make_table(encoding_.options));
    shared_.types->inherit(columns_.types);
  }
  FLEXI_TRY(auto encoded, encode(rows, shared_, former_columns));
  FLEXI_TRY(columns_, encoded.rows.columns());
  shared_.options.known_columns = columns_.header;
  if (std::ranges::all_of(all_, [this](const File& file) { return file.columns == columns_; })) return encoded;

  FLEXI_TRY(widen_to_old_rows(columns_.header));
  FLEXI_TRY(auto wider, encode(rows, shared_, former_columns));
  encoded.rows = std::move(wider.rows);
  FLEXI_TRY(columns_, encoded.rows.columns());
  for (auto& file : all_) {
    FLEXI_TRY(file.columns == columns_ ? core::ok() : give_columns(file));
  }
  return encoded;
}

Result<void> KeptFiles::align() {
  const auto odd = std::ranges::find_if(all_, [this](const File& file) { return file.columns != columns_; });
  if (odd == all_.end()) return core::ok();
  rows::SpoolFile spool_file;
  rows::RowSpool rows(spool_file);
  FLEXI_TRY(for_each_row(*odd, std::bind_front(&rows::RowSpool::append, &rows)));
  FLEXI_TRY(rows.flush());
  rows.close();
  FLEXI_TRY(adopt(rows, {}));
  return core::ok();
}

Result<void> KeptFiles::widen_to_old_rows(const Names& fields) {
  Names header;
  const auto extend = [&header](const Names& names) {
    std::ranges::copy(names_without(names, header), std::back_inserter(header));
  };
  for (const auto& file : all_) {
    extend(file.columns.header);
    FLEXI_TRY(shared_.types ? for_each_row(file, std::bind_front(&FileTable::observe, shared_.types)) : core::ok());
  }
  extend(fields);
  shared_.options.known_columns = header;
  return core::ok();
}

Result<void> KeptFiles::give_columns(File& file) {
  rows::SpoolFile spool_file;
  rows::RowSpool rows(spool_file);
  FLEXI_TRY(for_each_row(file, std::bind_front(&rows::RowSpool::append, &rows)));
  file.is_described = false;  // a new type may spell the cursor differently
  return fill(file, rows);
}

Names KeptFiles::widened_columns() const {
  Names names;
  for (const auto& change : shared_.types ? shared_.types->changes() : std::vector<TypeChange>())
    names.push_back(change.column);
  return names;
}

Result<void> KeptFiles::fill(File& file, rows::RowSpool& rows) {
  FLEXI_TRY(rows.flush());
  rows.close();
  auto encoding = shared_;
  if (!columns_.header.empty()) encoding.options.escape_formulas = false;  // the cells of CSV already are
  FLEXI_TRY(const auto encoded, encode(rows, encoding, {}));
  return fill(file, encoded.rows);
}

Result<void> KeptFiles::fill(File& file, const StoredRows& encoded) {
  FLEXI_TRY(file.columns, encoded.columns());
  if (file.columns != columns_)
    return core::invalid_argument(file.name +
                                  " cannot be written with the columns of the other files: use a new folder");
  if (loaded_ && loaded_->name() == file.name) loaded_.reset();
  file.record.digest.clear();
  return encoded.copy_to([this, &extents = file.content.emplace()](std::string_view bytes) -> Result<void> {
    FLEXI_TRY(extents.emplace_back(), planned_.append(bytes));
    return core::ok();
  });
}

FileSet::Content KeptFiles::content_of(const File& file) const {
  return [this,
          extents =
              file.content.value_or(std::vector<runtime::ExtentFile::Extent>())](const ByteSink& sink) -> Result<void> {
    for (std::string piece; const auto extent : extents) {
      FLEXI_TRY(planned_.read(extent, piece));
      FLEXI_TRY(sink(piece));
    }
    return core::ok();
  };
}

}  // namespace flexi::formats
