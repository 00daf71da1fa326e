// SPDX-License-Identifier: Apache-2.0
// The lines of stdout may fall between those of a trace on stderr, so each stream has its own open entry.
// Invariant: no entry spans the end of a piece, so reading can resume after any piece without further state. The parser
//   reads ahead to find such a place.

#include <algorithm>
#include <array>
#include <deque>
#include <utility>
#include <vector>

#include "formats/logs/multiline.hpp"
#include "runtime/text/json_scanner.hpp"
#include "runtime/values/date_time.hpp"

namespace flexi::formats {

namespace {

/// Still escaped.
std::string_view string_after(std::string_view json, std::string_view start) {
  json.remove_prefix(json.find(start) + start.size());
  return json.substr(0, runtime::closing_quote(json, 0));
}

class ContainerEntries final : public RecordParser {
 public:
  ContainerEntries(std::unique_ptr<RecordParser> lines, bool by_time) : lines_(std::move(lines)), by_time_(by_time) {}

  Parsed parse(std::string_view text, More more) override {
    while (!has_piece()) {
      const auto ahead = scanned_.bytes - taken_.bytes;
      const auto rest = text.substr(ahead);
      // The reader itself skips the zeros of a truncated log.
      if (ahead >= kMaxBytesAhead || (ahead > 0 && rest.starts_with('\0'))) {
        open_ = {};
      } else if (rest.empty() || !scan(rest, more)) {
        if (more == More::coming || ends_.empty()) return {};
        open_ = {};
      }
    }
    return take_piece();
  }

  void reset() override {
    lines_->reset();
    open_ = {};
    entries_.clear();
    ends_.clear();
    scanned_ = taken_;
  }

 private:
  /// An open entry holds back the other stream, so it ends at these limits.
  static constexpr std::size_t kMaxBytesAhead = 16 << 20, kMaxOtherLines = 256;
  static constexpr std::int64_t kMaxSilentSeconds = 5;

  struct Place {
    std::size_t bytes = 0;
    std::uint64_t lines = 0;
    bool unterminated = false;
  };
  struct Entry {
    Place begin;
    std::string head, tail{};  ///< its JSON, divided at the end of the message
    std::string_view defect{};
    std::int64_t last_second = 0;
    std::size_t blank_lines = 0, other_lines = 0;  ///< since its last line
    EntryLines lines{};
  };

  bool has_piece() const {
    const auto is_in_it = [this](const Entry* entry) { return entry && entry->begin.bytes < ends_.front().bytes; };
    return !ends_.empty() && std::ranges::none_of(open_, is_in_it);
  }

  /// @return false: the text has no whole line
  bool scan(std::string_view text, More more) {
    const auto piece = lines_->parse(text, more);
    if (piece.bytes == 0) return false;
    const auto place_of = [this](std::uint64_t line) { return Place{scanned_.bytes, scanned_.lines + line}; };
    for (const auto& record : piece.earlier) add(record.value, place_of(record.line));
    if (!piece.defect.empty()) {
      entries_.push_back({.begin = place_of(piece.line), .head = std::string(piece.value), .defect = piece.defect});
      open_ = {};
    } else if (!piece.value.empty()) {
      add(piece.value, place_of(piece.line));
    }
    scanned_ = {scanned_.bytes + piece.bytes, scanned_.lines + piece.line_ends, piece.unterminated};
    ends_.push_back(scanned_);
    return true;
  }

  void add(std::string_view json, Place place) {
    const bool is_stderr = string_after(json, R"(,"stream":")") == "stderr";
    const auto second =
        runtime::DateTime::parse(string_after(json, R"({"time":")")).value_or(runtime::DateTime()).seconds;
    const auto message = string_after(json, R"(,"message":")");
    const auto end = static_cast<std::size_t>(message.data() - json.data()) + message.size();
    auto *&own = open_[is_stderr], *&other = open_[!is_stderr];
    if (other && (++other->other_lines >= kMaxOtherLines || second - other->last_second > kMaxSilentSeconds))
      other = nullptr;

    runtime::append_unescaped(line_.erase(), message);
    if (own && own->lines.continues_with(line_, by_time_)) extend(*own, message);
    else if (message.empty()) return;
    else own = &entries_.emplace_back(Entry{.begin = place, .head = std::string(json.substr(0, end))});
    own->lines.add(line_);
    own->tail = json.substr(end);
    own->last_second = second;
    own->other_lines = 0;
    if (own->head.size() >= kMaxEntryBytes || json.ends_with(R"(,"partial":true})")) own = nullptr;
  }

  void extend(Entry& entry, std::string_view message) {
    while (!ends_.empty() && ends_.back().bytes > entry.begin.bytes) ends_.pop_back();
    if (message.empty()) {
      ++entry.blank_lines;
      return;
    }
    for (; entry.blank_lines > 0; --entry.blank_lines) entry.head += "\\n";
    entry.head.append("\\n").append(message);
  }

  Parsed take_piece() {
    const auto end = ends_.front();
    ends_.pop_front();
    Parsed piece{.bytes = end.bytes - taken_.bytes,
                 .line_ends = end.lines - taken_.lines,
                 .unterminated = end.unterminated};
    records_.clear();
    for (; !entries_.empty() && entries_.front().begin.bytes < end.bytes; entries_.pop_front()) {
      auto& entry = entries_.front();
      records_.push_back({.value = std::move(entry.head) + entry.tail, .line = entry.begin.lines - taken_.lines});
      piece.defect = entry.defect;
    }
    taken_ = end;
    if (records_.empty()) return piece;
    piece.earlier = std::span(records_).first(records_.size() - 1);
    piece.value = records_.back().value;
    piece.line = records_.back().line;
    return piece;
  }

  const std::unique_ptr<RecordParser> lines_;
  const bool by_time_;
  Place taken_, scanned_;
  std::deque<Place> ends_;  ///< between those two, the places that no entry spans so far
  std::deque<Entry> entries_;
  std::array<Entry*, 2> open_{};  ///< of stdout and stderr, or null
  std::vector<JoinedRecord> records_;
  std::string line_;
};

}  // namespace

std::unique_ptr<RecordParser> make_container_entries(std::unique_ptr<RecordParser> lines, bool by_time) {
  return std::make_unique<ContainerEntries>(std::move(lines), by_time);
}

}  // namespace flexi::formats
