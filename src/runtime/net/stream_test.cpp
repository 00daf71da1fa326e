// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/stream.hpp"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <boost/asio/read.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>

#include "runtime/net/address.hpp"
#include "runtime/net/dial.hpp"
#include "runtime/net/listener.hpp"
#include "runtime/net/test_certificates.hpp"
#include "tests/support/folder_test.hpp"

namespace flexi::runtime::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

/// Sends back what comes.
class Echo final : public Connection {
 public:
  explicit Echo(Stream stream) : stream_(std::move(stream)) {}
  asio::awaitable<void> run() override {
    std::string bytes(100'000, '\0');
    for (error_code ec; !ec;) {
      const auto got = co_await stream_.read_some(asio::buffer(bytes), ec);
      if (ec) break;
      const auto sent = stream_.write_now(asio::buffer(bytes.data(), got), ec);
      if (sent != got) co_await stream_.write(asio::buffer(bytes.data() + sent, got - sent), ec);
    }
  }
  void tick(Clock::time_point) override {}
  void drain() override { stream_.cancel(); }

 private:
  Stream stream_;
};

class EchoShard final : public ListenerShard {
 public:
  using ListenerShard::ListenerShard;

 private:
  asio::awaitable<void> serve(Stream stream, asio::cancellation_signal&) override {
    Echo echo(std::move(stream));
    co_await run(echo);
  }
  std::string refusal(Refusal why) override { return why == Refusal::wants_tls ? "TLS, please" : "full"; }
};

/// Reads nothing, and looks again and again whether its client is still there.
class Busy final : public Connection {
 public:
  explicit Busy(Stream stream)
      : stream_(std::move(stream)), done_(stream_.socket().get_executor(), asio::steady_timer::time_point::max()) {}
  asio::awaitable<void> run() override {
    error_code ec;
    co_await done_.async_wait(asio::redirect_error(asio::use_awaitable, ec));
  }
  void tick(Clock::time_point) override {
    if (stream_.peer_ended()) done_.cancel();
  }
  void drain() override { done_.cancel(); }

 private:
  Stream stream_;
  asio::steady_timer done_;
};

class BusyShard final : public ListenerShard {
 public:
  using ListenerShard::ListenerShard;

 private:
  asio::awaitable<void> serve(Stream stream, asio::cancellation_signal&) override {
    Busy busy(std::move(stream));
    co_await run(busy);
  }
};

/// Sends until nothing more is taken for a while, or very much was.
asio::awaitable<void> flood(tcp::endpoint peer, Trust trust, std::size_t most, std::size_t* taken) {
  auto stream = co_await dial(co_await asio::this_coro::executor, peer, {.trust = std::move(trust)});
  const std::string bytes(64 * 1024, 'x');
  asio::steady_timer pause(co_await asio::this_coro::executor);
  for (int refused = 0; stream && refused < 100 && *taken < most;) {
    error_code ec;
    const auto sent = stream.value().write_now(asio::buffer(bytes), ec);
    *taken += sent;
    refused = sent == 0 ? refused + 1 : 0;
    if (sent != 0) continue;
    pause.expires_after(std::chrono::milliseconds(5));
    co_await pause.async_wait(asio::use_awaitable);
  }
}

class StreamTest : public tests::FolderTest {
 protected:
  StreamTest() { write_certificate(mine_); }
  ~StreamTest() override {
    if (server_) shards_.run(server_->stop({}));
  }

  void serve(const std::shared_ptr<const Tls>& tls, std::int64_t max_connections = 100) {
    auto opened =
        open_listener({.listen = "127.0.0.1:0",
                       .scheme = "echo",
                       .title = "echo",
                       .max_connections = max_connections,
                       .tls = tls},
                      shards_, log_, metrics_,
                      [](ListenerShard::Place place) { return std::make_unique<EchoShard>(std::move(place)); });
    ASSERT_TRUE(opened) << opened.error().message;
    server_ = std::move(opened).value();
  }
  tcp::endpoint at() const {
    return parse_listen(server_->endpoint().substr(server_->endpoint().find("//") + 2), 0).value();
  }

  std::shared_ptr<const Tls> tls(Tls::End end, TlsFiles files) {
    auto made = Tls::make(end, std::move(files), {}, log_);
    EXPECT_TRUE(made) << made.error().message;
    return made ? made.value() : nullptr;
  }
  TlsFiles shown(const TestCertificate& certificate, std::string ca = "") const {
    return {.certificate_file = certificate.certificate, .key_file = certificate.key, .ca_file = std::move(ca)};
  }

