#pragma once

#include <napi.h>

namespace chorale {

/**
 * `holdMemoryAtExit()`: starts a child that shares this process's memory, does nothing, and ends shortly after it. Linux frees the
 * memory of an ending process before it closes its sockets, unless another process still uses that memory. Returns false if the system
 * does not allow it. Call it once.
 */
Napi::Value HoldMemoryAtExit(const Napi::CallbackInfo& info);

}  // namespace chorale
