// SPDX-License-Identifier: Apache-2.0
#include "runtime/config/config.hpp"

#include <unistd.h>

#include <cmath>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace flexi::runtime {
namespace {

using testing::HasSubstr;

struct HttpPart {
  std::string listen = "127.0.0.1:8080";
  std::int64_t limit = 10;
  std::chrono::milliseconds timeout{1500};
  std::string password = "none";
  void describe(OptionVisitor& v) {
    v.field("listen", listen, "Where to listen");
    v.field("limit", limit, "How many");
    v.field("timeout", timeout, "How long");
    v.field("password", password, "Secret", {.secret = true, .also_env = "HTTP_PASSWORD"});
  }
};

struct Everything {
  std::string data_dir = "./data";
  bool color = true;
  double ratio = 0.5;
  std::vector<std::string> names{"a"};
  HttpPart http;
  std::string last = "last";
  void describe(OptionVisitor& v) {
    v.field("data_dir", data_dir, "Where the data lies");
    v.field("color", color, "Colours");
    v.field("ratio", ratio, "Ratio");
    v.field("names", names, "Names");
    v.group("http", "The HTTP server", http);
    v.field("last", last, "A field behind a group");
  }
};

Problems read(Everything& options, ConfigSources sources) {
  return read_config([&](OptionVisitor& v) { options.describe(v); }, sources);
}

TEST(Config, ADurationThatNoClockCanBearIsRefused) {
  for (auto* text : {"36501d", "9999999999999h", "3153600000001"}) {
    Everything options;
    ConfigSources sources;
    sources.environment = {{"FLEXI_HTTP_TIMEOUT", text}};
    EXPECT_EQ(read(options, sources).size(), 1u) << text;
    EXPECT_EQ(options.http.timeout, std::chrono::milliseconds(1500)) << text;
  }
  Everything options;
  ConfigSources sources;
  sources.toml = "[http]\ntimeout = 3153600000001\n";
  EXPECT_EQ(read(options, sources).size(), 1u);
  sources.toml = "[http]\ntimeout = \"36500d\"\n";
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
}

struct Retention {
  std::chrono::milliseconds age{0};
  std::int64_t max_bytes = 0, buffer_bytes = 1000, count = 3;
  void describe(OptionVisitor& v) {
    v.field("age", age, "Older goes", {.least_bare = kRemovesByAge});
    v.field("max_bytes", max_bytes, "What is beyond goes", {.least_bare = kRemovesBySize});
    v.field("buffer_bytes", buffer_bytes, "What waits");
    v.field("count", count, "No size");
  }
};

struct ReadRetention {
  Retention options{};
  Problems problems{}, warnings{};
  explicit ReadRetention(const ConfigSources& sources) {
    problems = read_config([&](OptionVisitor& v) { options.describe(v); }, sources, &warnings);
  }
};

/// The same value from each source.
std::vector<ConfigSources> everywhere(const std::string& key, const std::string& value) {
  std::string variable = "FLEXI_" + key, flag = key;
  for (char& c : variable) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  std::replace(flag.begin(), flag.end(), '_', '-');
  std::vector<ConfigSources> all{{.toml = key + " = \"" + value + "\""}, {.environment = {{variable, value}}}, {.flags = {{flag, value}}}};
  if (!value.empty() && value.find_first_not_of("0123456789") == value.npos) all.push_back({.toml = key + " = " + value});
  return all;
}

TEST(Config, AnAgeThatRemovesWantsItsUnit) {
  for (auto& sources : everywhere("age", "30")) {
    const ReadRetention read(sources);
    ASSERT_EQ(read.problems.size(), 1u);
    EXPECT_THAT(read.problems[0].message, HasSubstr("must have a unit: 30d, 30h, 30s, 30ms"));
    EXPECT_EQ(read.options.age.count(), 0);
  }
  for (auto& [text, value, warnings] : std::vector<std::tuple<std::string, std::chrono::milliseconds, std::size_t>>{
           {"0", std::chrono::milliseconds(0), 0}, {"30d", std::chrono::hours(720), 0}, {"30ms", std::chrono::milliseconds(30), 0}, {"2592000000", std::chrono::hours(720), 1}})
    for (auto& sources : everywhere("age", text)) {
      const ReadRetention read(sources);
      EXPECT_THAT(read.problems, testing::IsEmpty()) << text;
      EXPECT_EQ(read.options.age, value) << text;
      ASSERT_EQ(read.warnings.size(), warnings) << text;
      if (warnings > 0) EXPECT_THAT(read.warnings[0].message, HasSubstr("read as milliseconds: write 2592000000ms"));
    }
}

TEST(Config, ASizeMayHaveAUnitAndMustWhereItRemoves) {
  for (auto& [text, value] : std::vector<std::pair<std::string, std::int64_t>>{{"500MB", 500'000'000}, {"2GiB", std::int64_t{2} << 30}, {"1048576", 1 << 20}, {"500B", 500}, {"0", 0}})
    for (auto* key : {"max_bytes", "buffer_bytes"})
      for (auto& sources : everywhere(key, text)) {
        const ReadRetention read(sources);
        EXPECT_THAT(read.problems, testing::IsEmpty()) << text;
        EXPECT_EQ(key == std::string("max_bytes") ? read.options.max_bytes : read.options.buffer_bytes, value) << text;
      }
  for (auto& sources : everywhere("max_bytes", "500")) {
    const ReadRetention read(sources);
    ASSERT_EQ(read.problems.size(), 1u);
    EXPECT_THAT(read.problems[0].message, HasSubstr("must have a unit: 500GB, 500MB"));
    EXPECT_EQ(read.options.max_bytes, 0);
  }
  for (auto& sources : everywhere("buffer_bytes", "500")) EXPECT_EQ(ReadRetention(sources).options.buffer_bytes, 500);
  EXPECT_EQ(ReadRetention({.environment = {{"FLEXI_COUNT", "5kB"}}}).problems.size(), 1u) << "a count is no size";
}

TEST(Config, WhatCountsInKibibytesMayBeASize) {
  struct Memory {
    std::int64_t memory_kib = 1;
    void describe(OptionVisitor& v) { v.field("memory_kib", memory_kib, "Memory"); }
  };
  for (auto& [text, kib] : std::vector<std::pair<std::string, std::int64_t>>{{"19456", 19456}, {"64 MiB", 65536}, {"64MB", 62500}})
    for (auto& sources : everywhere("memory_kib", text)) {
      Memory memory;
      EXPECT_THAT(read_config([&](OptionVisitor& v) { memory.describe(v); }, sources), testing::IsEmpty()) << text;
      EXPECT_EQ(memory.memory_kib, kib) << text;
    }
}

struct Bounded {
  std::int64_t count = 5, size_bytes = 4096;
  double ratio = 0.5;
  std::chrono::milliseconds first{1000}, longest{2000}, off{0};
  std::string word = "auto";
  Retention inner{};
  void describe(OptionVisitor& v) {
    v.field("count", count, "How many", {.least = 1, .most = 10, .audience = kEveryday});
    v.field("size_bytes", size_bytes, "How large", {.most = 1 << 20});
    v.field("ratio", ratio, "Ratio", {.least = 0, .most = 1});
    v.field("first", first, "The first pause", {.least = std::chrono::milliseconds(1)});
    v.field("longest", longest, "The longest pause", {.least = {first, "first"}, .most = std::chrono::hours(1)});
    v.field("off", off, "A time that may be off", {.least = std::chrono::seconds(1), .or_zero = true});
    v.field("word", word, "A word", {.never_empty = true, .one_of = "auto, yes, no"});
    v.group("inner", "A group", inner);
  }
};

TEST(Config, AFieldSaysWhatItMayBe) {
  EXPECT_THAT(check_fields(Bounded{}), testing::IsEmpty());
  EXPECT_THAT(check_fields(Bounded{.count = 10, .ratio = 1, .longest = std::chrono::hours(1), .off = std::chrono::seconds(1), .word = "no"}), testing::IsEmpty()) << "the bounds themselves are allowed";
  const auto wrong = check_fields(Bounded{.count = 11, .size_bytes = 2 << 20, .ratio = std::nan(""), .longest = std::chrono::milliseconds(500), .off = std::chrono::milliseconds(20), .word = "maybe"});
  std::map<std::string, std::string> found;
  for (auto& problem : wrong) found[problem.path] = problem.message;
  EXPECT_THAT(found, testing::ElementsAre(std::pair("count", "must be 1 to 10, not 11"), std::pair("longest", "must be first (1s) to 1h, not 500ms"), std::pair("off", "must be 0, or at least 1s, not 20ms"),
                                          std::pair("ratio", "must be 0 to 1, not nan"), std::pair("size_bytes", "must be at most 1MiB, not 2MiB"), std::pair("word", "must be auto, yes or no, not \"maybe\"")));
}

TEST(Config, WhatAFieldMayBeIsPrintedWithIt) {
  Bounded options;
  const auto describe = [&](OptionVisitor& v) { options.describe(v); };
  EXPECT_THAT(print_config(describe), testing::AllOf(HasSubstr("# How many [1 to 10] (FLEXI_COUNT)\ncount = 5\n"), HasSubstr("\n[inner]\n")));
  EXPECT_EQ(print_config(describe, kEveryday), "# How many [1 to 10] (FLEXI_COUNT)\ncount = 5\n") << "of the other groups and audiences nothing";
}

TEST(Config, AWordIsReadInAnyCaseAndEachValueIsFoundAgain) {
  Bounded options;
  std::map<std::string, std::string> origins;
  const ConfigSources sources{.file_name = "flexi.toml", .toml = "word = \"YES\"\ncount = 3\n", .environment = {{"FLEXI_COUNT", "4"}}, .flags = {{"ratio", "1"}}};
  EXPECT_THAT(read_config([&](OptionVisitor& v) { options.describe(v); }, sources, nullptr, &origins), testing::IsEmpty());
  EXPECT_EQ(options.word, "yes");
  EXPECT_THAT(origins, testing::ElementsAre(std::pair("count", "FLEXI_COUNT"), std::pair("ratio", "--ratio"), std::pair("word", "flexi.toml")));
}

TEST(Config, WhatIsPrintedWithoutItsUnitIsStillRead) {
  ReadRetention read({.environment = {{"FLEXI_MAX_BYTES", "500B"}, {"FLEXI_AGE", "90s"}}});
  const ReadRetention again({.toml = print_config([&](OptionVisitor& v) { read.options.describe(v); })});
  EXPECT_THAT(again.problems, testing::IsEmpty());
  EXPECT_EQ(again.options.max_bytes, 500);
  EXPECT_EQ(again.options.age, std::chrono::seconds(90));
}

TEST(Config, WhatIsGivenEmptyIsNotSetUnlessEmptyIsAValue) {
  struct Texts {
    std::string listen = "127.0.0.1:8080", host = "mail";
    std::vector<std::string> order{"http"}, peers{"a"};
    std::int64_t threads = 4;
    bool color = true;
    void describe(OptionVisitor& v) {
      v.field("listen", listen, "Nothing listens nowhere", {.never_empty = true});
      v.field("host", host, "Empty: none");
      v.field("order", order, "One is needed", {.never_empty = true});
      v.field("peers", peers, "Empty: none");
      v.field("threads", threads, "How many");
      v.field("color", color, "Colours");
    }
  };
  for (std::size_t source = 0; source < 3; ++source) {
    Texts texts;
    for (auto* key : {"listen", "host", "order", "peers", "threads", "color"})
      EXPECT_THAT(read_config([&](OptionVisitor& v) { texts.describe(v); }, everywhere(key, "")[source]), testing::IsEmpty()) << key;
    EXPECT_EQ(texts.listen, "127.0.0.1:8080");
    EXPECT_EQ(texts.host, "");
    EXPECT_THAT(texts.order, testing::ElementsAre("http"));
    EXPECT_THAT(texts.peers, testing::IsEmpty());
    EXPECT_EQ(texts.threads, 4);
    EXPECT_TRUE(texts.color);
  }
}

TEST(Config, ValuesAreReadAsTheyAreTyped) {
  Everything options;
  ConfigSources sources;
  // As `docker run --env-file` hands them on, and as people write them.
  sources.environment = {{"FLEXI_COLOR", "No"},         {"FLEXI_RATIO", "\"2\""},           {"FLEXI_NAMES", "[\"a\", 'b']"},
                         {"FLEXI_HTTP_LIMIT", " 7 "},   {"FLEXI_HTTP_TIMEOUT", "\"5 sec\""}, {"FLEXI_HTTP_LISTEN", "\"127.0.0.1:1\""},
                         {"FLEXI_HTTP_PASSWORD", "\"its own\" "}};
  Problems warnings;
  EXPECT_THAT(read_config([&](OptionVisitor& v) { options.describe(v); }, sources, &warnings), testing::IsEmpty());
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_EQ(warnings[0].path, "FLEXI_HTTP_PASSWORD");
  EXPECT_FALSE(options.color);
  EXPECT_EQ(options.ratio, 2);
  EXPECT_THAT(options.names, testing::ElementsAre("a", "b"));
  EXPECT_EQ(options.http.limit, 7);
  EXPECT_EQ(options.http.timeout, std::chrono::seconds(5));
  EXPECT_EQ(options.http.listen, "127.0.0.1:1");
  EXPECT_EQ(options.http.password, "\"its own\" ") << "a password may have them";
  ConfigSources file;
  file.toml = "color = \"on\"\nratio = \"3\"\nnames = \"x, y\"\nlast = \"'as it is' \"\n[http]\nlimit = \"8\"\ntimeout = \"1 min\"\n";
  EXPECT_THAT(read(options, file), testing::IsEmpty());
  EXPECT_TRUE(options.color);
  EXPECT_EQ(options.ratio, 3);
  EXPECT_THAT(options.names, testing::ElementsAre("x", "y"));
  EXPECT_EQ(options.last, "'as it is' ");
  EXPECT_EQ(options.http.limit, 8);
  EXPECT_EQ(options.http.timeout, std::chrono::minutes(1));
}

TEST(Config, AddressesAndPathsAreTidied) {
  struct Places {
    std::string dsn, uri, data_dir, profile;
    void describe(OptionVisitor& v) {
      v.field("dsn", dsn, "Database", {.secret = true, .also_env = "DSN"});
      v.field("uri", uri, "Another");
      v.field("data_dir", data_dir, "Folder");
      v.field("profile", profile, "No file");
    }
  };
  Places places;
  ConfigSources sources;
  sources.environment = {{"DSN", " \"host=db password='p w'\" "}, {"FLEXI_DATA_DIR", "~/data"}, {"FLEXI_PROFILE", "~/x"}};
  sources.toml = "uri = \" 'mongodb://a' \"\n";
  EXPECT_THAT(read_config([&](OptionVisitor& v) { places.describe(v); }, sources), testing::IsEmpty());
  EXPECT_EQ(places.dsn, "host=db password='p w'");
  EXPECT_EQ(places.uri, "mongodb://a");
  EXPECT_EQ(places.data_dir, std::string(std::getenv("HOME")) + "/data");
  EXPECT_EQ(places.profile, "~/x");
}

TEST(Config, LaterSourcesWin) {
  Everything options;
  ConfigSources sources;
  sources.toml = "data_dir = \"/file\"\nratio = 2\nnames = [\"x\", \"y\"]\n[http]\nlisten = \"file:1\"\nlimit = 1\ntimeout = \"2s\"\n";
  sources.environment = {{"FLEXI_HTTP_LISTEN", "env:2"}, {"FLEXI_HTTP_LIMIT", "2"}, {"HTTP_PASSWORD", "contract"}, {"PATH", "/bin"}};
  sources.flags = {{"http-limit", "3"}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  EXPECT_EQ(options.data_dir, "/file");
  EXPECT_EQ(options.ratio, 2);
  EXPECT_THAT(options.names, testing::ElementsAre("x", "y"));
  EXPECT_EQ(options.http.listen, "env:2");
  EXPECT_EQ(options.http.limit, 3);
  EXPECT_EQ(options.http.timeout, std::chrono::seconds(2));
  EXPECT_EQ(options.http.password, "contract");
}

TEST(Config, AllProblemsComeAtOnce) {
  Everything options;
  ConfigSources sources;
  sources.file_name = "flexi.toml";
  sources.toml = "data_dirr = \"x\"\ncolor = \"red\"\n[http]\nlimit = \"many\"\n[htp]\nlisten = \"x\"\n";
  sources.environment = {{"FLEXI_HTTP_TIMEOUT", "soon"}, {"FLEXI_HTTP_LISTN", "x"}};
  sources.flags = {{"ratio", "half"}, {"http-password", "on the command line"}};
  std::map<std::string, std::string> found;
  for (auto& problem : read(options, sources)) found[problem.path] = problem.message;
  EXPECT_EQ(found.size(), 8u);
  EXPECT_THAT(found["data_dirr"], HasSubstr("did you mean data_dir?"));
  EXPECT_THAT(found["color"], HasSubstr("must be true or false (flexi.toml)"));
  EXPECT_THAT(found["http.limit"], HasSubstr("must be an integer"));
  EXPECT_THAT(found["htp"], HasSubstr("is not a known setting"));
  EXPECT_THAT(found["FLEXI_HTTP_TIMEOUT"], HasSubstr("must be a duration"));
  EXPECT_THAT(found["FLEXI_HTTP_LISTN"], HasSubstr("did you mean FLEXI_HTTP_LISTEN?"));
  EXPECT_THAT(found["--ratio"], HasSubstr("must be a number, not \"half\""));
  EXPECT_THAT(found["--http-password"], HasSubstr("is not a known setting"));
}

TEST(Config, WhatIsPrintedIsReadAgainWhateverTheText) {
  Everything options;
  ConfigSources sources;
  const std::string odd = "tab\t line\r\n bell\a del\x7f quote\" slash\\ \xC3\xA9";
  sources.environment = {{"FLEXI_LAST", odd}};
  ASSERT_THAT(read(options, sources), testing::IsEmpty());
  Everything again;
  ConfigSources printed;
  printed.toml = print_config([&](OptionVisitor& v) { options.describe(v); });
  EXPECT_THAT(read(again, printed), testing::IsEmpty()) << *printed.toml;
  EXPECT_EQ(again.last, odd);
}

struct Route {
  std::vector<std::string> url;
  bool idempotent = false;
  void describe(OptionVisitor& v) {
    v.field("url", url, "Where it is");
    v.field("idempotent", idempotent, "Twice does no harm");
  }
};

struct Routes {
  std::map<std::string, Route> routes;
  void describe(OptionVisitor& v) { v.sections("routes", "Routes", "url", routes); }
};

Problems read(Routes& options, ConfigSources sources) {
  return read_config([&](OptionVisitor& v) { options.describe(v); }, sources);
}

TEST(Config, SectionsThatTheUserNames) {
  Routes options;
  ConfigSources sources;
  sources.toml = "[routes.make-small]\nurl = \"http://a\"\n[routes.other]\nurl = [\"x\", \"y\"]\nidempotent = true\n";
  sources.environment = {{"FLEXI_ROUTES_MAKE_SMALL_IDEMPOTENT", "true"}, {"FLEXI_ROUTES_OTHER_URL", "z"}, {"FLEXI_ROUTES_NEW_ONE_URL", "http://b"}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  ASSERT_EQ(options.routes.size(), 3u);
  EXPECT_THAT(options.routes["make-small"].url, testing::ElementsAre("http://a"));
  EXPECT_TRUE(options.routes["make-small"].idempotent);
  EXPECT_THAT(options.routes["other"].url, testing::ElementsAre("z"));
  EXPECT_THAT(options.routes["new_one"].url, testing::ElementsAre("http://b"));

  const auto printed = print_config([&](OptionVisitor& v) { options.describe(v); });
  EXPECT_THAT(printed, HasSubstr("[routes.make-small]"));
  Routes again;
  sources.environment.clear();
  sources.toml = printed;
  EXPECT_THAT(read(again, sources), testing::IsEmpty());
  EXPECT_EQ(again.routes.size(), 3u);
  EXPECT_TRUE(again.routes["make-small"].idempotent);
}

TEST(Config, ASectionWhoseSignIsEmptyIsNone) {
  Routes options;
  ConfigSources sources;
  sources.environment = {{"FLEXI_ROUTES_RESIZE_URL", ""}, {"FLEXI_ROUTES_RESIZE_IDEMPOTENT", ""}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  EXPECT_THAT(options.routes, testing::IsEmpty());
}

TEST(Config, WrongSectionsAreNamed) {
  Routes options;
  ConfigSources sources;
  sources.toml = "[routes]\nurl = \"x\"\n[routes.\"a.b\"]\nurl = \"x\"\n[routes.\"\"]\nurl = \"x\"\n[routes.c]\nurll = \"x\"\nidempotent = 1\n";
  sources.environment = {{"FLEXI_ROUTES_URL", "x"}, {"FLEXI_ROUTES_NONE_IDEMPOTENT", "true"}};
  std::map<std::string, std::string> found;
  for (auto& problem : read(options, sources)) found[problem.path] = problem.message;
  EXPECT_THAT(found["routes.url"], HasSubstr("is not a known setting"));
  EXPECT_THAT(found["routes.a.b"], HasSubstr("a name may contain only"));
  EXPECT_THAT(found["routes."], HasSubstr("a name may contain only"));
  EXPECT_THAT(found["routes.c.urll"], HasSubstr("did you mean routes.c.url?"));
  EXPECT_THAT(found["routes.c.idempotent"], HasSubstr("must be true or false"));
  EXPECT_THAT(found["FLEXI_ROUTES_URL"], HasSubstr("is not a known setting"));
  EXPECT_THAT(found["FLEXI_ROUTES_NONE_IDEMPOTENT"], HasSubstr("is not a known setting"));
  EXPECT_EQ(found.size(), 7u);
}

TEST(Config, AnEmptyTableOfSectionsIsFine) {
  Routes options;
  ConfigSources sources;
  sources.toml = print_config([&](OptionVisitor& v) { options.describe(v); });
  EXPECT_THAT(*sources.toml, HasSubstr("[routes]"));
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  EXPECT_THAT(options.routes, testing::IsEmpty());
}

TEST(Config, BrokenTomlSaysWhere) {
  Everything options;
  ConfigSources sources;
  sources.toml = "data_dir = \n";
  auto problems = read(options, sources);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_THAT(problems[0].message, HasSubstr("line 1"));
  sources.toml = "color = true\n[http]\nlisten = 127.0.0.1:80\n";
  EXPECT_THAT(read(options, sources)[0].message, testing::AllOf(HasSubstr("line 3"), HasSubstr("write listen = \"127.0.0.1:80\"")));
  sources.toml = "[http]\npassword = s3cret\n";
  EXPECT_THAT(read(options, sources)[0].message, testing::AllOf(HasSubstr("write password = \"…\""), testing::Not(HasSubstr("s3cret"))));
}

TEST(Config, PrintedSettingsReadBackAndHideSecrets) {
  Everything options;
  options.names = {"q\"uote", "b\\ack"};
  options.http.timeout = std::chrono::hours(24);
  const auto printed = print_config([&](OptionVisitor& v) { options.describe(v); });
  EXPECT_THAT(printed, HasSubstr("timeout = \"1d\""));
  EXPECT_THAT(printed, HasSubstr("\n# password = \"***\"  (set)\n"));
  EXPECT_THAT(printed, testing::Not(HasSubstr("none")));
  Everything again;
  ConfigSources sources;
  sources.toml = printed;
  EXPECT_THAT(read(again, sources), testing::IsEmpty());
  EXPECT_EQ(again.names, options.names);
  EXPECT_EQ(again.http.timeout, options.http.timeout);
  EXPECT_EQ(again.http.password, options.http.password) << "no secret is read from what is printed in its place";
}

TEST(Config, ASecretMayStandInAFile) {
  const auto file = std::filesystem::path(testing::TempDir()) / ("secret-" + std::to_string(::getpid()));
  std::ofstream(file) << "pa ss\n";
  Everything options;
  ConfigSources sources;
  sources.environment = {{"FLEXI_HTTP_PASSWORD_FILE", file}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  EXPECT_EQ(options.http.password, "pa ss") << "the line break at its end is the editor's";
  std::ofstream(file) << "\n";
  auto problems = read(options, sources);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_THAT(problems[0].message, HasSubstr("is empty"));
  std::filesystem::remove(file);
  problems = read(options, sources);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_EQ(problems[0].path, "FLEXI_HTTP_PASSWORD_FILE");
  EXPECT_THAT(problems[0].message, HasSubstr("can't be read"));
  sources.environment = {{"FLEXI_HTTP_PASSWORD_FILE", ""}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty()) << "set to nothing it is not set, as Compose leaves a variable";
  std::ofstream(file) << "from the file\n";
  sources.environment = {{"FLEXI_HTTP_PASSWORD_FILE", file}, {"FLEXI_HTTP_PASSWORD", ""}};
  EXPECT_THAT(read(options, sources), testing::IsEmpty());
  EXPECT_EQ(options.http.password, "from the file") << "nor is the secret beside it";
  std::filesystem::remove(file);
}

TEST(Config, ASecretStandsInOnePlace) {
  Everything options;
  ConfigSources sources;
  sources.environment = {{"FLEXI_HTTP_PASSWORD", "a"}, {"FLEXI_HTTP_PASSWORD_FILE", "/dev/null"}};
  const auto problems = read(options, sources);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_THAT(problems[0].message, HasSubstr("set only one of them"));
}

TEST(Config, OnlyASecretMayStandInAFile) {
  Everything options;
  ConfigSources sources;
  sources.environment = {{"FLEXI_HTTP_TIMEOUT_FILE", "/dev/null"}};
  EXPECT_EQ(read(options, sources).size(), 1u);
}

TEST(Config, TheSignOfASecretIsNoSecret) {
  Everything options;
  ConfigSources sources;
  sources.toml = "[http]\npassword = \"***\"\n";
  const auto problems = read(options, sources);
  ASSERT_EQ(problems.size(), 1u);
  EXPECT_EQ(problems[0].path, "http.password");
}

}  // namespace
}  // namespace flexi::runtime
