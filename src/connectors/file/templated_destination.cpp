// SPDX-License-Identifier: Apache-2.0
// Writes each record to the file that a template gives. Each file has its own journal, so it can be closed after any
// batch.
#include "connectors/file/templated_destination.hpp"

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <map>
#include <mutex>
#include <utility>

#include "connectors/file/file_names.hpp"
#include "connectors/file/folder_store.hpp"
#include "connectors/file/target_folders.hpp"
#include "core/diagnostics.hpp"
#include "drivers/endpoint/path_pattern.hpp"
#include "formats/container_formats.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/output_files.hpp"
#include "runtime/text/text_file.hpp"

namespace flexi::connectors::file {

using core::Result;

namespace {

constexpr std::size_t kMaxOpenTargets = 32, kMaxSpellings = 4096;
constexpr std::size_t kConcurrentTargets = 16;    ///< concurrent syncs share the file system's commits
constexpr std::size_t kMaxTargetNameBytes = 230;  ///< leaves room for the suffixes of the journal and of rotation
constexpr std::size_t kMaxPartNameBytes = 190;    ///< and for that of a further binary file
constexpr std::chrono::seconds kLastTargetStart{3};

/// "out/" of "out/eu-{{ … }}.jsonl"
std::string fixed_folder_of(const drivers::TargetPattern& pattern) {
  return pattern.literals.front().substr(0, pattern.literals.front().rfind('/') + 1);
}

class TemplatedDestination final : public core::Destination {
 public:
  TemplatedDestination(const std::string& folder, WriteOptions options)
      : prefix_bytes_(folder.size()), folder_(folder.empty() ? "./" : runtime::expand_home(folder)),
        options_(std::move(options)) {}

  Result<void> deliver(const core::Delivery& delivery) override {
    ++delivery_number_;
    for (const auto& outgoing : delivery.records)
      if (const auto found = open_.find(outgoing.target); found != open_.end())
        found->second.last_delivery = delivery_number_;
    auto result = drivers::deliver_by_target(delivery, std::chrono::steady_clock::now() + kLastTargetStart,
                                             std::bind_front(&TemplatedDestination::write, this), kConcurrentTargets);
    rotations_.clear();
    return result;
  }

  std::uint64_t escaped_cells() const override { return escaped_cells_; }
  std::uint64_t skipped_records() const override { return skipped_records_; }

  Result<std::string> probe() override { return probe_folder(folder_); }

 private:
  struct Target {
    std::unique_ptr<core::Destination> file;
    std::uint64_t last_delivery = 0;
  };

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
    FLEXI_TRY(const bool exists, check_target_path(path, folder_.size()));
    FLEXI_TRY(exists ? core::ok() : runtime::create_folders(path, runtime::FileRole::output));
    if (auto node = open_.extract(target)) return std::move(node.mapped().file);
    FLEXI_TRY(auto file, make_target_file(path, options_, rotations_));
    file->report_to(diagnostics());
    return file;
  }

  /// A file that is done is closed before those that this delivery still needs.
  void put_back(const std::string& target, std::unique_ptr<core::Destination> file) {
    const std::lock_guard lock(mutex_);
    check_case(target);
    open_.emplace(target, Target{.file = std::move(file), .last_delivery = delivery_number_ - 1});
    if (open_.size() > kMaxOpenTargets)
      open_.erase(std::ranges::min_element(open_, {}, [](const auto& entry) { return entry.second.last_delivery; }));
  }

  void check_case(const std::string& target) {
    if (spellings_.size() == kMaxSpellings) spellings_.clear();
    const auto name = target.substr(prefix_bytes_);
    const auto& first = spellings_.try_emplace(runtime::in_lower_case(name), name).first->second;
    if (std::error_code ignored; first != name && std::filesystem::equivalent(folder_ + first, folder_ + name, ignored))
      diagnostics().report("file-names-collide"_code,
                           "the file system ignores case, so values that differ only in case share a file",
                           "if that is intended, use lower() in the template");
  }

  const std::size_t prefix_bytes_;  ///< of each target, which `folder_` replaces
  const std::string folder_;
  const WriteOptions options_;
  RotationIndex rotations_;
  std::mutex mutex_;
  std::map<std::string, Target, std::less<>> open_;  ///< without those that are being written
  std::map<std::string, std::string> spellings_;     ///< of names, by their lower case
  std::uint64_t delivery_number_ = 0;
  std::atomic<std::uint64_t> escaped_cells_ = 0, skipped_records_ = 0;
};

Result<std::unique_ptr<core::Destination>> make_templated_destination(const drivers::Endpoint& to,
                                                                      const drivers::TargetPattern& pattern) {
  const auto folder = fixed_folder_of(pattern);
  if (("/" + to.path.substr(folder.size())).find("/.") != std::string::npos)
    return to
        .wrong("has a name that starts with a dot, which is allowed only in the folders before the first expression");
  if (part_suffix(to).starts_with('/')) return to.wrong("must end with a slash, or with a file's extension");
  if (writes_containers(to)) return make_container_destination(to, folder);
  WriteOptions options;
  FLEXI_TRY(to.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!to.hosts.empty() || to.path.ends_with('/'))
    return to.wrong("names no file: write file:out/{{ $.country }}.jsonl");
  if (const auto encoder = options.make_encoder(to.path); !encoder) return to.wrong(encoder.error().message);
  if ((options.daily || options.max_bytes > 0) &&
      pattern.literals.back().find_first_not_of("0123456789.-") == std::string::npos)
    return to.wrong("could rotate a file to the name of another value: end the path with an extension");
  return std::unique_ptr<core::Destination>(std::make_unique<TemplatedDestination>(folder, std::move(options)));
}

std::string target_path_problem(std::string_view path) {
  for (std::size_t begin = 0, end = 0; end < path.size(); begin = end + 1) {
    end = std::min(path.find('/', begin), path.size());
    const auto limit = end == path.size() && end - begin > kMaxPartNameBytes && formats::container_format("auto", path)
                           ? kMaxPartNameBytes
                           : kMaxTargetNameBytes;
    if (end - begin > limit) return "has a name of more than " + std::to_string(limit) + " bytes";
  }
  return {};
}

bool reads_targets(const drivers::Endpoint& from, const drivers::TargetPattern& pattern) {
  if (pattern.literals.back().ends_with('/'))
    return std::ranges::any_of(formats::container_formats(), [&](const auto* format) {
      auto parts = pattern;
      parts.literals.push_back("." + std::string(format->name));
      return reads_targets(from, parts);
    });
  const auto path = runtime::expand_home(from.path), folder = fixed_folder_of(pattern);
  if (is_stream(path)) return false;
  auto targets = pattern;
  targets.literals.front().replace(0, folder.size(),
                                   std::filesystem::path(real_path(runtime::expand_home(folder) + ".")) / "");
  if (would_read(path, targets.with("x"))) return true;  // in a partition of the folder
  auto glob = real_path(path);
  const auto status = status_of(path);
  if (status ? status->is_folder : path.ends_with('/')) glob = std::filesystem::path(glob) / "*";
  if (targets.overlaps(glob, '/')) return true;
  return targets.overlaps(drivers::widened_pattern(glob), '/');
}

}  // namespace

const drivers::TemplateSupport kTemplates{
    .part = "file path",
    .forbidden = "/",
    .forbidden_first = ".",
    .max_target_bytes = 2048,
    .target_problem = target_path_problem,
    .destination = make_templated_destination,
    .is_read_by = reads_targets,
    .levels = drivers::Levels::folders};

}  // namespace flexi::connectors::file
