// SPDX-License-Identifier: Apache-2.0
#include "connectors/file/journal.hpp"

#include <fstream>
#include <sstream>

#include "connectors/file/file.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::connectors::file {
namespace {

struct FileDestinationTest : tests::FolderTest {
  std::string path = folder_ + "/out.jsonl";
  std::string options{};

  std::unique_ptr<Destination> open() const { return make_destination(Endpoint::parse("file://" + path + options).value()).value(); }
  /// Each number is a message with an id of its own.
  static std::vector<Outgoing> deliver(Destination& to, const std::vector<int>& numbers) {
    std::vector<Outgoing> messages;
    for (int number : numbers)
      messages.push_back({.id = core::MessageId::parse("id-" + std::to_string(number)).value(), .action = "copy", .content = {.bytes = std::to_string(number)}});
    to.deliver(messages);
    for (auto& message : messages) EXPECT_TRUE(message.answer) << message.answer.error().message;
    return messages;
  }
  static std::string text_of(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
  }
};

TEST_F(FileDestinationTest, WritesNoMessageTwice) {
  deliver(*open(), {1, 2});
  const auto again = deliver(*open(), {2, 3});
  EXPECT_TRUE(again[0].duplicate);
  EXPECT_FALSE(again[1].duplicate);
  EXPECT_EQ(text_of(path), "1\n2\n3\n");
}

TEST_F(FileDestinationTest, CutsOffWhatAKilledProcessHadBegun) {
  deliver(*open(), {1});
  deliver(*open(), {20, 30});
  for (std::uintmax_t left : {7, 5, 3, 2}) {
    std::filesystem::resize_file(path, left);
    deliver(*open(), {30, 20});
    EXPECT_EQ(text_of(path), "1\n30\n20\n") << left;
  }
}

TEST_F(FileDestinationTest, WritesAnewWhatSomebodyDeletes) {
  deliver(*open(), {1, 2});
  std::filesystem::remove(path);
  deliver(*open(), {1, 2});
  EXPECT_EQ(text_of(path), "1\n2\n");
  std::ofstream(path).close();  // emptied
  deliver(*open(), {2});
  deliver(*open(), {1});
  EXPECT_EQ(text_of(path), "2\n1\n");
}

TEST_F(FileDestinationTest, SeveralTakeTurns) {
  const auto one = open(), other = open();
  deliver(*one, {1});
  deliver(*other, {1, 2});
  deliver(*one, {2, 3});
  EXPECT_EQ(text_of(path), "1\n2\n3\n");
}

TEST_F(FileDestinationTest, EndsSomebodysLastLine) {
  std::ofstream(path) << "mine";
  deliver(*open(), {1});
  EXPECT_EQ(text_of(path), "mine\n1\n");
}

TEST_F(FileDestinationTest, BeginsANewFileWhenItIsLargeAndRemembersTheOldOne) {
  options = "?max_bytes=1024";
  const std::string line(1022, 'a');
  std::ofstream(path) << line << '\n';
  deliver(*open(), {1});
  deliver(*open(), {2});
  std::filesystem::path rotated;
  for (auto& entry : std::filesystem::directory_iterator(folder_))
    if (entry.path().filename().string().starts_with("out.jsonl.2")) rotated = entry.path();
  EXPECT_EQ(text_of(rotated), line + "\n1\n");
  EXPECT_EQ(text_of(path), "2\n");
  deliver(*open(), {1, 2, 3});
  EXPECT_EQ(text_of(path), "2\n3\n");
}

TEST_F(FileDestinationTest, FollowsARenamedFileNoLonger) {
  const auto to = open();
  deliver(*to, {1});
  std::filesystem::rename(path, path + ".1");
  deliver(*to, {1, 2});
  EXPECT_EQ(text_of(path), "2\n");
}

TEST_F(FileDestinationTest, KeepsItsJournalShort) {
  const auto to = open();
  std::vector<int> numbers(1000);
  for (int last = 0; last < 60'000;) {
    for (int& number : numbers) number = ++last;
    deliver(*to, numbers);
  }
  EXPECT_LT(std::filesystem::file_size(folder_ + "/.out.jsonl.flexiconnect"), 1u << 21);
  EXPECT_TRUE(deliver(*open(), {60'000})[0].duplicate);
}

TEST_F(FileDestinationTest, WritesATable) {
  options = "?format=csv";
  std::ofstream(path) << "b;a\r\n1;2\r\n";
  std::vector<Outgoing> messages{{.id = core::MessageId::generate(), .action = "copy", .content = {.bytes = R"({"a":"x;y","b":3})"}},
                                 {.id = core::MessageId::generate(), .action = "copy", .content = {.bytes = R"({"c":3})"}}};
  open()->deliver(messages);
  EXPECT_EQ(text_of(path), "b;a\r\n1;2\r\n3;\"x;y\"\r\n");
  EXPECT_EQ(messages[1].answer.error().kind, core::ErrorKind::invalid_argument);
}

}  // namespace
}  // namespace flexi::connectors::file
