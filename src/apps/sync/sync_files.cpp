// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "apps/flows/addresses/address_template.hpp"
#include "apps/flows/addresses/plain_paths.hpp"
#include "apps/flows/endpoints.hpp"
#include "apps/flows/job_settings.hpp"
#include "apps/sync/sync_outputs.hpp"
#include "connectors/file/file_names.hpp"
#include "connectors/file/file_set.hpp"
#include "connectors/file/snapshot_rows.hpp"
#include "connectors/file/staged_path.hpp"
#include "connectors/s3/file_set.hpp"
#include "formats/objects/object_layout.hpp"
#include "formats/sinks/file_sink.hpp"
#include "formats/sinks/stored_rows.hpp"
#include "formats/sinks/workbook_sink.hpp"
#include "formats/xlsx/xlsx.hpp"
#include "runtime/config/masked_template.hpp"
#include "runtime/text/text_file.hpp"
#include "runtime/url/percent_coding.hpp"

namespace flexi::apps {

using core::Result;
using drivers::Endpoint;

namespace {

std::unique_ptr<formats::FileSet> open_file_set(const std::optional<connectors::s3::Address>& bucket,
                                                const formats::FileSetLayout& layout) {
  return bucket ? connectors::s3::make_file_set(*bucket, layout) : connectors::file::make_file_set(layout);
}

/// One like `layout` for each subfolder that has its file.
/// @param subfolders a pattern with its last slash. Empty: the folder itself
Result<std::vector<std::unique_ptr<formats::FileSet>>>
list_file_sets(const std::optional<connectors::s3::Address>& bucket, const formats::FileSetLayout& layout,
               const std::string& subfolders) {
  FLEXI_TRY(auto names, open_file_set(bucket, {.folder = layout.folder, .pattern = subfolders + layout.file})->list());
  std::ranges::sort(names);
  std::vector<std::unique_ptr<formats::FileSet>> sets;
  for (const auto& name : names) {
    auto own = layout;
    own.folder += name.substr(0, name.rfind('/') + 1);
    sets.push_back(open_file_set(bucket, own));
  }
  return sets;
}

class FileDestination {
 public:
  Result<void> open(const std::string& url) {
    FLEXI_TRY(template_, AddressTemplate::of(url));
    FLEXI_TRY(to_, template_ ? template_->sample : Endpoint::parse(url));
    if (to_.scheme != "s3" && !file_path_of(sample_address(url))) return to_.wrong(kSyncDestinations);
    std::erase_if(to_.options, [](auto& option) { return option.first == "shared"; });
    formats::ObjectOptions options;
    const auto describe = [&options](runtime::OptionVisitor& v) { options.describe(v); };
    if (to_.scheme == "s3") {
      FLEXI_TRY(bucket_, connectors::s3::Address::of(to_, describe));
    } else {
      FLEXI_TRY(to_.read_options(describe));
      if (!to_.hosts.empty() || to_.path.empty()) return to_.wrong("names no file");
      if (connectors::file::status_of(to_.path) && connector_claiming(to_.path))
        return to_.wrong("is a database, which sync would overwrite: to write a table, leave out file:");
    }
    auto layout = formats::ObjectLayout::of(to_.path, options);
    if (!layout) return to_.wrong(layout.error().message);
    objects_ = std::move(layout).value();
    if (objects_.encoding.format == "lines" && options.encoding.format != "lines")
      return to_.wrong("has no format for tables: end it with .csv, .jsonl or .parquet, or add ?format=");
    objects_.encoding.quotes_empty_text = true;
    return core::ok();
  }

  Result<void> limit_to(const tables::Partition& partition) {
    if (!partition.is_set()) return core::ok();
    if (template_ || objects_.names_object())
      return to_.wrong("is replaced whole: --partition needs a database, or a folder without a template");
    partition_folder_ =
        runtime::percent_encode(partition.column) + "=" + runtime::percent_encode(partition.value) + "/";
    return core::ok();
  }

  Result<void> check_keeping() const {
    if (template_ || objects_.names_object())
      return to_.wrong("is replaced whole: --keep needs a database, or a folder without a template");
    if (formats::can_read_back(objects_.encoding)) return core::ok();
    return to_.wrong("--keep needs Parquet, JSON Lines, or CSV with a header and all columns");
  }

