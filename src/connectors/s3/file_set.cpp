// SPDX-License-Identifier: Apache-2.0
// A bucket has no locks, so the run that has written the state last owns the files. Each upload is conditional on the
// object that this run has seen, and a run that finds another state fails, to read its source again.
#include "connectors/s3/file_set.hpp"

#include <fnmatch.h>

#include <map>
#include <utility>

#include "connectors/s3/upload.hpp"
#include "connectors/s3/xml.hpp"

namespace flexi::connectors::s3 {

using core::Result;

namespace {

class ObjectSet final : public formats::FileSet {
 public:
  ObjectSet(Address address, formats::FileSetLayout layout) : bucket_(std::move(address)), layout_(std::move(layout)) {}

  Result<Names> list() override {
    const auto& pattern = layout_.pattern;
    const auto prefix = layout_.folder + pattern.substr(0, pattern.find_first_of("*?[\\"));
    Call call{.query = {{"list-type", "2"}, {"encoding-type", "url"}, {"prefix", prefix}}};
    if (!pattern.contains('/')) call.query["delimiter"] = "/";
    etags_.clear();
    for (Names names;;) {
      FLEXI_TRY(const auto response, send(call, "s3:ListBucket"));
      FLEXI_TRY(const auto page, parse_listing(response.body));
      for (const auto& object : page.objects) {
        etags_[object.key] = object.etag;
        if (!object.key.starts_with(prefix) || object.bytes == 0) continue;
        auto name = object.key.substr(layout_.folder.size());
        if (::fnmatch(pattern.c_str(), name.c_str(), FNM_PATHNAME | FNM_PERIOD) == 0) names.push_back(std::move(name));
      }
      if (page.next.empty()) return names;
      auto& token = call.query["continuation-token"];
      if (token == page.next) return core::unavailable("the server repeats a page of the listing");
      token = page.next;
    }
  }

  std::string version_of(const std::string& name) const override {
    const auto found = etags_.find(layout_.folder + name);
    return found == etags_.end() ? "" : found->second;
  }

  Result<void> read(const std::string& name, const formats::ByteSink& sink) override {
    Call call{.key = layout_.folder + name, .streams = true, .cancelled = [] { return false; }};
    if (const auto etag = version_of(name); !etag.empty()) call.headers["if-match"] = '"' + etag + '"';
    FLEXI_TRY(const auto response, bucket_.send(*client_, std::move(call)));
    if (response.status == 404 || response.status == 412) return core::unavailable(name + " has changed meanwhile");
    if (!response.ok()) return bucket_.error_of(response, "s3:GetObject");
    return read_body(sink);
  }

  Result<std::optional<std::string>> read_state() override {
    FLEXI_TRY(auto inner, read_state_at(inner_));
    FLEXI_TRY(auto outer, outer_.key.empty() ? std::string() : read_state_at(outer_));
    has_inner_state_ = !inner.empty();
    state_ = std::move(has_inner_state_ ? inner : outer);
    if (state_->empty()) state_.reset();
    return state_;
  }

  Result<void> write_state(const std::string& state) override {
    FLEXI_TRY(const bool is_outside, write_outer_state(state));
    if (!is_outside) {
      FLEXI_TRY(write_state_at(inner_, state));
    } else if (has_inner_state_) {
      FLEXI_TRY(remove_inner_state());
    }
    has_inner_state_ = !is_outside;
    state_ = state;
    return core::ok();
  }

  Result<void> write(const std::string& name, const Content& content) override {
    const auto key = layout_.folder + name;
    FLEXI_TRY(etags_[key], upload(key, content, etags_[key]));
    return core::ok();
  }

  Result<void> publish(const Names& removed) override {
    FLEXI_TRY(check_own_state());
    for (const auto& name : removed) {
      FLEXI_TRY(send({.method = "DELETE", .key = layout_.folder + name}, "s3:DeleteObject"));
    }
    return removed.empty() ? core::ok() : check_own_state();
  }

 private:
  struct StatePlace {
    std::string key;  ///< empty: it cannot be used
    std::string etag{};
  };

  Result<drivers::http::Response> send(const Call& call, const std::string& permission) {
    FLEXI_TRY(auto response, bucket_.send(*client_, call));
    if (!response.ok()) return bucket_.error_of(response, permission);
    return response;
  }

