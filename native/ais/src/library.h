/*
 * The runtime that all service libraries share. Each library describes itself with a `struct library`. Each of its functions
 * enters a handle, and leaves it when it returns:
 *
 *     ENTER(struct queue *queue, object_enter(&QUEUE, queueHandle));
 *     return object_call(queue, &CLOSE, &request);
 *
 * In between it holds the session's lock, which is released only while session_call and session_wait wait, and while callbacks
 * run. "With the lock" marks functions that are called in this state.
 */
#pragma once

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto.h"
#include "saAis.h"
#include "wire.h"

#ifdef SA_AIS_OPENSAF
#define AIS_OPENAIS 0
#else
#define AIS_OPENAIS 1
#endif

/* Returns from the calling function if `call` fails. */
#define TRY(call) \
    do { \
        SaAisErrorT tried = (call); \
        if (tried != SA_AIS_OK) return tried; \
    } while (0)

/* Declares a variable for the object that `enter` returns, and leaves the object at the end of the block. Returns `error` for NULL. */
#define ENTER_OR(error, declaration, enter) \
    __attribute__((cleanup(object_leave_block))) void *entered = (enter); \
    if (entered == NULL) return (error); \
    __attribute__((unused)) declaration = entered
#define ENTER(declaration, enter) ENTER_OR(SA_AIS_ERR_BAD_HANDLE, declaration, enter)

struct session;

/* ---- Objects: the targets of handles ---- */

struct object;

struct kind {
    /* The size of the service's structure, which begins with a struct object. */
    size_t size;
    /* Optional; with the lock. Called when the object is closed or its session finalized. */
    void (*closed)(struct object *object);
    /* Optional. Called after the last use, to free the object's contents but not the object. */
    void (*freed)(struct object *object);
    /* For object_open and handle_close. The request of `close` has only the object's number. */
    const struct operation *open;
    const struct operation *close;
    /* Optional; with the lock. Called after a successful open, to store data from the reply. */
    void (*opened)(struct object *object, const void *reply);
};

struct object {
    const struct kind *kind;
    struct session *session;
    /* 0 once the object is closed. Its functions then return ERR_BAD_HANDLE, including those that were waiting. */
    SaUint64T handle;
    /* Identifies the object to the service; unique among the session's open objects. */
    uint32_t number;
    atomic_uint users;
    /* The flags that the program opened it with. */
    uint32_t flags;
    /* An object is closed with its parent, which may be the session. The newest child is first. */
    struct object *parent;
    struct object *children;
    struct object *next;
    struct object **link;
    struct object *same_slot;
};

/* With the lock. The bytes after the struct object are zeroed. Returns NULL if memory runs out. */
void *object_create(void *parent, const struct kind *kind);

/* With the lock: invalidates the handle. Idempotent. A thread that has entered the object may use it until it leaves. */
void object_close(void *object);

/* With the lock: closes the object of this session with this handle, if there still is one. */
void object_close_handle(struct session *session, const struct kind *kind, SaUint64T handle);

/* Looks up a handle and takes its session's lock. Returns NULL for an invalid handle. */
void *object_enter(const struct kind *kind, SaUint64T handle);

/* With the lock: the object of this session with this handle, or this number. NULL for none. A NULL kind matches any handle. */
void *object_find(struct session *session, const struct kind *kind, SaUint64T handle);
void *object_numbered(struct session *session, const struct kind *kind, uint32_t number);

/* Returns ERR_ACCESS unless the object was opened with this flag. */
SaAisErrorT object_allows(const void *object, uint32_t flag);

/* Releases the lock. */
void object_leave(void *object);
void object_leave_block(void **entered);

/* How an open ends: it writes `handle` within `timeout` or, if `handle` is NULL, queues `callback` with `invocation`. */
struct opening {
    SaUint64T *handle;
    SaTimeT timeout;
    SaInvocationT invocation;
    void (*callback)(SaInvocationT invocation, SaUint64T handle, SaAisErrorT error);
};