  /// @param table the name of its own folder, or empty
  Result<formats::TableFiles> files_of(const std::string& table, const std::string& cast,
                                       const SourceParts& source) const {
    auto literals = template_ ? template_->pattern.literals : tables::Names{to_.path};
    auto suffix = objects_.names_object() ? "" : partition_folder_ + "snapshot" + objects_.extension;
    if (!table.empty()) suffix.insert(0, connectors::file::table_folder_name("", table) + "/");
    if (!suffix.empty() && !to_.path.empty() && !to_.path.ends_with('/')) suffix.insert(0, "/");
    literals.back() += suffix;
    FLEXI_TRY(refuse_own_source(literals, to_.path + suffix, source));

    formats::TableFiles files{.name = to_.name + suffix,
                              .encoding = {.options = objects_.encoding, .file = to_.path + suffix}};
    if (!cast.empty()) files.encoding.options.cast = cast;
    FLEXI_TRY(formats::make_file_writer(files.encoding.options, files.encoding.file, {}));
    const auto folder_size = literals.front().rfind('/') + 1;
    files.encoding.file.erase(0, folder_size);
    auto layout = layout_of(literals, folder_size);
    layout.is_partition = !partition_folder_.empty();
    files.open = std::bind_front(open_file_set, bucket_, layout);
    if (!template_ && !objects_.names_object()) {
      layout.folder.resize(layout.folder.size() - partition_folder_.size());
      if (layout.is_partition) files.list_partitions = std::bind_front(list_file_sets, bucket_, layout, "*=*/");
      layout.is_partition = !layout.is_partition;
      files.list_overlapping = std::bind_front(list_file_sets, bucket_, layout, layout.is_partition ? "*=*/" : "");
    }
    if (!partition_folder_.empty() && objects_.encoding.format == "parquet") {
      const formats::FileSetLayout all{
          .folder = layout.folder, .pattern = "*=*/" + layout.pattern, .file = "partitions", .has_other_writers = true};
      files.open_partitions = std::bind_front(open_file_set, bucket_, all);
    }
    if (!template_) return files;
    FLEXI_TRY(const auto target, template_->compile());
    files.encoding.file_of_row = [target, folder_size, suffix](const core::Entry& row) -> Result<std::string> {
      FLEXI_TRY(const auto path, target->render(row, "sync"));
      return path.substr(folder_size) + suffix;
    };
    return files;
  }

  /// If each table has its own folder.
  formats::ListTableFiles table_lister() const {
    const auto root = to_.path.empty() || to_.path.ends_with('/') ? to_.path : to_.path + "/";
    auto layout = layout_of({root + "snapshot" + objects_.extension}, root.size());
    layout.is_partition = !partition_folder_.empty();
    return std::bind_front(list_file_sets, bucket_, layout, "*/" + partition_folder_);
  }

 private:
  formats::FileSetLayout layout_of(tables::Names literals, std::size_t folder_size) const {
    formats::FileSetLayout layout{.folder = literals.front().substr(0, folder_size)};
    if (!bucket_) layout.folder = runtime::expand_home(layout.folder);
    literals.front().erase(0, folder_size);
    if (!template_) layout.file = literals.front();
    for (const auto& literal : literals)
      layout.pattern += (&literal == literals.data() ? "" : "*") + connectors::file::without_wildcards(literal);
    // A reader of the folder would also get the rows of other files.
    if (!objects_.names_object())
      layout.pattern = layout.pattern.substr(0, layout.pattern.rfind('/') + 1) + "*" + objects_.extension;
    return layout;
  }

