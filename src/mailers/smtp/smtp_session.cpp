// SPDX-License-Identifier: Apache-2.0
#include "mailers/smtp/smtp_session.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>

#include "mailers/smtp/smtp_dialogue.hpp"
#include "mailers/smtp/smtp_failure.hpp"
#include "mailers/smtp/smtp_helo.hpp"

namespace flexi::mailers::smtp {

namespace {

using std::chrono::milliseconds;

constexpr long kLongestAnswer = 3600;  ///< seconds; above every limit of Dialogue's: else libcurl gives up after two minutes

struct ListDeleter {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using Recipients = std::unique_ptr<curl_slist, ListDeleter>;

/// @return null where there is no memory left
Recipients recipients_of(const core::RenderedMail& mail) {
  Recipients recipients;
  for (const auto& to : mail.to) {
    auto* longer = curl_slist_append(recipients.get(), ("<" + to + ">").c_str());
    if (!longer) return nullptr;
    (void)recipients.release();
    recipients.reset(longer);
  }
  return recipients;
}

/// Once in a process, and only where there is SMTP: it costs memory.
void initialise_curl() {
  static const bool done = curl_global_init(CURL_GLOBAL_ALL) == CURLE_OK;
  if (!done) std::abort();
}

/// A server that is slow is waited for; one that is gone is found out by the network within a minute.
int watch_peer(void*, curl_socket_t socket, curlsocktype) {
  const int on = 1, idle = 20, interval = 10;
  const unsigned patience_ms = 60'000;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
  ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &patience_ms, sizeof patience_ms);
  return CURL_SOCKOPT_OK;
}

/// What is in the URL behind the host is the name for EHLO; brackets and colons of an address don't belong there as they are.
std::string in_url(const std::string& name) {
  std::string text;
  for (char c : name) {
    if (c == '[') text += "%5B";
    else if (c == ']') text += "%5D";
    else if (c == ':') text += "%3A";
    else text += c;
  }
  return text;
}

}  // namespace

struct SmtpSession::Impl {
  const SmtpOptions& options;
  const std::atomic<bool>& stopping;
  CURL* handle = nullptr;
  Dialogue* dialogue = nullptr;  ///< null between the mails: nobody listens to what libcurl says then
  std::string url;
  char words[CURL_ERROR_SIZE] = {};
  bool kept = false;         ///< the last transfer left a connection
  bool takes_utf8 = false;   ///< its server

  Impl(const SmtpOptions& o, const std::atomic<bool>& s) : options(o), stopping(s) {
    initialise_curl();
    open();
  }
  ~Impl() { close(); }

  void open() {
    handle = curl_easy_init();
    if (!handle) std::abort();
  }
  void close() {
    // curl says QUIT and waits up to two minutes for the answer. With the reading side shut it sees the end at once.
    curl_socket_t socket = CURL_SOCKET_BAD;
    if (curl_easy_getinfo(handle, CURLINFO_ACTIVESOCKET, &socket) == CURLE_OK && socket != CURL_SOCKET_BAD) ::shutdown(socket, SHUT_RD);
    curl_easy_cleanup(handle);
    kept = takes_utf8 = false;
  }

  // libcurl's callbacks.
  static std::size_t hear(char* data, std::size_t size, std::size_t count, void* self) {
    auto* dialogue = static_cast<Impl*>(self)->dialogue;
    return !dialogue || dialogue->heard({data, size * count}) ? size * count : 0;
  }
  static int say(CURL*, curl_infotype type, char* data, std::size_t size, void* self) {
    auto* dialogue = static_cast<Impl*>(self)->dialogue;
    if (dialogue && type == CURLINFO_HEADER_OUT) dialogue->said({data, size});
    return 0;
  }
  static std::size_t read(char* buffer, std::size_t size, std::size_t count, void* self) {
    auto* dialogue = static_cast<Impl*>(self)->dialogue;
    return dialogue ? dialogue->read(buffer, size * count) : 0;
  }
  /// At least once a second. @return not 0: enough
  static int watch(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    auto& impl = *static_cast<Impl*>(self);
    return impl.stopping || !impl.dialogue || impl.dialogue->overdue() || impl.connects_too_long();
  }