/* With the lock: creates an object and opens it. `number` is the field of `request` that identifies it to the service. */
SaAisErrorT object_open(struct session *session, const struct kind *kind, uint32_t flags, const void *request,
                        uint32_t *number, struct opening opening);

/* Without the lock: invalidates a handle, and then closes its object in the service. */
SaAisErrorT handle_close(const struct kind *kind, SaUint64T handle);

/* ---- Sessions: library handles ---- */

/* A notice of the plugin's protocol.ts. `take` is called with the lock; the message is valid until it returns. */
struct notice {
    uint32_t id;
    const struct proto_type *type;
    void (*take)(struct session *session, const void *message);
};

/* What Dispatch would do with an open session. */
enum readiness { RUNS_CALLBACKS, HOLDS_CALLBACKS, ENDS_SESSION };

struct library {
    const char *service;
    /* The maximum size of requests and events. */
    size_t max_message;
    /* The version that Initialize returns. Lower major versions are supported too. */
    SaVersionT version;
    /* The size of the service's structure, which begins with a struct session, and the offset and size of its callbacks. */
    size_t size;
    size_t callbacks;
    size_t callbacks_size;
    /* The rest is optional. The list of notices ends with id 0. */
    const struct notice *notices;
    /* With the lock: gets every notice undecoded, in place of `notices`. */
    void (*event)(struct session *session, uint32_t id, struct proto_bytes body);
    /* The id of a periodic notice that has no callback, and supersedes its predecessors. */
    uint32_t renewal;
    /* Called before the session connects. */
    void (*created)(struct session *session);
    /* Without the lock: called last by a successful Initialize, with its wire_origin. */
    void (*initialized)(uint64_t origin);
    /* With the lock: see session_alarm. */
    void (*alarmed)(struct session *session);
    /* With the lock. The result may change only with an event or an alarm. */
    enum readiness (*readiness)(struct session *session);
    /* With the lock: called before Dispatch looks for its next callback. Dispatch returns the last result. */
    SaAisErrorT (*dispatching)(struct session *session, SaDispatchFlagsT flags);
    /* Without the lock: called first by Finalize. */
    void (*finalizing)(SaUint64T handle);
    /* Called after the last use, to free the session's contents. */
    void (*freed)(struct session *session);
};

SaAisErrorT session_initialize(const struct library *library, SaUint64T *handle, const void *callbacks,
                               SaVersionT *version);
SaAisErrorT session_selection_object_get(const struct library *library, SaUint64T handle, SaSelectionObjectT *object);
SaAisErrorT session_dispatch(const struct library *library, SaUint64T handle, SaDispatchFlagsT flags);
SaAisErrorT session_finalize(const struct library *library, SaUint64T handle);

/* Sets the sizes and the offset in a struct library. */
#define SESSION_TYPE(type) \
    .size = sizeof(type), .callbacks = offsetof(type, callbacks), .callbacks_size = sizeof(((type *)0)->callbacks)

/* Defines the four functions that every service has. */
#define DEFINE_LIFE_CYCLE(Name, library) \
    SaAisErrorT sa##Name##Initialize(SaUint64T *handle, const Sa##Name##CallbacksT *callbacks, SaVersionT *version) { \
        return session_initialize(&library, handle, callbacks, version); \
    } \
    SaAisErrorT sa##Name##SelectionObjectGet(SaUint64T handle, SaSelectionObjectT *selectionObject) { \
        return session_selection_object_get(&library, handle, selectionObject); \
    } \
    SaAisErrorT sa##Name##Dispatch(SaUint64T handle, SaDispatchFlagsT dispatchFlags) { \
        return session_dispatch(&library, handle, dispatchFlags); \
    } \
    SaAisErrorT sa##Name##Finalize(SaUint64T handle) { return session_finalize(&library, handle); }

/* As object_enter, for a library handle. */
void *session_enter(const struct library *library, SaUint64T handle);

/* With the lock: returns a number that is unique within the session. */
uint32_t session_number(struct session *session);

/* With the lock: ERR_LIBRARY when the service is gone, ERR_BAD_HANDLE when the session is finalized. */
SaAisErrorT session_state(const struct session *session);

