// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/tls.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "runtime/net/system_trust.hpp"
#include "runtime/text/base64.hpp"

namespace flexi::runtime::net {

namespace {

// TLS 1.2: forward secrecy and authenticated encryption only, as HTTP/2 asks. Source: RFC 9113 section 9.2.2
constexpr const char* kCiphers = "ECDHE+AESGCM:ECDHE+CHACHA20";
constexpr std::chrono::seconds kLookAgain{1};
constexpr unsigned char kSessionContext[] = "flexiconnect";

std::string openssl_reason() {
  const auto code = ERR_peek_last_error();
  const auto* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  ERR_clear_error();
  return reason ? reason : "unknown format";
}

bool readable(runtime::Problems& problems, const char* path, const std::string& file) {
  errno = 0;
  if (std::ifstream in(file); in && in.peek() != std::ifstream::traits_type::eof()) return true;
  problems.push_back({path, "can't read " + file +
                                (errno == 0 ? ": it is empty" : ": " + std::string(std::strerror(errno)))});
  return false;
}

std::string day(const ASN1_TIME* time) {
  tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d %H:%M UTC", &parts)};
}

void use_certificate(runtime::Problems& problems, SSL_CTX* context, const TlsFiles& files) {
  const auto& file = files.certificate_file;
  if (!readable(problems, "certificate_file", file)) return;
  if (SSL_CTX_use_certificate_chain_file(context, file.c_str()) != 1)
    return problems.push_back({"certificate_file", file + " contains no PEM certificate: " + openssl_reason()});
  const auto* certificate = SSL_CTX_get0_certificate(context);
  if (X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0)
    return problems.push_back({"certificate_file", file + " expired on " + day(X509_get0_notAfter(certificate)) +
                                                       ": renew the certificate"});
  if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0)
    problems.push_back({"certificate_file", file + " is not valid before " + day(X509_get0_notBefore(certificate)) +
                                                ": is the clock right?"});
}

void use_key(runtime::Problems& problems, SSL_CTX* context, const TlsFiles& files) {
  const auto& file = files.key_file;
  if (!readable(problems, "key_file", file)) return;
  if (SSL_CTX_use_PrivateKey_file(context, file.c_str(), SSL_FILETYPE_PEM) == 1) return;
  const bool other = ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_VALUES_MISMATCH ||
                     ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_TYPE_MISMATCH;
  const auto why = openssl_reason();
  problems.push_back({"key_file", other ? file + " is not the key of " + files.certificate_file
                                        : file + " contains no unencrypted PEM key: " + why});
}

/// Who is asked for a certificate is told whose would do.
void use_authorities(runtime::Problems& problems, SSL_CTX* context, Tls::End end, const std::string& file) {
  if (!readable(problems, "ca_file", file)) return;
  if (SSL_CTX_load_verify_locations(context, file.c_str(), nullptr) != 1)
    return problems.push_back({"ca_file", file + " contains no PEM certificate: " + openssl_reason()});
  if (end == Tls::End::server) SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(file.c_str()));
}

int take_protocol(SSL*, const unsigned char** out, unsigned char* size, const unsigned char* offered,
                  unsigned offered_size, void* ours) {
  const auto& alpn = *static_cast<const std::string*>(ours);
  unsigned char* chosen = nullptr;
  if (SSL_select_next_proto(&chosen, size, reinterpret_cast<const unsigned char*>(alpn.data()),
                            static_cast<unsigned>(alpn.size()), offered, offered_size) != OPENSSL_NPN_NEGOTIATED)
    return SSL_TLSEXT_ERR_ALERT_FATAL;
  *out = chosen;
  return SSL_TLSEXT_ERR_OK;
}

int no_password(char*, int, int, void*) { return 0; }  // OpenSSL would ask the terminal

/// @param protocol "h2", or several with commas between
std::string on_the_wire(const std::string& protocol) {
  const auto first = protocol.substr(0, protocol.find(','));
  return protocol.empty() ? ""
                          : static_cast<char>(first.size()) + first +
                                on_the_wire(protocol.substr(std::min(first.size() + 1, protocol.size())));
}

}  // namespace

Tls::Tls(End end, TlsFiles files, Protocol protocol, runtime::LogSink* log)
    : end_(end), files_(std::move(files)), protocol_(std::move(protocol)), alpn_(on_the_wire(protocol_.name)),
      log_(log) {}

runtime::Problems Tls::check(End end, const TlsFiles& files) {
  runtime::Problems problems;
  (void)Tls(end, files, {}, nullptr).load(problems);
  return problems;
}

core::Result<std::shared_ptr<const Tls>> Tls::make(End end, TlsFiles files, Protocol protocol, runtime::LogSink& log) {
  std::shared_ptr<Tls> tls(new Tls(end, std::move(files), std::move(protocol), &log));
  runtime::Problems problems;
  tls->stamp_ = tls->stamp();
  tls->current_ = tls->load(problems);
  if (!problems.empty()) return core::invalid_argument("TLS: " + problems.front().message);
  return std::shared_ptr<const Tls>(std::move(tls));
}

