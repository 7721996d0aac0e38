#pragma once

#include <napi.h>

#include <memory>

#include "verbs_device.h"
#include "../loop_handles.h"

namespace chorale {

/** An Error with this code and text. */
Napi::Error ErrorOf(Napi::Env env, const VerbsError& error);

/** The JavaScript side of a device: NativeVerbsDevice in core/platform/native-verbs.ts. */
class VerbsDeviceObject : public Napi::ObjectWrap<VerbsDeviceObject> {
 public:
  static void Define(Napi::Env env, Napi::Object exports);
  explicit VerbsDeviceObject(const Napi::CallbackInfo& info);
  /** The device behind a JavaScript value; throws an Error if there is none, or it is closed. */
  static std::shared_ptr<VerbsDevice> From(Napi::Value value);

 private:
  Napi::Value Port(const Napi::CallbackInfo& info);
  void Close(const Napi::CallbackInfo& info);
  void ReadEvents();

  std::shared_ptr<VerbsDevice> device_;
  std::unique_ptr<LoopHandles> handles_;
  Napi::FunctionReference onEvent_;
};

}  // namespace chorale
