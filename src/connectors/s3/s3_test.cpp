// SPDX-License-Identifier: Apache-2.0
// Nothing here sends a request.
#include <gtest/gtest.h>

#include <cstdlib>
#include <string>

#include "connectors/s3/address.hpp"
#include "connectors/s3/read_state.hpp"
#include "connectors/s3/xml.hpp"
#include "runtime/text/murmur.hpp"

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
      "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>a+%41&amp;lt;&#xe4;&#128512;</"
      "Key><ETag>&#34;e&quot;</ETag><Size>7</Size>"
      "<LastModified>1970-01-01T00:01:00.500Z</LastModified></Contents></ListBucketResult>";
  const auto object = parse_listing(xml).value().objects.at(0);
  EXPECT_EQ(object.key, "a+%41&lt;ä😀");
  EXPECT_EQ(object.etag, "e");
  EXPECT_EQ(object.modified, 60);
  for (std::size_t size = 0; size < xml.size(); ++size) EXPECT_FALSE(parse_listing(xml.substr(0, size)));
  EXPECT_FALSE(parse_listing("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"));
}

ListedObject object_at(std::int64_t time, const std::string& prefix = "") {
  return {.key = prefix + std::to_string(time), .modified = time};
}

TEST(S3ReadState, ForgetsOnlyWhatIsOldAndComplete) {
  constexpr std::int64_t kCount = ReadState::kKeptMarks + 5'000;
  ReadState state;
  for (std::int64_t time = 1; time <= kCount; ++time) state.mark(object_at(time), std::nullopt);
  state.mark(object_at(7), 99);
  const auto full_size = state.encode().size();
  state.forget_before(4'000);
  EXPECT_LT(state.encode().size(), full_size);

  state = ReadState::decode(state.encode());
  for (std::int64_t time = 1; time <= kCount; ++time) ASSERT_EQ(state.observe(object_at(time)), time == 7);
  EXPECT_TRUE(state.observe(object_at(4'000, "late")));
  EXPECT_FALSE(state.observe(object_at(3'999, "very late")));
  EXPECT_EQ(state.end_listing().fingerprints.size(), 1);
  EXPECT_TRUE(state.observe(object_at(3'999, "very late")));
  EXPECT_EQ(state.position_of(object_at(7)), 99);
  state.forget_before(kCount);
  EXPECT_TRUE(state.observe(object_at(5'001, "among the newest")));
}

TEST(S3ReadState, FindsLateObjectsAmongDeletions) {
  constexpr std::int64_t kCount = ReadState::kKeptMarks + 8'000;
  ReadState state;
  for (std::int64_t time = 1; time <= kCount; ++time) state.mark(object_at(time), std::nullopt);
  std::int64_t read = 0;
  const auto list = [&](std::int64_t deleted, std::int64_t late) {
    state.forget_before(kCount);
    state = ReadState::decode(state.encode());
    for (auto time = deleted + 1; time <= kCount; ++time) EXPECT_FALSE(state.observe(object_at(time)));
    std::vector<ListedObject> unread;
    for (std::int64_t time = 1; time <= late; ++time)
      if (state.observe(object_at(time, "late"))) unread.push_back(object_at(time, "late"));
    const auto lost = state.end_listing().unidentified;
    for (const auto& object : unread) state.mark(object, std::nullopt);
    read += std::ssize(unread);
    return lost;
  };
  for (int round = 0; round < 4; ++round) EXPECT_EQ(list(500, 500), 0);
  EXPECT_EQ(list(4'000, 500), 0) << "deletions alone are no loss";
  EXPECT_EQ(read, 500);
  EXPECT_GT(list(7'000, 3'500), 0);
}

TEST(S3ReadState, KeepsTheStoredFormatOfItsSketch) {
  ReadState state;
  for (std::size_t time = 1; time <= ReadState::kKeptMarks + 3; ++time)
    state.mark(object_at(static_cast<std::int64_t>(time)), std::nullopt);
  state.forget_before(4);
  EXPECT_EQ(state.encode().substr(0, 4), "s2\x04\x03");
  EXPECT_EQ(runtime::murmur64(state.encode()), 7270428739695381223U);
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
