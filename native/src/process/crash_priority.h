#pragma once

#include "threads.h"

namespace chorale {

/**
 * Gives all these threads the caller's priority when a signal is about to end the process with a core dump. Linux begins that only after
 * each thread has had a CPU, even if it then writes no file. `threads` must live as long as the process. Call it once.
 */
void RaiseThreadsAtCrash(const ThreadList& threads);

}  // namespace chorale
