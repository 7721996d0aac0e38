#pragma once

#include "threads.h"

namespace chorale {

/**
 * Starts the child that gives all these threads the caller's priority when the calling thread ends. Only the main thread may call it,
 * and `threads` must live as long as the process. Returns false if the system does not allow that child.
 */
bool RaiseThreadsAtExit(const ThreadList& threads);

}  // namespace chorale
