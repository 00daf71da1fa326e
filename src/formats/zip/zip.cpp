// SPDX-License-Identifier: Apache-2.0
#include "formats/zip/zip.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <deque>
#include <filesystem>

#include "formats/detected_format.hpp"
#include "formats/folder_survey.hpp"
#include "formats/foreign_formats.hpp"
#include "formats/partition_folders.hpp"
#include "formats/read_options.hpp"
#include "formats/table_list.hpp"
#include "formats/xlsx/workbook.hpp"
#include "formats/xlsx/xlsx.hpp"
#include "formats/zip/member_reader.hpp"

namespace flexi::formats::zip {

using core::Result;

namespace {

bool is_hidden_member(const std::string& name) {
  const auto is_hidden = [](const std::string& part) {
    return (part.starts_with('.') && part != "." && part != "..") || part == "__MACOSX";
  };
  const std::filesystem::path path(name);
  return std::any_of(path.begin(), path.end(), is_hidden) || is_artifact(name);
}

/// A text of no known format, which does not describe the archive.
bool is_plain_member(const std::string& name) {
  const auto file = runtime::in_lower_case(name.substr(name.rfind('/') + 1));
  const bool is_notice = file.contains("readme") || file.starts_with("licen") || file.starts_with("copying");
  return !is_notice && !file.ends_with(".zip") && !foreign_format_of_path(name) && check_extension(name);
}

bool is_workbook_member(const std::string& name) {
  return container_format("auto", name) == &xlsx::kXlsx || extension_of(name) == "xlsm";
}

class ArchiveReader final : public ContainerReader {
 public:
  ArchiveReader(Archive archive, const ContainerRequest& request) : archive_(std::move(archive)), request_(request) {
    if (options_.format.empty() || options_.format == "zip") options_.format = "auto";
    folders_.enable("");
  }

  Result<void> choose_members() {
    auto names = archive_.names();
    std::erase_if(names, is_hidden_member);
    const auto usual = usual_members(names);
    const auto& pattern = options_.member;
    if (pattern.empty()) unread_.assign(usual.begin(), usual.end());
    else if (archive_.contains(pattern)) unread_ = {pattern};
    else
      std::ranges::copy_if(names, std::back_inserter(unread_), [&pattern](auto& name) {
        return ::fnmatch(pattern.c_str(), name.c_str(), 0) == 0;
      });
    if (unread_.empty())
      return core::invalid_argument("it has no file " + (pattern.empty() ? "with data" : pattern) +
                                    (names.empty() ? "" : ", but only " + some_names(names)));
    for (const auto& name : unread_) folders_.observe(name);
    // If each file is read as a table of its own, the first one reports this.
    if (!usual.empty() && usual.front() == unread_.front()) report_skipped_parts(names, usual, "member", request_);
    return core::ok();
  }

  Result<std::unique_ptr<ContainerReader>> list() {
    std::vector<ListedTable> tables;
    for (const auto& name : unread_) {
      if (!is_workbook_member(name)) {
        tables.push_back({.member = name});
        continue;
      }
      FLEXI_TRY(const auto sheets, open_member(archive_, name, {.options = options_}));
      for (;;) {
        FLEXI_TRY(const auto row, sheets->next());
        if (!row) break;
        tables.push_back({.member = name, .sheet = ListedTable::parse(row->value).sheet});
      }
    }
    return make_table_list(std::move(tables), request_.skip);
  }

  Result<std::optional<ContainerRecord>> next() override {
    while (member_ || !unread_.empty()) {
      auto record = next_of_member();
      if (!record) record.error().message.insert(0, name_ + ": ");
      if (!record || (record.value() && request_.skip == 0)) return record;
      if (record.value()) --request_.skip;
      else member_.reset();
    }
    return std::optional<ContainerRecord>();
  }

 private:
  bool has_table(const std::string& name) const {
    if (is_workbook_member(name)) return true;
    if (const auto* container = container_format("auto", name)) return container != &kZip;
    if (name.ends_with("datapackage.json")) return false;  // it describes the other files
    if (format_of_path(name) != Format::lines) return true;
    if (!is_plain_member(name)) return false;
    if (extension_of(name) == "prj") return false;  // the projection of a shapefile, which resembles CSV
    if (!options_.detect || options_.format != "auto") return true;
    auto stream = archive_.read(name);
    if (!stream) return true;  // reading it reports the reason
    const auto head = stream.value()();
    return !head || detected_format(head.value(), name, options_) != Format::lines;
  }

  std::vector<std::string> usual_members(const std::vector<std::string>& names) const {
    std::vector<std::string> usual;
    std::ranges::copy_if(names, std::back_inserter(usual), [this](auto& name) { return has_table(name); });
    const bool is_shapefile = std::ranges::count(names, "shp", extension_of) > 0;
    if (usual.empty() && !is_shapefile) std::ranges::copy_if(names, std::back_inserter(usual), is_plain_member);
    return usual;
  }

  Result<void> open_next_member() {
    name_ = std::move(unread_.front());
    unread_.pop_front();
    columns_ = folders_.columns_of(name_);
    const auto report = [this](core::Diagnostic found) {
      found.problem.insert(0, name_ + ": ");
      request_.report(std::move(found));
    };
    FLEXI_TRY(member_, open_member(archive_, name_,
                                   {.options = options_,
                                    .report = report,
                                    .on_header = request_.on_header,
                                    .encoding = request_.encoding}));
    return core::ok();
  }

  Result<std::optional<ContainerRecord>> next_of_member() {
    using Row = PartitionColumns::Row;
    FLEXI_TRY(member_ ? core::ok() : open_next_member());
    FLEXI_TRY(auto record, member_->next());
    if (!record) return record;
    record->member = name_;
    if (record->defect.empty())
      record->value = columns_.extend(record->value, record->names, record->is_csv_row ? Row::cells : Row::unchecked);
    return record;
  }

  const Archive archive_;
  ContainerRequest request_;
  ReadOptions options_ = request_.options;
  std::deque<std::string> unread_;
  PartitionFolders folders_;
  // Of the current file.
  std::string name_;
  PartitionColumns columns_;
  std::unique_ptr<ContainerReader> member_;
};

}  // namespace

Result<std::unique_ptr<ContainerReader>> open_reader(const ContainerRequest& request) {
  FLEXI_TRY(auto archive, Archive::open(request.fd, request.options.max_unpacked_bytes));
  if (archive.contains(xlsx::kPackageRelations)) return xlsx::open_reader(request);
  auto reader = std::make_unique<ArchiveReader>(std::move(archive), request);
  FLEXI_TRY(reader->choose_members());
  if (request.options.contents) return reader->list();
  return std::unique_ptr<ContainerReader>(std::move(reader));
}

}  // namespace flexi::formats::zip
