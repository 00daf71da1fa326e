// SPDX-License-Identifier: Apache-2.0
#include "formats/objects/object_reader.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "formats/compression.hpp"
#include "formats/container_formats.hpp"
#include "formats/line_format.hpp"
#include "formats/parser_choice.hpp"
#include "formats/temporary_file.hpp"

namespace flexi::formats {

using core::Result;

namespace {

class ObjectReader {
 public:
  ObjectReader(ObjectInput& input, const ReadOptions& options, core::Intake& intake)
      : input_(input), options_(options), intake_(intake),
        origin_{.partition = input.partition, .location = {.file = input.name}, .file = input.name} {}

  Result<void> read() {
    FLEXI_TRY(fill_to(kMagicBytes));
    decompressor_ = Decompressor::make(compression_of_content(buffer_));
    if (decompressor_) compressed_ = first_bytes_ = std::exchange(buffer_, {});
    FLEXI_TRY(fill_to(kHeadBytes));
    const auto* container = container_format(options_.format, input_.name);
    // Query engines write objects without an extension.
    if (!container && options_.format == "auto" && buffer_.find('\0') != std::string::npos)
      for (const auto* format : container_formats())
        if (buffer_.starts_with(format->magic)) container = format;
    return container ? read_container(*container) : read_text();
  }

  /// Where a text cannot be read further; 0: the error concerns the whole object.
  std::uint64_t failed_line() const { return failed_line_; }

 private:
  Result<void> check_running() const {
    return intake_.stopping() ? Result<void>(core::cancelled("the source is stopping")) : core::ok();
  }
  std::string_view text() const { return std::string_view(buffer_).substr(begin_); }
  More more() const { return at_end_ ? More::none : More::coming; }

  Result<void> fill_to(std::size_t size) {
    buffer_.erase(0, std::exchange(begin_, 0));
    while (buffer_.size() < size && !at_end_) {
      FLEXI_TRY(check_running());
      FLEXI_TRY(const bool progressed, decompressor_ ? decompress() : false);
      if (progressed) continue;
      FLEXI_TRY(const auto bytes, input_.read());
      at_end_ = bytes.empty();
      if (decompressor_) compressed_ = bytes;
      else buffer_ += bytes;
      if (at_end_ && decompressor_ && !decompressor_->is_complete())
        return core::invalid_argument("the compressed data ends too early: the object is incomplete");
    }
    return core::ok();
  }

  /// @return false: it needs more input
  Result<bool> decompress() {
    const auto size = buffer_.size(), unread = compressed_.size();
    buffer_.resize(size + kHeadBytes);
    FLEXI_TRY(const auto count, decompressor_->decompress(compressed_, std::span(buffer_).subspan(size)));
    buffer_.resize(size + count);
    if (count == 0 && unread > 0 && compressed_.size() == unread)
      return core::invalid_argument("the compressed data is damaged");
    return count > 0 || unread > 0;
  }

  /// @return as Intake::add()
  bool add(const core::Record& record, std::string_view defect, std::uint64_t sequence, std::uint64_t line) {
    origin_.sequence = sequence;
    origin_.location.line = line;
    origin_.defect = defect;
    origin_.dedup_key = {};
    if (intake_.needs_dedup_keys())
      origin_.dedup_key = dedup_key_.assign(input_.partition).append(" ").append(std::to_string(sequence));
    return intake_.add(record, origin_);
  }

  Result<void> advance(std::uint64_t position, bool has_room) {
    input_.position = position;
    if (has_room) return core::ok();
    input_.push();
    return check_running();
  }

  Result<void> read_container(const ContainerFormat& format) {
    FLEXI_TRY(format.check_installed());
    FLEXI_TRY(const auto file, TemporaryFile::create());
    while (!buffer_.empty()) {
      FLEXI_TRY(file.append(buffer_));
      buffer_.clear();
      FLEXI_TRY(fill_to(1));
    }
    FLEXI_TRY(const auto reader, format.open_reader(file.fd(), input_.position));
    for (auto number = input_.position;; ++number) {
      FLEXI_TRY(const auto record, reader->next());
      if (!record) return core::ok();
      if (number == 0) input_.folders.check(input_.name, record->schema, intake_);
      if (record->diagnostic) intake_.diagnostics().about(std::string(input_.name)).report(*record->diagnostic);
      origin_.schema = record->schema;
      const auto row =
          record->defect.empty() ? columns_.extend(record->value, PartitionColumns::Row::typed) : record->value;
      FLEXI_TRY(advance(number + 1, add({.value = row}, record->defect, number, number + 1)));
    }
  }

