// SPDX-License-Identifier: Apache-2.0
#include "formats/parquet/footer.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <set>
#include <string_view>

#include "formats/parquet/column_type.hpp"
#include "formats/parquet/partition_metadata.hpp"
#include "formats/parquet/vector_reader.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::formats::parquet {

namespace {

constexpr std::uint32_t kMaxFooterBytes = 64 << 20;
constexpr std::size_t kMaxSchemaElements = 16'384, kMaxSchemaDepth = 100;

/// Source: parquet-format, "File format"
core::Result<void> check_frame(int fd) {
  struct stat status{};
  char head[4] = {};
  struct {
    std::uint32_t footer_bytes;
    char magic[4];
  } tail{};
  if (::fstat(fd, &status) != 0 || ::pread(fd, head, sizeof head, 0) < 0 ||
      (status.st_size >= 12 && ::pread(fd, &tail, sizeof tail, status.st_size - 8) < 0))
    return core::unavailable(std::string("can't be read: ") + std::strerror(errno));
  if (std::string_view(head, 4) == "PARE")
    return core::invalid_argument("is an encrypted Parquet file, which is not supported");
  if (std::string_view(head, 4) != "PAR1")
    return core::invalid_argument("is not a Parquet file: name its format with ?format=");
  if (std::string_view(tail.magic, 4) != "PAR1")
    return core::invalid_argument("the Parquet footer is missing: the file is incomplete");
  if (tail.footer_bytes > kMaxFooterBytes)
    return core::invalid_argument("the Parquet footer is damaged, or exceeds the limit of 64 MiB");
  return core::ok();
}

/// Visits the schema's elements, which are listed depth first.
class SchemaWalk {
 public:
  explicit SchemaWalk(Footer& footer) : footer_(footer) {}

  core::Result<void> visit(std::string_view name, std::string_view physical_type, Wide children, Wide precision) {
    if (++elements_ > kMaxSchemaElements || groups_.size() > kMaxSchemaDepth)
      return core::invalid_argument("the Parquet schema exceeds the limit of 16,384 fields or 100 levels");
    const auto field = "the field \"" + std::string(name) + "\" ";
    if (precision > kMaxDecimalDigits)
      return core::invalid_argument(field +
                                    "is a decimal of more than 38 digits, which is the limit: export it as text");
    footer_.has_int96 |= physical_type == "INT96";
    if (groups_.size() == 1) footer_.columns.emplace_back(name);
    if (!groups_.empty()) {
      if (!groups_.back().names.insert(groups_.size() == 1 ? std::string(name) : runtime::in_lower_case(name)).second)
        return core::invalid_argument(
            field + "occurs twice, or differs from another only in case: export it under another name");
      --groups_.back().remaining;
    }
    groups_.push_back({.remaining = children});
    while (!groups_.empty() && groups_.back().remaining <= 0) groups_.pop_back();
    return core::ok();
  }

 private:
  struct Group {
    Wide remaining = 0;
    std::set<std::string> names{};
  };
  Footer& footer_;
  std::vector<Group> groups_;
  std::size_t elements_ = 0;
};

core::Result<void> read_key_values(Session& session, Footer& footer) {
  const auto found = session.execute("SELECT key, value FROM parquet_kv_metadata(" + session.file() +
                                     ") WHERE key IN ('ARROW:schema', '" + std::string(kPartitionKey) + "', '" +
                                     std::string(kLengthsKey) + "') AND value IS NOT NULL");
  if (!found) return unreadable(found.error());
  FLEXI_TRY(auto* chunk, session.fetch());
  if (!chunk) return core::ok();
  const DataType bytes{.kind = Kind::bytes};
  VectorReader key(bytes), value(bytes);
  key.attach(duck::data_chunk_get_vector(chunk, 0));
  value.attach(duck::data_chunk_get_vector(chunk, 1));
  for (duck::Index row = 0; row < duck::data_chunk_get_size(chunk); ++row) {
    if (key.text(row) == kPartitionKey) footer.partition_metadata = value.text(row);
    else if (key.text(row) == kLengthsKey) footer.lengths = value.text(row);
    else footer.arrow_schema = runtime::base64_decode_any(value.text(row)).value_or("");
  }
  // Arrow passes the metadata of a table's first file on to the files that it writes, whatever their rows are.
  if (!footer.arrow_schema.empty()) {
    footer.partition_metadata.clear();
    footer.lengths.clear();
  }
  return core::ok();
}

}  // namespace

core::Error unreadable(const core::Error& error) {
  if (error.message.starts_with("Out of Memory"))
    return core::invalid_argument("the Parquet data is damaged, or needs more than the limit of 1 GiB at once: write "
                                  "it with smaller row groups and pages");
  return core::invalid_argument("the Parquet data is damaged or not supported: " + error.message);
}

core::Result<Footer> Footer::read(int fd, Session& session) {
  FLEXI_TRY(check_frame(fd));
  Footer footer;
  FLEXI_TRY(read_key_values(session, footer));
  const auto listed = session.execute(
      "SELECT coalesce(name, ''), coalesce(type, ''), coalesce(num_children, 0)::BIGINT, coalesce(precision, "
      "0)::BIGINT, (SELECT coalesce(max(num_rows), 0)::BIGINT FROM parquet_file_metadata(" +
      session.file() + ")) FROM parquet_schema(" + session.file() + ") ORDER BY column_id");
  if (!listed) return unreadable(listed.error());
  const DataType text{.kind = Kind::text}, integer{.kind = Kind::int64};
  VectorReader name(text), type(text), children(integer), precision(integer), row_count(integer);
  for (SchemaWalk walk(footer);;) {
    FLEXI_TRY(auto* chunk, session.fetch());
    if (!chunk) return footer;
    for (duck::Index i = 0; auto* column : {&name, &type, &children, &precision, &row_count})
      column->attach(duck::data_chunk_get_vector(chunk, i++));
    for (duck::Index row = 0; row < duck::data_chunk_get_size(chunk); ++row) {
      footer.rows = static_cast<std::uint64_t>(row_count.integer(row));
      FLEXI_TRY(walk.visit(name.text(row), type.text(row), children.integer(row), precision.integer(row)));
    }
  }
}

}  // namespace flexi::formats::parquet
