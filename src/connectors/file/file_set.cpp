// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/file_set.hpp"

#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "connectors/file/file_names.hpp"
#include "connectors/file/staged_path.hpp"
#include "connectors/file/whole_file.hpp"
#include "core/error_codes.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "runtime/folder_sync.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

class LocalFileSet final : public formats::FileSet {
 public:
  explicit LocalFileSet(formats::FileSetLayout layout) : layout_(std::move(layout)) {}

  Result<Names> list() override {
    Names names;
    if (!status_of(folder())) return names;
    const auto depth = std::ranges::count(layout_.pattern, '/');
    const auto first_part = layout_.pattern.substr(0, layout_.pattern.find('/'));
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(folder(), error), end; !error && entry != end;
         entry.increment(error)) {
      auto name = entry->path().string().substr(folder().size());
      // Such a folder may be unreadable, as lost+found is.
      const bool is_unrelated = entry.depth() == 0 && ::fnmatch(first_part.c_str(), name.c_str(), FNM_PERIOD) != 0;
      if (entry.depth() >= depth || is_unrelated) entry.disable_recursion_pending();
      if (::fnmatch(layout_.pattern.c_str(), name.c_str(), FNM_PATHNAME | FNM_PERIOD) != 0) continue;
      const auto status = status_of(entry->path().string());
      if (status && status->is_regular && status->size > 0) names.push_back(std::move(name));
    }
    if (error) return drivers::lasting_error(folder() + " cannot be read: " + error.message());
    return names;
  }

  std::string version_of(const std::string& name) const override {
    const auto written = written_.find(name);
    return written != written_.end() ? written->second : version_at(folder() + name);
  }

  Result<void> read(const std::string& name, const formats::ByteSink& sink) override {
    constexpr std::int64_t kPieceBytes = 1 << 20;
    const auto file = open_to_read(folder() + name);
    if (!file && errno == ENOENT) return core::unavailable(name + " was removed meanwhile");
    if (!file) return drivers::lasting_error(folder() + name + " cannot be read");
    for (std::int64_t at = 0, size = size_of(file); at < size; at += kPieceBytes) {
      const auto wanted = static_cast<std::size_t>(std::min(kPieceBytes, size - at));
      const auto piece = bytes_at(file, at, wanted);
      if (piece.size() != wanted) return core::unavailable(folder() + name + " cannot be read to its end");
      FLEXI_TRY(sink(piece));
    }
    return core::ok();
  }

  Result<std::optional<std::string>> read_state() override {
    for (const auto& path : {layout_.inner_state_path(), outer_state_path()}) {
      const auto status = status_of(path);
      if (!status || status->size == 0) continue;
      const auto file = open_to_read(path);
      if (!file && errno == ENOENT) continue;  // another run has just moved it
      if (!file) return drivers::lasting_error(path + " cannot be read");
      return std::optional(bytes_at(file, 0, static_cast<std::size_t>(size_of(file))));
    }
    return std::optional<std::string>();
  }

  std::string scratch_folder() const override { return folder(); }

  Result<void> begin() override {
    const bool is_folder = layout_.pattern.contains('*');
    const auto created =
        is_folder ? runtime::create_folders(layout_.inner_state_path(), runtime::FileRole::output) : core::ok();
    if (!created) return drivers::lasting_error(created.error().message);
    const auto is_own = [](auto&) { return true; };
    auto opened = StagedPath::open(folder() + layout_.file, layout_.file.empty() ? layout_.pattern : "", is_own);
    if (!opened && opened.error().kind == core::ErrorKind::conflict)
      return core::with_code(formats::kFilesLocked, core::unavailable("another run is writing it"));
    if (!opened) return drivers::lasting_error(opened.error().message);
    path_ = std::move(opened).value();
    return core::ok();
  }

  Result<void> write_state(const std::string& state) override {
    const auto inner = layout_.inner_state_path(), outer = has_usable_parent() ? outer_state_path() : "";
    const auto content = [&state](const formats::ByteSink& sink) { return sink(state); };
    FLEXI_TRY(write_whole(outer.empty() ? inner : outer, content));
    if (outer.empty() || !status_of(inner)) return core::ok();
    if (::unlink(inner.c_str()) != 0 || !runtime::sync_folder(folder())) return write_failure(inner);
    return core::ok();
  }

  Result<void> write(const std::string& name, const Content& content) override {
    const auto path = path_->is_folder() ? path_->staged() / name : waiting_path(name);
    FLEXI_TRY(runtime::create_folders(path, runtime::FileRole::output));
    FLEXI_TRY(write_whole(path, content));
    written_[name] = version_at(path);
    return core::ok();
  }

  void keep(const std::string& name) override { kept_.push_back(name); }

  Result<void> publish(const Names& removed) override {
    if (written_.empty() && removed.empty()) return core::ok();
    FLEXI_TRY(path_->is_folder() ? publish_folder() : publish_files());
    for (const auto& name : removed)
      if (::unlink((folder() + name).c_str()) != 0 && errno != ENOENT) return write_failure(folder() + name);
    return core::ok();
  }

 private:
  std::string folder() const { return layout_.folder.empty() ? "./" : layout_.folder; }

  std::string outer_state_path() const { return layout_.outer_state_path(real_path(folder())); }

  /// That of a mount point may vanish with its container, and that of the working directory is not the user's choice.
  bool has_usable_parent() const {
    const std::filesystem::path own = real_path(folder() + (layout_.is_partition ? ".." : "."));
    const auto parent = real_path(own / "..");
    struct statx inner{}, outer{};
    if (::statx(AT_FDCWD, own.c_str(), 0, 0, &inner) != 0 || ::statx(AT_FDCWD, parent.c_str(), 0, 0, &outer) != 0)
      return false;
    const bool is_mounted = (inner.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ||
                            inner.stx_dev_major != outer.stx_dev_major || inner.stx_dev_minor != outer.stx_dev_minor;
    return !is_mounted && identity_of(own.string()) != identity_of(".") && ::access(parent.c_str(), W_OK) == 0;
  }

  /// Its extension keeps a reader that enters hidden folders from taking it for more rows.
  std::filesystem::path waiting_path(const std::string& name) const {
    return path_->staged().parent_path() / (name == layout_.file ? "waiting" : name + ".waiting");
  }

  /// Unlike the time of the last change, these survive a link and a rename.
  static std::string version_at(const std::string& path) {
    const auto status = status_of(path);
    if (!status) return {};
    return std::to_string(status->size) + "-" + std::to_string(status->modified.time_since_epoch().count());
  }

  /// The staged folder takes the place of the old one.
  Result<void> publish_folder() const {
    std::set<std::filesystem::path> folders;
    for (const auto& name : kept_) {
      const auto path = path_->staged() / name;
      if (folders.insert(path.parent_path()).second) {
        FLEXI_TRY(runtime::create_folders(path, runtime::FileRole::output));
      }
      if (::link((folder() + name).c_str(), path.c_str()) != 0) return write_failure(folder() + name);
    }
    for (const auto& path : folders)
      if (!runtime::sync_folder(path)) return write_failure(path);
    return path_->publish();
  }

  /// One after another.
  Result<void> publish_files() const {
    for (const auto& entry : written_) {
      const auto& name = entry.first;
      const bool is_main = name == layout_.file;
      const auto target = is_main ? path_->staged() : std::filesystem::path(folder() + name);
      if (!is_main) copy_permissions(target, waiting_path(name));
      if (std::rename(waiting_path(name).c_str(), target.c_str()) != 0) return write_failure(folder() + name);
      const bool is_nested = name.contains('/');
      if (is_nested && !runtime::sync_folder(target.parent_path())) return write_failure(folder() + name);
      FLEXI_TRY(is_main ? path_->publish() : core::ok());
    }
    const bool is_synced = written_.size() == written_.count(layout_.file);
    return is_synced || runtime::sync_folder(folder()) ? core::ok() : Result<void>(write_failure(folder()));
  }

  static Result<void> write_whole(const std::string& path, const Content& content) {
    PartialFile file(path, runtime::FileRole::output);
    FLEXI_TRY(file.append(""));
    FLEXI_TRY(content(std::bind_front(&PartialFile::append, &file)));
    return file.publish(PartialFile::Existing::replace);
  }

  const formats::FileSetLayout layout_;
  std::unique_ptr<StagedPath> path_;
  std::map<std::string, std::string> written_;  ///< their versions
  Names kept_;
};

}  // namespace

std::unique_ptr<formats::FileSet> make_file_set(formats::FileSetLayout layout) {
  return std::make_unique<LocalFileSet>(std::move(layout));
}

}  // namespace flexi::connectors::file