  /// The greeting has a time of its own, as servers let strangers wait; but not where both sides wait for the other to begin.
  bool connects_too_long() const {
    if (dialogue->stage() != Dialogue::Stage::opening || dialogue->welcomed() || dialogue->silence() <= options.connect_timeout) return false;
    const bool implicit_tls = options.effective_encryption() == "ssl";
    curl_off_t connected = 0;
    curl_easy_getinfo(handle, implicit_tls ? CURLINFO_APPCONNECT_TIME_T : CURLINFO_CONNECT_TIME_T, &connected);
    return connected == 0 || (!implicit_tls && options.port == 465);
  }

  /// @param time for the whole; 0: as long as it takes
  void prepare(milliseconds time) {
    if (url.empty()) {
      const bool ipv6 = options.host.find(':') != std::string::npos;
      url = std::string(options.effective_encryption() == "ssl" ? "smtps://" : "smtp://") + (ipv6 ? "[" + options.host + "]" : options.host) + ":" +
            std::to_string(options.port) + "/" + in_url(helo_name(options));
    }
    words[0] = '\0';
    curl_easy_reset(handle);  // keeps the connection
    curl_easy_setopt(handle, CURLOPT_URL, url.c_str());
    curl_easy_setopt(handle, CURLOPT_PROTOCOLS_STR, "smtp,smtps");
    curl_easy_setopt(handle, CURLOPT_PROXY, "");  // the environment's proxies are not for mail
    curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(handle, CURLOPT_MAXCONNECTS, 1L);
    curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, words);
    curl_easy_setopt(handle, CURLOPT_TIMEOUT_MS, static_cast<long>(time.count()));
    curl_easy_setopt(handle, CURLOPT_SERVER_RESPONSE_TIMEOUT, kLongestAnswer);
    curl_easy_setopt(handle, CURLOPT_SOCKOPTFUNCTION, &watch_peer);
    curl_easy_setopt(handle, CURLOPT_USE_SSL, options.effective_encryption() == "tls" ? CURLUSESSL_ALL : CURLUSESSL_NONE);
    if (options.ca_file.empty()) trust_system_certificates(handle);
    else curl_easy_setopt(handle, CURLOPT_CAINFO, options.ca_file.c_str());
    if (!options.username.empty()) {
      curl_easy_setopt(handle, CURLOPT_USERNAME, options.username.c_str());
      curl_easy_setopt(handle, CURLOPT_PASSWORD, options.password.c_str());
    }
    listen();
  }

