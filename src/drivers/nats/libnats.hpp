// SPDX-License-Identifier: Apache-2.0
// Private to this folder's sources.
#pragma once

#include <nats/nats.h>

#include <memory>
#include <span>

#include "runtime/late_library.hpp"

namespace flexi::drivers::nats {

FLEXI_OPTIONAL_LIBRARY(libnats, "libnats.so.3.4", "messages of NATS");
FLEXI_LATE(libnats, jsConsumerConfig_Init);
FLEXI_LATE(libnats, jsConsumerInfo_Destroy);
FLEXI_LATE(libnats, jsCtx_Destroy);
FLEXI_LATE(libnats, jsFetchRequest_Init);
FLEXI_LATE(libnats, jsMsgMetaData_Destroy);
FLEXI_LATE(libnats, jsOptions_Init);
FLEXI_LATE(libnats, jsStreamInfo_Destroy);
FLEXI_LATE(libnats, jsStreamNamesList_Destroy);
FLEXI_LATE(libnats, jsSubOptions_Init);
FLEXI_LATE(libnats, js_AddConsumer);
FLEXI_LATE(libnats, js_GetConsumerInfo);
FLEXI_LATE(libnats, js_GetStreamInfo);
FLEXI_LATE(libnats, js_PullSubscribe);
FLEXI_LATE(libnats, js_StreamNames);
FLEXI_LATE(libnats, natsConnection_Connect);
FLEXI_LATE(libnats, natsConnection_Destroy);
FLEXI_LATE(libnats, natsConnection_FlushTimeout);
FLEXI_LATE(libnats, natsConnection_GetLastError);
FLEXI_LATE(libnats, natsConnection_GetMaxPayload);
FLEXI_LATE(libnats, natsConnection_IsClosed);
FLEXI_LATE(libnats, natsConnection_JetStream);
FLEXI_LATE(libnats, natsConnection_PublishMsg);
FLEXI_LATE(libnats, natsConnection_PublishString);
FLEXI_LATE(libnats, natsConnection_QueueSubscribe);
FLEXI_LATE(libnats, natsConnection_QueueSubscribeSync);
FLEXI_LATE(libnats, natsConnection_Subscribe);
FLEXI_LATE(libnats, natsConnection_SubscribeSync);
FLEXI_LATE(libnats, natsInbox_Create);
FLEXI_LATE(libnats, natsInbox_Destroy);
FLEXI_LATE(libnats, natsMsgHeader_Add);
FLEXI_LATE(libnats, natsMsgHeader_Get);
FLEXI_LATE(libnats, natsMsgHeader_Keys);
FLEXI_LATE(libnats, natsMsgHeader_Values);
FLEXI_LATE(libnats, natsMsgList_Destroy);
FLEXI_LATE(libnats, natsMsg_Create);
FLEXI_LATE(libnats, natsMsg_Destroy);
FLEXI_LATE(libnats, natsMsg_GetData);
FLEXI_LATE(libnats, natsMsg_GetDataLength);
FLEXI_LATE(libnats, natsMsg_GetMetaData);
FLEXI_LATE(libnats, natsMsg_GetReply);
FLEXI_LATE(libnats, natsMsg_GetSubject);
FLEXI_LATE(libnats, natsMsg_IsNoResponders);
FLEXI_LATE(libnats, natsMsg_Nak);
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
FLEXI_LATE(libnats, natsSubscription_Fetch);
FLEXI_LATE(libnats, natsSubscription_FetchRequest);
FLEXI_LATE(libnats, natsSubscription_GetConsumerInfo);
FLEXI_LATE(libnats, natsSubscription_NextMsg);
FLEXI_LATE(libnats, natsSubscription_SetOnCompleteCB);
FLEXI_LATE(libnats, nats_GetLastError);

template <auto& destroy>
struct Destroy {
  void operator()(auto* object) const { destroy(object); }
};
using Client = std::unique_ptr<natsConnection, Destroy<natsConnection_Destroy>>;
using JetStream = std::unique_ptr<jsCtx, Destroy<jsCtx_Destroy>>;
using Message = std::unique_ptr<natsMsg, Destroy<natsMsg_Destroy>>;
using Subscription = std::unique_ptr<natsSubscription, Destroy<natsSubscription_Destroy>>;
using ConsumerInfo = std::unique_ptr<jsConsumerInfo, Destroy<jsConsumerInfo_Destroy>>;
using MessageData = std::unique_ptr<jsMsgMetaData, Destroy<jsMsgMetaData_Destroy>>;
using StreamInfo = std::unique_ptr<jsStreamInfo, Destroy<jsStreamInfo_Destroy>>;

/// What the library fills, with the messages in it.
struct MessageList : natsMsgList {
  MessageList() : natsMsgList{} {}
  ~MessageList() { natsMsgList_Destroy(this); }
  MessageList(const MessageList&) = delete;
  MessageList& operator=(const MessageList&) = delete;
  std::span<natsMsg* const> messages() const { return {Msgs, static_cast<std::size_t>(Count)}; }
};

}  // namespace flexi::drivers::nats