Tls::Context Tls::load(runtime::Problems& problems) const {
  ERR_clear_error();
  Context context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  auto* raw = context.get();
  SSL_CTX_set_min_proto_version(raw, TLS1_2_VERSION);
  SSL_CTX_set_options(raw, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
  // A connection that waits holds no buffers of its own.
  SSL_CTX_set_mode(raw, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_default_passwd_cb(raw, no_password);
  SSL_CTX_set_session_id_context(raw, kSessionContext, sizeof kSessionContext);
  if (end_ == End::server || protocol_.required) SSL_CTX_set_cipher_list(raw, kCiphers);
  if (end_ == End::server)
    SSL_CTX_set_cert_verify_callback(
        raw, [](X509_STORE_CTX* chain, void* self) { return verify_peer(chain, self); }, const_cast<Tls*>(this));
  // A sender that only writes, as in syslog, never reads TLS 1.3's tickets. Its close() then resets the connection and
  // discards its unsent data. The clients that resume sessions speak HTTP, which has ALPN.
  if (alpn_.empty()) SSL_CTX_set_num_tickets(raw, 0);
  if (!alpn_.empty()) {
    SSL_CTX_set_alpn_protos(raw, reinterpret_cast<const unsigned char*>(alpn_.data()),
                            static_cast<unsigned>(alpn_.size()));
    SSL_CTX_set_alpn_select_cb(raw, take_protocol, const_cast<std::string*>(&alpn_));
  }
  if (end_ == End::server || !files_.certificate_file.empty()) {
    use_certificate(problems, raw, files_);
    if (problems.empty()) use_key(problems, raw, files_);
  }
  if (!files_.ca_file.empty()) use_authorities(problems, raw, end_, files_.ca_file);
  else if (end_ == End::client) SSL_CTX_set1_cert_store(raw, system_trust_store().get());
  ERR_clear_error();
  return context;
}

/// A server's rule for who calls it, and that of a client which calls this very server.
int Tls::verify_peer(void* chain, void* self) {
  auto* store = static_cast<X509_STORE_CTX*>(chain);
  if (static_cast<const Tls*>(self)->is_own(X509_STORE_CTX_get0_cert(store))) {
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
  }
  const auto* ssl = static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  if (SSL_is_server(ssl)) return X509_verify_cert(store);
  X509_STORE_CTX_set_error(store, X509_V_ERR_APPLICATION_VERIFICATION);
  return 0;
}

bool Tls::is_own(const x509_st* certificate) const {
  std::lock_guard lock(mutex_);
  // Whoever has just begun may have the one before.
  for (auto& context : {current_, previous_})
    if (context && X509_cmp(SSL_CTX_get0_certificate(context.get()), certificate) == 0) return true;
  return false;
}

std::string public_key_of(const std::string& certificate_file) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file(BIO_new_file(certificate_file.c_str(), "r"), BIO_free);
  const std::unique_ptr<X509, decltype(&X509_free)>
      certificate(file ? PEM_read_bio_X509(file.get(), nullptr, no_password, nullptr) : nullptr, X509_free);
  ERR_clear_error();
  unsigned char* der = nullptr;
  const int size = certificate ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate.get()), &der) : 0;
  if (size <= 0) return "";
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(der, static_cast<std::size_t>(size), digest);
  OPENSSL_free(der);
  return "sha256//" + base64_encode({reinterpret_cast<const char*>(digest), sizeof digest});
}

std::string Tls::stamp() const {
  std::string all;
  for (auto* file : {&files_.certificate_file, &files_.key_file, &files_.ca_file}) {
    struct stat now{};
    if (file->empty() || ::stat(file->c_str(), &now) != 0) continue;
    for (auto part : {static_cast<std::int64_t>(now.st_ino), static_cast<std::int64_t>(now.st_size),
                      static_cast<std::int64_t>(now.st_mtim.tv_sec), static_cast<std::int64_t>(now.st_mtim.tv_nsec)})
      all += std::to_string(part) + " ";
  }
  return all;
}

Tls::Context Tls::context() const {
  std::lock_guard lock(mutex_);
  const auto now = std::chrono::steady_clock::now();
  if (now < look_again_) return current_;
  look_again_ = now + kLookAgain;
  auto fresh = stamp();
  if (fresh == stamp_) return current_;
  stamp_ = std::move(fresh);
  runtime::Problems problems;
  auto loaded = load(problems);
  if (!problems.empty()) {
    log_->warning("the new TLS files can't be used; the previous ones remain in use",
                  {{"error", problems.front().message}});
    return current_;
  }
  log_->info("TLS files reloaded", {{"certificate", files_.certificate_file}, {"ca", files_.ca_file}});
  previous_ = std::exchange(current_, std::move(loaded));
  return current_;
}

}  // namespace flexi::runtime::net
