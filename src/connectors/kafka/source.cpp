// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <deque>
#include <map>

#include "connectors/kafka/cluster.hpp"
#include "connectors/kafka/kafka.hpp"
#include "connectors/kafka/message.hpp"

namespace flexi::connectors::kafka {

using core::Result;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

namespace {

constexpr milliseconds kLook{500}, kAnswer{5'000}, kCommitEvery{250}, kSettle{5'000}, kLookForTopic{5'000};

struct SourceOptions : LoginOptions {
  std::string group, begin = "earliest";

  void describe(runtime::OptionVisitor& v) {
    LoginOptions::describe(v);
    v.field("group", group, "The consumer group: each message goes to one member of it", {.never_empty = true});
    v.field("begin", begin, "Where a group begins that has read nothing yet", {.one_of = "earliest, latest"});
  }
};

class KafkaSource final : public Source {
 public:
  KafkaSource(Address address, bool from_end) : address_(std::move(address)), from_end_(from_end) {}

  Result<void> run(Intake& intake) override {
    Cluster cluster(address_);
    given_.clear(), due_.clear(), committed_.clear(), answered_ = 0;
    FLEXI_TRY(cluster.open_consumer([&](rd_kafka_resp_err_t what, rd_kafka_topic_partition_list_t* partitions) {
      const bool ours = what == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
      if (ours) begin(cluster, *partitions);
      else give_up(cluster, intake);
      rd_kafka_assign(cluster.handle(), ours ? partitions : nullptr);
    }));
    FLEXI_TRY(connect(cluster, intake));
    if (intake.stopping()) return core::ok();
    intake.connected();
    const auto topic = Cluster::new_partitions();
    rd_kafka_topic_partition_list_add(topic.get(), address_.topic.c_str(), RD_KAFKA_PARTITION_UA);
    if (auto code = rd_kafka_subscribe(cluster.handle(), topic.get())) return cluster.error_of(code);
    auto result = read(cluster, intake);
    rd_kafka_consumer_close(cluster.handle());  // gives the partitions up, too
    return result;
  }

  Result<std::string> look() override { return Cluster::look(address_); }

 private:
  struct Given {
    std::int32_t partition;
    std::int64_t offset;
  };
  using Offsets = std::map<std::int32_t, std::int64_t>;  ///< by partition: the next to be read

  Result<void> connect(Cluster& cluster, const Intake& intake) const {
    for (const auto until = Clock::now() + kAnswer;;) {
      auto found = cluster.find_topic(kLook);
      if (found || intake.stopping()) return core::ok();
      if (found.error().kind != core::ErrorKind::unavailable || Clock::now() >= until) return found.error();
    }
  }

  Result<void> read(Cluster& cluster, Intake& intake) {
    auto committed_at = Clock::now(), looked_at = committed_at;
    while (!intake.stopping()) {
      const Message message(rd_kafka_consumer_poll(cluster.handle(), static_cast<int>((given_.empty() ? kLook : kCommitEvery).count())));
      if (message && message->err) {
        auto error = cluster.error_of(message->err);
        if (error.kind != core::ErrorKind::unavailable) return error;
      } else if (message) {
        given_.push_back({message->partition, message->offset});
        if (!intake.give({.content = content_of(*message), .place = place_of(*message), .order = static_cast<std::uint64_t>(message->offset)})) {
          given_.pop_back();
          return core::ok();
        }
      }
      if (cluster.was_lost()) {
        FLEXI_TRY(connect(cluster, intake));
      }
      const auto now = Clock::now();
      if (now - committed_at < kCommitEvery) continue;
      committed_at = now;
      note_taken(intake);
      if (due_.empty() && now - looked_at < kLookForTopic) continue;
      looked_at = now;
      if (was_made_anew(cluster)) {
        forget();
        from_end_ = false;
        return core::unavailable(address_.name + " has been made anew, and is read from its beginning");
      }
      commit(cluster);
    }
    return core::ok();
  }

  /// Offsets begin again in a topic that is made anew; the time stamp tells its messages from those that were there.
  static std::string place_of(const rd_kafka_message_t& message) {
    rd_kafka_timestamp_type_t kind{};
    const auto time = rd_kafka_message_timestamp(&message, &kind);
    return std::to_string(message.partition) + " " + std::to_string(message.offset) + " " + std::to_string(time);
  }

  void note_taken(const Intake& intake) {
    for (const auto taken = intake.taken(); answered_ < taken && !given_.empty(); ++answered_, given_.pop_front())
      if (given_.front().partition >= 0) due_[given_.front().partition] = given_.front().offset + 1;
  }

  /// Kafka forgets a group's offsets with the topic. A consumer that went on in the new one would leave out what stands before its old place.
  bool was_made_anew(Cluster& cluster) const {
    const auto offsets = list(committed_);
    if (committed_.empty() || rd_kafka_committed(cluster.handle(), offsets.get(), static_cast<int>(kLook.count()))) return false;
    return std::any_of(offsets->elems, offsets->elems + offsets->cnt, [](auto& one) { return !one.err && one.offset == RD_KAFKA_OFFSET_INVALID; });
  }

  void commit(Cluster& cluster) {
    if (due_.empty() || rd_kafka_commit(cluster.handle(), list(due_).get(), false)) return;
    for (auto [partition, offset] : due_) committed_[partition] = offset;
    due_.clear();
  }

  /// Where the group stopped. One that has read nothing yet says at once where it begins: it is there again after a crash, and shows whether the
  /// topic is still the same.
  void begin(Cluster& cluster, rd_kafka_topic_partition_list_t& partitions) {
    constexpr auto kPatience = static_cast<int>(kAnswer.count());
    if (rd_kafka_committed(cluster.handle(), &partitions, kPatience)) return;
    for (auto* one = partitions.elems; one != partitions.elems + partitions.cnt; ++one) {
      if (one->offset >= 0) {
        committed_[one->partition] = one->offset;
        continue;
      }
      std::int64_t first = 0, end = 0;
      one->offset = from_end_ ? RD_KAFKA_OFFSET_END : RD_KAFKA_OFFSET_BEGINNING;
      if (rd_kafka_query_watermark_offsets(cluster.handle(), one->topic, one->partition, &first, &end, kPatience)) continue;
      due_[one->partition] = one->offset = from_end_ ? end : first;
    }
    commit(cluster);
  }

  /// Others get the partitions: they go on behind what was taken.
  void give_up(Cluster& cluster, Intake& intake) {
    if (!rd_kafka_assignment_lost(cluster.handle())) {
      intake.settle(kSettle);
      note_taken(intake);
      if (!was_made_anew(cluster)) commit(cluster);
    }
    forget();
  }

  void forget() {
    for (auto& given : given_) given.partition = -1;
    due_.clear(), committed_.clear();
  }

  Cluster::Partitions list(const Offsets& offsets) const {
    auto all = Cluster::new_partitions();
    for (auto [partition, offset] : offsets) rd_kafka_topic_partition_list_add(all.get(), address_.topic.c_str(), partition)->offset = offset;
    return all;
  }

  const Address address_;
  bool from_end_;               ///< where a group begins that has read nothing yet
  std::deque<Given> given_;     ///< not taken yet; without a partition: that is no longer ours
  std::uint64_t answered_ = 0;  ///< how many were
  Offsets due_, committed_;     ///< of the partitions that are ours
};

}  // namespace

Result<std::unique_ptr<Source>> make_source(const Endpoint& from) {
  SourceOptions options;
  options.group = from.reader;
  FLEXI_TRY(from.read_options([&options](runtime::OptionVisitor& v) { options.describe(v); }));
  FLEXI_TRY(auto address, address_of(from, options));
  // A member that was killed holds its partitions for the time-out of its session: the shortest that servers allow by default.
  return std::unique_ptr<Source>(std::make_unique<KafkaSource>(address.with({{"group.id", options.group},
                                                                             {"auto.offset.reset", "earliest"},
                                                                             {"enable.auto.commit", "false"},
                                                                             {"enable.auto.offset.store", "false"},
                                                                             {"session.timeout.ms", "6000"},
                                                                             {"heartbeat.interval.ms", "2000"},
                                                                             {"queued.max.messages.kbytes", "16384"}}),
                                                               options.begin == "latest"));
}

}  // namespace flexi::connectors::kafka
