#pragma once

#include <napi.h>

namespace chorale {

/**
 * `releaseMemory()`: returns free C heap memory and the program's file-backed pages to the system. Pages that are used again are
 * faulted back in. Call it before `lockMemory()`, which would pin them. From then on, the C heap returns free memory promptly.
 */
void ReleaseMemory(const Napi::CallbackInfo& info);

}  // namespace chorale
