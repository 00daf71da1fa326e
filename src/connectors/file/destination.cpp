// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <optional>

#include "connectors/file/csv.hpp"
#include "connectors/file/file.hpp"
#include "connectors/file/journal.hpp"
#include "connectors/file/line_cutter.hpp"
#include "runtime/new_file.hpp"
#include "runtime/text/json.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kHeadBytes = 64 * 1024;
constexpr int kMostOfOneDay = 10'000;

struct WriteOptions {
  std::string format = "lines";
  std::int64_t max_bytes = 0;
  bool daily = false, once = true;
  void describe(runtime::OptionVisitor& v) {
    v.field("format", format, "lines, or csv: a table whose columns are the fields of JSON objects", {.one_of = "lines, csv"});
    v.field("max_bytes", max_bytes, "Begin a new file when this one is so large; 0: never", {.least = 1024, .or_zero = true});
    v.field("daily", daily, "Begin a new file each day");
    v.field("once", once, "Keep beside the file which messages it has, so that none is written twice");
  }
};

std::string day_of(std::time_t time) {
  std::tm local{};
  ::localtime_r(&time, &local);
  char text[16];
  std::strftime(text, sizeof text, "%Y-%m-%d", &local);
  return text;
}

class FileDestination final : public Destination {
 public:
  FileDestination(std::string path, std::string name, WriteOptions options)
      : path_(std::move(path)), name_(std::move(name)), options_(std::move(options)), journal_(path_) {}

  void deliver(std::span<Outgoing> messages) override {
    auto delivered = open();
    if (delivered) delivered = is_stream_ ? write_stream(messages) : write_file(messages);
    if (delivered) return;
    for (auto& message : messages)
      if (message.answer && !message.duplicate) message.answer = delivered.error();
  }

  Result<std::string> look() override {
    if (path_ == "-" || ::access(path_.c_str(), W_OK) == 0) return std::string();
    const auto folder = std::filesystem::path(path_).parent_path();
    if (errno != ENOENT || ::access(folder.empty() ? "." : folder.c_str(), W_OK) != 0) return failed();
    return std::string("as a new file");
  }

 private:
  core::Error failed(core::Sent sent = core::Sent::no) const {
    auto error = core::unavailable(name_ + " can't be written: " + std::strerror(errno));
    error.sent = sent;
    return error;
  }

