// SPDX-License-Identifier: Apache-2.0
// Writes each record to the topic that a template gives, over one producer.
//
// Invariant: records are written only up to the first one whose topic is not in the committed checkpoint. All records
// in doubt therefore precede
//   that one, and a topic that has no record before it can be dropped from the checkpoint.
// Format: a line "TOPIC PARTITION:OFFSET …" for each open topic.
// Recovery: for each topic as in recovery.hpp, when its first record arrives.

#include <map>
#include <set>
#include <sstream>
#include <string>
#include <utility>

#include "connectors/kafka/kafka.hpp"
#include "connectors/kafka/topic_writer.hpp"
#include "core/destination_traits.hpp"
#include "core/diagnostics.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

constexpr std::size_t kMaxRefusedTopics = 4'096, kMaxIdsOfOtherTopics = 800'000;

bool concerns_topic(const core::Error& error) {
  return error.kind == core::ErrorKind::not_found || error.code == Client::kTopicRefused;
}

class TemplatedDestination final : public core::Destination, public core::RecordDiagnosis, public core::IdleResources {
 public:
  explicit TemplatedDestination(TopicWriter::Options options)
      : sample_(options.address), max_topics_(options.max_topics), writer_(std::move(options), diagnostics()) {}

  void set_fence(std::string_view writer, std::uint64_t) override { writer_.set_fence(writer); }
  bool suspects_record() const override { return writer_.suspects_record(); }
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing>) override {
    return writer_.is_at_fault(record);
  }
  void release() override { writer_.release(); }
  std::size_t max_batch_records() const override { return kMaxBatchRecords; }

  Result<void> resume(std::string_view checkpoint) override {
    std::istringstream lines{std::string(checkpoint)};
    topics_.clear();
    for (std::string name, text; std::getline(lines, name, ' ') && std::getline(lines, text);)
      if (auto offsets = parse_checkpoint(text))
        (topics_[name] = std::make_shared<Topic>(created_at_))->recovery.resume(std::move(*offsets));
    is_covered_ = !topics_.empty();
    return core::ok();
  }

  std::string checkpoint() const override {
    std::string text;
    for (const auto& [name, topic] : topics_)
      text.append(name).append(" ").append(format_checkpoint(topic->recovery.checkpoint())).append("\n");
    return text;
  }

  Result<std::string> probe() override {
    FLEXI_TRY(writer_.format().probe(""));
    if (auto probed = Client::probe(sample_); !probed && !concerns_topic(probed.error())) return probed;
    diagnostics().report("topics-not-checked"_code, "its topics depend on the messages, and were not checked");
    return std::string();
  }

  Result<void> deliver(const core::Delivery& delivery) override {
    const auto started = Clock::now();
    FLEXI_TRY(writer_.finish_late_round(started + TopicWriter::kDeliveryTimeout));
    auto writable = delivery;
    FLEXI_TRY(writable.records, open_topics(delivery.records, started));
    return drivers::deliver_by_target(writable, started + TopicWriter::kLastRoundStart,
                                      [&](const std::string& name, const core::Delivery& part) -> Result<void> {
                                        limit_known_ids(name);
                                        select(name, topics_.at(name));
                                        auto result = writer_.deliver(part, started);
                                        if (result || !is_refused(result.error())) return result;
                                        drivers::reject_unfinished(part.records, result.error());
                                        return core::ok();
                                      });
  }

 private:
  using Topic = TopicWriter::Topic;

  void select(const std::string& name, std::shared_ptr<Topic> topic) {
    writer_.select(name, sample_.name + " (topic " + name + ")", std::move(topic));
  }

  /// Only the metadata proves that a topic is missing: the leader of a new one may not know it yet.
  bool is_refused(const core::Error& error) {
    if (!concerns_topic(error) || error.sent == core::Sent::maybe) return false;
    if (error.kind != core::ErrorKind::not_found) return true;
    const auto checked = writer_.check_topic();
    return !checked && concerns_topic(checked.error());
  }

  /// @return the records that may be written now; none if a new checkpoint or a rejection must be committed first
  Result<std::span<core::Outgoing>> open_topics(std::span<core::Outgoing> records, Clock::time_point started) {
    std::set<std::string_view> needed;
    std::map<std::string_view, core::Error> refusals;
    bool changed = false;
    std::size_t count = 0;
    for (; count < records.size(); ++count) {
      const auto name = records[count].target;
      if (!topics_.contains(name) && !refusals.contains(name)) {
        if (needed.size() >= max_topics_) report_limit();
        if (needed.size() >= max_topics_ || (changed && Clock::now() > started + TopicWriter::kLastRoundStart)) break;
        const auto opened = open_topic(std::string(name), needed, started + TopicWriter::kDeliveryTimeout);
        if (!opened && !is_refused(opened.error())) return opened.error();
        if (!opened) refusals.emplace(name, opened.error());
        changed = true;
      }
      if (const auto refusal = refusals.find(name); refusal != refusals.end()) records[count].reject(refusal->second);
      else needed.insert(name);
    }
    return records.first(changed ? 0 : count);
  }

  Result<void> open_topic(const std::string& name, const std::set<std::string_view>& needed,
                          Clock::time_point deadline) {
    auto topic = std::make_shared<Topic>(created_at_);
    if (is_covered_) topic->recovery.set_covered();
    select(name, topic);
    FLEXI_TRY(refused_.contains(name) ? writer_.check_topic() : core::ok());
    if (auto started = writer_.start_at_end(deadline); !started) {
      if (refused_.size() == kMaxRefusedTopics) refused_.clear();
      if (concerns_topic(started.error())) refused_.insert(name);
      return started;
    }
    refused_.erase(name);
    if (topics_.size() >= max_topics_) {
      std::erase_if(topics_, [&needed](const auto& entry) { return !needed.contains(entry.first); });
      is_covered_ = true;
    }
    topics_.emplace(name, std::move(topic));
    return core::ok();
  }

  void report_limit() {
    diagnostics().report("too-many-topics"_code,
                         "the messages alternate among more than " + std::to_string(max_topics_) +
                             " topics, which is slow",
                         "raise the option max_topics");
  }

  void limit_known_ids(const std::string& current) {
    std::size_t kept = 0;
    for (const auto& [name, topic] : topics_) {
      const auto count = topic->recovery.known_ids();
      if (count == 0 || name == current) continue;
      if (kept + count > kMaxIdsOfOtherTopics) topic->recovery.forget_ids();
      else kept += count;
    }
  }

  const Address sample_;
  const std::size_t max_topics_;
  const core::Timestamp created_at_ = std::chrono::system_clock::now();
  TopicWriter writer_;
  std::map<std::string, std::shared_ptr<Topic>, std::less<>> topics_;
  std::set<std::string> refused_;  ///< their automatic creation is not waited for again
  bool is_covered_ = false;        ///< Recovery::set_covered()
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_templated_destination(const drivers::Endpoint& to,
                                                                      const drivers::TargetPattern&) {
  FLEXI_TRY(auto options, TopicWriter::Options::of(to));
  return std::unique_ptr<core::Destination>(std::make_unique<TemplatedDestination>(std::move(options)));
}

}  // namespace flexi::connectors::kafka
