#pragma once

#include <napi.h>

namespace chorale {

/** openEchoSocket(localAddress, address): see NativeAddon in core/platform/native.ts. */
Napi::Value OpenEchoSocket(const Napi::CallbackInfo& info);

}  // namespace chorale
