// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <optional>
#include <unordered_map>

#include "connectors/file/byte_input.hpp"
#include "connectors/file/file.hpp"
#include "connectors/file/folder_store.hpp"
#include "connectors/file/intent_sealer.hpp"
#include "connectors/file/journal.hpp"
#include "connectors/file/page_cache.hpp"
#include "connectors/file/snapshot_rows.hpp"
#include "connectors/file/stream_writer.hpp"
#include "connectors/file/templated_destination.hpp"
#include "connectors/file/write_options.hpp"
#include "core/sequential_access.hpp"
#include "formats/foreign_formats.hpp"
#include "formats/sqlite_header.hpp"
#include "runtime/folder_sync.hpp"
#include "runtime/new_file.hpp"
#include "runtime/output_files.hpp"
#include "runtime/prefetch.hpp"
#include "runtime/staging_folder.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::Compression;
using formats::compression_of_content;
using formats::compression_of_path;
using formats::Format;
using formats::kHeadBytes;
using formats::kMagicBytes;
using formats::LineEncoder;

namespace {

constexpr std::size_t kMinBatchBytes = 128 * 1024;
constexpr int kMaxFilesPerDay = 10'000;

std::string day_of(std::time_t time) {
  std::tm local{};
  ::localtime_r(&time, &local);
  char text[16];
  std::strftime(text, sizeof text, "%Y-%m-%d", &local);
  return text;
}

class FileDestination final : public core::Destination {
 public:
  FileDestination(std::string path, std::string name, WriteOptions options, LineEncoder encoder,
                  RotationIndex* rotations = nullptr)
      : path_(std::move(path)), name_(std::move(name)), options_(std::move(options)),
        is_one_of_many_(rotations != nullptr), journal_(path_, rotations), encoder_(std::move(encoder)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    FLEXI_TRY(open());
    if (stream_) {
      auto result = stream_->deliver(delivery.records);
      escaped_cells_ = stream_->escaped_cells();
      if (const auto& loss = stream_->loss()) diagnostics().report(*loss);
      return result;
    }
    scope_ = checksum_of(delivery.label);
    if (options_.once) {
      FLEXI_TRY(lock_journal(delivery));
    }
    auto result = write_batch(delivery);
    if (const auto& loss = encoder_.table.loss) diagnostics().report(*loss);
    if (result) journal_.unlock();
    else journal_.close();
    if (is_one_of_many_) release_buffers();
    return result;
  }

  /// Each batch costs two syncs, and a compaction then keeps only one batch.
  std::size_t max_batch_records() const override {
    return options_.once && file_ ? Journal::kKeptIds : Destination::max_batch_records();
  }
  std::uint64_t escaped_cells() const override { return escaped_cells_; }
  std::uint64_t skipped_records() const override { return skipped_records_; }

  Result<std::string> probe() override {
    if (const auto status = status_of(path_); status && status->is_folder)
      return core::unavailable(name_ + " is a folder: name a file in it");
    if (path_.ends_with('/')) return core::unavailable(name_ + " names a folder: name a file in it");
    if (path_ == "-") return std::string();
    if (::access(path_.c_str(), W_OK) == 0) {
      FLEXI_TRY(check_foreign_content());
      return std::string();
    }
    if (errno != ENOENT || !runtime::can_create_output(path_)) return failure();
    return std::string("as a new file");
  }

 private:
  core::Error failure() const { return core::unavailable(name_ + " can't be written: " + std::strerror(errno)); }
  std::filesystem::path folder() const { return std::filesystem::path(path_).parent_path() / "."; }

  void release_buffers() {
    std::string().swap(text_);
    ids_ = std::vector<std::uint64_t>();
  }

  Result<void> refuse_binary(const OpenFile& file) const {
    if (size_of(file) == 0) return core::ok();
    const auto head = head_of(file);
    if (!head) return core::ok();  // read_head() reports it, unless the journal repairs it first
    if (head.value().starts_with(formats::kSqliteHeader))
      return core::unavailable(name_ + " " + formats::kIsSqliteDatabase);
    if (formats::is_binary_content(head.value()))
      return core::unavailable(name_ +
                               " is a binary file of another format, which lines would damage: name another file");
    return core::ok();
  }

