// SPDX-License-Identifier: Apache-2.0
#include "connectors/kafka/producer.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <random>

#include "connectors/kafka/message.hpp"

namespace flexi::connectors::kafka {

using core::Result;

namespace {

constexpr std::size_t kRecordOverhead = 36, kHeaderOverhead = 10;

/// librdkafka takes a null pointer for a null value, which an empty view may have too.
char* pointer_of(std::optional<std::string_view> bytes) {
  return bytes ? const_cast<char*>(bytes->empty() ? "" : bytes->data()) : nullptr;
}

}  // namespace

Producer::Producer(const Address& address)
    : client_(address.with_defaults({{"enable.idempotence", "true"},
                                     {"enable.gapless.guarantee", "true"},
                                     {"message.timeout.ms", "0"},
                                     {"queue.buffering.max.ms", "1"},
                                     {"message.max.bytes", "100000000"}})),  // the broker enforces the topic's limit
      round_number_(std::random_device()()) {}

Result<void> Producer::open() {
  return client_.open(RD_KAFKA_PRODUCER,
                      {.delivered = [this](const rd_kafka_message_t& message) { on_delivery(message); }});
}

Result<void> Producer::select_topic(const Address& address) {
  other_topics_[client_.address().topic] = std::move(partitions_);
  partitions_ = std::move(other_topics_[address.topic]);
  other_topics_.erase(address.topic);
  round_number_ = std::random_device()();  // topics that take turns would otherwise always meet the same partitions
  return client_.select_topic(address);
}

Result<void> Producer::init_transactions(Clock::time_point deadline) {
  const Owned<rd_kafka_error_t> error(rd_kafka_init_transactions(client_.handle(), milliseconds_until(deadline)));
  if (!error) return core::ok();
  const auto code = rd_kafka_error_code(error.get());
  if (code == RD_KAFKA_RESP_ERR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED || code == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE)
    return core::unimplemented("no transactions");
  if (code != RD_KAFKA_RESP_ERR__TIMED_OUT) return client_.error_of(code);
  return core::deadline_exceeded(client_.address().name +
                                 " has no transaction coordinator yet: if that lasts, check "
                                 "transaction.state.log.replication.factor, or add ?transactions=no");
}

Result<Offsets> Producer::refresh(Clock::time_point deadline) {
  FLEXI_TRY(const auto count, client_.partition_count(deadline));
  partitions_.resize(static_cast<std::size_t>(count));
  Offsets partitions;
  for (std::int32_t partition = 0; partition < count; ++partition) partitions[partition] = 0;
  return client_.offsets_at(std::move(partitions), RD_KAFKA_OFFSET_END, deadline);
}

bool Producer::add(const core::Outgoing& outgoing, core::Timestamp timestamp) {
  if (in_flight_ < reports_.size()) return false;  // librdkafka refused the previous record
  const auto& key = outgoing.record.key;
  const auto count = static_cast<std::int32_t>(partitions_.size());
  const auto partition =
      key ? rd_kafka_msg_partitioner_murmur2(client_.topic(), pointer_of(key), key->size(), count, nullptr, nullptr)
          : static_cast<std::int32_t>(round_number_ % partitions_.size());
  // A partition accepts any sequence number from a producer that it does not know yet. If it refused the first request,
  // it would store the second.
  auto& sequence = partitions_[static_cast<std::size_t>(partition)];
  if (sequence == Sequence::first_in_flight && !in_transaction_) return false;
  // If it cannot begin, librdkafka refuses the record.
  if (reports_.empty() && is_transactional())
    in_transaction_ = !Owned<rd_kafka_error_t>(rd_kafka_begin_transaction(client_.handle()));

  Report report{.id = digest_of(outgoing.id), .partition = partition};
  if (const auto code = produce(outgoing, timestamp, report)) {
    report.error = code;
    report.maybe_stored = false;
  } else {
    ++in_flight_;
    if (sequence == Sequence::unknown) sequence = Sequence::first_in_flight;
  }
  reports_.push_back(report);
  return true;
}

rd_kafka_resp_err_t Producer::produce(const core::Outgoing& outgoing, core::Timestamp timestamp, Report& report) {
  const auto& record = outgoing.record;
  report.bytes = kRecordOverhead + record.key_bytes().size() + record.value_bytes().size();
  auto* headers = rd_kafka_headers_new(2);
  const auto add_header = [&](std::string_view name, std::optional<std::string_view> value) {
    const auto size = value ? value->size() : 0;
    rd_kafka_header_add(headers, pointer_of(name), std::ssize(name), pointer_of(value), static_cast<ssize_t>(size));
    report.bytes += kHeaderOverhead + name.size() + size;
  };
  add_header(kIdHeader, outgoing.id);
  if (!record.content_type.empty()) add_header(kTypeHeader, record.content_type);
  for (const auto& header : record.headers)
    if (header.name != kIdHeader) add_header(header.name, header.value);

  const rd_kafka_vu_t fields[] = {
      {RD_KAFKA_VTYPE_RKT, {.rkt = client_.topic()}},
      {RD_KAFKA_VTYPE_PARTITION, {.i32 = report.partition}},
      {RD_KAFKA_VTYPE_MSGFLAGS, {.i = RD_KAFKA_MSG_F_COPY}},
      {RD_KAFKA_VTYPE_OPAQUE, {.ptr = std::bit_cast<void*>(reports_.size())}},
      {RD_KAFKA_VTYPE_VALUE, {.mem = {pointer_of(record.value), record.value_bytes().size()}}},
      {RD_KAFKA_VTYPE_KEY, {.mem = {pointer_of(record.key), record.key_bytes().size()}}},
      {RD_KAFKA_VTYPE_TIMESTAMP, {.i64 = milliseconds_of(timestamp)}},
      {RD_KAFKA_VTYPE_HEADERS, {.headers = headers}}};
  const Owned<rd_kafka_error_t> error(rd_kafka_produceva(client_.handle(), fields, std::size(fields)));
  if (!error) return RD_KAFKA_RESP_ERR_NO_ERROR;
  rd_kafka_headers_destroy(headers);  // librdkafka takes them only on success
  return rd_kafka_error_code(error.get());
}

void Producer::on_delivery(const rd_kafka_message_t& message) {
  auto& report = reports_[std::bit_cast<std::size_t>(message._private)];
  report.error = message.err;
  report.offset = message.offset;
  if (message.err) report.maybe_stored = rd_kafka_message_status(&message) != RD_KAFKA_MSG_STATUS_NOT_PERSISTED;
  else partitions_[static_cast<std::size_t>(report.partition)] = Sequence::established;
  --in_flight_;
}

bool Producer::wait(Clock::time_point deadline) {
  auto* handle = client_.handle();
  char reason[1];
  while (in_flight_ > 0 && Clock::now() < deadline) {
    rd_kafka_flush(handle, std::min(milliseconds_until(deadline), 50));
    // After a fatal error, records that were queued for a retry are neither sent nor reported.
    if (in_flight_ > 0 && rd_kafka_fatal_error(handle, reason, sizeof reason))
      rd_kafka_purge(handle, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_NON_BLOCKING);
  }
  return in_flight_ == 0 && (!in_transaction_ || end_transaction(deadline));
}

/// A transaction that is not committed is aborted by the next producer.
bool Producer::end_transaction(Clock::time_point deadline) {
  auto code = RD_KAFKA_RESP_ERR__PURGE_QUEUE;
  const bool commits =
      std::ranges::none_of(reports_, [](auto& report) { return report.error != RD_KAFKA_RESP_ERR_NO_ERROR; });
  if (commits) {
    const Owned<rd_kafka_error_t> error(rd_kafka_commit_transaction(client_.handle(),
                                                                    std::max(milliseconds_until(deadline), 1)));
    if (error && rd_kafka_error_is_retriable(error.get())) return false;
    code = error ? rd_kafka_error_code(error.get()) : RD_KAFKA_RESP_ERR_NO_ERROR;
  }
  for (auto& report : reports_) {
    if (!report.error) report.error = code;
    report.maybe_stored = commits;
  }
  in_transaction_ = false;
  return true;
}

void Producer::end_round() {
  reports_.clear();
  ++round_number_;
}

}  // namespace flexi::connectors::kafka
