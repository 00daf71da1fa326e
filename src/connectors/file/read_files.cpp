// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <sys/select.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "connectors/file/descriptor_budget.hpp"
#include "connectors/file/file_reading.hpp"
#include "connectors/file/missing_folder.hpp"
#include "connectors/file/read_container.hpp"
#include "connectors/file/tracked_files.hpp"
#include "core/diagnostics.hpp"
#include "core/source_hop.hpp"

namespace flexi::connectors::file {

using core::Result;
using formats::More;
using formats::ReadOptions;
using LastRecord = RecordReader::LastRecord;

namespace {

constexpr std::chrono::milliseconds kFilePollInterval{200};
/// A later change within the same tick of the file system's clock would leave the stamp as it is.
constexpr std::chrono::milliseconds kClockTick{50};
constexpr std::chrono::seconds kFileStallTime{5};
/// A slow worker may write to a rotated file long after the rotation. A deleted file holds disk space while it is open.
constexpr std::chrono::seconds kKeepOpen{3600}, kKeepDeletedOpen{60};
constexpr std::size_t kMaxRotatedFiles = 64, kManyFollowedFiles = 64;
/// A followed file up to this size is compared in full whenever it changes.
constexpr std::int64_t kMaxComparedBytes = 4 << 20;

std::chrono::nanoseconds idle_time(const FileStatus& status) {
  return std::chrono::system_clock::now() - status.changed;
}

class FilesReader {
 public:
  FilesReader(const std::string& path, const ReadOptions& options, core::Intake& intake)
      : path_(path), options_(options), intake_(intake), files_(path, options.follow, intake) {}

  Result<void> run() {
    for (bool first = true; !intake_.stopping(); first = false) {
      auto scanned = files_.scan();
      if (scanned) {
        intake_.report_connected();
      } else {
        scanned.error().message = path_ + ": " + scanned.error().message;
        if (!options_.follow || scanned.error().kind != core::ErrorKind::not_found) return scanned;
        if (first) intake_.report_notice(scanned.error().message + "; waiting for it");
      }
      if (options_.follow) hold_files_open();
      const bool busy = read_round();
      if (!options_.follow && !busy) forget_rotated_files();
      push();
      if (!options_.follow && busy && !refused_) continue;
      if (!options_.follow) break;
      close_idle_files();
      auto failure = partial_failure();
      if (failure.empty() && !scanned && !intake_.is_draining()) failure = missing_folder_failure(path_);
      intake_.report_partial_failure(failure);
      if (busy) continue;
      if (!failure.empty() && intake_.is_draining()) return core::invalid_argument(failure);
      intake_.report_caught_up();
      intake_.sleep(kFilePollInterval);
    }
    if (const auto& problem = files_.listing_problem(); !options_.follow && !problem.empty())
      fail(core::not_found(problem));
    if (failure_ && !(refused_ || intake_.stopping())) return *failure_;
    return core::ok();
  }

 private:
  /// @return whether there may be more at once
  bool read_round() {
    done_ = 0;
    total_ = files_.packed_unread_bytes();
    for (const auto& file : files_.all()) total_ += file.status && !is_read(file) ? file.status->size : 0;
    bool busy = false;
    for (auto next = files_.all().begin(); !refused_ && !intake_.stopping();) {
      const auto current = files_.unpack_before(next);
      if (current == files_.all().end()) break;
      next = std::next(current);
      auto& file = *current;
      busy |= file.displaced_at.has_value() && intake_.sleep(kClockTick);
      if (!file.status || file.mark.identity.empty()) continue;
      if (is_read(file)) continue;
      file.mark.stamp = 0;
      const auto result = read(file);
      if (result) busy |= result.value();
      else refuse(file, result.error());
      if (result) file.failure.clear();
      if (!options_.follow || file.file.fd() >= descriptor_budget_) close(file);
      if (!options_.follow && busy) break;  // a rotated copy comes first
      done_ += file.status->size;
      if (result) files_.pack(current);
    }
    return busy;
  }

  void refuse(TrackedFile& file, const core::Error& error) {
    if (error.kind == core::ErrorKind::cancelled) return;
    file.close_reader();
    // Invalid content is read again when it has changed, but a failed system call is repeated at the next scan.
    file.examined_stamp =
        error.kind == core::ErrorKind::invalid_argument || !options_.follow ? file.status->stamp() : 1;
    if (!options_.follow) fail(error);
    else if (std::exchange(file.failure, error.message) != error.message)
      intake_.diagnostics().about("").report("file-unreadable"_code, error.message);
  }