  Result<void> refuse_own_source(const tables::Names& literals, const std::string& sample,
                                 const SourceParts& source) const {
    auto written = template_.value_or(AddressTemplate{.support = connector_of(to_)->templates, .sample = to_});
    written.pattern.literals = literals;
    const auto is_source = [&](const SourcePart& part) {
      const auto& path = part.input.local_path;
      if (bucket_ || template_) return written.is_read_by(part.url);
      if (path.empty()) return false;
      const auto file = runtime::expand_home(sample);
      // In a folder, the files of its format give way to the new one.
      const auto namesake = file.substr(0, file.rfind('/') + 1) + path.substr(path.rfind('/') + 1);
      const bool is_displaced = !objects_.names_object() && path.ends_with(objects_.extension) &&
                                connectors::file::real_path(namesake) == connectors::file::real_path(path);
      return is_displaced || connectors::file::would_read(path, file);
    };
    if (std::ranges::none_of(source.parts, is_source)) return core::ok();
    return to_.wrong("would be its own source: name a file or folder elsewhere");
  }

  Endpoint to_;
  std::optional<AddressTemplate> template_;
  std::optional<connectors::s3::Address> bucket_;
  formats::ObjectLayout objects_;
  std::string partition_folder_;  ///< with its last slash, or empty
};

/// A query, a view and a file have an order of their own, but a table has none.
formats::RowsDigest::Order order_of(const SourcePart& part) {
  return part.schema.key.empty() ? formats::RowsDigest::Order::matters : formats::RowsDigest::Order::ignored;
}

const formats::ContainerFormat* container_at(const std::string& url) {
  const auto to = Endpoint::parse(sample_address(url));
  if (!to) return nullptr;
  const auto format = to.value().option("format");
  return formats::container_format(format.empty() ? "auto" : format, to.value().path);
}

bool is_one_workbook(const std::string& url) {
  return container_at(url) == &formats::xlsx::kXlsx && !runtime::has_template(url) && !is_folder_of_tables(url);
}

}  // namespace

bool writes_typed_files(const std::string& url) { return container_at(url) != nullptr; }

bool is_workbook_of_tables(const std::string& url) {
  return is_one_workbook(url) && Endpoint::parse(url).value().option("sheet").empty();
}

bool is_folder_of_tables(const std::string& url) {
  const auto to = Endpoint::parse(url);
  return to && !runtime::has_template(url) && formats::extension_position(to.value().path) == to.value().path.size();
}

Result<std::unique_ptr<tables::TableSink>> open_sync_files(const std::string& url, const SourceParts& source,
                                                           const std::vector<std::string>& casts,
                                                           const engine::SyncOptions& options) {
  const bool keeps_rows = options.keeps_rows;
  FileDestination destination;
  FLEXI_TRY(destination.open(url));
  FLEXI_TRY(destination.limit_to(options.partition));
  FLEXI_TRY(keeps_rows ? destination.check_keeping() : core::ok());
  if (source.parts.size() == 1 ? is_one_workbook(url) : is_workbook_of_tables(url)) {
    FLEXI_TRY(auto file, destination.files_of("", std::ranges::max(casts), source));
    const auto has_order = [](auto& part) { return order_of(part) == formats::RowsDigest::Order::matters; };
    if (std::ranges::none_of(source.parts, has_order)) file.encoding.order = formats::RowsDigest::Order::ignored;
    tables::Names sheets;
    for (const auto& part : source.parts) sheets.push_back(part.input.name);
    if (!file.encoding.options.sheet.empty()) sheets = {file.encoding.options.sheet};
    return formats::make_workbook_sink(std::move(file), sheets);
  }
  const bool has_subfolders = source.selection && is_folder_of_tables(url);
  if (source.parts.size() > 1 && !has_subfolders)
    return core::invalid_argument("the source has " + std::to_string(source.parts.size()) +
                                  " tables: choose one with --table, or name a folder such as lake/?format=parquet");
  std::vector<formats::TableFiles> tables;
  for (const auto& part : source.parts) {
    FLEXI_TRY(auto files, destination.files_of(has_subfolders ? part.input.name : "", casts[tables.size()], source));
    files.encoding.order = order_of(part);
    files.encoding.stamp_field = options.stamp_field;
    files.cursor = part.input.cursor;
    tables.push_back(std::move(files));
  }
  return formats::make_file_sink(std::move(tables), has_subfolders ? destination.table_lister() : nullptr,
                                 keeps_rows ? formats::OldRows::kept : formats::OldRows::replaced);
}

}  // namespace flexi::apps
