// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>

#include "connectors/kafka/kafka.hpp"
#include "connectors/kafka/topic_writer.hpp"
#include "core/destination_traits.hpp"
#include "drivers/endpoint/first_run.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

class KafkaDestination final
    : public core::Destination,
      public core::RecordDiagnosis,
      public core::IdleResources,
      public drivers::FirstRunProbe {
 public:
  explicit KafkaDestination(TopicWriter::Options options) : writer_(std::move(options), diagnostics()) {}

  void set_fence(std::string_view writer, std::uint64_t) override { writer_.set_fence(writer); }
  bool suspects_record() const override { return writer_.suspects_record(); }
  bool is_at_fault(const core::Outgoing& record, std::span<const core::Outgoing>) override {
    return writer_.is_at_fault(record);
  }
  void release() override { writer_.release(); }

  Result<void> resume(std::string_view checkpoint) override {
    auto offsets = parse_checkpoint(checkpoint);
    if (!offsets) return writer_.start_at_end(Clock::now() + TopicWriter::kDeliveryTimeout);
    writer_.recovery().resume(std::move(*offsets));
    return core::ok();
  }

  std::string checkpoint() const override { return format_checkpoint(writer_.recovery().checkpoint()); }
  std::size_t max_batch_records() const override { return kMaxBatchRecords; }
  Result<std::string> probe() override {
    FLEXI_TRY(writer_.format().probe(writer_.address().topic));
    return Client::probe(writer_.address());
  }
  Result<std::string> probe_first_run() override {
    FLEXI_TRY(writer_.format().probe(writer_.address().topic));
    return Client::probe(writer_.address(), RD_KAFKA_PRODUCER);
  }
  Result<void> deliver(const core::Delivery& delivery) override { return writer_.deliver(delivery, Clock::now()); }

 private:
  TopicWriter writer_;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  FLEXI_TRY(auto options, TopicWriter::Options::of(to));
  return std::unique_ptr<core::Destination>(std::make_unique<KafkaDestination>(std::move(options)));
}

}  // namespace flexi::connectors::kafka
