// SPDX-License-Identifier: Apache-2.0
#include "formats/partition_folders.hpp"

#include <filesystem>
#include <string>

#include "core/diagnostics.hpp"
#include "tables/schema.hpp"

namespace flexi::formats {

void PartitionFolders::check(std::string_view path, std::string_view schema, core::Intake& intake) {
  if (has_found_ || path.find('=') == path.npos) return;
  const auto table = tables::Schema::parse(schema);
  if (!table) return;
  std::string fields;
  for (const auto& folder : std::filesystem::path(path).parent_path()) {
    const auto name = folder.native().substr(0, folder.native().find('='));
    if (name.empty() || name == folder.native() || table.value().find(name)) continue;
    fields.append(fields.empty() ? "$." : ", $.")
        .append(name)
        .append(" = regexp_extract(origin('file'), '\\b")
        .append(name)
        .append("=([^/]*)')");
  }
  has_found_ = !fields.empty();
  if (has_found_)
    intake.diagnostics()
        .about(std::string(path))
        .report("partition-values-missing"_code, "its rows lack the values in its folder names",
                "This step adds them: set " + fields);
}

}  // namespace flexi::formats
