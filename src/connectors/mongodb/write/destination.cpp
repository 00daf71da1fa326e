// SPDX-License-Identifier: Apache-2.0
// Stores messages as documents, in order. The delivery state is their _id: after a crash or an unknown outcome, they
// are written again, and those that the collection already has are recognised.
#include <map>

#include "connectors/mongodb/catalog.hpp"
#include "connectors/mongodb/migrations/registry.hpp"
#include "connectors/mongodb/mongodb.hpp"
#include "connectors/mongodb/write/document_id.hpp"
#include "connectors/mongodb/write/earlier_writes.hpp"
#include "connectors/mongodb/write/field_merge.hpp"
#include "connectors/mongodb/write/upserter.hpp"
#include "connectors/mongodb/write/write_options.hpp"
#include "core/destination_traits.hpp"
#include "drivers/endpoint/lasting_error.hpp"
#include "drivers/wire/content.hpp"
#include "runtime/config/typed_values.hpp"

namespace flexi::connectors::mongodb {

using core::Result;

namespace {

Result<void> check_collection(Connection& connection, const Address& address) {
  // In this form, listing needs a login but no privilege.
  if (address.collection.empty())
    return Cursor(connection)
        .open(Document().int32("listCollections", 1).boolean("nameOnly", true).boolean("authorizedCollections", true));
  FLEXI_TRY(const auto listed, list_collections(connection, address.collection));
  for (const auto& [name, info] : listed)
    if (info.type == "timeseries" || info.type == "view")
      return core::invalid_argument(address.name + " is a " + info.type +
                                    ", which has no unique _id to prevent duplicates: name an ordinary collection");
  return core::ok();
}

/// Codes from 10000 on mostly name one check of a value, such as that of a text, hashed or geospatial index. The others
/// concern the server.
bool may_concern_document(std::int64_t code) {
  constexpr int kServerCodes[] = {10058, 10107, 11600, 11601, 11602, 12501, 12586, 12587,
                                  13297, 13388, 13435, 13436, 14031, 46841, 50915};
  return code >= 10'000 && std::ranges::count(kServerCodes, code) == 0;
}

class CollectionDestination final : public core::Destination, public core::RecordDiagnosis, public core::IdleResources {
 public:
  CollectionDestination(Address address, WriteOptions options, UpsertMode upsert)
      : address_(std::move(address)), options_(std::move(options)), upsert_(std::move(upsert)),
        key_(runtime::parse_list(options_.key)), converter_(options_.fractions == "decimal") {}

  Result<void> deliver(const core::Delivery& delivery) override {
    has_unknown_refusal_ = has_unknown_outcome_ = false;
    auto result = connection_ ? core::ok() : connect(delivery.label);
    const bool is_connected = result.has_value();
    if (result) result = store(convert(delivery.records));
    if (const auto& loss = converter_.loss()) diagnostics().report(*loss);
    if (result) return result;
    has_unknown_outcome_ = is_connected && connection_->code() == 0 && result.error().sent == core::Sent::maybe;
    connection_.reset();
    return drivers::as_unavailable(std::move(result).error());
  }

  std::uint64_t skipped_records() const override { return skipped_records_; }
  Result<std::string> probe() override { return probe_destination(address_); }
  void release() override { connection_.reset(); }
  bool suspects_record() const override { return has_unknown_refusal_ || has_unknown_outcome_; }
  /// The server has run the command, and named this document as the one that it did not write.
  bool is_at_fault(const core::Outgoing&, std::span<const core::Outgoing>) override { return has_unknown_refusal_; }

 private:
  struct Pending {
    core::Outgoing* outgoing;
    Document document;  ///< of a merge: its update
  };

  bool overwrites_by_key() const override { return upsert_.overwrites(); }

  Result<void> connect(std::string_view flow) {
    FLEXI_TRY(connection_,
              upsert_.overwrites() ? open_after_earlier_writes(address_) : Connection::open(address_, kWriteTimeout));
    upserter_.emplace(*connection_);
    FLEXI_TRY(check_collection(*connection_, address_));
    return note_other_writer(*connection_, address_.collection, flow);
  }

  /// The first records, as many as fit into one command.
  std::vector<Pending> convert(std::span<core::Outgoing> records) {
    std::vector<Pending> pending;
    for (std::size_t bytes = 0; auto& outgoing : records) {
      auto document = document_of(outgoing);
      if (document && upsert_.merges()) document = upsert_.merge_entry(document.value());
      if (!document) {
        outgoing.reject(std::move(document).error());
        continue;
      }
      if ((bytes += document.value().view().bytes.size()) > kCommandBytes && !pending.empty()) break;
      pending.push_back({&outgoing, std::move(document).value()});
    }
    return pending;
  }

  Result<Document> document_of(const core::Outgoing& outgoing) {
    static const std::string kOwnId[] = {"_id"};
    Document document;
    if (!options_.payload.empty()) {
      document.text("_id", outgoing.id).text(options_.payload, drivers::wire::payload_of(outgoing.record).text);
      FLEXI_TRY(append_fields(document, converter_, {}));
      return document;
    }
    if (!parser_.parse(outgoing.record.value_bytes()))
      return core::invalid_argument(
          "a document must be a JSON object; to store other messages, name a field for them with ?payload=");
    const auto& fields = parser_.members();
    const bool has_id = std::ranges::count(fields, "_id", &runtime::JsonMember::name) > 0;
    if (has_id && !key_.empty() && !std::ranges::equal(key_, kOwnId))
      return core::invalid_argument("the document has an _id of its own, which ?key= would replace");
    if (key_.empty() && !has_id) document.text("_id", outgoing.id);
    FLEXI_TRY(append_id(document, converter_, has_id ? kOwnId : std::span<const std::string>(key_), fields));
    FLEXI_TRY(append_fields(document, converter_, fields));
    return document;
  }

