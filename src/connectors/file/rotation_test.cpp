// SPDX-License-Identifier: Apache-2.0
// Random histories of writes, rotations and stops. --gtest_random_seed=N gives other histories.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <random>
#include <sstream>
#include <thread>

#include "connectors/file/file_reading.hpp"
#include "connectors/file/open_file.hpp"
#include "formats/compression.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::connectors::file {
namespace {

namespace fs = std::filesystem;

struct RotationScheme {
  enum class Names { kubelet, numbered, dated };
  enum class Compress { never, at_once, at_next_rotation };
  const char* label;
  const char* source;
  Names names = Names::kubelet;
  Compress compress = Compress::at_next_rotation;
  bool keeps_times = false;  ///< of the files that it compresses
  bool truncates = false;
  bool restarts = false;
};

std::string text_in(const fs::path& path) { return (std::ostringstream() << std::ifstream(path).rdbuf()).str(); }

/// The log of one container.
class RotatedLog {
 public:
  RotatedLog(const RotationScheme& scheme, const fs::path& root, int number)
      : scheme_(scheme), root_(root), name_(std::to_string(number)), path_(root / "pods/web/app" / (name_ + ".log")) {
    fs::create_directories(fs::path(path_).parent_path());
    fs::create_directories(root / "containers");
    write(0);
    fs::create_symlink(path_, root / "containers" / ("web_shop_app-" + std::to_string(99 - number) + ".log"));
  }

  const std::vector<std::string>& lines() const { return lines_; }

  void write(std::size_t count) {
    std::ofstream file(path_, std::ios::app);
    for (; count > 0; --count) file << lines_.emplace_back(name_ + " line " + std::to_string(lines_.size())) << '\n';
  }

  /// @param interrupt is called between the kubelet's steps
  void rotate(const std::function<void()>& interrupt) {
    await_tick();
    if (scheme_.compress == RotationScheme::Compress::at_next_rotation) compress_newest(interrupt);
    for (std::size_t i = 0; scheme_.names == RotationScheme::Names::numbered && i < rotated_.size(); ++i) {
      auto& old = rotated_[i].path;
      const auto shifted = path_ + "." + std::to_string(rotated_.size() - i + 1) + (old.ends_with(".gz") ? ".gz" : "");
      fs::rename(std::exchange(old, shifted), shifted);
    }
    const auto& newest = rotated_.emplace_back(Rotated{path_ + next_suffix(), lines_.size()}).path;
    if (scheme_.truncates) {
      fs::copy_file(path_, newest);
      fs::resize_file(path_, 0);
    } else {
      fs::rename(path_, newest);
      if (scheme_.names == RotationScheme::Names::kubelet) interrupt();
      write(0);
    }
    if (scheme_.compress == RotationScheme::Compress::at_once) compress_newest([] {});
    await_tick();
  }

  /// Removes the oldest rotated file, unless that would lose lines.
  void expire(std::size_t read_lines) {
    if (rotated_.empty() || rotated_.front().end > read_lines) return;
    fs::remove(rotated_.front().path);
    rotated_.erase(rotated_.begin());
  }

 private:
  struct Rotated {
    std::string path;
    std::size_t end;  ///< of its lines
  };

  std::string next_suffix() {
    const auto count = std::to_string(10 + rotations_++);
    if (scheme_.names == RotationScheme::Names::numbered) return ".1";
    return scheme_.names == RotationScheme::Names::kubelet ? ".20261221-07" + count + "00" : "-20261221" + count;
  }

  void compress_newest(const std::function<void()>& interrupt) {
    if (rotated_.empty()) return;
    const auto plain = rotated_.back().path, packed = plain + ".gz";
    const bool is_kubelet = scheme_.names == RotationScheme::Names::kubelet;
    std::ofstream(is_kubelet ? plain + ".tmp" : packed)
        << formats::compress(text_in(plain), formats::Compression::gzip);
    if (is_kubelet) {
      interrupt();
      fs::rename(plain + ".tmp", packed);
      interrupt();
    }
    if (scheme_.keeps_times) fs::last_write_time(packed, fs::last_write_time(plain));
    fs::remove(plain);
    rotated_.back().path = packed;
  }

  /// No real log is rotated twice within one tick of the file system's clock.
  void await_tick() const {
    const auto now = [this] {
      std::ofstream(root_ / "clock") << 'x';
      return fs::last_write_time(root_ / "clock");
    };
    const auto start = std::max(now(), fs::file_time_type::clock::now());
    while (now() <= start) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }

  const RotationScheme& scheme_;
  fs::path root_;
  std::string name_, path_;
  std::vector<std::string> lines_;
  std::vector<Rotated> rotated_;  ///< oldest first
  int rotations_ = 0;
};

/// Commits every second line, and is killed when it has no pushes left.
struct KilledIntake final : core::Intake {
  std::map<std::string, std::vector<std::string>> committed;  ///< by container
  std::vector<std::string> open;
  std::string saved;
  std::size_t pushes_left = 0;
  bool is_caught_up = false;
  std::function<bool()> while_idle;  ///< @return whether anything has happened

