// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "runtime/config/options.hpp"
#include "runtime/telemetry/log_sink.hpp"

struct ssl_ctx_st;
struct x509_st;

namespace flexi::runtime::net {

/// PEM files of one end.
struct TlsFiles {
  std::string certificate_file{};  ///< chain shown to the peer; a server must have one
  std::string key_file{};
  /// Who must have signed the peer's; empty: a client believes whom the system does, a server asks for none.
  std::string ca_file{};
  bool verify = true;  ///< of a client: look at the server's certificate at all
};

/// Certificates and rules of one end: TLS 1.2 or later. The files are read again when they change; what can't be used
/// then leaves the old ones in place. A client that is given a server's Tls calls that very server: it believes its
/// certificate and no other, whatever name stands in it, and shows the same, which that server always takes.
/// Lifetime/threads: any thread; outlived by no Stream, as these share it
class Tls {
 public:
  enum class End { server, client };
  /// A protocol that both ends must agree on (ALPN).
  struct Protocol {
    std::string name{};  ///< empty: none is asked for
    bool required = false;
  };

  /// What is wrong with the files: `certificate_file`, `key_file` or `ca_file`, and what to do.
  static runtime::Problems check(End end, const TlsFiles& files);
  /// @return invalid_argument with the first of these
  static core::Result<std::shared_ptr<const Tls>> make(End end, TlsFiles files, Protocol protocol,
                                                       runtime::LogSink& log);

  End end() const { return end_; }

 private:
  friend class TlsSession;
  using Context = std::shared_ptr<ssl_ctx_st>;

  Tls(End end, TlsFiles files, Protocol protocol, runtime::LogSink* log);
  static int verify_peer(void* chain, void* self);
  Context load(runtime::Problems& problems) const;
  /// As the files are now.
  Context context() const;
  bool is_own(const x509_st* certificate) const;
  std::string stamp() const;

  const End end_;
  const TlsFiles files_;
  const Protocol protocol_;
  const std::string alpn_;  ///< the protocol as it stands on the wire
  runtime::LogSink* const log_;
  mutable std::mutex mutex_;
  mutable Context current_, previous_;
  mutable std::string stamp_;
  mutable std::chrono::steady_clock::time_point look_again_{};
};

/// The public key of a PEM certificate as curl takes it, "sha256//…"; empty: there is none.
std::string public_key_of(const std::string& certificate_file);

/// Whom a client wants to meet, where its endpoint alone does not say.
struct Trust {
  std::shared_ptr<const Tls> tls{};  ///< for endpoints over TLS; a server's: of the very process that is called
  std::string name{};  ///< in the certificate, and in what the peer is told of its own name; empty: the endpoint's host
};

}  // namespace flexi::runtime::net
