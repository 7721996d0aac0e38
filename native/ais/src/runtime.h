/* Internal declarations of the runtime. All functions need the session's lock unless noted otherwise. */
#pragma once

#include "library.h"

/* ---- objects.c ---- */

/* Without the lock: assigns a handle. Returns false if memory runs out. */
bool object_register(struct object *object);
/* Closes the object's children, and frees its handle. */
void object_invalidate(struct object *object);
/* Without the lock: drops a reference, and frees the object with the last one. */
void object_drop(struct object *object);
/* Calls `each` for all sessions of this library, while nothing is opened or closed. Without any lock. */
void object_sessions(void (*each)(struct session *session));
/* Without any lock: the handle of the next session from this position in the table, or 0 after the last. */
SaUint64T object_next_session(uint32_t *from);
void objects_lock(void);
void objects_unlock(void);
extern const struct kind SESSION;

/* ---- call.c ---- */

void calls_take(struct session *session, uint32_t number, SaAisErrorT error, const void *body, size_t length);
/* Whether the reply with this number leads to no callback. */
bool call_is_silent(const struct session *session, uint32_t number);
/* Fails all calls with ERR_LIBRARY if the service is gone, and drops them if the session is finalized. */
void calls_end(struct session *session);
/* Unlinks the synchronous calls in a forked child, where their threads and stacks are gone. */
void calls_leave_waiting(struct session *session);
/* Resends refused requests and sends batched ones, if they are due. */
void calls_retry(struct session *session);
bool calls_are_unsent(const struct session *session);
/* Schedules calls_retry for this time at the latest. */
void calls_retry_before(struct session *session, int64_t at);

/* ---- requests.c ---- */

/* Sends a request, or batches a synchronous or background one with those of other threads. Returns ERR_TRY_AGAIN if there is no room. */
SaAisErrorT request_send(struct session *session, const struct iovec *parts, size_t count, uint32_t call,
                         bool may_be_kept);
/* The deadline of a request that is batched now. */
int64_t requests_until(void);
/* Sends the batched requests. Returns false if there is no room. */
bool requests_send(struct session *session);
/* Removes a batched request whose caller has stopped waiting. */
void requests_take_back(struct session *session, uint32_t call);
void requests_forget(struct session *session);

/* ---- seats.c ---- */

struct seat {
    /* SEATS if none was free. */
    size_t number;
    bool is_asleep;
    sem_t fallback;
};

/* Without the lock; again in a forked child. */
void seats_prepare(struct session *session);
void seat_take(struct session *session, struct seat *seat);
void seat_leave(struct session *session, struct seat *seat);
/* Releases the lock and sleeps until signalled. The thread can be cancelled meanwhile if `is_cancellable`. */
void seat_sleep(struct session *session, struct seat *seat, bool is_cancellable);
/* Wakes the seat's thread once the lock is released. */
void seat_signal(struct session *session, struct seat *seat);
/* Releases the lock, and wakes the signalled threads. */
void session_unlock(struct session *session);

/* ---- wait.c ---- */

/* The event header. In a completion the call number follows. */
struct event_head {
    uint32_t id __attribute__((aligned(8)));
    int32_t length __attribute__((aligned(8)));
    int32_t error __attribute__((aligned(8)));
    uint32_t zero;
};
struct completion {
    struct event_head head;
    uint32_t call;
    uint32_t zero;
};

/* Makes the receiving thread wake up by this time. */
void session_wake_by(struct session *session, int64_t at);
/* Handles a batch of the events that have arrived, and the alarms. Unlike session_poll, it keeps the lock. */
void session_take_arrived(struct session *session);
/* Handles a result of wire_receive. */
void session_take_event(struct session *session, const void *event, ssize_t length);
bool event_is_renewal(const struct session *session, const void *event, ssize_t length);
bool event_is_silent_reply(const struct session *session, const void *event, ssize_t length);
/* Handles the retries and alarms that are due. */
void session_check_deadlines(struct session *session);
/* Like session_wait without a deadline, but the thread can be cancelled, and then leaves the session. */
SaAisErrorT session_wait_cancellable(struct session *session, bool (*is)(void *about), void *about);

/* ---- dispatch.c ---- */

/* Whether Dispatch would run a callback, or report the session's end. */
bool dispatch_is_due(void *session);
enum readiness readiness_of(struct session *session);
void callbacks_drop(struct session *session);

/* ---- selection.c: the selection object, from the first session_watch on ---- */

/* Makes the selection object readable exactly while there is something to dispatch. */
void selection_update(struct session *session);
/* When the watcher has its next work. */
enum watch { WATCH_SOURCES, WATCH_PERIODICALLY, WATCH_NOTHING };
/* The watcher's work. `has_paused`: nobody has woken it since its last work. */
enum watch selection_serve(struct session *session, bool has_paused);
/* With objects_lock and watchers_lock instead of the session's: before a fork, and in its child. See sharing.h. */
void selection_share(struct session *session);
void selection_inherit(struct session *session);
/*
 * The program uses the handle in this process, so this one receives. Returns true if it may have handled events. If no thread can be
 * started, the selection stays suspended: the program polls the connection in place of the watcher.
 */
bool selection_resume(struct session *session);
/* False if the events of the session belong to a parent or a child. */
bool session_receives_here(const struct session *session);
/* In a forked child, which has no watcher. */
void selection_forked(struct session *session);
/* For a finalized session. It releases the lock while the watcher ends. */
void selection_close(struct session *session);

/* ---- watcher.c ---- */

/* Starts a thread that calls selection_serve whenever `sources` is readable, until the session ends. Returns NULL on failure. */
struct watcher *watcher_start(struct session *session, int sources, enum watch first);
void watcher_wake(struct watcher *watcher);
/* Releases the lock until the thread has ended, and frees the watcher. */
void watcher_join(struct watcher *watcher);
/* Frees a watcher that has no thread. */
void watcher_free(struct watcher *watcher);
/* Without any lock: keeps all watchers out of their sessions. */
void watchers_lock(void);
void watchers_unlock(void);

/* ---- cancel.c ---- */

/* Enclose all code that holds a lock or a reference. */
void cancel_forbid(void);
void cancel_allow(void);
/* Enclose the cancellation points inside such code. Pass the result of cancel_begin to cancel_end. */
unsigned cancel_begin(void);
void cancel_end(unsigned before);

/* ---- fork.c ---- */

/* Without the lock. */
void fork_prepare(void);