  /// A file with a journal may end in an interrupted batch, which only a delivery can repair.
  Result<void> check_foreign_content() const {
    const auto status = status_of(path_);
    if (!status || !status->is_regular || status->size == 0) return core::ok();
    if (status_of(journal_path(path_))) return refuse_binary(open_to_read(path_));
    FileDestination trial(path_, name_, options_, encoder_);
    FLEXI_TRY(trial.open());
    FLEXI_TRY(trial.read_head());
    FLEXI_TRY(trial.end_of_records());
    return core::ok();
  }

  /// Opens the file that has the name now: logrotate or another process may have renamed the previous one.
  Result<void> open() {
    if (stream_ || (file_ && identity_of(path_) == identity_)) return core::ok();
    constexpr int kFlags = O_APPEND | O_CLOEXEC | O_NONBLOCK;
    FLEXI_TRY(runtime::prepare_output_folder(path_));
    OpenFile file(path_ == "-" ? ::dup(STDOUT_FILENO)
                               : runtime::open_or_create(path_, O_RDWR | kFlags, runtime::FileRole::output));
    // A write-only pipe or device.
    if (!file && errno == EACCES) file = OpenFile(::open(path_.c_str(), O_WRONLY | O_CREAT | kFlags, 0644));
    struct stat status{};
    if (!file || ::fstat(file.fd(), &status) != 0) return failure();
    if (path_ == "-" || !S_ISREG(status.st_mode)) {
      file_ = OpenFile();
      stream_.emplace(std::move(file), name_, encoder_);
      return core::ok();
    }
    FLEXI_TRY(refuse_binary(file));
    if (status.st_size == 0 && !runtime::sync_folder(folder())) return failure();
    file_ = std::move(file);
    identity_ = identity_of(file_);
    head_known_ = false;
    return core::ok();
  }

  /// A file keeps the compression that it has, whatever its name.
  Result<void> read_head() {
    const bool is_new = size_of(file_) == 0;
    compression_ = is_new ? compression_of_path(path_) : compression_of_content(bytes_at(file_, 0, kMagicBytes));
    trailer_ = encoder_.trailer().empty() ? "" : compress(encoder_.trailer(), compression_);
    const auto head = head_of(file_);
    if (const auto adopted = head ? options_.adopt(head.value(), encoder_) : head.error(); !adopted)
      return core::unavailable(name_ + " " + adopted.error().message);
    head_known_ = !is_new;
    return core::ok();
  }

  /// The end of an array is removed before a batch and written again after it, so no intent includes it.
  Result<std::int64_t> end_of_records() const {
    const auto size = size_of(file_), trailer_bytes = std::ssize(trailer_);
    if (trailer_.empty() || size == 0) return size;
    if (size > trailer_bytes && bytes_at(file_, size - trailer_bytes, trailer_.size()) == trailer_)
      return size - trailer_bytes;
    if (options_.once && journal_.ends_at(fingerprint(identity_), size)) return size;  // interrupted
    return core::unavailable(name_ +
                             " holds a JSON array that another program wrote or that is incomplete: name another file");
  }

  Result<void> lock_journal(const core::Delivery& delivery) {
    std::unordered_map<std::uint64_t, const core::Outgoing*> by_id;  // filled only for a recovery
    LineEncoder encoder;
    return journal_.lock([&](std::uint64_t id, std::string& line) -> std::optional<std::uint64_t> {
      if (by_id.empty()) {
        for (const auto& outgoing : delivery.records) by_id[fingerprint(outgoing.id, scope_)] = &outgoing;
        encoder = encoder_;
        const auto head = bytes_at(file_, 0, kHeadBytes);
        if (compression_of_content(head) == Compression::none &&
            !options_.adopt(head.substr(0, head.rfind('\n') + 1), encoder))
          return std::nullopt;  // without a torn header
      }
      const auto found = by_id.find(id);
      if (found == by_id.end() || !encoder.append(line, found->second->record.value_bytes(), false))
        return std::nullopt;
      if (encoder.format == Format::json && found->second == &delivery.records.front()) {
        const auto first = "[" + line.substr(1);
        if (first.starts_with(bytes_at(file_, 0, first.size()))) line = first;
      }
      return found->second->offset;
    });
  }

