// SPDX-License-Identifier: Apache-2.0
#include "drivers/http/client.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>

#include "core/error_codes.hpp"
#include "drivers/http/libcurl.hpp"
#include "runtime/config/typed_values.hpp"
#include "runtime/config/units.hpp"
#include "runtime/url/url_parts.hpp"

namespace flexi::drivers::http {

using core::Result;

namespace {

constexpr std::size_t kMaxHeadBytes = 256 << 10;
constexpr long kBufferBytes = 256 << 10;
/// libcurl may fill its buffer a hundred times before it returns.
constexpr long kStreamBufferBytes = 32 << 10;
constexpr int kPollMilliseconds = 100;

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

core::Error transfer_error(CURLcode code, std::string reason) {
  if (reason.empty()) reason = curl_easy_strerror(code);
  // Equal failures must have equal messages, or each would be logged as a new one.
  if (code == CURLE_COULDNT_CONNECT) return core::unavailable(reason.substr(0, reason.find(" after ")));
  if (code == CURLE_PEER_FAILED_VERIFICATION)
    return core::unavailable("the server's certificate is not trusted: " + reason +
                             " (check the host name, or set ca_file to its authority)");
  if (reason.contains(" alert ") && (reason.contains("certificate") || reason.contains("unknown ca")))
    return core::unavailable("the server requires a client certificate that it trusts: " + reason +
                             " (set certificate_file and key_file)");
  if (code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE)
    return core::unavailable("a certificate file cannot be used: " + reason);
  if (code == CURLE_SSL_CONNECT_ERROR)
    return core::unavailable("the TLS handshake failed: " + reason + " (does the server use TLS on this port?)");
  if (code == CURLE_GOT_NOTHING) return core::with_code(core::kEmptyResponse, core::unavailable(reason));
  if (code == CURLE_URL_MALFORMAT) return core::invalid_argument("the address is not a valid URL");
  return core::unavailable(reason);
}

}  // namespace

/// One request at a time. It uses libcurl's multi interface, which returns between reads, so that callers can pull the
/// body and cancel.
class Client::Transfer {
 public:
  explicit Transfer(const ClientOptions& options) : options_(options) {}
  ~Transfer() { detach(); }

  Result<Response> start(Request request, bool streams) {
    detach();
    curl_easy_reset(easy_.get());
    request_ = std::move(request);
    state_ = {.streams = streams};
    reason_[0] = '\0';
    FLEXI_TRY(set_target());
    FLEXI_TRY(set_headers());
    set_connection();
    set_bodies();
    if (curl_multi_add_handle(multi_.get(), easy_.get()) != CURLM_OK)
      return core::internal("libcurl cannot start a request");
    attached_ = true;
    FLEXI_TRY(run_until([this] { return is_streaming(); }));
    auto response = state_.head;
    if (!is_streaming()) response.body = std::exchange(state_.received, {});
    return response;
  }

  Result<std::string_view> read() {
    FLEXI_TRY(run_until([this] { return !state_.received.empty(); }));
    state_.returned.swap(state_.received);
    state_.received.clear();
    return std::string_view(state_.returned);
  }

 private:
  using Clock = std::chrono::steady_clock;
  struct State {
    bool streams = false, has_head = false;
    Response head{};
    std::string received{}, returned{};
    std::uint64_t head_bytes = 0, upload_offset = 0;
    std::optional<core::Error> failure{}, refused_address{};
  };

  void set(CURLoption option, auto value) { curl_easy_setopt(easy_.get(), option, value); }
  template <class T>
  T info(CURLINFO what) const {
    T value{};
    curl_easy_getinfo(easy_.get(), what, &value);
    return value;
  }
  bool is_streaming() const { return state_.streams && state_.has_head && state_.head.ok(); }
  void detach() {
    if (std::exchange(attached_, false)) curl_multi_remove_handle(multi_.get(), easy_.get());
  }

  Result<void> set_target() {
    const auto& url = request_.url;
    if (!(url.starts_with("http://") || url.starts_with("https://")) || has_control_character(url) ||
        url.find_first_of(" \t") != url.npos)
      return core::invalid_argument("the address must be an http:// or https:// URL without spaces");
    const auto parts = runtime::split_url(url);
    set(CURLOPT_URL, std::string(parts.origin).c_str());
    // Apart from the URL, which libcurl would normalise.
    set(CURLOPT_REQUEST_TARGET, parts.request_target().c_str());
    set(CURLOPT_CUSTOMREQUEST, request_.method.c_str());
    return core::ok();
  }

