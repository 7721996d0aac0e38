#pragma once

#include <napi.h>

namespace chorale {

/**
 * `lockMemory()`: keeps the program and its libraries, the C heap, the stack and all frame memory in RAM once touched, so that the
 * engine never waits for paging. The JavaScript heap is excluded: V8 frees pages with madvise(MADV_DONTNEED), which fails on locked
 * pages, and then aborts. This also rules out mlockall().
 */
void LockMemory(const Napi::CallbackInfo& info);

}  // namespace chorale