  Result<void> write_batch(const core::Delivery& delivery) {
    FLEXI_TRY(open());  // another process may have rotated the file while we waited for the lock
    FLEXI_TRY(rotate());
    if (!head_known_) {
      FLEXI_TRY(read_head());
    }
    FLEXI_TRY(const auto begin, end_of_records());
    Intent intent{.file = fingerprint(identity_),
                  .begin = begin,
                  .writer = delivery.writer.empty() ? 0 : fingerprint(delivery.writer),
                  .scope = scope_};
    encoder_.table.escaped_cells = 0;
    const auto count = encode(delivery.records, intent);
    if (!intent.ids.empty()) {
      if (compression_ != Compression::none) {
        text_ = compress(text_, compression_);
        // Its records are stored together or not at all.
        const Prefix whole{intent.ids.size(), text_.size(), intent.last_offset};
        intent.seal(text_, {&whole, 1});
        intent.preamble.clear();
      }
      if (!trailer_.empty() && ::ftruncate(file_.fd(), begin) != 0) return failure();
      if (options_.once) {
        intent.first_offset = delivery.records.front().offset;
        FLEXI_TRY(journal_.append(std::move(intent)));
      }
      text_ += trailer_;
      FLEXI_TRY(write_text(begin));
      escaped_cells_ += encoder_.table.escaped_cells;
    } else if (!trailer_.empty() && begin > 0 && begin == size_of(file_)) {
      text_ = trailer_;
      FLEXI_TRY(write_text(begin));
    }
    for (auto& outgoing : delivery.records.first(count)) {
      core::expect_writes_after(outgoing);
      outgoing.stored = !outgoing.rejection;
    }
    return core::ok();
  }

  /// Extends `ids_` somewhat beyond the record at `index`, and asks for the memory that the next records will need.
  void look_ahead(std::span<const core::Outgoing> records, std::size_t index) {
    while (ids_.size() < std::min(index + kPrefetchDistance, records.size())) {
      const auto& later = records[ids_.size()];
      core::expect_reads_after(&later, sizeof later);
      core::expect_reads_after(later.id.data(), later.id.size());
      runtime::prefetch_start(later.record.value_bytes());
      ids_.push_back(fingerprint(later.id, scope_));
      journal_.ids().prefetch(ids_.back());
    }
  }

  /// Fills `text_` and the intent with the records that the file lacks.
  /// @return how many records it has examined
  std::size_t encode(std::span<core::Outgoing> records, Intent& intent) {
    const auto stored_offsets = journal_.offsets_without_ids(intent.writer, scope_);
    // A rotation ends the batch, but small limits must not cost a sync every few records.
    const auto room = options_.max_bytes > 0
                          ? std::max(static_cast<std::size_t>(options_.max_bytes - intent.begin), kMinBatchBytes)
                          : text_.max_size();
    if (intent.begin > 0 && compression_ == Compression::none && trailer_.empty() &&
        bytes_at(file_, intent.begin - 1, 1) != "\n")
      intent.preamble = "\n";
    text_ = intent.preamble;
    ids_.clear();
    IntentSealer sealer(intent);
    intent.ids.reserve(records.size());
    std::size_t i = 0;
    for (; i < records.size() && text_.size() < room; ++i) {
      look_ahead(records, i);
      auto& outgoing = records[i];
      const std::int64_t accepted_at = outgoing.accepted_at.time_since_epoch() / std::chrono::microseconds(1);
      intent.accepted_until = std::max(intent.accepted_until, accepted_at);
      if (journal_.ids().contains(ids_[i])) {
        ++skipped_records_;
        continue;
      }
      const auto line_begin = text_.size();
      const bool starts_file = intent.begin == 0 && line_begin == 0;
      if (auto encoded = encoder_.append(text_, outgoing.record.value_bytes(), starts_file); !encoded) {
        outgoing.reject(std::move(encoded).error());
      } else if (stored_offsets.contains(outgoing.offset, accepted_at)) {  // checked after encoding, because the range
                                                                           // includes rejected records
        text_.resize(line_begin);
      } else {
        if (starts_file) text_.insert(0, intent.preamble = encoder_.header());
        intent.ids.push_back(ids_[i]);
        core::expect_writes_after(text_.data() + line_begin, text_.size() - line_begin);
        sealer.add(text_, intent.ids.size(), outgoing.offset);
      }
    }
    sealer.finish(text_);
    return i;
  }