  Result<WriteResult> merge(std::span<const Pending> pending) {
    // Without an index, each entry scans the collection, and the command must still end in time.
    std::vector<View> entries;
    for (const auto& each : pending.first(std::min(pending.size(), merge_entries_)))
      entries.push_back(each.document.view());
    const auto start = std::chrono::steady_clock::now();
    const auto reply = connection_->write(write_command("update", address_.collection, entries), true);
    const bool was_quick = std::chrono::steady_clock::now() - start < kWriteTimeout / 4;
    merge_entries_ = was_quick ? std::max(merge_entries_, 2 * entries.size()) : (entries.size() + 1) / 2;
    if (!reply) return reply.error();
    return WriteResult::of(reply.value(), entries.size());
  }

  Result<WriteResult> write(std::span<const Pending> pending) {
    if (upsert_.merges()) return merge(pending);
    FLEXI_TRY(const auto limit, upsert_.overwrites() ? upserter_->max_entries(address_.collection) : pending.size());
    std::vector<Document> updates;
    std::vector<View> entries;
    for (const auto& [outgoing, document] : pending.first(std::min(pending.size(), limit))) {
      if (upsert_.overwrites())
        updates.emplace_back().document("q", id_filter(document)).document("u", document).boolean("upsert", true);
      entries.push_back(upsert_.overwrites() ? updates.back().view() : document.view());
    }
    if (upsert_.overwrites()) return upserter_->write(address_.collection, entries, {.durable = true});
    FLEXI_TRY(const auto reply, connection_->write(write_command("insert", address_.collection, entries), true));
    return WriteResult::of(reply, entries.size());
  }

  Result<void> store(std::vector<Pending> pending) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    for (bool is_first = true; !pending.empty() && (is_first || std::chrono::steady_clock::now() < deadline);
         is_first = false) {
      FLEXI_TRY(const auto written, write(pending));
      for (auto& each : std::span(pending).first(written.count)) each.outgoing->stored = true;
      FLEXI_TRY(written.failure ? settle(std::span(pending).subspan(written.count), written.failure->view())
                                : core::ok());
      std::erase_if(pending, [](auto& each) { return each.outgoing->finished(); });
    }
    return core::ok();
  }

  /// Finishes the first record, whose write has failed, and the known ones that follow it.
  Result<void> settle(std::span<Pending> rest, View failure) {
    auto error = write_error(address_, failure);
    has_unknown_refusal_ =
        error.kind != core::ErrorKind::invalid_argument && may_concern_document(failure["code"].integer());
    if (error.kind != core::ErrorKind::invalid_argument) return error;
    if (failure["code"].integer() == codes::kDuplicateKey && !upsert_.overwrites()) {
      FLEXI_TRY(recognise(rest));
    }
    if (!rest.front().outgoing->finished()) rest.front().outgoing->reject(std::move(error));
    return core::ok();
  }

  Result<void> recognise(std::span<Pending> rest) {
    Document ids;
    for (const auto& each : rest) ids.copy(ids.next_index(), each.document.view()["_id"]);
    std::map<std::string, std::size_t> digests;
    const std::hash<std::string_view> digest;
    FLEXI_TRY(find_by_ids(*connection_, address_.collection, ids, 0, [&](std::string id, View document) {
      digests[std::move(id)] = digest(document.bytes);
    }));
    for (auto& [outgoing, document] : rest) {
      const auto id = document.view()["_id"];
      const auto known = digests.find(id_bytes(id));
      if (known == digests.end()) break;
      // Our ids are unique, but a document's own may belong to another, which must not pass for a duplicate.
      if (id.bytes() == outgoing->id || known->second == digest(document.view().bytes)) {
        outgoing->stored = true;
        ++skipped_records_;
      } else {
        outgoing->reject(
            core::conflict("the collection has another document with this _id (to replace it, add ?upsert=yes)"));
      }
    }
    return core::ok();
  }

  const Address address_;
  const WriteOptions options_;
  const UpsertMode upsert_;
  const std::vector<std::string> key_;
  JsonConverter converter_;
  runtime::JsonMembers parser_;
  std::unique_ptr<Connection> connection_;
  std::optional<Upserter> upserter_;
  std::size_t merge_entries_ = 16;
  bool has_unknown_refusal_ = false, has_unknown_outcome_ = false;
  std::atomic<std::uint64_t> skipped_records_ = 0;
};

}  // namespace

Result<std::string> probe_destination(const Address& address) {
  FLEXI_TRY(const auto connection, Connection::open(address, std::chrono::seconds(2)));
  FLEXI_TRY(check_collection(*connection, address));
  return std::string();
}

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  WriteOptions options;
  FLEXI_TRY(auto address, Address::of(to, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (!options.payload.empty() && (!options.key.empty() || options.apply == "changes" || options.payload == "_id"))
    return to.wrong("option payload must not be _id, and excludes key and apply=changes");
  auto upsert = UpsertMode::parse(options.upsert);
  if (!upsert) return to.wrong(upsert.error().message);
  if (upsert.value().merges() && (options.apply == "changes" || !options.payload.empty()))
    return to.wrong("option upsert with fields excludes payload and apply=changes");
  if (options.apply == "changes") return make_change_destination(std::move(address), options);
  if (!to.option("events").empty())
    return to.wrong("option events requires apply=changes; to store Debezium's events, set it on the change source");
  if (address.collection.empty())
    return to.wrong("names no collection: write mongodb://user:password@host/database/collection");
  return std::unique_ptr<core::Destination>(std::make_unique<CollectionDestination>(std::move(address),
                                                                                    std::move(options),
                                                                                    std::move(upsert).value()));
}

}  // namespace flexi::connectors::mongodb