  /// The file that has the name now: logrotate, or another process, may have renamed the last one.
  Result<void> open() {
    if (file_ && (is_stream_ || identity_of(path_) == identity_of(file_))) return core::ok();
    file_ = OpenFile(path_ == "-" ? ::dup(STDOUT_FILENO) : ::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644));
    // A pipe, a terminal and the like may be opened for writing alone.
    if (!file_ && errno != ENOENT) file_ = OpenFile(::open(path_.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
    struct stat status {};
    if (!file_ || ::fstat(file_.fd(), &status) != 0) return failed();
    is_stream_ = path_ == "-" || !S_ISREG(status.st_mode);
    if (is_stream_) return core::ok();
    const auto head = bytes_at(file_, 0, kHeadBytes);
    const auto form = TextForm::of(head, false);
    if (form.start.encoding != runtime::Encoding::utf8) return core::unavailable(name_ + " is a text in UTF-16, and what comes is UTF-8: name another file");
    if (options_.format != "csv") return core::ok();
    CsvReader rows;
    if (auto header = rows.read_header(head, form); !header) return core::unavailable(name_ + " has a header that " + header.error().message);
    if (rows.has_header()) table_ = CsvWriter(rows.names(), rows.separator());
    return core::ok();
  }

  Result<void> write_stream(std::span<Outgoing> messages) {
    std::string text;
    for (auto& message : messages) append(text, message, table_.has_header());
    return write(text);
  }

  Result<void> write_file(std::span<Outgoing> messages) {
    if (!options_.once) return write_batch(messages);
    FLEXI_TRY(journal_.begin());
    auto written = open();  // it may have been rotated while others had their turn
    if (written) written = write_batch(messages);
    journal_.done();
    return written;
  }

  Result<void> write_batch(std::span<Outgoing> messages) {
    FLEXI_TRY(rotate());
    Journal::Batch batch{.file = identity_of(file_), .begin = size_of(file_)};
    std::string text;
    // Somebody's last line may lack its end.
    if (batch.begin > 0 && bytes_at(file_, batch.begin - 1, 1) != "\n") text += '\n';
    const auto before = text.size();
    for (auto& message : messages) {
      auto id = std::to_string(checksum_of(message.action)) + "." + message.id.str();
      message.duplicate = options_.once && journal_.knows(id);
      if (!message.duplicate && append(text, message, batch.begin > 0 || text.size() > before)) batch.ids.push_back(std::move(id));
    }
    if (text.size() == before) return core::ok();
    batch.bytes = static_cast<std::int64_t>(text.size());
    batch.checksum = checksum_of(text);
    const auto begin = batch.begin;
    if (options_.once) {
      FLEXI_TRY(journal_.note(std::move(batch)));
    }
    auto written = write(text);
    if (written) return written;
    // Half of it helps nobody, least of all on a full disk.
    if (options_.once && ::ftruncate(file_.fd(), begin) == 0) {
      journal_.take_back();
      written.error().sent = core::Sent::no;
    }
    return written;
  }

  /// @return whether it can be a line: else its answer says why not
  bool append(std::string& text, Outgoing& message, bool has_header) {
    const auto& bytes = message.content.bytes;
    if (options_.format == "csv") {
      std::string row;
      message.answer = table_.append(row, bytes);
      if (message.answer) text += has_header ? row : table_.header() + row;
      return bool(message.answer);
    }
    // A message is one line, whatever is in it.
    text += bytes.find('\n') == bytes.npos && runtime::is_utf8(bytes) ? bytes : payload_of({.bytes = bytes}).text;
    text += '\n';
    return true;
  }

  Result<void> write(std::string_view text) {
    while (!text.empty()) {
      const auto count = ::write(file_.fd(), text.data(), text.size());
      if (count < 0 && errno == EINTR) continue;
      if (count < 0) return failed(core::Sent::maybe);
      text.remove_prefix(static_cast<std::size_t>(count));
    }
    if (!is_stream_ && ::fdatasync(file_.fd()) != 0) return failed(core::Sent::maybe);
    return core::ok();
  }

  /// "orders.jsonl" becomes "orders.jsonl.2026-12-21", or "orders.jsonl.2026-12-21.1" where that is there.
  Result<void> rotate() {
    struct stat status {};
    if (::fstat(file_.fd(), &status) != 0) return failed();
    const auto day = day_of(status.st_mtime);
    const bool due = (options_.max_bytes > 0 && status.st_size >= options_.max_bytes) || (options_.daily && day != day_of(std::time(nullptr)));
    if (!due || status.st_size == 0) return core::ok();
    for (int number = 0; number < kMostOfOneDay; ++number) {
      auto renamed = runtime::rename_to_new(path_, path_ + "." + day + (number == 0 ? "" : "." + std::to_string(number)));
      if (renamed) return open();
      if (renamed.error().kind != core::ErrorKind::conflict) return renamed;
    }
    return core::unavailable(name_ + " can't be rotated: there are " + std::to_string(kMostOfOneDay) + " files of that day");
  }

  const std::string path_, name_;
  const WriteOptions options_;
  Journal journal_;
  OpenFile file_;
  bool is_stream_ = false;
  CsvWriter table_;
};

}  // namespace

Result<std::unique_ptr<Destination>> make_destination(const Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (to.path.empty() || !to.hosts.empty()) return to.wrong("names no file: write file:orders.jsonl, or file:///var/spool/orders.jsonl");
  return std::unique_ptr<Destination>(std::make_unique<FileDestination>(runtime::expand_home(to.path), to.name, options));
}

}  // namespace flexi::connectors::file