/* With the lock: ends an open session as if the service were gone. */
void session_abandon(struct session *session);

/* ---- Calls: all with the lock ---- */

/* An operation of the plugin's protocol.ts. A NULL type stands for a message without fields. */
struct operation {
    uint32_t id;
    const struct proto_type *request;
    const struct proto_type *reply;
};

/* Called with the lock, before any later message from the service is processed. `reply` is valid until it returns. */
typedef SaAisErrorT session_arrived(void *about, const void *reply);

/*
 * Sends a request and waits for the reply. Returns ERR_INVALID_PARAM for a negative timeout, ERR_TIMEOUT (at once for 0),
 * ERR_BAD_HANDLE if the session was finalized meanwhile, and ERR_LIBRARY if the service is gone. The optional `arrived` is called on
 * success, and decides the result. Other threads run meanwhile, so the caller must recheck its state, above all that its object is open.
 */
SaAisErrorT session_call(struct session *session, const struct operation *operation, const void *request,
                         SaTimeT timeout, session_arrived *arrived, void *about);

/* Returns the next request, which must stay valid until it is called again, or NULL after the last. */
typedef const void *session_next(void *about);

typedef SaAisErrorT session_sent(void *about);

/*
 * Like session_call without timeout and reply, for several requests. It sends them in order, and a few ahead of the replies.
 * `after_sending` may be NULL. It runs when the last request is sent, and its error counts only if those requests succeed.
 */
SaAisErrorT session_call_each(struct session *session, const struct operation *operation, session_next *next,
                              session_sent *after_sending, void *about);

/* A session_call without timeout and reply, for an object or a session. library_call takes the lock itself. */
SaAisErrorT object_call(void *object, const struct operation *operation, const void *request);
SaAisErrorT library_call(const struct library *library, SaUint64T handle, const struct operation *operation,
                         const void *request);

/*
 * Makes a background call that must not be lost, such as cancelling a request that timed out. It copies the request, does not block,
 * and retries while the service is busy.
 */
void session_call_background(struct session *session, const struct operation *operation, const void *request);

/* Sends a message that has no reply. Returns false if it cannot be sent now. */
bool session_send(struct session *session, const struct operation *operation, const void *request);

/*
 * Waits until `is` returns true. It is called with the lock: first, after each event, and after session_wake. Returns ERR_TIMEOUT at
 * the deadline on WIRE_MONOTONIC, ERR_BAD_HANDLE if the session was finalized, and ERR_LIBRARY if the service is gone.
 */
SaAisErrorT session_wait(struct session *session, bool (*is)(void *about), void *about, int64_t deadline);

/* A session_wait for the deadline alone. */
SaAisErrorT session_sleep(struct session *session, int64_t deadline);

/* Re-evaluates the conditions of all waiting threads. */
void session_wake(struct session *session);

/* Processes pending events, and detects a lost service. Releases the lock meanwhile. */
void session_poll(struct session *session);

/* Whether a thread of the program is in session_wait. */
bool session_is_awaited(const struct session *session);

/* From now on, a thread of the library handles events and alarms between the program's calls, if the system has the resources. */
void session_watch(struct session *session);

/* With the lock: whether the program has a selection object, and it is readable. */
bool session_is_selected(const struct session *session);

/* ---- Callbacks: queued for Dispatch ---- */

/* A pending request. Private to the runtime, except for `body`. */
struct call {
    struct call *next;
    uint32_t number;
    /* A thread of this process waits for the reply. */
    bool is_expected;
    const struct operation *operation;
    void (*ended)(struct session *session, struct call *call, SaAisErrorT error, const void *reply);
    /* Called when the session is finalized; NULL for a synchronous call. */
    void (*dropped)(struct session *session, struct call *call);
    /* During `ended`: the undecoded reply, or the cause of an error as text. */
    struct proto_bytes body;
};

