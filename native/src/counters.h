#pragma once

namespace chorale {

/** Indexes into the shared counter array; kCounterNames has their names in the same order. */
enum Counter {
  kReceivedDatagrams,
  kReceivedBytes,
  kReceiveWakeups,
  kReceiveUnlisted,
  kReceiveOwn,
  kReceiveNoFrame,
  kReceiveEmpty,
  kReceiveDiscarded,
  kReceiveErrors,
  kReceiveNotDecrypted,
  kReceiveRepeated,
  kRefusals,
  kSentDatagrams,
  kSentBytes,
  kSendBufferFull,
  kSendUnreachable,
  kSendForbidden,
  kSendTooLong,
  kSendErrors,
  kSendInvalid,
  kCounters,
};

constexpr const char* kCounterNames[] = {
    "receivedDatagrams", "receivedBytes",    "receiveWakeups", "receiveUnlisted", "receiveOwn",
    "receiveNoFrame",    "receiveEmpty",     "receiveDiscarded", "receiveErrors", "receiveNotOpened", "receiveRepeated",
    "refusals",
    "sentDatagrams",     "sentBytes",        "sendBufferFull", "sendUnreachable", "sendForbidden",
    "sendTooLong",       "sendErrors",       "sendInvalid",
};
static_assert(sizeof(kCounterNames) / sizeof(kCounterNames[0]) == kCounters, "every counter has a name");

}  // namespace chorale
