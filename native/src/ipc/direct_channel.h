#pragma once

#include <napi.h>
#include <uv.h>

#include <map>
#include <memory>

#include "../../direct/channel.h"
#include "../udp/arena.h"
#include "../loop_handles.h"

namespace chorale {

/**
 * Direct messages for JavaScript. One callback delivers a batch of events in shared tables; messages sent during it leave when it
 * returns. core/platform/native-direct.ts describes the interface.
 */
class DirectChannel : public Napi::ObjectWrap<DirectChannel> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit DirectChannel(const Napi::CallbackInfo& info);

 private:
  using Member = direct::Group::Member;
  /** A message for a node whose send buffer is full. */
  struct Waiting {
    uint64_t tag;
    std::vector<uint8_t> bytes;
  };

  Napi::Value Announce(const Napi::CallbackInfo& info);
  Napi::Value Joined(const Napi::CallbackInfo& info);
  void Left(const Napi::CallbackInfo& info);
  void Announced(const Napi::CallbackInfo& info);
  Napi::Value UsesRdma(const Napi::CallbackInfo& info);
  void Pause(const Napi::CallbackInfo& info);
  void Close(const Napi::CallbackInfo& info);
  static napi_value Flush(napi_env env, napi_callback_info info);

  void Wake();
  bool IsNext();
  int Collect();
  bool Add(direct::Event* event, int place);
  void SendAll();
  void SendOne(uint32_t node, uint64_t tag, const uint8_t* bytes, size_t length);
  void SendWaiting(uint32_t node);
  void FailWaiting(uint32_t node);

  std::unique_ptr<direct::Channel> channel_;
  std::unique_ptr<direct::Group> group_;
  std::unique_ptr<LoopHandles> handles_;
  uv_loop_t* loop_ = nullptr;
  Napi::FunctionReference onEvents_;
  std::map<uint32_t, direct::Queue<Waiting>> waiting_;
  direct::Event event_ = {};
  /** An event that had no room in the last batch. */
  bool isKept_ = false;

  SharedArrays shared_;
  int32_t* events_ = nullptr;
  uint8_t* inbox_ = nullptr;
  size_t inboxUsed_ = 0;
  int32_t* sends_ = nullptr;
  int32_t* isAwake_ = nullptr;
  uint8_t* outbox_ = nullptr;
};

}  // namespace chorale
