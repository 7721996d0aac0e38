#pragma once

#include <sys/epoll.h>
#include <uv.h>

namespace chorale {

/** Marks a thread that the caller has just started, and whose jobs it waits for. The thread gets the caller's priority. */
void SharePriorityWith(uv_thread_t thread);

/** Waits in the loop's epoll set ahead of libuv. The priority guard would take a plain epoll_wait for a blocked loop. */
int WaitForEvents(uv_loop_t* loop, epoll_event* events, int capacity, int timeoutMs);

}  // namespace chorale