  Result<void> set_headers() {
    headers_.reset();
    const auto add = [this](const std::string& line) {
      headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
    };
    for (const auto& [name, value] : request_.headers) {
      if (has_control_character(name) || has_control_character(value))
        return core::invalid_argument("a request header has a control character");
      add(value.empty() ? name + ";" : name + ": " + value);
    }
    // These remove libcurl's defaults.
    add("Accept:");
    add("Expect:");
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_USERAGENT, "flexiconnect");
    return core::ok();
  }

  void set_connection() {
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_QUICK_EXIT, 1L);  // or cancelling would wait for a name look-up
    set(CURLOPT_PROXY, "");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_ERRORBUFFER, reason_);
    set(CURLOPT_OPENSOCKETFUNCTION, on_socket);
    set(CURLOPT_OPENSOCKETDATA, this);
    const auto& tls = options_.tls;
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_SSL_VERIFYPEER, tls.verify ? 1L : 0L);
    set(CURLOPT_SSL_VERIFYHOST, tls.verify ? 2L : 0L);
    if (tls.ca_file.empty()) {
      trust_system_certificates(easy_.get());
    } else {
      set(CURLOPT_CAINFO, tls.ca_file.c_str());
      set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (tls.certificate_file.empty()) return;
    set(CURLOPT_SSLCERT, tls.certificate_file.c_str());
    set(CURLOPT_SSLKEY, tls.key_file.c_str());
  }

  void set_bodies() {
    set(CURLOPT_HEADERFUNCTION, on_header);
    set(CURLOPT_WRITEFUNCTION, on_body);
    set(CURLOPT_READFUNCTION, on_upload);
    set(CURLOPT_SEEKFUNCTION, on_seek);
    for (const auto option : {CURLOPT_HEADERDATA, CURLOPT_WRITEDATA, CURLOPT_READDATA, CURLOPT_SEEKDATA})
      set(option, this);
    set(CURLOPT_BUFFERSIZE, state_.streams ? kStreamBufferBytes : kBufferBytes);
    set(CURLOPT_UPLOAD_BUFFERSIZE, kBufferBytes);
    if (request_.decompress && !state_.streams) set(CURLOPT_ACCEPT_ENCODING, "gzip");
    if (request_.method == "HEAD") set(CURLOPT_NOBODY, 1L);
    auto& reader = request_.body_reader;
    if (!reader.read)
      reader = {.size = request_.body.size(),
                .read = [body = request_.body](std::uint64_t offset, std::span<char> buffer) -> Result<std::size_t> {
                  return body.copy(buffer.data(), buffer.size(), offset);
                }};
    if (reader.size == 0 && request_.method != "POST" && request_.method != "PUT" && request_.method != "PATCH") return;
    set(CURLOPT_UPLOAD, 1L);
    set(CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(reader.size));
  }

  std::uint64_t moved_bytes() const {
    return state_.head_bytes + static_cast<std::uint64_t>(info<curl_off_t>(CURLINFO_SIZE_UPLOAD_T) +
                                                          info<curl_off_t>(CURLINFO_SIZE_DOWNLOAD_T));
  }

  /// Also returns when the transfer ends.
  Result<void> run_until(const std::function<bool()>& is_ready) {
    auto last_progress = Clock::now();
    for (auto moved = moved_bytes(); attached_ && !is_ready();) {
      if (request_.cancelled && request_.cancelled()) return fail(core::cancelled("the request was cancelled"));
      int count = 0;
      if (curl_multi_perform(multi_.get(), &count) != CURLM_OK)
        return fail(core::internal("libcurl cannot continue a request"));
      if (const auto* done = curl_multi_info_read(multi_.get(), &count)) return finish(done->data.result);
      if (const auto total = moved_bytes(); std::exchange(moved, total) != total) last_progress = Clock::now();
      else if (Clock::now() - last_progress > options_.idle_timeout)
        return fail(core::deadline_exceeded("the server did not respond for " +
                                            runtime::to_text(options_.idle_timeout)));
      if (!is_ready()) curl_multi_poll(multi_.get(), nullptr, 0, kPollMilliseconds, nullptr);
    }
    if (state_.failure) return *state_.failure;
    return core::ok();
  }

  Result<void> finish(CURLcode code) {
    if (state_.failure) return fail(*state_.failure);
    if (code == CURLE_COULDNT_CONNECT && state_.refused_address) return fail(*state_.refused_address);
    if (code != CURLE_OK) return fail(transfer_error(code, reason_));
    if (!state_.has_head) return fail(core::unavailable("the connection was closed within the response's headers"));
    detach();
    return core::ok();
  }

  core::Error fail(core::Error error) {
    if (info<long>(CURLINFO_REQUEST_SIZE) > 0) error.sent = core::Sent::maybe;
    detach();
    state_.failure = error;
    return error;
  }

  void add_header(std::string_view line) {
    auto& head = state_.head;
    if (state_.has_head) return;  // a trailer
    if (line.starts_with("HTTP/")) {
      head = {.status = static_cast<int>(info<long>(CURLINFO_RESPONSE_CODE))};
    } else if (runtime::trimmed(line).empty()) {
      state_.has_head = head.status >= 200;
    } else if ((line.starts_with(' ') || line.starts_with('\t')) && !head.headers.empty()) {
      head.headers.back().second.append(" ").append(runtime::trimmed(line));
    } else if (const auto colon = line.find(':'); colon != line.npos) {
      const auto name = runtime::in_lower_case(line.substr(0, colon));
      const auto value = runtime::trimmed(line.substr(colon + 1));
      const auto known = std::ranges::find(head.headers, name, &Headers::value_type::first);
      if (known == head.headers.end()) head.headers.emplace_back(name, value);
      else known->second.append(", ").append(value);
    }
  }

  static std::size_t on_header(char* data, std::size_t, std::size_t size, void* user) {
    auto& self = *static_cast<Transfer*>(user);
    self.state_.head_bytes += size;
    if (self.state_.head_bytes > kMaxHeadBytes) {
      self.state_.failure =
          core::invalid_argument("the response's headers are larger than " + std::to_string(kMaxHeadBytes) + " bytes");
      return 0;
    }
    self.add_header({data, size});
    return size;
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* user) {
    auto& self = *static_cast<Transfer*>(user);
    if (!self.is_streaming() && self.state_.received.size() + size > self.request_.max_response_bytes) {
      self.state_.failure = core::invalid_argument("the response is larger than " +
                                                   std::to_string(self.request_.max_response_bytes) + " bytes");
      self.state_.failure->code = core::kResponseTooLarge;
      return 0;
    }
    self.state_.received.append(data, size);
    return size;
  }

  static std::size_t on_upload(char* data, std::size_t, std::size_t size, void* user) {
    auto& self = *static_cast<Transfer*>(user);
    const auto& reader = self.request_.body_reader;
    const auto left = reader.size - self.state_.upload_offset;
    if (left == 0) return 0;
    const auto count = reader.read(self.state_.upload_offset, {data, std::min<std::size_t>(size, left)});
    if (!count || count.value() == 0) {
      self.state_.failure = count ? core::internal("the request body is shorter than its stated size") : count.error();
      return CURL_READFUNC_ABORT;
    }
    self.state_.upload_offset += count.value();
    return count.value();
  }

  static int on_seek(void* user, curl_off_t offset, int) {
    static_cast<Transfer*>(user)->state_.upload_offset = static_cast<std::uint64_t>(offset);
    return CURL_SEEKFUNC_OK;
  }

  static curl_socket_t on_socket(void* user, curlsocktype, curl_sockaddr* address) {
    auto& self = *static_cast<Transfer*>(user);
    if (self.options_.check_address) {
      char ip[NI_MAXHOST];
      if (::getnameinfo(&address->addr, address->addrlen, ip, sizeof ip, nullptr, 0, NI_NUMERICHOST) != 0)
        return CURL_SOCKET_BAD;
      if (const auto allowed = self.options_.check_address(ip); !allowed) {
        self.state_.refused_address = allowed.error();
        return CURL_SOCKET_BAD;
      }
    }
    return ::socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  }

  const ClientOptions& options_;
  Request request_;
  State state_;
  char reason_[CURL_ERROR_SIZE] = "";
  bool attached_ = false;
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{nullptr, curl_slist_free_all};
  const std::unique_ptr<CURLM, CURLMcode (*)(CURLM*)> multi_{curl_multi_init(), curl_multi_cleanup};
  const std::unique_ptr<CURL, void (*)(CURL*)> easy_{curl_easy_init(), curl_easy_cleanup};
};

Client::Client(ClientOptions options) : options_(std::move(options)) {}
Client::~Client() = default;

Client::Transfer& Client::transfer() {
  [[maybe_unused]] static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  if (!transfer_) transfer_ = std::make_unique<Transfer>(options_);
  return *transfer_;
}

Result<Response> Client::send(Request request) { return transfer().start(std::move(request), false); }
Result<Response> Client::open(Request request) { return transfer().start(std::move(request), true); }
Result<std::string_view> Client::read() { return transfer().read(); }

}  // namespace flexi::drivers::http
