// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/record_reader.hpp"

#include <algorithm>

#include "formats/line_format.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::format_named;
using formats::is_table;
using formats::kHeadBytes;
using formats::kMaxRecordBytes;
using formats::More;
using formats::unwrap;

namespace {

constexpr std::size_t kKeptOfLongLine = 1024;
/// A few kilobytes of compressed data can hold a line that would take minutes to skip.
constexpr std::int64_t kMaxSkippedBytes = std::int64_t{512} << 20;

}  // namespace

RecordReader::RecordReader(const OpenFile& file, Context context)
    : file_(file), context_(std::move(context)), format_(format_named(context_.options.format, context_.path)),
      buffer_(file, context_.partition.empty() ? ByteInput::Kind::stream : ByteInput::Kind::file) {}

core::Error RecordReader::about(core::Error error, std::uint64_t line) const {
  error.message = (context_.path == "-" ? "stdin" : context_.path) + (line == 0 ? "" : ":" + std::to_string(line)) +
                  ": " + error.message;
  return error;
}

core::Diagnostics RecordReader::diagnostics() const {
  return context_.intake.diagnostics().about(context_.path == "-" ? "stdin" : context_.path);
}

Result<bool> RecordReader::resume(const Position& saved) {
  auto unchanged = buffer_.resume(saved, [this] { return context_.intake.stopping(); });
  if (!unchanged) return about(std::move(unchanged).error());
  record_begin_ = buffer_.offset();
  if (unchanged.value() && record_begin_ < saved.offset)
    diagnostics().report("line-read-again"_code, "line " + std::to_string(saved.lines + 1) +
                                                     " was incomplete when it was read, and is now read again in full");
  return unchanged;
}

Result<bool> RecordReader::fill() {
  auto more = buffer_.fill();
  if (!more) return about(std::move(more).error());
  return more;
}

Result<void> RecordReader::start(More more) {
  std::string head(buffer_.text().substr(0, kHeadBytes));
  if (!context_.partition.empty()) {
    FLEXI_TRY(head, head_of(file_));
  }
  const auto mark_bytes = static_cast<std::int64_t>(runtime::start_of_text(head).mark_bytes);
  FLEXI_TRY(choice_, choose_parser(head, more, format_, context_.options, context_.path,
                                   record_begin_ > mark_bytes && buffer_.offset() > 0));
  if (!choice_.parser) return core::ok();
  format_ = choice_.format;
  choice_.parser->choose_encoding(rows::encoding_for(context_.intake));
  if (choice_.guess && buffer_.offset() == 0) diagnostics().report(*choice_.guess);
  return core::ok();
}

Result<void> RecordReader::parse(More more, LastRecord last) {
  if (!choice_.parser && !buffer_.text().empty())
    if (auto started = start(more); !started) return about(std::move(started).error());
  const auto complete = more == More::none ? buffer_.input().check_complete() : core::ok();
  if (choice_.parser) {
    FLEXI_TRY(parse_records(complete ? more : More::coming, last));
  }
  if (!complete) return about(complete.error());
  if (more == More::none)
    core::report_header(context_.intake, context_.origin_file, choice_.header(format_, context_.options));
  // Complete lines wait here only if an earlier one has left a bracket open.
  if (more == More::stalled && format_ == formats::Format::json && !refused_ && !context_.partition.empty() &&
      choice_.parser && buffer_.text().contains('\n') && has_writer(file_) != true)
    return about(core::invalid_argument("the JSON value is not closed: complete or correct it"), buffer_.lines() + 1);
  if (more == More::none && !refused_ && choice_.parser && !choice_.parser->missing_end().empty())
    return about(core::invalid_argument(std::string(choice_.parser->missing_end()) + ": the file is incomplete"),
                 buffer_.lines() + 1);
  return core::ok();
}