  void listen() {
    curl_easy_setopt(handle, CURLOPT_HEADERFUNCTION, &Impl::hear);
    curl_easy_setopt(handle, CURLOPT_HEADERDATA, this);
    curl_easy_setopt(handle, CURLOPT_VERBOSE, 1L);  // to DEBUGFUNCTION, which alone tells the commands
    curl_easy_setopt(handle, CURLOPT_DEBUGFUNCTION, &Impl::say);
    curl_easy_setopt(handle, CURLOPT_DEBUGDATA, this);
    curl_easy_setopt(handle, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(handle, CURLOPT_XFERINFOFUNCTION, &Impl::watch);
    curl_easy_setopt(handle, CURLOPT_XFERINFODATA, this);
  }

  void enclose(const core::RenderedMail& mail, const curl_slist* recipients) {
    curl_easy_setopt(handle, CURLOPT_MAIL_FROM, ("<" + mail.from + ">").c_str());
    curl_easy_setopt(handle, CURLOPT_MAIL_RCPT, recipients);
    curl_easy_setopt(handle, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
    curl_easy_setopt(handle, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(handle, CURLOPT_READFUNCTION, &Impl::read);
    curl_easy_setopt(handle, CURLOPT_READDATA, this);
    curl_easy_setopt(handle, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(mail.mime.size()));
  }

  CURLcode perform(Dialogue& with) {
    dialogue = &with;
    const CURLcode code = curl_easy_perform(handle);
    dialogue = nullptr;
    curl_easy_setopt(handle, CURLOPT_MAIL_RCPT, nullptr);  // it lives no longer than the mail
    if (with.takes_utf8()) takes_utf8 = *with.takes_utf8();
    kept = true;
    // curl 7.88 keeps a connection whose last answer did not come in time: the next mail would take it for its own.
    if (code != CURLE_OK && (!with.refused() || with.closing())) {
      close();
      open();
    }
    return code;
  }

  /// The server has closed the connection, which it may at any time, and has taken nothing. Source: RFC 5321 sections 3.8 and 4.2.1 (421)
  static bool is_closed(CURLcode code, const Dialogue& dialogue) {
    if (dialogue.closing()) return true;
    const bool waited = code == CURLE_OPERATION_TIMEDOUT || code == CURLE_ABORTED_BY_CALLBACK;
    return !waited && !dialogue.refused() && !dialogue.undecided();
  }
};

SmtpSession::SmtpSession(const SmtpOptions& options, const std::atomic<bool>& stopping) : impl_(std::make_unique<Impl>(options, stopping)) {}

SmtpSession::~SmtpSession() = default;

core::Result<core::Delivered> SmtpSession::send(const core::RenderedMail& mail) {
  auto& impl = *impl_;
  const auto recipients = recipients_of(mail);
  if (!recipients) return core::overloaded("out of memory");
  const auto begin = Dialogue::Clock::now();
  for (;;) {
    const auto spent = std::chrono::duration_cast<milliseconds>(Dialogue::Clock::now() - begin);
    const bool unlimited = impl.options.timeout.count() == 0, on_kept = impl.kept;
    Dialogue dialogue(&mail, impl.options.effective_encryption() == "tls" ? 2 : 1);
    impl.prepare(unlimited ? milliseconds(0) : std::max(impl.options.timeout - spent, milliseconds(1)));
    // The server's greeting is asked again: it may have learnt it.
    if (dialogue.needs_utf8() && !impl.takes_utf8) curl_easy_setopt(impl.handle, CURLOPT_FRESH_CONNECT, 1L);
    impl.enclose(mail, recipients.get());
    const auto code = impl.perform(dialogue);
    if (code == CURLE_OK) return core::Delivered(core::Delivered::sent, dialogue.words(), dialogue.refusals());
    const bool once_more = on_kept && !dialogue.welcomed() && Impl::is_closed(code, dialogue);
    if (!once_more) return failure(code, dialogue, impl.words, impl.options);
  }
}

core::Result<void> SmtpSession::check(milliseconds time) {
  Dialogue dialogue(nullptr, impl_->options.effective_encryption() == "tls" ? 2 : 1);
  impl_->prepare(time);
  // Source: https://curl.se/libcurl/c/CURLOPT_CUSTOMREQUEST.html (SMTP: without a mail, the command instead of HELP)
  curl_easy_setopt(impl_->handle, CURLOPT_CUSTOMREQUEST, "NOOP");
  curl_easy_setopt(impl_->handle, CURLOPT_NOBODY, 1L);
  const auto code = impl_->perform(dialogue);
  if (code == CURLE_OK) return core::ok();
  auto error = failure(code, dialogue, impl_->words, impl_->options);
  // Until somebody changes a setting; and who asks too often is locked out. Source: RFC 4954 section 6 (530, 534, 535, 538)
  if (dialogue.code() / 10 == 53) error.retry_after = std::chrono::minutes(2);
  return error;
}

}  // namespace flexi::mailers::smtp