  bool add(const core::Record& record, const core::Origin&) override {
    open.emplace_back(record.value_bytes());
    return open.size() < 2;
  }
  bool push(std::string_view checkpoint) override {
    const auto lines = std::exchange(open, {});
    if (pushes_left == 0) return false;
    --pushes_left;
    for (const auto& line : lines) committed[line.substr(0, line.find(' '))].push_back(line);
    saved = checkpoint;
    return true;
  }
  std::size_t capacity() const override { return 2; }
  std::uint64_t committed_count() const override { return 0; }
  bool wait_committed(std::uint64_t, std::chrono::milliseconds) override { return true; }
  bool flush(std::chrono::milliseconds) override { return true; }
  std::string checkpoint() const override { return saved; }
  bool needs_dedup_keys() const override { return false; }
  bool sleep(std::chrono::milliseconds time) override {
    if (time < std::chrono::milliseconds(100)) std::this_thread::sleep_for(time);  // a replaced file must settle
    return !stopping();
  }
  bool stopping() const override { return is_caught_up || pushes_left == 0; }
  void report_connected() override {}
  void report_lost(std::uint64_t, std::string_view) override {}
  void report_caught_up() override { is_caught_up = !while_idle(); }
};

class RotationHistory {
 public:
  RotationHistory(const RotationScheme& scheme, fs::path root, bool follow, unsigned seed)
      : scheme_(scheme), root_(std::move(root)), follow_(follow), random_(seed) {
    logs_.emplace_back(scheme_, root_, 0).write(below(2) * 3);
  }

  void run() {
    read_all();
    for (int stops = 0; stops < 4; ++stops) {
      change([this] {
        if (below(6) == 0) read(below(4), 0);
      });
      if (below(2) == 0) read(below(6), 0);
      else read(kUnlimited, below(3));
    }
    read_all();
    for (std::size_t i = 0; i < logs_.size(); ++i)
      EXPECT_EQ(intake_.committed[std::to_string(i)], logs_[i].lines()) << story_;
  }

 private:
  static constexpr std::size_t kUnlimited = 1'000'000;

  std::size_t below(std::size_t bound) { return random_() % bound; }
  void read_all() { read(kUnlimited, 0); }

  /// @param changes how often the logs change between two scans of a source that follows
  void read(std::size_t pushes, std::size_t changes) {
    story_ += " read(" + std::to_string(pushes) + ")";
    intake_.pushes_left = pushes;
    intake_.is_caught_up = false;
    intake_.open.clear();
    intake_.while_idle = [&] {
      if (changes == 0) return false;
      --changes;
      change([] {});
      story_ += " scan";
      return true;
    };
    const auto result = read_files(root_ / scheme_.source, {.follow = follow_}, intake_);
    EXPECT_TRUE(result || result.error().kind == core::ErrorKind::not_found) << result.error().message;
    story_ += " stop";
  }

  void change(const std::function<void()>& interrupt) {
    for (auto rotations = below(4); rotations > 0; --rotations) {
      write();
      story_ += " rotate";
      logs_.back().rotate(interrupt);
      if (below(8) == 0) {
        story_ += " expire";
        logs_.back().expire(intake_.committed[std::to_string(logs_.size() - 1)].size());
      }
      if (!scheme_.restarts || below(5) > 0) continue;
      write();
      story_ += " restart";
      logs_.emplace_back(scheme_, root_, static_cast<int>(logs_.size()));
    }
    write();
  }

  void write() {
    const auto count = below(3) * 3;
    story_ += " write(" + std::to_string(count) + ")";
    logs_.back().write(count);
  }

  const RotationScheme& scheme_;
  const fs::path root_;
  const bool follow_;
  std::mt19937 random_;
  std::vector<RotatedLog> logs_;
  KilledIntake intake_;
  std::string story_;
};

struct RandomRotations : tests::FolderTest, testing::WithParamInterface<RotationScheme> {};

TEST_P(RandomRotations, EveryLineIsReadOnceAndInOrder) {
  constexpr unsigned kHistories = 4;
  const auto first = static_cast<unsigned>(GTEST_FLAG_GET(random_seed)) * kHistories;
  for (auto seed = first; seed < first + kHistories; ++seed) {
    const bool follow = seed % 2 == 0;
    SCOPED_TRACE("history " + std::to_string(seed) + (follow ? ", followed" : ""));
    const auto own_seed = seed + checksum_of(GetParam().label);
    RotationHistory(GetParam(), fs::path(folder_) / std::to_string(seed), follow, own_seed).run();
  }
}

std::vector<RotationScheme> rotation_schemes() {
  using enum RotationScheme::Names;
  using enum RotationScheme::Compress;
  constexpr auto kOne = "pods/web/app/0.log", kPods = "pods/**/*.log", kLinks = "containers/*.log";
  return {{.label = "kubelet", .source = kPods, .restarts = true},
          {.label = "kubelet_one_file", .source = kOne},
          {.label = "kubelet_links", .source = kLinks, .restarts = true},
          {.label = "kubelet_one_link", .source = "containers/web_shop_app-99.log"},
          {.label = "kubelet_all_files", .source = "pods/web/app", .restarts = true},
          {"docker", kPods, numbered, never},
          {"docker_compress_links", kLinks, numbered, at_once},
          {"logrotate_compress", kOne, numbered, at_once, true},
          {"logrotate_delaycompress", kPods, numbered, at_next_rotation, true},
          {"script_delaycompress", kOne, numbered, at_next_rotation},
          {"logrotate_dateext", kPods, dated, at_next_rotation, true},
          {"logrotate_copytruncate", kPods, numbered, at_next_rotation, true, true},
          {"logrotate_copytruncate_dateext", kOne, dated, at_once, true, true}};
}

INSTANTIATE_TEST_SUITE_P(Schemes, RandomRotations, testing::ValuesIn(rotation_schemes()), [](const auto& scheme) {
  return std::string(scheme.param.label);
});

}  // namespace
}  // namespace flexi::connectors::file
