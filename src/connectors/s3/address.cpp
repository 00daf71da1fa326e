// SPDX-License-Identifier: Apache-2.0
#include "connectors/s3/address.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

#include "connectors/s3/profile.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::connectors::s3 {

namespace {

bool is_word(std::string_view text, std::string_view punctuation) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) || punctuation.contains(c);
  });
}

core::Result<void> locate(Address& address, std::string url, const std::string& style) {
  FLEXI_TRY(auto profile, load_profile(address.profile));
  if (address.region.empty())
    address.region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION", profile["region"]));
  if (address.region.empty()) address.region = "us-east-1";
  if (!is_word(address.region, "-_")) return core::invalid_argument("the region must be a name such as eu-west-1");
  if (url.empty()) url = variable("AWS_ENDPOINT_URL_S3", variable("AWS_ENDPOINT_URL", profile["endpoint_url"]));
  if (url.empty() && profile.contains("services"))
    return core::invalid_argument("the profile's `services` section is not supported: set the option endpoint");
  // Amazon's certificates do not cover a bucket with dots in the host.
  const bool is_virtual = style == "virtual" || (style.empty() && url.empty() && is_word(address.bucket, "-"));
  if (url.empty()) url = "https://s3." + address.region + "." + amazon_domain(address.region);
  if (url.ends_with('/')) url.pop_back();

  const bool is_secure = url.starts_with("https://");
  address.scheme = is_secure ? "https://" : "http://";
  const auto parts = runtime::split_url(url);
  if (!url.starts_with(address.scheme) || !is_word(url, "-._:[]/") || parts.hosts.empty())
    return core::invalid_argument(
        "the endpoint must be a URL such as https://storage.example.com:9000, without a login");
  address.host = (is_virtual ? address.bucket + "." : "") + std::string(parts.hosts);
  address.path = std::string(parts.path) + (is_virtual ? "" : "/" + address.bucket);
  if (is_secure && address.tls.files.ca_file.empty())
    address.tls.files.ca_file = variable("AWS_CA_BUNDLE", profile["ca_bundle"]);
  if (const auto problem = address.tls.problem(is_secure); !problem.empty()) return core::invalid_argument(problem);
  return core::ok();
}

}  // namespace

core::Result<Address> Address::of(const drivers::Endpoint& endpoint, const runtime::Describe& describe) {
  Address address{.name = endpoint.name, .login = {.key_id = endpoint.user, .secret = endpoint.password}};
  std::string url, style;
  const auto describe_all = [&](runtime::OptionVisitor& v) {
    v.field("endpoint", url, "The URL of a compatible store; by default AWS_ENDPOINT_URL, the profile's, or Amazon's");
    v.field("region", address.region, "The bucket's region; by default AWS_REGION, the profile's, or us-east-1");
    v.field("style", style,
            "Where requests name the bucket: path (the default with an endpoint), or virtual: in the host",
            {.one_of = "path, virtual"});
    v.field("profile", address.profile, "The profile in ~/.aws; by default AWS_PROFILE");
    v.field(
        "credentials", address.credentials,
        "auto: from the address, variables or files; instance: from EC2 instance metadata; none: for a public bucket",
        {.one_of = "auto, instance, none"});
    describe(v);
    address.tls.describe(v);
  };
  FLEXI_TRY(endpoint.read_options(describe_all));
  if (endpoint.hosts.size() != 1 || !is_word(endpoint.hosts.front(), "-._") || endpoint.hosts.front().starts_with('.'))
    return endpoint
        .wrong("names no bucket: write s3://BUCKET/KEY, and name another server with ?endpoint=https://HOST:PORT");
  address.bucket = endpoint.hosts.front();
  if (endpoint.user.empty() != endpoint.password.empty())
    return endpoint.wrong("a login needs both the key's id and its secret: s3://ID:SECRET@BUCKET/KEY");
  if (!endpoint.user.empty() && address.credentials != "auto")
    return endpoint.wrong("has both a login and the option credentials: remove one");
  if (const auto located = locate(address, url, style); !located) return endpoint.wrong(located.error().message);
  return address;
}

std::string key_pattern(const std::string& path) {
  if (path.empty() || path.ends_with('/')) return path + "**";
  return path.find_first_of("*?[") == path.npos ? path + "/**" : path;
}

std::string amazon_domain(const std::string& region) {
  return region.starts_with("cn-") ? "amazonaws.com.cn" : "amazonaws.com";
}

}  // namespace flexi::connectors::s3