  void fail(const core::Error& error) {
    if (failure_) intake_.diagnostics().about("").report("file-unreadable"_code, error.message);
    else failure_ = error;
  }

  std::string partial_failure() {
    auto first = files_.listing_problem();
    std::size_t others = 0;
    for (const auto& file : files_.all()) {
      if (file.failure.empty() ||
          (file.path.empty() && !(file.mark.rotated && file.status && !file.status->is_deleted)))
        continue;
      if (first.empty()) first = file.failure;
      else ++others;
    }
    return others == 0 ? first : first + " (and " + std::to_string(others) + " more: see the log)";
  }

  /// While it is open, a file can be followed wherever it is moved.
  void hold_files_open() {
    for (auto& file : files_.all()) {
      if (file.file || file.path.empty() || file.mark.identity.empty() || !open(file)) continue;
      // Docker may remove a container before its last lines are read. A failure recurs in read().
      (void)find_owner(file);
      // Client libraries that call select() need the low descriptors.
      if (descriptor_budget_ >= 2 * FD_SETSIZE)
        if (OpenFile high(::fcntl(file.file.fd(), F_DUPFD_CLOEXEC, FD_SETSIZE)); high) file.file = std::move(high);
      if (file.file.fd() < descriptor_budget_) continue;
      close(file);
      intake_.diagnostics()
          .report("open-files-limit"_code,
                  "not all files can be kept open, so one that is moved away or deleted may lose its last lines",
                  "raise ulimit -n");
      return;
    }
  }

  void forget_rotated_files() {
    if (refused_ || intake_.stopping()) return;  // the anchor's successors may be unread
    const auto anchors = files_.anchors();
    for (auto next = files_.all().begin(); next != files_.all().end();) {
      auto& file = *next++;
      const bool is_finished = file.mark.rotated && file.status && file.mark.stamp == file.status->stamp();
      if (is_finished && !anchors.contains(&file) && has_writer(file.file) != true) files_.forget(file);
    }
  }

  static std::string shown_path(const TrackedFile& file) { return file.path.empty() ? file.mark.name : file.path; }

  /// Relative if the source's path is, also after a rotation.
  std::string origin_of(const std::filesystem::path& path) const {
    std::error_code ignored;
    return path.is_absolute() && !path_.starts_with('/')
               ? path.lexically_proximate(std::filesystem::current_path(ignored))
               : path.lexically_normal();
  }

  static Result<void> open(TrackedFile& file) {
    if (file.file) return core::ok();
    auto opened = open_to_read(file.path);
    if (!opened) return core::not_found(shown_path(file) + ": can't be read: " + std::strerror(errno));
    if (identity_of(opened) != file.mark.identity)
      return core::unavailable(shown_path(file) + ": it was replaced while it was being opened");
    file.file = std::move(opened);
    return core::ok();
  }

  Result<void> find_owner(TrackedFile& file) const {
    if (file.owner || !options_.containers.is_enabled()) return core::ok();
    FLEXI_TRY(file.owner, LogOwner::of(name_of(file), options_.containers, intake_.diagnostics()));
    return core::ok();
  }

  /// Its extension decides the format.
  static std::string name_of(const TrackedFile& file) { return file.mark.rotated ? file.mark.name : shown_path(file); }

  RecordReader::Context context_of(const TrackedFile& file) {
    const auto path = name_of(file);
    return {.intake = intake_,
            .options = options_,
            .owner = file.owner.value_or(LogOwner()),
            .path = path,
            .partition = file.mark.file + " " + std::to_string(file.mark.begun),
            .names_file = files_.names_several() || !core::fits_source_hop(path),
            .push = [this] { return push(); },
            .origin_file = origin_of(path),
            .columns = files_.partitions().columns_of(path)};
  }

  /// @return whether there may be more at once
  Result<bool> read(TrackedFile& file) {
    FLEXI_TRY(open(file));
    FLEXI_TRY(find_owner(file));
    const bool is_text = file.reader && file.current_mark().position.offset > 0;
    if (const auto* format = is_text ? nullptr : container_of(options_, name_of(file), file.file))
      return read_whole(file, *format);
    return options_.follow ? follow(file) : read_to_end(file);
  }