  Result<void> write_text(std::int64_t begin) {
    const auto written = append_with_writeback(file_, begin, text_);
    if (written == text_.size() && ::fdatasync(file_.fd()) == 0) return core::ok();
    auto error = failure();
    const bool tail_is_ours = size_of(file_) == begin + static_cast<std::int64_t>(written);
    if (written > 0 && (!tail_is_ours || ::ftruncate(file_.fd(), begin) != 0)) error.sent = core::Sent::maybe;
    return error;
  }

  /// Renames "orders.jsonl" to "orders.jsonl.2026-12-21", or to "orders.jsonl.2026-12-21.1" if that exists.
  Result<void> rotate() {
    if (options_.max_bytes == 0 && !options_.daily) return core::ok();
    struct stat status{};
    if (::fstat(file_.fd(), &status) != 0) return failure();
    if (!head_known_) {
      FLEXI_TRY(read_head());  // the next file has the same columns
    }
    const auto day = day_of(status.st_mtime);
    const bool due = (options_.max_bytes > 0 && status.st_size >= options_.max_bytes) ||
                     (options_.daily && day != day_of(std::time(nullptr)));
    if (!due || status.st_size == 0) return core::ok();
    for (int number = 0; number < kMaxFilesPerDay; ++number) {
      auto renamed =
          runtime::rename_to_new(path_, path_ + "." + day + (number == 0 ? "" : "." + std::to_string(number)));
      if (renamed) return open();
      if (renamed.error().kind != core::ErrorKind::conflict) return renamed;
    }
    return core::unavailable(name_ + " can't be rotated: there are " + std::to_string(kMaxFilesPerDay) +
                             " files of that day");
  }

  const std::string path_, name_;
  const WriteOptions options_;
  const bool is_one_of_many_;
  Journal journal_;
  LineEncoder encoder_;
  std::optional<StreamWriter> stream_;  ///< set if the output is not a regular file
  OpenFile file_;
  std::string identity_;
  bool head_known_ = false;
  Compression compression_ = Compression::none;
  std::string trailer_;  ///< LineEncoder::trailer() as it is stored
  std::atomic<std::uint64_t> escaped_cells_ = 0, skipped_records_ = 0;

  // The current batch. The buffers are reused.
  std::uint32_t scope_ = 0;
  std::vector<std::uint64_t> ids_;
  std::string text_;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  if (to.option("apply") == "changes") return SnapshotRows::make(to);
  if (writes_containers(to)) return make_container_destination(to);
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (to.path.empty() || !to.hosts.empty())
    return to.wrong("names no file: write file:orders.jsonl, or file:///var/spool/orders.jsonl");
  auto encoder = options.make_encoder(to.path);
  if (!encoder) return to.wrong(encoder.error().message);
  return std::unique_ptr<core::Destination>(std::make_unique<FileDestination>(runtime::expand_home(to.path), to.name,
                                                                              options, std::move(encoder).value()));
}

Result<std::unique_ptr<core::Destination>> make_target_file(const std::string& path, const WriteOptions& options,
                                                            RotationIndex& rotations) {
  auto encoder = options.make_encoder(path);
  if (!encoder) return core::invalid_argument(path + ": " + encoder.error().message);
  return std::unique_ptr<core::Destination>(std::make_unique<FileDestination>(path, "file:" + runtime::shown_path(path),
                                                                              options, std::move(encoder).value(),
                                                                              &rotations));
}

}  // namespace flexi::connectors::file
