// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "connectors/file/csv.hpp"
#include "connectors/file/file.hpp"
#include "connectors/file/line_cutter.hpp"
#include "connectors/file/open_file.hpp"
#include "runtime/text/charset.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kReadBytes = 256 * 1024;
constexpr std::chrono::milliseconds kLook{200}, kPoll{500};
constexpr std::chrono::seconds kSettle{30};
/// A program may write on to a file that was renamed, until it is told.
constexpr std::chrono::seconds kQuiet{1};

struct ReadOptions {
  std::string format = "lines", charset{};
  bool follow = false;
  void describe(runtime::OptionVisitor& v) {
    v.field("follow", follow, "Wait for more at the end, as tail -F does");
    v.field("format", format, "lines, or csv: each row is a JSON object, whose fields the first row names", {.one_of = "lines, csv"});
    v.field("charset", charset, "How the text is written where it is neither UTF-8 nor UTF-16, as windows-1252");
  }
};

/// Makes the messages of one file, and gives them.
class Giver {
 public:
  Giver(Intake& intake, const ReadOptions& options, Mark& mark, bool remembers) : intake_(intake), options_(options), mark_(mark), remembers_(remembers) {}

  /// Gives all that is whole in `lines`. @return false: the process stops
  Result<bool> give(LineCutter& lines, bool ended) {
    for (std::string line;;) {
      FLEXI_TRY(const bool more, lines.next(line, ended));
      if (!more && ended && rows_.size() > 0) return core::invalid_argument("has a quote without an end in the row at byte " + std::to_string(mark_.offset));
      if (!more) return true;
      if (!options_.charset.empty()) {
        FLEXI_TRY(line, runtime::to_utf8(line, options_.charset));
      }
      auto message = std::optional(std::move(line));
      if (options_.format == "csv") {
        if (!rows_.add(*message)) {
          if (rows_.size() > LineCutter::kMostBytes)
            return core::invalid_argument("has a row of more than 64 MiB at byte " + std::to_string(mark_.offset) + ": a quote lacks its end");
          continue;
        }
        auto row = rows_.take();
        if (!row) return core::invalid_argument("has a row at byte " + std::to_string(mark_.offset) + " that " + row.error().message);
        message = std::move(row).value();
      }
      auto place = mark_;
      mark_.move_to(lines.offset(), lines.raw());
      if (!message || message->empty()) continue;
      core::Json payload{std::move(*message)};
      auto content = content_of(payload);  // what our destination makes of a message that is no line
      Incoming incoming{.content = content ? std::move(content).value() : Content{.bytes = std::move(payload.text)}};
      if (remembers_) {
        incoming.place = place.file + " " + std::to_string(place.begun) + " " + std::to_string(place.offset);
        incoming.order = static_cast<std::uint64_t>(place.offset);
        incoming.position = mark_.str();
      }
      if (!intake_.give(std::move(incoming))) return false;
    }
  }
  Result<void> read_header(std::string_view head, TextForm form) { return rows_.read_header(head, form, options_.charset); }

 private:
  Intake& intake_;
  const ReadOptions& options_;
  Mark& mark_;
  const bool remembers_;
  CsvReader rows_;
};

class FileSource final : public Source {
 public:
  FileSource(std::string path, std::string name, ReadOptions options) : path_(std::move(path)), name_(std::move(name)), options_(std::move(options)) {}

  Result<void> run(Intake& intake) override {
    struct stat status {};
    const bool stream = path_ == "-" || (::stat(path_.c_str(), &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode));
    auto result = stream ? read_stream(intake) : read_files(intake);
    intake.settle(kSettle);
    if (result || result.error().kind == core::ErrorKind::unavailable) return result;
    return core::invalid_argument(name_ + " " + result.error().message);
  }

  Result<std::string> look() override {
    if (path_ != "-" && ::access(path_.c_str(), R_OK) != 0) return failed();
    return std::string();
  }

 private:
  core::Error failed() const { return core::unavailable(name_ + " can't be read: " + std::strerror(errno)); }