  Result<bool> read_whole(TrackedFile& file, const formats::ContainerFormat& format) {
    file.close_reader();
    // Such as READY.
    const bool is_marker =
        file.status->size == 0 && files_.names_several() && !formats::container_format("auto", name_of(file));
    const bool may_wait = options_.follow && !intake_.is_draining();
    if (is_marker) file.mark.stamp = file.status->stamp();
    if (is_marker || (may_wait && has_writer(file.file) == true)) return false;
    const auto idle = idle_time(*file.status);
    intake_.report_progress(static_cast<std::uint64_t>(done_), static_cast<std::uint64_t>(total_));
    const auto unchanged =
        read_container(format, file.file, context_of(file), file.mark.position, &files_.partitions());
    // It may still be arriving.
    if (!unchanged) return may_wait && std::chrono::abs(idle) < kFileStallTime ? false : unchanged;
    if (!unchanged.value()) {
      if (options_.follow || files_.has_rotated_copy(file)) return displace(file);
      files_.restart(file);
      return read_whole(file, format);
    }
    if (file.mark.rotated || idle > kClockTick) file.mark.stamp = file.status->stamp();
    return false;
  }

  /// @return false if the content has changed
  Result<bool> open_reader(TrackedFile& file) {
    auto reader = std::make_unique<RecordReader>(file.file, context_of(file));
    FLEXI_TRY(const bool unchanged, reader->resume(file.mark.position));
    if (unchanged) file.reader = std::move(reader);
    return unchanged;
  }

  void report_resumption(TrackedFile& file) {
    const auto position = file.reader->position();
    const bool is_in_place = !file.mark.rotated && !file.path.empty();
    if (position.offset > 0 && file.mark.since < started_ && file.examined_stamp == 0 && is_in_place)
      intake_.report_notice(file.path + ": resuming at line " + std::to_string(position.lines + 1));
  }

  Result<bool> read_to_end(TrackedFile& file) {
    FLEXI_TRY(const bool unchanged, open_reader(file));
    if (!unchanged) {
      if (files_.has_rotated_copy(file)) return displace(file);
      files_.restart(file);
      FLEXI_TRY(open_reader(file));
    }
    auto& reader = *file.reader;
    FLEXI_TRY(bool more, reader.fill());
    if (reader.has_unparsed()) report_resumption(file);
    while (more && !refused_ && !intake_.stopping()) {
      intake_.report_progress(static_cast<std::uint64_t>(done_ + reader.input().position()),
                              static_cast<std::uint64_t>(total_));
      FLEXI_TRY(reader.parse(More::coming));
      FLEXI_TRY(more, reader.fill());
    }
    if (more) return false;
    const bool may_grow = !reader.input().is_compressed() && (!file.mark.rotated || has_writer(file.file) == true);
    const auto last = !may_grow || !reader.has_unparsed() ? LastRecord::take
                      : has_writer(file.file) == true     ? LastRecord::leave
                                                          : LastRecord::take_if_valid;
    FLEXI_TRY(reader.parse(More::none, last));
    if (!refused_ && (file.mark.rotated || idle_time(*file.status) > kClockTick))
      file.mark.stamp = file.status->stamp();
    return false;
  }

  /// Reads what the file had at the last scan.
  /// @return whether there was anything, or its content has changed
  Result<bool> follow(TrackedFile& file) {
    if (file.reader && file.current_mark().position.fragment > 0) file.close_reader();
    const bool is_new_reader = !file.reader;
    const bool was_at_rest = file.examined_stamp == 0 && idle_time(*file.status) > kClockTick;
    FLEXI_TRY(const bool unchanged, is_new_reader ? open_reader(file) : is_unchanged(file));
    if (!unchanged) return displace(file);
    auto& reader = *file.reader;
    if (is_new_reader) report_resumption(file);
    bool busy = false;
    for (bool more = true; more && !refused_ && !intake_.stopping();) {
      const auto before = file.current_mark().position;
      FLEXI_TRY(more, reader.fill());
      // Checked after the read: a truncated file may already have grown past our position.
      if (!reader.input().is_compressed() && !ends_as_before(file, before)) return displace(file);
      FLEXI_TRY(reader.parse(More::coming));
      busy |= more;
      if (!file.mark.rotated && !reader.input().is_compressed() && reader.input().position() >= file.status->size)
        break;
      intake_.report_progress(static_cast<std::uint64_t>(done_ + reader.input().position()),
                              static_cast<std::uint64_t>(total_));
    }
    if (refused_ || intake_.stopping()) return true;
    file.examined_stamp = file.status->stamp();
    // The last record of a rotated file precedes the next file.
    if (!busy || file.mark.rotated) {
      FLEXI_TRY(finish_idle(file));
    }
    if (files_.all().size() > kManyFollowedFiles) release_memory(file, was_at_rest);
    return busy;
  }

