// SPDX-License-Identifier: Apache-2.0
// Writes each record to the file that a template gives. Each file has its own journal, so it can be closed after any batch.
#include "connectors/file/templated_destination.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>

#include "connectors/file/file_names.hpp"
#include "runtime/folder_sync.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kMaxOpenTargets = 32;
constexpr std::size_t kConcurrentTargets = 16;  ///< concurrent syncs share the file system's commits
constexpr std::size_t kMaxTargetNameBytes = 230;  ///< leaves room for the suffixes of the journal and of rotation
constexpr std::chrono::seconds kLastTargetStart{3};

/// "out/" of "out/eu-{{ … }}.jsonl"
std::string fixed_folder_of(const drivers::TargetPattern& pattern) { return pattern.literals.front().substr(0, pattern.literals.front().rfind('/') + 1); }

class TemplatedDestination final : public core::Destination {
 public:
  TemplatedDestination(const std::string& folder, WriteOptions options)
      : prefix_bytes_(folder.size()), folder_(folder.empty() ? "./" : runtime::expand_home(folder)), options_(std::move(options)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    ++delivery_number_;
    for (const auto& outgoing : delivery.records)
      if (const auto found = open_.find(outgoing.target); found != open_.end()) found->second.last_delivery = delivery_number_;
    auto result = drivers::deliver_by_target(delivery, std::chrono::steady_clock::now() + kLastTargetStart, std::bind_front(&TemplatedDestination::write, this),
                                             kConcurrentTargets);
    rotations_.clear();
    return result;
  }

  std::uint64_t escaped_cells() const override { return escaped_cells_; }
  std::uint64_t skipped_records() const override { return skipped_records_; }

  Result<std::string> probe() override {
    for (std::filesystem::path folder = absolute_path(folder_); ::access((folder / ".").c_str(), W_OK) != 0; folder = folder.parent_path())
      if (errno != ENOENT || !folder.has_relative_path()) return folder_failure(folder);
    return "as files below " + folder_;
  }

 private:
  struct Target {
    std::unique_ptr<core::Destination> file;
    std::uint64_t last_delivery = 0;
  };

  static core::Error folder_failure(const std::string& folder) {
    return core::unavailable("the folder " + folder + " can't be written: " + std::strerror(errno));
  }

  Result<void> write(const std::string& target, const core::Delivery& part) {
    auto opened = take(target);
    if (!opened && opened.error().kind != core::ErrorKind::invalid_argument) return opened.error();
    if (!opened) {
      drivers::reject_unfinished(part.records, opened.error());
      return core::ok();
    }
    auto& file = *opened.value();
    const auto escaped = file.escaped_cells(), skipped = file.skipped_records();
    auto result = file.deliver(part);
    escaped_cells_ += file.escaped_cells() - escaped;
    skipped_records_ += file.skipped_records() - skipped;
    put_back(target, std::move(opened).value());
    return result;
  }

  /// @return invalid_argument if this target can never be written
  Result<std::unique_ptr<core::Destination>> take(const std::string& target) {
    const std::lock_guard lock(mutex_);  // also keeps others out of a new folder until it is synced
    const auto path = folder_ + target.substr(prefix_bytes_);
    FLEXI_TRY(const bool exists, check_path(path));
    FLEXI_TRY(exists ? core::ok() : create_folders(path));
    if (auto node = open_.extract(target)) return std::move(node.mapped().file);
    return make_target_file(path, options_, rotations_);
  }

  /// A file that is done is closed before those that this delivery still needs.
  void put_back(const std::string& target, std::unique_ptr<core::Destination> file) {
    const std::lock_guard lock(mutex_);
    open_.emplace(target, Target{.file = std::move(file), .last_delivery = delivery_number_ - 1});
    if (open_.size() > kMaxOpenTargets) open_.erase(std::ranges::min_element(open_, {}, [](const auto& entry) { return entry.second.last_delivery; }));
  }

