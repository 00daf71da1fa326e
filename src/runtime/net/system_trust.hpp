// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

struct x509_store_st;

namespace flexi::runtime::net {

/// The system's certificate authorities, shared by all TLS clients and threads; do not modify them.
/// Parsing them takes tens of milliseconds, too long to block an event loop at every reconnect, so they are cached
/// until the bundle file changes, and for at most a minute.
std::shared_ptr<x509_store_st> system_trust_store();

}  // namespace flexi::runtime::net
