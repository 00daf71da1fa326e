// SPDX-License-Identifier: Apache-2.0
// Nothing here sends a request.
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "connectors/s3/address.hpp"
#include "connectors/s3/read_state.hpp"
#include "connectors/s3/xml.hpp"

namespace flexi::connectors::s3 {
namespace {

std::string url_of(const std::string& text) {
  ::clearenv();
  for (const char* name : {"AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"}) ::setenv(name, "/nonexistent", 1);
  const auto address = Address::of(drivers::Endpoint::parse(text).value(), [](auto&) {}).value();
  return address.scheme + address.host + address.path;
}

TEST(S3Address, NamesTheBucketInTheHostOrThePath) {
  EXPECT_EQ(url_of("s3://lake/a"), "https://lake.s3.us-east-1.amazonaws.com");
  EXPECT_EQ(url_of("s3://my.lake/a?region=cn-north-1"), "https://s3.cn-north-1.amazonaws.com.cn/my.lake");
  EXPECT_EQ(url_of("s3://lake?endpoint=http://store.invalid:9000/v1/"), "http://store.invalid:9000/v1/lake");
  EXPECT_EQ(url_of("s3://lake?endpoint=https://store.invalid&style=virtual"), "https://lake.store.invalid");
}

TEST(S3Listing, IsRefusedUnlessComplete) {
  const std::string xml =
      "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a+%41&amp;lt;&#xe4;&#128512;</Key><ETag>&#34;e&quot;</ETag><Size>7</Size>"
      "<LastModified>1970-01-01T00:01:00.500Z</LastModified></Contents></ListBucketResult>";
  const auto object = parse_listing(xml).value().objects.at(0);
  EXPECT_EQ(object.key, "a+%41&lt;ä😀");
  EXPECT_EQ(object.etag, "e");
  EXPECT_EQ(object.modified, 60);
  for (std::size_t size = 0; size < xml.size(); ++size) EXPECT_FALSE(parse_listing(xml.substr(0, size)));
  EXPECT_FALSE(parse_listing("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
}

ListedObject object_at(std::int64_t time, const std::string& prefix = "") { return {.key = prefix + std::to_string(time), .modified = time}; }

TEST(S3ReadState, ForgetsOnlyWhatIsOldAndComplete) {
  constexpr std::int64_t kCount = ReadState::kKeptMarks + 500;
  ReadState state;
  for (std::int64_t time = 1; time <= kCount; ++time) state.mark(object_at(time), std::nullopt);
  state.mark(object_at(7), 99);
  const auto full_size = state.encode().size();
  state.forget_before(200);
  EXPECT_LT(state.encode().size(), full_size);

  state = ReadState::decode(state.encode());
  for (std::int64_t time = 1; time <= kCount; ++time) ASSERT_EQ(state.observe(object_at(time)), time == 7);
  EXPECT_TRUE(state.observe(object_at(200, "late")));
  EXPECT_FALSE(state.observe(object_at(199, "too late")));
  EXPECT_EQ(state.end_listing(), 1);
  EXPECT_EQ(state.position_of(object_at(7)), 99);
  state.forget_before(kCount);
  EXPECT_TRUE(state.observe(object_at(501, "among the newest")));
}

TEST(S3ReadState, KeepsItsStoredFormat) {
  const std::string stored = "s1\x05\x02\xbf\xb5\xd8\xd7\xe2\xc1\xc6\xc4\x13\x09\x08";
  const auto state = ReadState::decode(stored);
  EXPECT_EQ(state.position_of({.key = "a.csv", .etag = "e", .bytes = 3}), 7);
  EXPECT_EQ(state.describe(), "after 2 objects");
  EXPECT_EQ(state.encode(), stored);
}

}  // namespace
}  // namespace flexi::connectors::s3