  /// Most of many files never change. One that does gets a reader again, and keeps it.
  static void release_memory(TrackedFile& file, bool was_at_rest) {
    auto& reader = *file.reader;
    reader.shrink();
    if (!was_at_rest || reader.has_unparsed() || !reader.input().check_complete()) return;
    file.mark.stamp = file.status->stamp();
    if (reader.position().offset <= kMaxComparedBytes || reader.input().is_compressed()) file.close_reader();
  }

  Result<bool> is_unchanged(TrackedFile& file) {
    const auto& position = file.current_mark().position;
    const bool has_grown = file.status->size > file.reader->input().position();
    if (file.status->stamp() == file.examined_stamp ||
        (position.offset > kMaxComparedBytes && (has_grown || file.mark.rotated)))
      return true;
    return TextBuffer(file.file, ByteInput::Kind::file).resume(position, [this] { return intake_.stopping(); });
  }

  static bool ends_as_before(const TrackedFile& file, const Position& position) {
    const auto tail = bytes_at(file.file, position.offset - static_cast<std::int64_t>(position.tail), position.tail);
    return size_of(file.file) >= file.reader->input().position() && checksum_of(tail) == position.checksum;
  }

  /// A file that the source's path names alone may get the rest of its last line at any time. Others end when their
  /// writer has closed them.
  Result<void> finish_idle(TrackedFile& file) {
    auto& reader = *file.reader;
    const auto idle = idle_time(*file.status);
    if (!reader.input().check_complete()) {
      const bool is_cut = (idle > kFileStallTime || intake_.is_draining()) && has_writer(file.file) != true;
      return is_cut ? reader.parse(More::none) : core::ok();
    }
    if (reader.has_unparsed() && idle > kFileStallTime) {
      const bool has_ended = (file.mark.rotated || files_.names_several()) && has_writer(file.file) != true;
      FLEXI_TRY(reader.parse(has_ended ? More::none : More::stalled,
                             file.mark.rotated ? LastRecord::take : LastRecord::take_if_valid));
    }
    const bool is_overdue = reader.has_unparsed() && !refused_ && (idle > kFileStallTime || intake_.is_draining());
    if (is_overdue && has_writer(file.file) != true)
      intake_.diagnostics()
          .about(shown_path(file))
          .report("last-line-waits"_code, "its last line may be incomplete, so it has not been read",
                  "if the file is finished, add the missing line end, or leave out follow=yes");
    if (!reader.has_unparsed() && idle > kClockTick && !refused_) file.mark.stamp = file.status->stamp();
    reader.shrink();
    return core::ok();
  }

  void close_idle_files() {
    auto& files = files_.all();
    auto rotated = static_cast<std::size_t>(std::ranges::count_if(files, [](auto& file) { return file.mark.rotated; }));
    const auto anchors = rotated > 0 ? files_.anchors() : std::set<const TrackedFile*>();
    for (auto next = files.begin(); next != files.end();) {
      auto& file = *next++;
      if (!file.file || !file.status || !is_read(file) || (!file.path.empty() && !file.mark.rotated)) continue;
      const bool is_surplus = file.mark.rotated && rotated > kMaxRotatedFiles;
      const bool is_idle = idle_time(*file.status) > (file.status->is_deleted ? kKeepDeletedOpen : kKeepOpen);
      if (!is_surplus && (!is_idle || has_writer(file.file) == true)) continue;
      if (anchors.contains(&file)) {
        // The next scan looks for its compressed form.
        if (file.status->is_deleted) release(file);
      } else if (file.mark.rotated) {
        files_.forget(file);
        --rotated;
      } else if (files_.names_several() || file.status->is_deleted) {
        close(file);
      }
    }
  }

  static void close(TrackedFile& file) {
    if (!file.mark.rotated) release(file);
  }

  static void release(TrackedFile& file) {
    // Examined again, but not announced again.
    if (file.reader && file.mark.stamp != file.status->stamp()) file.examined_stamp = 1;
    file.close_reader();
    file.file = OpenFile();
  }

  bool push() {
    refused_ = refused_ || !intake_.push(files_.checkpoint());
    return !refused_;
  }

  const std::string& path_;
  const ReadOptions& options_;
  core::Intake& intake_;
  TrackedFiles files_;
  const int descriptor_budget_ = options_.follow ? descriptor_budget() : 0;
  const core::Timestamp started_ = std::chrono::system_clock::now();
  std::optional<core::Error> failure_;
  std::int64_t done_ = 0, total_ = 0;
  bool refused_ = false;  ///< the intake takes no more
};

}  // namespace

Result<void> read_files(const std::string& path, const ReadOptions& options, core::Intake& intake) {
  return FilesReader(path, options, intake).run();
}

}  // namespace flexi::connectors::file
