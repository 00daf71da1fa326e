// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "connectors/s3/bucket.hpp"
#include "connectors/s3/s3.hpp"
#include "connectors/s3/upload.hpp"
#include "connectors/s3/xml.hpp"
#include "formats/objects/object_store.hpp"

namespace flexi::connectors::s3 {

using core::Result;

namespace {

constexpr auto kTokenHeader = "x-amz-meta-flexiconnect";

class BucketStore final : public formats::ObjectStore {
 public:
  explicit BucketStore(Address address) : bucket_(std::move(address)) {}

  /// Without the endpoint, because one server may have several. On another server, the objects are simply missing.
  std::string location() const override { return "s3://" + bucket_.address().bucket; }

  Result<Found> find(const formats::ObjectName& name) override {
    FLEXI_TRY(const auto response, bucket_.inspect(*borrow_client(), name.key));
    if (response.ok())
      return name.token.empty() || response.header(kTokenHeader) == name.token ? Found::ours : Found::foreign;
    if (response.status == 416) return Found::foreign;  // ours are never empty
    if (error_code(response) == "NoSuchKey") return Found::nothing;
    auto error = bucket_.error_of(response, "s3:GetObject");
    if (error.kind == core::ErrorKind::permission_denied) return Found::unknown;
    return error;
  }

  Result<bool> create(const formats::ObjectName& name, const runtime::TemporaryFile& content,
                      const std::atomic<bool>& cancelled) override {
    FLEXI_TRY(auto call, upload_call(name.key, content, cancelled));
    if (!name.token.empty()) call.headers[kTokenHeader] = name.token;
    FLEXI_TRY(const auto response, put_if_absent(name, std::move(call)));
    if (response.status == 412) return false;
    FLEXI_TRY(check_upload(bucket_, response));
    return true;
  }

  Result<std::optional<formats::StoredFile>> newest(const formats::TableName& table) override {
    constexpr int kMaxPages = 100;
    // Times have whole seconds, and a generated name also has the position of its first record.
    const auto age = [](const ListedObject& object) {
      return std::pair(object.modified, std::string_view(object.key).substr(object.key.rfind('/') + 1));
    };
    ListedObject latest;
    Call call{.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", table.folder}}};
    for (int pages = 0; pages < kMaxPages; ++pages) {
      FLEXI_TRY(auto page, list_if_allowed(call));
      for (auto& object : page.objects) {
        const bool is_part =
            object.key.starts_with(table.folder) && table.includes(object.key.substr(table.folder.size()));
        if (is_part && object.bytes > 0 && age(object) > age(latest)) latest = std::move(object);
      }
      if (page.next.empty()) break;
      call.query["continuation-token"] = page.next;
    }
    if (latest.bytes == 0) return std::optional<formats::StoredFile>();
    return std::optional(formats::StoredFile{.bytes = latest.bytes,
                                             .read = std::bind_front(&BucketStore::read_if_allowed, this, latest.key)});
  }

  Result<std::string> probe() override {
    const Call call{.query = {{"list-type", "2"}, {"max-keys", "1"}}};
    FLEXI_TRY(const auto response, bucket_.send(*borrow_client(), call));
    // Writing needs no listing.
    if (!response.ok() && error_code(response) != "AccessDenied") return bucket_.error_of(response, {});
    return std::string();
  }

 private:
  /// Writing must go on without the permission to read, or if an object has been archived or deleted.
  static bool is_unreadable(const drivers::http::Response& response) {
    return response.status == 403 || response.status == 404 || response.status == 416 || response.status == 501;
  }

  Result<ListingPage> list_if_allowed(const Call& call) {
    FLEXI_TRY(const auto response, bucket_.send(*borrow_client(), call));
    if (response.ok()) return parse_listing(response.body);
    if (is_unreadable(response)) return ListingPage();
    return bucket_.error_of(response, "s3:ListBucket");
  }

  Result<std::string> read_if_allowed(const std::string& key, std::uint64_t offset, std::size_t size) {
    const auto range = "bytes=" + std::to_string(offset) + "-" + std::to_string(offset + size - 1);
    FLEXI_TRY(auto response, bucket_.send(*borrow_client(), {.key = key, .headers = {{"range", range}}}));
    if (response.status == 206) return std::move(response.body);
    if (response.ok()) return response.body.substr(std::min<std::size_t>(offset, response.body.size()), size);
    if (is_unreadable(response)) return std::string();
    return bucket_.error_of(response, "s3:GetObject");
  }

  /// Backblaze B2 answers a conditional write with 501, so there the key is looked up first.
  /// @return 412 if it exists
  Result<drivers::http::Response> put_if_absent(const formats::ObjectName& name, Call call) {
    if (takes_conditions_) {
      auto conditional = call;
      conditional.headers["if-none-match"] = "*";
      FLEXI_TRY(auto response, bucket_.send(*borrow_client(), std::move(conditional)));
      if (response.status != 501) return response;
    }
    FLEXI_TRY(const auto found, find(name));
    // A key without a token is unique, so it can hold only these same records.
    const bool is_free = found == Found::nothing || (found == Found::unknown && name.token.empty());
    if (!is_free) return drivers::http::Response{.status = 412};
    FLEXI_TRY(auto response, bucket_.send(*borrow_client(), std::move(call)));
    if (response.ok()) takes_conditions_ = false;
    return response;
  }

  std::shared_ptr<drivers::http::Client> borrow_client() {
    const std::lock_guard lock(mutex_);
    if (idle_.empty()) idle_.push_back(bucket_.make_client());
    auto* client = idle_.back().release();
    idle_.pop_back();
    return {client, [this](drivers::http::Client* used) {
              const std::lock_guard returning(mutex_);
              idle_.emplace_back(used);
            }};
  }

  Bucket bucket_;
  std::atomic<bool> takes_conditions_ = true;
  std::mutex mutex_;
  std::vector<std::unique_ptr<drivers::http::Client>> idle_;
};

}  // namespace

Result<std::unique_ptr<core::Destination>> make_destination(const drivers::Endpoint& to) {
  formats::ObjectOptions options;
  FLEXI_TRY(auto address, Address::of(to, [&options](runtime::OptionVisitor& v) { options.describe(v); }));
  if (to.path.size() > kMaxTargetKeyBytes)
    return to.wrong("the key has more than " + std::to_string(kMaxTargetKeyBytes) + " bytes");
  if (to.path.contains('*')) return to.wrong("a destination cannot be a pattern: name a folder or an object");
  auto destination =
      formats::make_object_destination(std::make_unique<BucketStore>(std::move(address)), to.path, std::move(options));
  if (!destination) return to.wrong(destination.error().message);
  return destination;
}

}  // namespace flexi::connectors::s3