Result<void> RecordReader::parse_records(More more, LastRecord last) {
  const auto& form = choice_.form;
  if (const auto before_data = static_cast<std::int64_t>(choice_.data_begin) - buffer_.offset(); before_data > 0) {
    const auto skipped = buffer_.text().substr(0, static_cast<std::size_t>(before_data));
    if (std::ssize(skipped) < before_data) return core::ok();
    std::uint64_t line_ends = 0;
    for (auto at = form.find_line_end(skipped, 0); at != skipped.npos; at = form.find_line_end(skipped, at))
      ++line_ends;
    // A header without its line end may not be complete.
    if (is_table(format_) && skipped.size() == buffer_.text().size()) return core::ok();
    buffer_.consume(skipped.size(), line_ends);
    if (line_ends > 0) record_begin_ = buffer_.offset();
  }
  needs_dedup_keys_ = context_.intake.needs_dedup_keys();
  while (!refused_ && has_unparsed()) {
    if (long_line_) {
      FLEXI_TRY(const bool ended, skip_long_line(more));
      if (!ended) break;
      continue;
    }
    const auto text = buffer_.text();
    // A log that was truncated has zeros up to the position of its writer.
    if (text.front() == '\0' && form.unit_bytes() == 1) {
      buffer_.consume(std::min(text.find_first_not_of('\0'), text.size()), 0);
      continue;
    }
    const bool too_long = text.size() > kMaxRecordBytes;
    const auto parsed = choice_.parser->parse(text, too_long && more == More::coming ? More::stalled : more);
    const auto line = buffer_.lines() + 1;
    if (parsed.bytes == 0) {
      if (!too_long) break;
      long_line_ = {buffer_.position(), std::string(text.substr(0, kKeptOfLongLine))};
      continue;
    }
    if (parsed.is_fatal) return about(core::invalid_argument(std::string(parsed.defect)), line);
    if (parsed.unterminated && !parsed.value.empty() && last != LastRecord::take) {
      const std::string reason(last == LastRecord::leave ? "another process is still writing the file" : parsed.defect);
      if (!reason.empty())
        return about(core::invalid_argument("the last line is incomplete, and has not been read: " + reason), line);
    }
    if (parsed.guess) diagnostics().report(*parsed.guess);
    buffer_.consume(parsed.bytes, parsed.line_ends);
    if (parsed.unterminated && !context_.partition.empty()) buffer_.end_with_fragment(parsed.bytes);
    auto offset = std::exchange(record_begin_, buffer_.offset());
    for (const auto& record : parsed.earlier) add(record.value, {}, offset++, line + record.line);
    if (!parsed.value.empty() && !add(parsed.value, parsed.defect, offset, line + parsed.line, parsed.names)) push();
  }
  return core::ok();
}

Result<bool> RecordReader::skip_long_line(More more) {
  const auto text = buffer_.text();
  auto skipped = choice_.parser->skip(text);
  const auto problem = std::string(skipped ? "the value" : "the line") + " has more than 64 MiB, which is the limit";
  if (!skipped) {
    const auto end = choice_.form.find_line_end(text, 0);
    skipped = {.bytes = std::min(end, text.size() - text.size() % choice_.form.unit_bytes()),
               .line_ends = end != text.npos,
               .unterminated = end == text.npos};
  }
  const auto line = long_line_->position.lines + 1;
  buffer_.consume(skipped->unterminated && more == More::none ? text.size() : skipped->bytes, skipped->line_ends);
  if (skipped->unterminated && more != More::none) {
    if (buffer_.offset() - long_line_->position.offset <= kMaxSkippedBytes) return false;
    return about(core::invalid_argument(problem + ", and does not end within 512 MiB"), line);
  }
  const auto start = std::move(long_line_->start);
  long_line_.reset();
  choice_.parser->reset();
  if (!add(start, problem + "; only its start is kept", std::exchange(record_begin_, buffer_.offset()), line)) push();
  return true;
}

bool RecordReader::add(std::string_view value, std::string_view defect, std::int64_t offset, std::uint64_t line,
                       std::string_view names) {
  if (!context_.owner.is_selected) return true;
  if (const auto& members = context_.owner.members; !members.empty() && defect.empty() && names.empty())
    value = with_owner_.assign(value, 0, value.size() - 1).append(members).append("}");
  const auto& partition = context_.partition;
  core::Origin origin{.partition = partition,
                      .sequence = partition.empty() ? 0 : static_cast<std::uint64_t>(offset),
                      .location = {context_.names_file ? std::string_view(context_.path) : std::string_view(), line},
                      .is_csv_row = is_table(format_),
                      .defect = defect,
                      .names = names};
  if (needs_dedup_keys_ && !partition.empty())
    origin.dedup_key = dedup_key_.assign(partition).append(" ").append(std::to_string(offset));
  origin.file = context_.origin_file;
  headers_.clear();
  origin.cell_format = choice_.cell_format;
  if (choice_.parser) origin.schema = choice_.parser->schema();
  const auto content = defect.empty() && names.empty() ? unwrap(value) : std::nullopt;
  using Row = formats::PartitionColumns::Row;
  if (!content && defect.empty())
    value = context_.columns.extend(value, origin.names, origin.is_csv_row ? Row::cells : Row::unchecked);
  return context_.intake.add(content ? drivers::wire::view_of(*content, headers_) : core::Record{.value = value},
                             origin);
}

void RecordReader::push() {
  refused_ = !context_.push();
  needs_dedup_keys_ = context_.intake.needs_dedup_keys();
}

}  // namespace flexi::connectors::file
