// SPDX-License-Identifier: Apache-2.0
#include "formats/xlsx/workbook_writer.hpp"
#include "formats/xlsx/xlsx.hpp"
#include "rows/row_spool.hpp"

namespace flexi::formats::xlsx {

using core::Result;

namespace {

/// Collects the rows, because the header comes first.
class OneSheetWriter final : public FileWriter {
 public:
  OneSheetWriter(std::string name, std::shared_ptr<SheetColumns> columns, ByteSink sink)
      : name_(std::move(name)), columns_(std::move(columns)), sink_(std::move(sink)) {}

  Result<void> add(const rows::Row& record) override {
    FLEXI_TRY(check_row_count(rows_ + 1));
    FLEXI_TRY(columns_->observe(record));
    ++rows_;
    return spool_.append(record);
  }

  Result<void> finish() override { return rows_ == 0 ? core::ok() : write(); }

  Result<void> write_empty(const rows::Row& sample) override {
    FLEXI_TRY(columns_->observe(sample));
    return write();
  }

  std::optional<core::Diagnostic> loss() const override { return columns_->loss(); }

 private:
  Result<void> write() {
    FLEXI_TRY(spool_.flush());
    const SheetContent sheet{name_, *columns_, std::bind_front(&rows::RowSpool::for_each_row, &spool_)};
    return write_workbook({&sheet, 1}, sink_);
  }

  const std::string name_;
  const std::shared_ptr<SheetColumns> columns_;
  const ByteSink sink_;
  std::size_t rows_ = 0;
  rows::SpoolFile spool_file_;
  rows::RowSpool spool_{spool_file_};
};

/// The workbooks of one run share their columns. They store no schema that a later run could inherit.
class WorkbookTable final : public FileTable {
 public:
  explicit WorkbookTable(std::string sheet) : sheet_(std::move(sheet)) {}

  void inherit(std::string_view) override {}
  Result<void> observe(const rows::Row& record) override { return columns_->observe(record); }
  std::unique_ptr<FileWriter> make_writer(std::string_view, ByteSink sink) override {
    return std::make_unique<OneSheetWriter>(sheet_, columns_, std::move(sink));
  }
  std::string schema() const override { return {}; }
  bool depends_on_values() const override { return true; }
  std::vector<TypeChange> changes() const override { return {}; }
  std::optional<core::Diagnostic> loss() const override { return columns_->loss(); }

 private:
  const std::string sheet_;
  const std::shared_ptr<SheetColumns> columns_ = std::make_shared<SheetColumns>();
};

}  // namespace

Result<std::shared_ptr<FileTable>> make_table(const EncodeOptions& options) {
  if (!options.types.empty() || !options.cast.empty())
    return core::invalid_argument("the columns of a sheet have no types: convert the values in the query or a step, or "
                                  "give a CSV source ?types=");
  const auto name = sheet_name_for(options.sheet);
  if (!options.sheet.empty() && name != options.sheet)
    return core::invalid_argument("a sheet can't have this name: use one such as " + name);
  return std::shared_ptr<FileTable>(std::make_shared<WorkbookTable>(name));
}

}  // namespace flexi::formats::xlsx