  Result<void> read_files(Intake& intake) {
    for (auto mark = Mark::parse(intake.position()); !intake.stopping();) {
      errno = 0;
      auto parts = parts_behind(path_, mark, options_.follow);
      for (auto& part : parts) {
        if (!part.file) {
          errno = ::access(path_.c_str(), R_OK) == 0 ? EAGAIN : errno;
          return failed();
        }
        const bool last = &part == &parts.back();
        intake.connected();
        FLEXI_TRY(read(intake, part, last));
        mark = part.from;
      }
      if (!options_.follow) break;
    }
    return core::ok();
  }

  /// To its end; of the last one that is followed until another has its name, or it was emptied.
  Result<void> read(Intake& intake, Part& part, bool last) {
    auto& [file, mark] = part;
    const bool follow = last && options_.follow;
    Giver giver(intake, options_, mark, true);
    std::optional<LineCutter> lines;
    auto read_to = mark.offset;
    auto grown_at = std::chrono::steady_clock::now();
    bool waited = false;
    while (!intake.stopping()) {
      errno = 0;
      const auto bytes = bytes_at(file, read_to, kReadBytes);
      if (bytes.empty() && errno != 0) return failed();
      if (bytes.empty()) {
        if (!follow && lines) {
          FLEXI_TRY(giver.give(*lines, true));
        }
        if (!follow) return core::ok();
        if (!mark.fits(file) || size_of(file) < read_to) return core::ok();
        if (std::chrono::steady_clock::now() - grown_at > kQuiet && has_successor(file)) return core::ok();
        intake.wait(kLook);
        waited = true;
        continue;
      }
      if (std::exchange(waited, false) && !mark.fits(file)) return core::ok();  // it was emptied, and has grown beyond where we are
      if (!lines) {
        const auto head = mark.offset == 0 ? bytes : bytes_at(file, 0, kReadBytes);
        const auto form = TextForm::of(head, !follow);
        if (mark.offset > 0 && options_.format == "csv") {
          FLEXI_TRY(giver.read_header(head, form));
        }
        lines.emplace(form, mark.offset);
      }
      read_to += static_cast<std::int64_t>(bytes.size());
      grown_at = std::chrono::steady_clock::now();
      lines->add(bytes);
      FLEXI_TRY(const bool more, giver.give(*lines, false));
      if (!more) break;
    }
    return core::ok();
  }

  /// Another file has the name, and somebody writes to it already.
  bool has_successor(const OpenFile& file) const {
    struct stat status {};
    return ::stat(path_.c_str(), &status) == 0 && status.st_size > 0 && identity_of(path_) != identity_of(file);
  }

  Result<void> read_stream(Intake& intake) {
    const OpenFile file(path_ == "-" ? ::dup(STDIN_FILENO) : ::open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file) return failed();
    intake.connected();
    Mark mark;
    Giver giver(intake, options_, mark, false);
    std::optional<LineCutter> lines;
    std::string bytes(kReadBytes, '\0');
    while (!intake.stopping()) {
      pollfd ready{.fd = file.fd(), .events = POLLIN, .revents = 0};
      if (::poll(&ready, 1, static_cast<int>(kPoll.count())) == 0) continue;
      const auto count = ::read(file.fd(), bytes.data(), bytes.size());
      if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (count < 0) return failed();
      const std::string_view got(bytes.data(), static_cast<std::size_t>(count));
      if (!lines) lines.emplace(TextForm::of(got, false), 0);
      lines->add(got);
      FLEXI_TRY(const bool more, giver.give(*lines, count == 0));
      if (!more || count == 0) break;
    }
    return core::ok();
  }

  const std::string path_, name_;
  const ReadOptions options_;
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  ReadOptions options;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (from.path.empty() || !from.hosts.empty()) return from.wrong("names no file: write file:orders.jsonl, or file:///var/spool/orders.jsonl");
  const auto& charset = options.charset;
  if (!charset.empty() && !runtime::is_one_byte_charset(charset) && !runtime::is_many_byte_charset(charset))
    return from.wrong("the charset " + charset + " is not known: there are iso-8859-1, windows-1252 and the like; UTF-8 and UTF-16 need no name");
  return std::unique_ptr<Source>(std::make_unique<FileSource>(runtime::expand_home(from.path), from.name, options));
}

}  // namespace flexi::connectors::file
