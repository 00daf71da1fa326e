// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/record_reader.hpp"

#include "connectors/file/line_format.hpp"
#include "runtime/text/charset.hpp"

namespace flexi::connectors::file {

using core::Result;

RecordReader::RecordReader(core::Intake& intake, Format format, Mark* mark)
    : intake_(intake), format_(std::move(format)), mark_(mark), partition_(mark ? mark->file + " " + std::to_string(mark->begun) : ""),
      record_begin_(mark ? mark->offset : 0), needs_dedup_keys_(intake.needs_dedup_keys()) {}

Result<void> RecordReader::start(std::string_view head, TextForm form) {
  lines_.emplace(form, record_begin_);
  if (record_begin_ > 0 && format_.csv) return rows_.read_header(head, form, format_.charset);
  return core::ok();
}

Result<void> RecordReader::feed(std::string_view bytes) {
  if (!lines_) return core::ok();
  lines_->add(bytes);
  auto result = add_lines(bytes.empty());
  update_mark();
  return result;
}

void RecordReader::push() {
  if (!std::exchange(has_unpushed_, false)) return;
  update_mark();
  stopped_ = !intake_.push(mark_ ? mark_->str() : std::string());
  needs_dedup_keys_ = intake_.needs_dedup_keys();
}

Result<void> RecordReader::add_lines(bool ended) {
  for (std::string_view line; !stopped_;) {
    FLEXI_TRY(const bool found, lines_->next(line, ended));
    if (!found && ended && rows_.size() > 0) return core::invalid_argument("has a quote without an end in the row at byte " + std::to_string(record_begin_));
    if (!found) break;
    if (format_.csv || !format_.charset.empty()) {
      FLEXI_TRY(const bool complete, convert(line));
      if (!complete) continue;
    }
    if (!line.empty()) add(line);
    record_begin_ = lines_->offset();
  }
  return core::ok();
}

Result<bool> RecordReader::convert(std::string_view& line) {
  if (!format_.charset.empty()) {
    FLEXI_TRY(converted_, runtime::to_utf8(line, format_.charset));
    line = converted_;
  }
  if (!format_.csv) return true;
  if (!rows_.add(line)) {
    if (rows_.size() <= LineCutter::kMostBytes) return false;
    return core::invalid_argument("has a row of more than 64 MiB at byte " + std::to_string(record_begin_) + ": a quote is not closed");
  }
  auto row = rows_.take();
  if (!row) return core::invalid_argument("has a row at byte " + std::to_string(record_begin_) + " that " + row.error().message);
  converted_ = std::move(row).value().value_or("");
  line = converted_;
  return true;
}

void RecordReader::add(std::string_view value) {
  core::Origin origin;
  if (mark_) {
    origin = {.partition = partition_, .sequence = static_cast<std::uint64_t>(record_begin_)};
    if (needs_dedup_keys_) origin.dedup_key = dedup_key_.assign(partition_).append(" ").append(std::to_string(record_begin_));
    last_end_ = lines_->offset();
    last_raw_ = lines_->raw();
  }
  has_unpushed_ = true;
  headers_.clear();
  const auto content = unwrap(value);
  if (!intake_.add(content ? drivers::wire::view_of(*content, headers_) : core::Record{.value = value}, origin)) push();
}

void RecordReader::update_mark() {
  if (!last_raw_.empty()) mark_->move_to(last_end_, std::exchange(last_raw_, {}));
}

}  // namespace flexi::connectors::file
