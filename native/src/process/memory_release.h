#pragma once

#include <napi.h>

namespace chorale {

/**
 * `releaseMemory()`: gives back what only the past needed: free memory of the C heap, and the program's own pages, which are in its
 * file. Those that are used again come back by themselves. To be called before `lockMemory()`, which would hold them.
 */
void ReleaseMemory(const Napi::CallbackInfo& info);

}  // namespace chorale
