// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <nats/nats.h>

#include <boost/preprocessor/stringize.hpp>
#include <memory>

#include "runtime/late_library.hpp"

/// The library's soname, and Debian's package, change with each minor version.
#define FLEXI_LIBNATS_VERSION BOOST_PP_STRINGIZE(NATS_VERSION_MAJOR) "." BOOST_PP_STRINGIZE(NATS_VERSION_MINOR)

namespace flexi::drivers::nats {

FLEXI_OPTIONAL_LIBRARY(libnats, "libnats.so." FLEXI_LIBNATS_VERSION, "calls over NATS");
FLEXI_LATE(libnats, natsConnection_Connect);
FLEXI_LATE(libnats, natsConnection_Destroy);
FLEXI_LATE(libnats, natsConnection_FlushTimeout);
FLEXI_LATE(libnats, natsConnection_GetLastError);
FLEXI_LATE(libnats, natsConnection_GetMaxPayload);
FLEXI_LATE(libnats, natsConnection_IsClosed);
FLEXI_LATE(libnats, natsConnection_PublishMsg);
FLEXI_LATE(libnats, natsConnection_QueueSubscribe);
FLEXI_LATE(libnats, natsConnection_Subscribe);
FLEXI_LATE(libnats, natsMsgHeader_Add);
FLEXI_LATE(libnats, natsMsgHeader_Get);
FLEXI_LATE(libnats, natsMsg_Create);
FLEXI_LATE(libnats, natsMsg_Destroy);
FLEXI_LATE(libnats, natsMsg_GetData);
FLEXI_LATE(libnats, natsMsg_GetDataLength);
FLEXI_LATE(libnats, natsMsg_GetReply);
FLEXI_LATE(libnats, natsMsg_GetSubject);
FLEXI_LATE(libnats, natsMsg_IsNoResponders);
FLEXI_LATE(libnats, natsOptions_Create);
FLEXI_LATE(libnats, natsOptions_Destroy);
FLEXI_LATE(libnats, natsOptions_LoadCATrustedCertificates);
FLEXI_LATE(libnats, natsOptions_LoadCertificatesChain);
FLEXI_LATE(libnats, natsOptions_SetAllowReconnect);
FLEXI_LATE(libnats, natsOptions_SetName);
FLEXI_LATE(libnats, natsOptions_SetPingInterval);
FLEXI_LATE(libnats, natsOptions_SetSecure);
FLEXI_LATE(libnats, natsOptions_SetServers);
FLEXI_LATE(libnats, natsOptions_SetTimeout);
FLEXI_LATE(libnats, natsOptions_SetToken);
FLEXI_LATE(libnats, natsOptions_SetUserCredentialsFromFiles);
FLEXI_LATE(libnats, natsOptions_SetUserInfo);
FLEXI_LATE(libnats, natsOptions_SetWriteDeadline);
FLEXI_LATE(libnats, natsOptions_SkipServerVerification);
FLEXI_LATE(libnats, natsStatus_GetText);
FLEXI_LATE(libnats, natsSubscription_Destroy);
FLEXI_LATE(libnats, natsSubscription_Drain);
FLEXI_LATE(libnats, natsSubscription_SetOnCompleteCB);
FLEXI_LATE(libnats, nats_GetLastError);

template <auto& destroy>
struct Destroy {
  void operator()(auto* object) const { destroy(object); }
};
using Client = std::unique_ptr<natsConnection, Destroy<natsConnection_Destroy>>;
using Message = std::unique_ptr<natsMsg, Destroy<natsMsg_Destroy>>;
using Subscription = std::unique_ptr<natsSubscription, Destroy<natsSubscription_Destroy>>;

}  // namespace flexi::drivers::nats