  Result<void> read_text() {
    const auto format = format_named(options_.format, input_.name);
    if (buffer_.empty()) {
      core::report_header(intake_, input_.name, ParserChoice().header(format, options_));
      return core::ok();
    }
    FLEXI_TRY(const auto choice,
              choose_parser(text().substr(0, kHeadBytes), more(), format, options_, input_.name, false));
    core::report_header(intake_, input_.name, choice.header(format, options_));
    if (!choice.parser) return core::ok();  // it has only blank lines
    if (choice.guess && input_.position == 0)
      intake_.diagnostics().about(std::string(input_.name)).report(*choice.guess);
    origin_.is_csv_row = is_table(format);
    origin_.cell_format = choice.cell_format;
    origin_.schema = choice.parser->schema();
    const auto header = text().substr(0, choice.data_begin);
    for (auto at = choice.form.find_line_end(header, 0); at != header.npos; at = choice.form.find_line_end(header, at))
      ++line_;
    offset_ = begin_ = header.size();

    while (!text().empty() || !at_end_) {
      const bool is_too_long = text().size() > kMaxRecordBytes;
      const auto parsed =
          text().empty() ? Parsed() : choice.parser->parse(text(), is_too_long && !at_end_ ? More::stalled : more());
      if (parsed.is_fatal) return damaged(parsed.defect);
      if (parsed.bytes == 0 && is_too_long) return damaged("the record has more than 64 MiB, which is the limit");
      if (parsed.bytes == 0 && at_end_) return damaged("the last record is incomplete");
      FLEXI_TRY(parsed.bytes == 0 ? fill_to(text().size() + 1) : take(parsed));
    }
    if (const auto missing = choice.parser->missing_end(); !missing.empty())
      return damaged(std::string(missing) + ": the object is incomplete");
    return core::ok();
  }

  Result<void> take(const Parsed& parsed) {
    auto sequence = std::exchange(offset_, offset_ + parsed.bytes);
    const auto line = std::exchange(line_, line_ + parsed.line_ends);
    begin_ += parsed.bytes;
    if (offset_ <= input_.position) return core::ok();
    if (parsed.guess) intake_.diagnostics().about(std::string(input_.name)).report(*parsed.guess);
    for (const auto& record : parsed.earlier) add({.value = record.value}, {}, sequence++, line + record.line);
    if (parsed.value.empty()) return advance(offset_, true);
    const auto content = parsed.defect.empty() ? unwrap(parsed.value) : std::nullopt;
    headers_.clear();
    auto record = content ? drivers::wire::view_of(*content, headers_) : core::Record{.value = parsed.value};
    if (!content && parsed.defect.empty())
      record.value =
          columns_.extend(parsed.value,
                          origin_.is_csv_row ? PartitionColumns::Row::cells : PartitionColumns::Row::unchecked);
    return advance(offset_, add(record, parsed.defect, sequence, line + parsed.line));
  }

  core::Error damaged(std::string_view reason) {
    failed_line_ = line_;
    return core::invalid_argument(std::string(reason));
  }

  ObjectInput& input_;
  const ReadOptions& options_;
  core::Intake& intake_;
  core::Origin origin_;
  PartitionColumns columns_ = input_.folders.columns_of(input_.name);
  std::string dedup_key_, headers_;

  std::unique_ptr<Decompressor> decompressor_;
  std::string first_bytes_;
  std::string_view compressed_;
  std::string buffer_;
  std::size_t begin_ = 0;  ///< of what is not parsed yet
  bool at_end_ = false;
  std::uint64_t offset_ = 0, line_ = 1, failed_line_ = 0;
};

}  // namespace

Result<void> read_object(ObjectInput& input, const ReadOptions& options, core::Intake& intake) {
  ObjectReader reader(input, options, intake);
  auto result = reader.read();
  const auto line = reader.failed_line();
  if (!result)
    result.error().message.insert(0, std::string(input.name) + (line == 0 ? "" : ":" + std::to_string(line)) + ": ");
  return result;
}

}  // namespace flexi::formats
