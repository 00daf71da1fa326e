// SPDX-License-Identifier: Apache-2.0
#include "runtime/net/tls_session.hpp"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <boost/asio/error.hpp>
#include <boost/asio/ip/address.hpp>

namespace flexi::runtime::net {

using boost::system::error_code;

namespace {

constexpr std::size_t kLeastRead = 4 * 1024, kMostRead = 64 * 1024;  // grows with a busy peer
constexpr std::size_t kEncryptedAhead = 64 * 1024;
constexpr unsigned char kHandshake = 0x16, kAlert = 0x15;  // Source: RFC 8446 section 5.1, ContentType

/// What the peer's TLS, or ours, found wrong: "tlsv13 alert certificate required".
class TlsCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "TLS"; }
  std::string message(int code) const override {
    const auto* reason = ERR_reason_error_string(static_cast<unsigned long>(code));
    return reason ? reason : "TLS error " + std::to_string(code);
  }
};

error_code last_error() {
  static const TlsCategory category;
  const auto code = ERR_peek_last_error();
  return code == 0 ? boost::asio::error::connection_reset : error_code(static_cast<int>(code), category);
}

/// What to do about a server's certificate that was refused.
std::string advice(long verified, const std::string& name) {
  switch (verified) {
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return ": put its issuer in tls.ca_file or, if the connector has that option, in ?ca_file=";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH: return ": the certificate is not for " + name;
    case X509_V_ERR_CERT_HAS_EXPIRED: return ": it must be renewed there";
    case X509_V_ERR_APPLICATION_VERIFICATION: return ": it is not this process's own certificate";
    default: return "";
  }
}

}  // namespace

TlsSession::TlsSession(std::shared_ptr<const Tls> tls, Tls::End end, const std::string& name)
    : tls_(std::move(tls)), ssl_(SSL_new(tls_->context().get())), from_socket_(BIO_new(BIO_s_mem())),
      to_socket_(BIO_new(BIO_s_mem())), in_(kLeastRead), name_(name) {
  auto* ssl = ssl_.get();
  SSL_set_bio(ssl, from_socket_, to_socket_);
  if (end == Tls::End::server) {
    SSL_set_accept_state(ssl);
    if (!tls_->files_.ca_file.empty()) SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    return;
  }
  SSL_set_connect_state(ssl);
  SSL_set_verify(ssl, tls_->files_.verify ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  error_code not_an_address;
  boost::asio::ip::make_address(name, not_an_address);
  if (not_an_address) SSL_set_tlsext_host_name(ssl, name.c_str());
  if (tls_->end() == Tls::End::server || !tls_->files_.verify) return;  // there the certificate itself is known
  if (not_an_address) SSL_set1_host(ssl, name.c_str());
  else X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name.c_str());
}

TlsSession::Step TlsSession::shake_hands() {
  if (peer_is_plain_) return Step::failed;
  ERR_clear_error();
  const int done = SSL_do_handshake(ssl_.get());
  if (done != 1) return SSL_get_error(ssl_.get(), done) == SSL_ERROR_WANT_READ ? Step::more : Step::failed;
  const unsigned char* chosen = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl_.get(), &chosen, &size);
  return size == 0 && tls_->protocol_.required ? Step::failed : Step::done;
}

std::string TlsSession::why() const {
  const bool serves = SSL_is_server(ssl_.get());
  if (peer_is_plain_)
    return serves ? "the client speaks plain text, but this port requires TLS"
                  : "the server speaks plain text on this port, not TLS";
  if (SSL_is_init_finished(ssl_.get())) return "the peer does not speak " + tls_->protocol_.name + " (ALPN)";
  const auto code = ERR_peek_last_error();
  const auto verified = SSL_get_verify_result(ssl_.get());
  if (verified != X509_V_OK) return X509_verify_cert_error_string(verified) + (serves ? "" : advice(verified, name_));
  const auto* reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  return reason ? reason : "the connection was closed";
}

void TlsSession::received(std::size_t size) {
  if (size == 0) return;
  const auto first = static_cast<unsigned char>(in_.front());
  if (!std::exchange(heard_, true)) peer_is_plain_ = first != kHandshake && first != kAlert;
  BIO_write(from_socket_, in_.data(), static_cast<int>(size));
  if (size == in_.size() && size < kMostRead) in_.resize(size * 4);
}

std::size_t TlsSession::read(boost::asio::mutable_buffer buffer, error_code& ec) {
  ERR_clear_error();
  const int size = SSL_read(ssl_.get(), buffer.data(), static_cast<int>(std::min<std::size_t>(buffer.size(), INT_MAX)));
  if (size > 0) return static_cast<std::size_t>(size);
  switch (SSL_get_error(ssl_.get(), size)) {
    case SSL_ERROR_WANT_READ: break;
    case SSL_ERROR_ZERO_RETURN: ec = boost::asio::error::eof; break;
    default: ec = last_error(); break;
  }
  return 0;
}

TlsSession::Held TlsSession::held() {
  char byte;
  ERR_clear_error();
  const int size = SSL_peek(ssl_.get(), &byte, 1);
  if (size > 0) return Held::data;
  return SSL_get_error(ssl_.get(), size) == SSL_ERROR_WANT_READ ? Held::nothing : Held::end;
}

void TlsSession::encrypt(boost::asio::const_buffer bytes) {
  // Into memory, which takes all: nothing is ever half-written here.
  while (encrypted_ < std::min(bytes.size(), kEncryptedAhead)) {
    ERR_clear_error();
    const auto rest = bytes + encrypted_;
    const int size = SSL_write(ssl_.get(), rest.data(),
                               static_cast<int>(std::min<std::size_t>(rest.size(), kEncryptedAhead - encrypted_)));
    if (size <= 0) return;
    encrypted_ += static_cast<std::size_t>(size);
  }
}

std::string& TlsSession::output() {
  if (const auto pending = BIO_ctrl_pending(to_socket_); pending != 0) {
    const auto before = out_.size();
    out_.resize(before + pending);
    BIO_read(to_socket_, out_.data() + before, static_cast<int>(pending));
  }
  return out_;
}

void TlsSession::say_goodbye() {
  ERR_clear_error();
  if (SSL_is_init_finished(ssl_.get())) SSL_shutdown(ssl_.get());
}

}  // namespace flexi::runtime::net