  /// A symbolic link could lead out of the folder, or to another value's file. @return whether the file exists
  Result<bool> check_path(const std::string& path) const {
    for (auto end = folder_.size(); end != path.npos;) {
      end = path.find('/', end + 1);
      const auto part = path.substr(0, end);
      struct stat status {};
      if (::lstat(part.c_str(), &status) != 0) return false;
      if (S_ISLNK(status.st_mode)) return core::invalid_argument(part + " is a symbolic link, which a template does not follow");
      if (end == path.npos ? !S_ISREG(status.st_mode) : !S_ISDIR(status.st_mode))
        return core::invalid_argument(part + " exists, but is not a " + (end == path.npos ? "regular file" : "folder") + ": move it, and replay the message");
    }
    return true;
  }

  static Result<void> create_folders(const std::string& path) {
    for (auto end = path.find('/', 1); end != path.npos; end = path.find('/', end + 1)) {
      const std::filesystem::path folder = path.substr(0, end);
      if (!status_of(folder.string()) && ::mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST) return folder_failure(folder);
      // An empty folder is new, or its creator may have been killed before this sync.
      if (std::error_code ignored; std::filesystem::is_empty(folder, ignored) && !runtime::sync_folder(folder.parent_path())) return folder_failure(folder);
    }
    return core::ok();
  }

  const std::size_t prefix_bytes_;  ///< of each target, which `folder_` replaces
  const std::string folder_;
  const WriteOptions options_;
  RotationIndex rotations_;
  std::mutex mutex_;
  std::map<std::string, Target, std::less<>> open_;  ///< without those that are being written
  std::uint64_t delivery_number_ = 0;
  std::atomic<std::uint64_t> escaped_cells_ = 0, skipped_records_ = 0;
};

Result<std::unique_ptr<core::Destination>> make_templated_destination(const drivers::Endpoint& to, const drivers::TargetPattern& pattern) {
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!to.hosts.empty() || to.path.ends_with('/')) return to.wrong("names no file: write file:out/{{ $.country }}.jsonl");
  if (const auto encoder = options.make_encoder(to.path); !encoder) return to.wrong(encoder.error().message);
  const auto folder = fixed_folder_of(pattern);
  if (("/" + to.path.substr(folder.size())).find("/.") != std::string::npos)
    return to.wrong("has a name that starts with a dot, which is allowed only in the folders before the first expression");
  if ((options.daily || options.max_bytes > 0) && pattern.literals.back().find_first_not_of("0123456789.-") == std::string::npos)
    return to.wrong("could rotate a file to the name of another value: end the path with an extension");
  return std::unique_ptr<core::Destination>(std::make_unique<TemplatedDestination>(folder, std::move(options)));
}

std::string target_path_problem(std::string_view path) {
  for (std::size_t begin = 0, end = 0; end < path.size(); begin = end + 1) {
    end = std::min(path.find('/', begin), path.size());
    if (end - begin > kMaxTargetNameBytes) return "has a name of more than " + std::to_string(kMaxTargetNameBytes) + " bytes";
  }
  return {};
}

bool reads_targets(const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
  const auto path = runtime::expand_home(from.path), folder = fixed_folder_of(pattern);
  if (is_stream(path)) return false;
  auto targets = pattern;
  targets.literals.front().replace(0, folder.size(), std::filesystem::path(real_path(runtime::expand_home(folder) + ".")) / "");
  auto glob = real_path(path);
  const auto status = status_of(path);
  if (status ? status->is_folder : path.ends_with('/')) glob = std::filesystem::path(glob) / "*";
  if (targets.overlaps(glob, '/')) return true;
  // Both replacements can only match more.
  for (auto at = glob.find("**/"); at != glob.npos; at = glob.find("**/")) glob.erase(at + 2, 1);
  for (auto at = glob.find('['); at != glob.npos && glob.find(']', at + 2) != glob.npos; at = glob.find('['))
    glob.replace(at, glob.find(']', at + 2) + 1 - at, "?");
  return targets.overlaps(glob, '/');
}

}  // namespace

const drivers::TemplateSupport kTemplates{
    .part = "file path",
    .forbidden = "/",
    .forbidden_first = ".",
    .max_target_bytes = 2048,
    .target_problem = target_path_problem,
    .destination = make_templated_destination,
    .is_read_by = reads_targets};

}  // namespace flexi::connectors::file