  Result<void> read_body(const formats::ByteSink& sink) {
    for (;;) {
      FLEXI_TRY(const auto bytes, client_->read());
      if (bytes.empty()) return core::ok();
      FLEXI_TRY(sink(bytes));
    }
  }

  /// @return empty if there is none
  Result<std::string> read_state_at(StatePlace& place) {
    FLEXI_TRY(const auto response, bucket_.send(*client_, {.key = place.key, .streams = true}));
    place.etag = response.ok() ? unquoted_etag(response.header("etag")) : "";
    std::string state;
    const auto collect = [&state](std::string_view bytes) -> Result<void> {
      state += bytes;
      return core::ok();
    };
    FLEXI_TRY(response.ok() ? read_body(collect) : core::ok());
    if (response.status == 403 && &place == &outer_) outer_.key.clear();
    else if (!response.ok() && error_code(response) != "NoSuchKey") return bucket_.error_of(response, "s3:GetObject");
    return state;
  }

  Result<void> write_state_at(StatePlace& place, const std::string& state) {
    const auto content = [&state](const formats::ByteSink& sink) { return sink(state); };
    FLEXI_TRY(place.etag, upload(place.key, content, place.etag));
    return core::ok();
  }

  /// @return false: the user has rights only within the folder
  Result<bool> write_outer_state(const std::string& state) {
    if (outer_.key.empty()) return false;
    const bool took_conditions = takes_conditions_;
    const auto written = write_state_at(outer_, state);
    if (written) return true;
    if (written.error().kind != core::ErrorKind::permission_denied) return written.error();
    takes_conditions_ = took_conditions;
    outer_.key.clear();
    return false;
  }

  /// Readers also skip an empty object, which needs no right to delete.
  Result<void> remove_inner_state() {
    FLEXI_TRY(const auto response, bucket_.send(*client_, {.method = "DELETE", .key = inner_.key}));
    if (!response.ok()) return write_state_at(inner_, "");
    inner_.etag.clear();
    return core::ok();
  }

  Result<void> check_own_state() {
    const auto own = state_;
    FLEXI_TRY(const auto stored, read_state());
    if (stored != own) return core::unavailable("another sync has written it meanwhile");
    return core::ok();
  }

  /// A refused condition proves nothing: the server may lack conditions, or an overtaken run has written the object.
  /// @param etag of the object that it replaces; empty: there is none
  Result<drivers::http::Response> put_unless_overtaken(Call call, const std::string& etag) {
    if (takes_conditions_) {
      auto conditional = call;
      if (etag.empty()) conditional.headers["if-none-match"] = "*";
      else conditional.headers["if-match"] = '"' + etag + '"';
      FLEXI_TRY(auto response, bucket_.send(*client_, std::move(conditional)));
      takes_conditions_ = response.status != 400 && response.status != 403 && response.status != 501;
      const bool has_changed = response.status == 404 || response.status == 409 || response.status == 412;
      if (takes_conditions_ && !has_changed) return response;
      if (has_changed && layout_.has_other_writers) return core::unavailable("another sync has written it meanwhile");
    }
    FLEXI_TRY(check_own_state());
    return bucket_.send(*client_, std::move(call));
  }

  /// @return the new ETag
  Result<std::string> upload(const std::string& key, const Content& content, const std::string& etag) {
    FLEXI_TRY(const auto file, runtime::TemporaryFile::create());
    FLEXI_TRY(content(std::bind_front(&runtime::TemporaryFile::append, &file)));
    const std::atomic<bool> cancelled = false;
    FLEXI_TRY(auto call, upload_call(key, file, cancelled));
    FLEXI_TRY(const auto response, put_unless_overtaken(std::move(call), etag));
    FLEXI_TRY(check_upload(bucket_, response));
    return unquoted_etag(response.header("etag"));
  }

  Bucket bucket_;
  const formats::FileSetLayout layout_;
  const std::unique_ptr<drivers::http::Client> client_ = bucket_.make_client();
  std::map<std::string, std::string> etags_;  ///< by key, as they were listed or written
  std::optional<std::string> state_;          ///< as it was last read or written
  StatePlace inner_{layout_.inner_state_path()}, outer_{layout_.outer_state_path(layout_.folder)};
  bool has_inner_state_ = false;
  bool takes_conditions_ = true;
};

}  // namespace

std::unique_ptr<formats::FileSet> make_file_set(Address address, formats::FileSetLayout layout) {
  return std::make_unique<ObjectSet>(std::move(address), std::move(layout));
}

}  // namespace flexi::connectors::s3
