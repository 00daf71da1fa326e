// SPDX-License-Identifier: Apache-2.0
// Bytes that Go's own encoder made (encoding/gob of Go 1.26), and what no encoder makes.
#include <gtest/gtest.h>

#include "transports/rpc/go/captures.hpp"
#include "transports/rpc/go/gob_shape.hpp"
#include "transports/rpc/go/gob_writer.hpp"

namespace flexi::transports::rpc::go {
namespace {

using Step = GobReader::Step;

/// type Strange struct{ Any interface{}; Data string; List []interface{}; When time.Time; Next *Strange; Neg int64;
/// Name string } with all kinds of values within, some of types that are defined in the midst of them.
const std::string kStrange =
    from_hex("547f03010107537472616e676501ff800001070103416e79011000010444617461010c0001044c69737401ff820001045768656e0"
             "1ff840001044e65787401ff800001034e65670104000104"
             "4e616d65010c0000001cff810201010e5b5d696e74657266616365207b7d01ff82000110000010ff830501010454696d6501ff840"
             "0000026ff80010149ff8503010105496e6e657201ff8600"
             "01020101510104000103416e790110000000fe0115ff861d0106010144ff87030101044465657001ff8800010101015a010c00000"
             "009ff880501027a7a000001026431010403696e74040200"
             "0206737472696e670c03000178000149ff863a010801024444ff890301010644656570657201ff8a00010501014d01ff8e0001014"
             "101ff9000010146010800010143010e00010142010a0000"
             "0027ff8d040101166d61705b737472696e675d5b5d6d61696e2e4465657001ff8e00010c01ff8c00000dff8b020102ff8c0001ff8"
             "8000017ff8f010101075b325d626f6f6c01ff9000010201"
             "04000021ff8a1d0101016b0201016100000102010001fef83f010040010562797465730000010f010000000edce5e80000000005f"
             "fff0107026e6f0001fd0222df01026e3100");
const std::string kStrangeAgain = from_hex("1fff80010149ff860e0106010144ff880501027a7a00000102643205026e3200");

struct Read {
  Step step;
  std::string name, data, problem;
};

Read read_payload(GobReader& reader) {
  core::LogEntry entry;
  const auto step = read_as<WholeLog>(reader, entry);
  return {step, entry.name, entry.data, reader.problem()};
}

Read read_payload(const std::string& bytes, GobLimits limits = {}) {
  GobReader reader(1 << 20, limits);
  reader.incoming().append(bytes);
  return read_payload(reader);
}

TEST(Gob, AFirstCallIsRead) {
  GobReader reader(1 << 20);
  reader.incoming().append(kRequestType + kRequest + kPayloadType + kPayload);
  RequestHeader header;
  ASSERT_EQ(read_message(reader, header), Step::value) << reader.problem();
  EXPECT_EQ(header.method, kLogInfo);
  EXPECT_EQ(header.seq, 0u);
  const auto payload = read_payload(reader);
  EXPECT_EQ(payload.step, Step::value) << payload.problem;
  EXPECT_EQ(payload.name + " " + payload.data, "log event");
  EXPECT_EQ(read_payload(reader).step, Step::need_more);
}

TEST(Gob, WhatComesInPiecesIsRead) {
  for (const auto& bytes : {kPayloadType + kPayload, kStrange}) {
    GobReader reader(1 << 20);
    for (std::size_t i = 0; i + 1 < bytes.size(); ++i) {
      reader.incoming().append(bytes.substr(i, 1));
      ASSERT_EQ(read_payload(reader).step, Step::need_more) << i;
    }
    reader.incoming().append(bytes.substr(bytes.size() - 1));
    EXPECT_EQ(read_payload(reader).step, Step::value) << reader.problem();
  }
}

TEST(Gob, ExtraFieldsAreSkippedWholeAndOthersFoundInAnyOrder) {
  GobReader reader(1 << 20);
  reader.incoming().append(kStrange + kStrangeAgain + from_hex("03ff8000"));
  for (const std::string expected : {"n1 d1", "n2 d2", " "}) {
    const auto read = read_payload(reader);
    ASSERT_EQ(read.step, Step::value) << read.problem;
    EXPECT_EQ(read.name + " " + read.data, expected);
  }
}

TEST(Gob, AnyValueCanBeSkipped) {
  GobReader reader(1 << 20);
  reader.incoming().append(kStrange + kStrangeAgain + from_hex("0304000e") + from_hex("040c000174") +
                           kRequest.substr(0, 3));
  for (int i = 0; i < 4; ++i) ASSERT_EQ(reader.next({}), Step::value) << reader.problem();
  EXPECT_EQ(reader.next({}), Step::need_more);
}

TEST(Gob, AValueOfAnotherTypeIsToldInGosWordsAndSkipped) {
  const std::pair<const char*, const char*> cases[] = {
      {"16ff91030102ff9200010101054c6576656c010400000005ff92010600",
       "gob: type mismatch: no fields matched compiling decoder for RPCPayload"},
      {"1eff93030102ff9400010201044e616d65010400010444617461010c00000008ff94010601017800",
       "gob: wrong type (string) for received field .Name"},
      {"0304000e", "gob: decoding into local type *RPCPayload, received remote type int"}};
  for (auto& [hex, words] : cases) {
    GobReader reader(1 << 20);
    reader.incoming().append(from_hex(hex) + kPayloadType + kPayload);
    const auto wrong = read_payload(reader);
    EXPECT_EQ(wrong.step, Step::mismatch);
    EXPECT_EQ(wrong.problem, words);
    EXPECT_EQ(read_payload(reader).name, "log") << "what follows is read: " << reader.problem();
  }
}

TEST(Gob, ATextAloneIsRead) {
  GobReader reader(1 << 20);
  reader.incoming().append(from_hex("200c001d") + "Processed payload via RPC:log");
  std::string_view text;
  ASSERT_EQ(read_text(reader, text), Step::value) << reader.problem();
  EXPECT_EQ(text, "Processed payload via RPC:log");
}

TEST(Gob, WhatMakesNoSenseEndsTheStream) {
  for (const char* hex :
       {"80", "ff80", "0000", "02ff80", "03ff8000", "0402", "047f030102", "050c00ff05", "0201", "010c", "030c0101"}) {
    const auto read = read_payload(from_hex(hex) + std::string(300, '\0'));
    EXPECT_EQ(read.step, Step::malformed) << hex;
    EXPECT_NE(read.problem, "") << hex;
  }
  EXPECT_EQ(read_payload(kPayloadType + kPayloadType).problem, "gob: duplicate type received");
}

/// Skips values until the reader stops, and counts them.
Step skip_values(GobReader& reader, int& count) {
  auto step = reader.next({});
  for (; step == Step::value || step == Step::mismatch; step = reader.next({})) ++count;
  return step;
}

const std::pair<std::string, int> kStreamsAndValues[] = {{kRequestType + kRequest + kPayloadType + kPayload, 2},
                                                         {kStrange, 1}};

TEST(Gob, EveryCutWaitsForTheRest) {
  for (const auto& [whole, values] : kStreamsAndValues)
    for (std::size_t at = 0; at < whole.size(); ++at) {
      GobReader reader(4096);
      int count = 0;
      reader.incoming().append(whole.substr(0, at));
      ASSERT_EQ(skip_values(reader, count), Step::need_more) << at;
      ASSERT_LT(count, values) << at;
      reader.incoming().append(whole.substr(at));
      ASSERT_EQ(skip_values(reader, count), Step::need_more) << at;
      ASSERT_EQ(count, values) << at;
    }
}

TEST(Gob, EveryWrongByteIsReadOrRefusedWithAReason) {
  for (const auto& [whole, values] : kStreamsAndValues) {
    int refused = 0;
    for (std::size_t at = 0; at < whole.size(); ++at)
      for (const int flip : {1, 0x80, 0xff}) {
        auto bytes = whole;
        bytes[at] = static_cast<char>(bytes[at] ^ flip);
        GobReader reader(4096);
        reader.incoming().append(bytes);
        int count = 0;
        if (skip_values(reader, count) != Step::malformed) continue;
        ++refused;
        ASSERT_FALSE(reader.problem().empty()) << at;
        reader.incoming().append(whole);
        ASSERT_EQ(reader.next({}), Step::malformed) << "a broken stream stays broken: " << at;
      }
    EXPECT_GT(refused, 0);
  }
}

/// A definition of `id`, a struct without fields.
std::string empty_struct(std::int64_t id) {
  const auto number = static_cast<std::uint64_t>(id - 1) << 1 | 1;  // -id
  std::string message;
  message += '\xfe';
  message += static_cast<char>(number >> 8);
  message += static_cast<char>(number);
  message += std::string("\3\0\0", 3);
  return static_cast<char>(message.size()) + message;
}

TEST(Gob, LimitsHold) {
  GobReader big(1000);
  big.incoming().append(from_hex("fc40000000"));  // 1 GB
  EXPECT_EQ(read_payload(big).step, Step::malformed);
  EXPECT_TRUE(big.too_large());

  std::string types;
  for (int i = 0; i < 10'000; ++i) types += empty_struct(1'000 + i);
  EXPECT_EQ(read_payload(types, {.max_types = 500}).problem, "gob: more than 500 types on one connection");
  EXPECT_EQ(read_payload(types, {.max_types = 20'000, .max_type_bytes = 1'000}).problem,
            "gob: type definitions of more than 1000 bytes");

  // type Strange struct{… Next *Strange …}, 300 deep.
  const auto deep = std::string(300, '\5') + std::string(301, '\0');
  const auto value = from_hex("ff80") + deep;
  const auto bytes = kStrange.substr(0, 0x55 + 0x1d + 0x11) + from_hex("fe") + static_cast<char>(value.size() >> 8) +
                     static_cast<char>(value.size()) + value;
  EXPECT_EQ(read_payload(bytes).problem, "gob: values nested more than 200 deep");
  EXPECT_EQ(read_payload(bytes, {.max_nesting = 400}).step, Step::value);
}

TEST(Gob, AValueThatNeverEndsIsNotKept) {
  GobReader reader(10'000);
  // 10,000 bytes would do, 55,536 are said to come.
  reader.incoming().append(from_hex("fed8f0") + std::string(9'000, 'x'));
  EXPECT_EQ(read_payload(reader).step, Step::malformed);
  EXPECT_TRUE(reader.too_large());
}

TEST(Gob, WeWriteWhatGoWrites) {
  GobWriter writer;
  std::string out;
  writer.write(out, RequestHeader{kLogInfo, 0});
  EXPECT_EQ(to_hex(out), to_hex(kRequestType + kRequest));
  out.clear();
  writer.write(out, RequestHeader{kLogInfo, 1});
  EXPECT_EQ(to_hex(out), "18ff8001115250435365727665722e4c6f67496e666f010100");
  out.clear();
  writer.write(out, std::string_view("Processed payload via RPC:log"));
  EXPECT_EQ(to_hex(out), "200c001d" + to_hex("Processed payload via RPC:log"));
}

TEST(Gob, AllFieldsGoBothWays) {
  GobWriter writer;
  std::string out;
  ActionCall call{.action = "log",
                  .payload = std::string_view("\0\xff", 2),
                  .id = "id",
                  .ack = "stored",
                  .via = "amqp",
                  .token = "token",
                  .timeout_ms = -5,
                  .trace = "trace",
                  .hops = "",
                  .client = "client",
                  .process_key = "key",
                  .accepted_at_micros = 1'700'000'000'123'456,
                  .id_from_caller = true};
  writer.write(out, call);
  writer.write(out, ActionCall{});
  GobReader reader(1 << 20);
  reader.incoming().append(out);
  ActionCall read, empty;
  ASSERT_EQ(read_message(reader, read), Step::value) << reader.problem();
  EXPECT_EQ(read.payload, call.payload);
  EXPECT_EQ(read.timeout_ms, -5);
  EXPECT_EQ(read.accepted_at_micros, call.accepted_at_micros);
  EXPECT_TRUE(read.id_from_caller);
  EXPECT_EQ(read.process_key, "key");
  ASSERT_EQ(read_message(reader, empty), Step::value) << reader.problem();
  EXPECT_EQ(empty.action, "");
}

/// A program's own entry, in which the severity is a number.
struct Numbered {
  std::string_view name, data;
  std::int64_t severity = 0;

  static constexpr std::int64_t kId = 71;
  static constexpr std::string_view kName = "Numbered";
  static constexpr std::array<Member<Numbered>, 3> members() {
    return {{{"Name", &Numbered::name}, {"Severity", &Numbered::severity}, {"Data", &Numbered::data}}};
  }
};

TEST(Gob, AnEntryMayHaveMoreThanTheContractsTexts) {
  GobWriter writer;
  std::string out;
  writer.write_as<ContractsLog>(out, core::LogEntry{"one", "d", "not sent"});
  EXPECT_EQ(out.find("Severity"), out.npos);
  writer.write_as<WholeLog>(out, core::LogEntry{"two", "d", "error"});
  writer.write(out, Numbered{"three", "d", 3});
  GobReader reader(1 << 20);
  reader.incoming().append(out);
  for (auto& expected :
       {core::LogEntry{"one", "d"}, core::LogEntry{"two", "d", "error"}, core::LogEntry{"three", "d"}}) {
    core::LogEntry entry;
    ASSERT_EQ(read_as<WholeLog>(reader, entry), Step::value) << reader.problem();
    EXPECT_EQ(entry, expected);
  }
}

}  // namespace
}  // namespace flexi::transports::rpc::go