  /// What comes back of `size` bytes, or why nothing does.
  std::string echo(Trust trust, std::size_t size = 10) {
    std::string result;
    auto talk = [](tcp::endpoint peer, Trust trust, std::size_t size, std::string* out) -> asio::awaitable<void> {
      auto stream = co_await dial(co_await asio::this_coro::executor, peer, {.trust = std::move(trust)});
      if (!stream) {
        *out = stream.error().detail;
        co_return;
      }
      error_code ec;
      const std::string sent(size, 'e');
      std::string got(size, '\0');
      std::size_t total = 0, written = 0;
      while (written < size && !ec) {
        written +=
            co_await stream.value()
                .write_some(asio::buffer(sent.data() + written, std::min<std::size_t>(size - written, 50'000)), ec);
        while (total < written && !ec)
          total += co_await stream.value().read_some(asio::buffer(got.data() + total, size - total), ec);
      }
      *out = ec ? ec.message() : got == sent ? "" : "other bytes";
    };
    shards_.run(talk(at(), std::move(trust), size, &result));
    return result;
  }

  const TestCertificate mine_{.certificate = folder_ + "/mine.pem", .key = folder_ + "/mine.key"};
  const TestCertificate other_{.certificate = folder_ + "/other.pem",
                               .key = folder_ + "/other.key",
                               .names = "DNS:elsewhere.example"};
  LogSink log_{LogLevel::error, LogFormat::json};
  Metrics metrics_;
  Shards shards_{1};
  std::unique_ptr<core::Server> server_;
};

TEST_F(StreamTest, BytesComeBackOverBoth) {
  for (const bool secure : {false, true}) {
    serve(secure ? tls(Tls::End::server, shown(mine_)) : nullptr);
    Trust trust{.tls = secure ? tls(Tls::End::client, {.ca_file = mine_.certificate}) : nullptr, .name = "localhost"};
    for (std::size_t size : {1U, 16'384U, 3'000'000U}) EXPECT_EQ(echo(trust, size), "") << size;
    shards_.run(server_->stop({}));
    server_.reset();
  }
}

TEST_F(StreamTest, WhomNotToBelieveIsSaid) {
  write_certificate(other_);
  serve(tls(Tls::End::server, shown(mine_)));
  const auto believes = tls(Tls::End::client, {.ca_file = mine_.certificate});
  EXPECT_EQ(echo({believes, "127.0.0.1"}), "");
  EXPECT_NE(echo({believes, "logger.example"}).find("hostname mismatch: the certificate is not for logger.example"),
            std::string::npos);
  EXPECT_NE(echo({tls(Tls::End::client, {.ca_file = other_.certificate}), "localhost"})
                .find("put its issuer in tls.ca_file"),
            std::string::npos);
  EXPECT_EQ(echo({tls(Tls::End::client, {.ca_file = other_.certificate, .verify = false}), "logger.example"}), "");
}

TEST_F(StreamTest, AServerMeetsItselfWhateverNameItsCertificateHas) {
  write_certificate(other_);
  // Others must show one that mine_ has signed.
  const auto server = tls(Tls::End::server, shown(other_, mine_.certificate));
  serve(server);
  EXPECT_EQ(echo({server, "127.0.0.1"}), "");
  EXPECT_NE(echo({tls(Tls::End::server, shown(mine_)), "127.0.0.1"}).find("not this process's own certificate"),
            std::string::npos);
}

TEST_F(StreamTest, ClientsMustShowACertificateWhereOneIsWanted) {
  write_certificate(other_);
  serve(tls(Tls::End::server, shown(mine_, mine_.certificate)));
  EXPECT_EQ(echo({tls(Tls::End::client, shown(mine_, mine_.certificate)), "localhost"}), "");
  EXPECT_NE(echo({tls(Tls::End::client, {.ca_file = mine_.certificate}), "localhost"}), "");
  EXPECT_NE(echo({tls(Tls::End::client, shown(other_, mine_.certificate)), "localhost"}), "");
}

TEST_F(StreamTest, PlainAndTlsThatMeetAreToldSo) {
  serve(tls(Tls::End::server, shown(mine_)));
  EXPECT_EQ(echo({}, 11), "other bytes") << "the refusal, in plain text";
  shards_.run(server_->stop({}));
  serve(nullptr, 0);
  EXPECT_NE(echo({tls(Tls::End::client, {.ca_file = mine_.certificate}), "localhost"})
                .find("speaks plain text on this port"),
            std::string::npos);
}

TEST_F(StreamTest, NewFilesAreTakenAndBrokenOnesAreNot) {
  const auto server = tls(Tls::End::server, shown(mine_));
  serve(server);
  write_certificate(other_);
  const auto copy = [](const std::string& from, const std::string& to) {
    std::filesystem::copy_file(from, to, std::filesystem::copy_options::overwrite_existing);
  };
  const Trust new_one{tls(Tls::End::client, {.ca_file = other_.certificate}), "elsewhere.example"};
  EXPECT_NE(echo(new_one), "");
  copy(other_.certificate, mine_.certificate);  // its key comes later
  EXPECT_EQ(echo({server, ""}), "");
  copy(other_.key, mine_.key);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  while (echo(new_one) != "" && std::chrono::steady_clock::now() < until)
    EXPECT_EQ(echo({server, ""}), "") << "while the files change";
  EXPECT_EQ(echo(new_one), "");
}

TEST_F(StreamTest, FilesThatCantBeUsedAreNamedWithWhatToDo) {
  write_certificate(other_);
  const TestCertificate old{
      .certificate = folder_ + "/old.pem", .key = folder_ + "/old.key", .begins = -7200, .ends = -3600};
  const TestCertificate early{
      .certificate = folder_ + "/early.pem", .key = folder_ + "/early.key", .begins = 3600, .ends = 7200};
  write_certificate(old);
  write_certificate(early);
  const std::tuple<TlsFiles, std::string, std::string> table[] = {
      {{.certificate_file = folder_ + "/absent", .key_file = mine_.key}, "certificate_file", "No such file"},
      {{.certificate_file = mine_.key, .key_file = mine_.key}, "certificate_file", "contains no PEM certificate"},
      {{.certificate_file = mine_.certificate, .key_file = folder_ + "/absent"}, "key_file", "No such file"},
      {{.certificate_file = mine_.certificate, .key_file = mine_.certificate},
       "key_file",
       "contains no unencrypted PEM key"},
      {{.certificate_file = mine_.certificate, .key_file = other_.key},
       "key_file",
       "is not the key of " + mine_.certificate},
      {shown(old), "certificate_file", "expired on "},
      {shown(early), "certificate_file", "is the clock right?"},
      {shown(mine_, folder_), "ca_file", "can't read"},
      {shown(mine_, mine_.key), "ca_file", "contains no PEM certificate"},
  };
  for (auto& [files, path, message] : table) {
    const auto problems = Tls::check(Tls::End::server, files);
    ASSERT_EQ(problems.size(), 1U) << message;
    EXPECT_EQ(problems[0].path, path);
    EXPECT_NE(problems[0].message.find(message), std::string::npos) << problems[0].message;
    EXPECT_FALSE(Tls::make(Tls::End::server, files, {}, log_));
  }
  EXPECT_TRUE(Tls::check(Tls::End::server, shown(mine_)).empty());
}

TEST_F(StreamTest, WhoIsOnlyLookedAfterIsNotBufferedFor) {
  constexpr std::size_t kMost = 64 << 20;
  server_ =
      open_listener({.listen = "127.0.0.1:0",
                     .scheme = "busy",
                     .title = "busy",
                     .max_connections = 10,
                     .tls = tls(Tls::End::server, shown(mine_))},
                    shards_, log_, metrics_,
                    [](ListenerShard::Place place) { return std::make_unique<BusyShard>(std::move(place)); })
          .value();
  std::size_t taken = 0;
  shards_.run(flood(at(), {.tls = tls(Tls::End::client, {.ca_file = mine_.certificate}), .name = "localhost"}, kMost,
                    &taken));
  EXPECT_GT(taken, 0u);
  EXPECT_LT(taken, kMost);
}

TEST_F(StreamTest, OneTooManyIsRefused) {
  serve(nullptr, 0);
  EXPECT_EQ(echo({}, 4), "other bytes");
}

}  // namespace
}  // namespace flexi::runtime::net
