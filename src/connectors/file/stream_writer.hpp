// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>

#include "connectors/file/open_file.hpp"
#include "core/destination.hpp"
#include "core/diagnostics.hpp"
#include "formats/line_format.hpp"

namespace flexi::connectors::file {

/// Writes to standard output, a pipe or a device. Nothing can be taken back there, so an interrupted line is completed
/// by the next call.
/// Lifetime/threads: one thread
class StreamWriter {
 public:
  StreamWriter(OpenFile stream, std::string name, formats::LineEncoder encoder);
  ~StreamWriter();
  StreamWriter(const StreamWriter&) = delete;
  StreamWriter& operator=(const StreamWriter&) = delete;

  std::uint64_t escaped_cells() const { return encoder_.table.escaped_cells; }
  const std::optional<core::Diagnostic>& loss() const { return encoder_.table.loss; }
  /// As Destination::deliver().
  core::Result<void> deliver(std::span<core::Outgoing> records);

 private:
  /// Removes what it has written from `text`.
  core::Result<void> write(std::string_view& text);

  const OpenFile stream_;
  const std::string name_;
  formats::LineEncoder encoder_;
  int write_flags_ = 0;
  bool started_ = false;
  std::string text_;
  std::string interrupted_id_, interrupted_rest_;
};

}  // namespace flexi::connectors::file
