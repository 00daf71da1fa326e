// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "connectors/file/file.hpp"
#include "connectors/file/open_file.hpp"
#include "connectors/file/record_reader.hpp"
#include "runtime/text/charset.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kReadBytes = 256 * 1024;
constexpr int kPipeBytes = 1 << 20;
constexpr std::chrono::milliseconds kPollInterval{200};
/// A program keeps writing to a renamed log until it is told to reopen it.
constexpr std::chrono::seconds kRotationGrace{1};

struct ReadOptions {
  std::string format = "lines", charset{};
  bool follow = false;
  void describe(runtime::OptionVisitor& v) {
    v.field("follow", follow, "Wait for more at the end, as tail -F does");
    v.field("format", format, "lines, or csv: each row is a JSON object, whose fields the first row names", {.one_of = "lines, csv"});
    v.field("charset", charset, "The encoding of a file that is neither UTF-8 nor UTF-16, such as windows-1252");
  }
};

bool is_readable(const OpenFile& file, std::chrono::milliseconds timeout) {
  pollfd readable{.fd = file.fd(), .events = POLLIN, .revents = 0};
  return ::poll(&readable, 1, static_cast<int>(timeout.count())) > 0;
}

class FileSource final : public core::Source {
 public:
  FileSource(std::string path, std::string name, const ReadOptions& options)
      : path_(std::move(path)), name_(std::move(name)), format_{options.format == "csv", options.charset}, follow_(options.follow) {}

  Result<void> run(core::Intake& intake) override {
    struct stat status {};
    const bool is_stream = path_ == "-" || (::stat(path_.c_str(), &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode));
    buffer_.resize(kReadBytes);
    auto result = is_stream ? open_stream(intake) : read_files(intake);
    if (result || result.error().kind == core::ErrorKind::unavailable) return result;
    return core::invalid_argument(name_ + " " + result.error().message);
  }

  bool redelivers() const override { return false; }

  Result<std::string> probe() override {
    if (path_ != "-" && ::access(path_.c_str(), R_OK) != 0) return failure();
    return std::string();
  }

 private:
  core::Error failure() const { return core::unavailable(name_ + " can't be read: " + std::strerror(errno)); }

  Result<void> read_files(core::Intake& intake) {
    for (auto mark = Mark::parse(intake.checkpoint()); !intake.stopping();) {
      auto parts = parts_behind(path_, mark, follow_);
      for (auto& part : parts) {
        if (!part.file) {
          if (::access(path_.c_str(), R_OK) == 0) errno = EAGAIN;
          return failure();
        }
        intake.report_connected();
        RecordReader reader(intake, format_, &part.from);
        auto result = read_file(intake, reader, part, follow_ && &part == &parts.back());
        reader.push();
        if (!result) return result;
        mark = part.from;
      }
      if (!follow_) break;
    }
    return core::ok();
  }

  /// Reads to the end of the file or, with `follow`, until it is rotated or truncated.
  Result<void> read_file(core::Intake& intake, RecordReader& reader, const Part& part, bool follow) {
    auto position = part.from.offset;
    auto last_growth = std::chrono::steady_clock::now();
    while (!intake.stopping()) {
      const auto count = ::pread(part.file.fd(), buffer_.data(), buffer_.size(), position);
      if (count < 0) return failure();
      // Checked after the read: a truncated file may already have grown past our position.
      if (follow && (!part.from.fits(part.file) || size_of(part.file) < position)) break;
      if (count == 0) {
        if (!follow) return reader.feed({});
        reader.push();
        if (std::chrono::steady_clock::now() - last_growth > kRotationGrace && has_successor(part.file)) break;
        intake.sleep(kPollInterval);
        continue;
      }
      if (!reader.started()) {
        const auto head = bytes_at(part.file, 0, kReadBytes);
        FLEXI_TRY(reader.start(head, TextForm::of(head, !follow)));
      }
      position += count;
      last_growth = std::chrono::steady_clock::now();
      FLEXI_TRY(reader.feed({buffer_.data(), static_cast<std::size_t>(count)}));
    }
    return core::ok();
  }

  /// Whether another file has the name and is already being written.
  bool has_successor(const OpenFile& file) const {
    struct stat status {};
    return ::stat(path_.c_str(), &status) == 0 && status.st_size > 0 && identity_of(path_) != identity_of(file);
  }

  Result<void> open_stream(core::Intake& intake) {
    const OpenFile stream(path_ == "-" ? ::dup(STDIN_FILENO) : ::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!stream) return failure();
    // With the default of 64 KiB, a pipe runs empty so often that batches stay small.
    ::fcntl(stream.fd(), F_SETPIPE_SZ, kPipeBytes);
    intake.report_connected();
    RecordReader reader(intake, format_, nullptr);
    auto result = read_stream(intake, reader, stream);
    reader.push();
    return result;
  }

  Result<void> read_stream(core::Intake& intake, RecordReader& reader, const OpenFile& stream) {
    while (!intake.stopping()) {
      if (!is_readable(stream, {})) {
        reader.push();
        if (!is_readable(stream, kPollInterval)) continue;
      }
      const auto count = ::read(stream.fd(), buffer_.data(), buffer_.size());
      if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (count < 0) return failure();
      const std::string_view bytes(buffer_.data(), static_cast<std::size_t>(count));
      if (!reader.started()) {
        FLEXI_TRY(reader.start(bytes, TextForm::of(bytes, false)));
      }
      FLEXI_TRY(reader.feed(bytes));
      if (count == 0) break;
    }
    return core::ok();
  }

  const std::string path_, name_;
  const RecordReader::Format format_;
  const bool follow_;
  std::string buffer_;
};

}  // namespace

Result<std::unique_ptr<core::Source>> make_source(const drivers::Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (from.path.empty() || !from.hosts.empty()) return from.wrong("names no file: write file:orders.jsonl, or file:///var/spool/orders.jsonl");
  const auto& charset = options.charset;
  if (!charset.empty() && !runtime::is_one_byte_charset(charset) && !runtime::is_many_byte_charset(charset))
    return from.wrong("the charset " + charset + " is not known: there are iso-8859-1, windows-1252 and the like; UTF-8 and UTF-16 need no name");
  return std::unique_ptr<core::Source>(std::make_unique<FileSource>(runtime::expand_home(from.path), from.name, options));
}

}  // namespace flexi::connectors::file