/* The start of a service's callback structure. It is created by callback_create, and freed after it has run or been dropped. */
struct callback {
    struct call call;
    struct callback *next;
    struct session *session;
    /* The thread that starts the call waits for its reply next. */
    bool is_awaited;
    /* Lower values run first; equal ones run in order. */
    int priority;
    /* Optional. It waits until the session's `dispatches` has reached this number. */
    uint64_t from_dispatch;
    /* For session_start: the program's number for the call, and its result. */
    SaInvocationT invocation;
    SaAisErrorT error;
    /* Optional. The callback is dropped once the object with this handle is closed. */
    SaUint64T object;
    /* Optional; with the lock. Receives the reply for session_start, or NULL after an error. Not called after Finalize. */
    void (*answered)(struct callback *callback, const void *reply);
    /* Optional; with the lock. Whether the callback still has to run; checked up to the moment of dispatch. */
    bool (*valid)(struct callback *callback);
    /* Optional; with the lock. Called just before `run`. */
    void (*taken)(struct callback *callback);
    /* Without the lock: calls the program. If NULL, nothing is queued for Dispatch. */
    void (*run)(struct callback *callback);
    /* Optional; with the lock. Frees the callback's contents. */
    void (*freed)(struct callback *callback);
};

/* Allocates `size` zeroed bytes that begin with a struct callback. Returns NULL if memory runs out. */
void *callback_create(struct session *session, size_t size, void (*run)(struct callback *callback));

/* The same with the contents of `model`. */
void *callback_copy(struct session *session, const void *model, size_t size);

/* With the lock: queues a callback for Dispatch. Ignores NULL. */
void session_queue(void *callback);

/* With the lock: frees a callback without running it. */
void callback_drop(void *callback);

/*
 * With the lock: sends a request, and queues the callback when the reply arrives. The session takes ownership of the callback even on
 * error: ERR_LIBRARY, ERR_TRY_AGAIN if there is no room, or ERR_NO_MEMORY, which a NULL callback also gives.
 */
SaAisErrorT session_start(struct session *session, const struct operation *operation, const void *request,
                          void *callback);

/* ---- Time ---- */

/* The end of a timeout that starts now, on WIRE_MONOTONIC. */
int64_t deadline_of(SaTimeT timeout);

/*
 * With the lock: calls the library's `alarmed` at this time, or without session_watch at the first Dispatch after it.
 * WIRE_NEVER cancels the alarm.
 */
void session_alarm(struct session *session, enum wire_clock clock, int64_t at);

/* ---- The session: `object`, `library`, `wire` and `dispatches` are public, the rest is private to the runtime ---- */

enum { SEATS = 64 };

struct session {
    struct object object;
    const struct library *library;
    struct wire *wire;
    /* Counts the calls of Dispatch, and the wake-ups of a blocking one. */
    uint64_t dispatches;
    pthread_mutex_t lock;
    enum { SESSION_OPEN, SESSION_LOST, SESSION_FINALIZED } state;
    /* The program knows that the service is gone. */
    bool is_loss_known;
    /* A parent process has created the session. */
    bool is_inherited;
    /* The program has given up a call, or the library has sent a request without one, such as for a lease. */
    bool expects_silent_events;
    struct siblings *siblings;
    /* All objects, by number. */
    struct object **slots;
    size_t slot_count;
    size_t object_count;
    /* So many call numbers from `first_free_call` on are known to be free. */
    uint32_t first_free_call;
    uint32_t free_calls;
    /* Pending requests, oldest first, and the counts of synchronous and of background calls. */
    struct call *calls;
    struct call **calls_end;
    size_t call_count;
    size_t sync_calls;
    size_t background;
    struct background *unsent;
    int64_t retry_at;
    struct callback *callbacks;
    struct callback *last_callback;
    /* The waiting threads; one of them receives. */
    struct waiter *waiters;
    struct waiter *receiver;
    int64_t receiving_until;
    pthread_cond_t received;
    /* The number of threads that were signalled and have not run yet, and the requests that are batched until they have. */
    size_t signalled_count;
    struct kept *kept;
    /* The semaphores that the other threads sleep on, with bit masks of those in use and those to post once the lock is free. */
    sem_t seats[SEATS];
    uint64_t taken;
    uint64_t signalled;
    void *event;
    int64_t alarms[2];
    struct selection *selection;
};
