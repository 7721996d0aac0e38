#pragma once

#include <napi.h>

namespace chorale {

/** `interfaceOf(address)`: {name, index, up, multicast, mtu}, or null if no interface has the address. */
Napi::Value InterfaceOf(const Napi::CallbackInfo& info);

}  // namespace chorale
