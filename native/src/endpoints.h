#pragma once

#include "crypto/keys.h"
#include "loop_handles.h"
#include "udp/arena.h"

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

/** The base class of the UDP and RDMA drivers: NativeEndpoints in core/platform/native.ts. */
class Endpoints {
 protected:
  /** The arguments from JavaScript are the arena and `onReceive`. */
  Endpoints(const Napi::CallbackInfo& info, size_t maxReceive, size_t counters)
      : arena_(ArenaArgument(info[0])), onReceive_(Napi::Persistent(Argument<Napi::Function>(info[1]))) {
    if (napi_get_uv_event_loop(info.Env(), &loop_) != napi_ok) throw Napi::Error::New(info.Env(), "There is no event loop.");
    Napi::Object self = info.This().As<Napi::Object>();
    frames_ = shared_.Add<int32_t>(self, "frames", maxReceive);
    lengths_ = shared_.Add<int32_t>(self, "lengths", maxReceive);
    transmit_ = shared_.Add<int32_t>(self, "transmit", kMaxTransmit * kTransmitFields);
    expecting_ = shared_.Add<int32_t>(self, "expecting", 1);
    counters_ = shared_.Add<double>(self, "counters", counters);
  }

  void Count(int counter, double by = 1) { counters_[counter] += by; }

  /** Fields of a transmit entry, as core/platform/native.ts writes them. */
  enum Field { kFrame, kLength, kDestination, kSocket, kOffset, kHead, kTransmitFields };
  static constexpr int32_t kAllPeers = -1;
  static constexpr uint32_t kMaxTransmit = 1024;
  /** Milliseconds after which control always returns to the event loop, because not all pending work is visible to a driver. */
  static constexpr uint64_t kMaxLoopDelayMs = 10;
  static constexpr int kMaxEvents = 8;

  const std::shared_ptr<Arena> arena_;
  Napi::FunctionReference onReceive_;
  /** Null without encryption. */
  std::shared_ptr<Keys> keys_;
  uv_loop_t* loop_ = nullptr;
  SharedArrays shared_;
  // Views of `shared_`.
  int32_t* frames_;
  int32_t* lengths_;
  int32_t* transmit_;
  int32_t* expecting_;
  double* counters_;
};

}  // namespace chorale
