#include <stdlib.h>

#include "runtime.h"
#include "siblings.h"

enum {
    /* Replies that may stay unread while a program only makes asynchronous calls. */
    MAX_UNREAD = 64,
    FIRST_PAUSE = 1000000,
    MAX_PAUSE = 16000000,
    /* Maximum time that an asynchronous call waits for room to send. */
    START_TIMEOUT = 100000000,
    RETRY_PAUSE = 10000000,
    /* So many parts of a long request fit into the memory that is shared with the daemon, so none has to poll for room. */
    CALLS_IN_FLIGHT = 6,
    /* Call numbers wrap around here, as the service expects. */
    CALLS = 1 << 30,
    /* A call that waits for room is in no list yet, so the lists are searched again after so many calls. */
    MAX_FREE_CALLS = 1 << 16
};

/* The request header. */
struct request_head {
    int32_t id __attribute__((aligned(8)));
    int32_t length __attribute__((aligned(8)));
    uint32_t call __attribute__((aligned(8)));
    uint32_t zero;
};

static void add_call(struct session *session, struct call *call) {
    call->next = NULL;
    *session->calls_end = call;
    session->calls_end = &call->next;
    session->call_count++;
}

/* Removes and returns the pending call with this number; NULL if there is none. */
static struct call *take_call(struct session *session, uint32_t number) {
    struct call **link = &session->calls;
    while (*link != NULL && (*link)->number != number) link = &(*link)->next;
    struct call *call = *link;
    if (call == NULL) return NULL;
    *link = call->next;
    if (session->calls_end == &call->next) session->calls_end = link;
    session->call_count--;
    if (call->is_expected) siblings_forget(session->siblings, number);
    return call;
}

struct background {
    struct call call;
    struct background *next_unsent;
    size_t length;
    /* The whole request. */
    max_align_t bytes[];
};

/* Shortens a run of `count` numbers from `first`, so that it ends before `used`. */
static uint32_t run_before(uint32_t first, uint32_t count, uint32_t used) {
    uint32_t distance = (used - first) % CALLS;
    return distance < count ? distance : count;
}

/* The count of consecutive free call numbers from `first`. */
static uint32_t free_calls(const struct session *session, uint32_t first) {
    uint32_t count = run_before(first, MAX_FREE_CALLS, 0);
    for (const struct call *call = session->calls; call != NULL; call = call->next)
        count = run_before(first, count, call->number);
    for (const struct background *unsent = session->unsent; unsent != NULL; unsent = unsent->next_unsent)
        count = run_before(first, count, unsent->call.number);
    return count;
}

/* Skips the numbers of pending calls: one that waits for a lock may outlast any number of others. */
static uint32_t next_call(struct session *session) {
    uint32_t number;
    do {
        number = siblings_next_call(session->siblings) % CALLS;
        if ((number - session->first_free_call) % CALLS < session->free_calls) break;
        session->first_free_call = number;
        session->free_calls = free_calls(session, number);
    } while (session->free_calls == 0);
    return number;
}

/* Encodes a request. The parts may point into the request's data, which must stay valid. */
static SaAisErrorT write_request(struct session *session, const struct operation *operation, const void *request,
                                 struct call *call, struct proto_parts *out) {
    TRY(session_state(session));
    if (!proto_write(operation->request, request, sizeof(struct request_head), out)) return SA_AIS_ERR_NO_MEMORY;
    call->number = next_call(session);
    call->operation = operation;
    struct request_head *head = out->parts[0].iov_base;
    *head = (struct request_head){(int32_t)operation->id, (int32_t)out->length, call->number, 0};
    return SA_AIS_OK;
}

static bool never(void *about) {
    (void)about;
    return false;
}

SaAisErrorT session_sleep(struct session *session, int64_t deadline) {
    return session_wait(session, never, NULL, deadline);
}

static SaAisErrorT send_now(struct session *session, const struct proto_parts *parts, struct call *call) {
    if (call->is_expected && !siblings_expect(session->siblings, call->number)) return SA_AIS_ERR_TRY_AGAIN;
    SaAisErrorT error = request_send(session, parts->parts, parts->count, call->number, call->is_expected);
    if (error == SA_AIS_OK) add_call(session, call);
    else if (call->is_expected) siblings_forget(session->siblings, call->number);
    return error;
}

/* Sends a request when there is room, and registers the call. Returns ERR_TIMEOUT if there was no room by the deadline. */
static SaAisErrorT send_until(struct session *session, const struct proto_parts *parts, struct call *call, int64_t deadline) {
    for (int64_t pause = FIRST_PAUSE;; pause = 2 * pause < MAX_PAUSE ? 2 * pause : MAX_PAUSE) {
        TRY(session_state(session));
        SaAisErrorT error = send_now(session, parts, call);
        if (error != SA_AIS_ERR_TRY_AGAIN) return error;
        int64_t now = wire_now(WIRE_MONOTONIC);
        if (now >= deadline) return SA_AIS_ERR_TIMEOUT;
        error = session_sleep(session, deadline - now < pause ? deadline : now + pause);
        if (error != SA_AIS_ERR_TIMEOUT) return error;
    }
}

/* ---- Synchronous calls ---- */

struct waiting {
    struct call call;
    session_arrived *arrived;
    void *about;
    bool done;
    SaAisErrorT error;
};

static void waiting_ended(struct session *session, struct call *call, SaAisErrorT error, const void *reply) {
    (void)session;
    struct waiting *waiting = (struct waiting *)call;
    waiting->done = true;
    waiting->error = error == SA_AIS_OK && waiting->arrived != NULL ? waiting->arrived(waiting->about, reply) : error;
}

static bool is_done(void *about) { return ((struct waiting *)about)->done; }

int64_t deadline_of(SaTimeT timeout) {
    if (timeout >= SA_TIME_END) return WIRE_NEVER;
    int64_t now = wire_now(WIRE_MONOTONIC);
    return timeout >= WIRE_NEVER - now ? WIRE_NEVER : now + timeout;
}

/* After success, the caller must wait for the reply, or else abandon the call. */
static SaAisErrorT send_waiting(struct session *session, const struct operation *operation, const void *request,
                                struct waiting *waiting, int64_t deadline) {
    waiting->call = (struct call){.is_expected = true, .ended = waiting_ended};
    waiting->done = false;
    struct proto_parts parts;
    TRY(write_request(session, operation, request, &waiting->call, &parts));
    SaAisErrorT error = send_until(session, &parts, &waiting->call, deadline);
    proto_parts_free(&parts);
    return error;
}

static void abandon_waiting(struct session *session, struct waiting *waiting) {
    if (waiting->done) return;
    session->expects_silent_events = true;
    take_call(session, waiting->call.number);
    requests_take_back(session, waiting->call.number);
}

static SaAisErrorT await_reply(struct session *session, struct waiting *waiting, int64_t deadline) {
    SaAisErrorT error = session_wait(session, is_done, waiting, deadline);
    if (error == SA_AIS_OK) return waiting->error;
    abandon_waiting(session, waiting);
    return error;
}

/* This thread receives the replies itself, so the watcher need not wake for them. */
static void begin_waiting(struct session *session) {
    session->sync_calls++;
    selection_update(session);
}

static SaAisErrorT call_and_wait(struct session *session, const struct operation *operation, const void *request,
                                 SaTimeT timeout, session_arrived *arrived, void *about) {
    if (timeout < 0) return SA_AIS_ERR_INVALID_PARAM;
    TRY(session_state(session));
    if (timeout == 0) return SA_AIS_ERR_TIMEOUT;
    struct waiting waiting = {.arrived = arrived, .about = about};
    int64_t deadline = deadline_of(timeout);
    begin_waiting(session);
    SaAisErrorT error = send_waiting(session, operation, request, &waiting, deadline);
    if (error == SA_AIS_OK) error = await_reply(session, &waiting, deadline);
    session->sync_calls--;
    return error;
}

SaAisErrorT session_call_each(struct session *session, const struct operation *operation, session_next *next,
                              session_sent *after_sending, void *about) {
    struct waiting window[CALLS_IN_FLIGHT] = {0};
    size_t sent = 0, answered = 0;
    SaAisErrorT error = SA_AIS_OK;
    selection_resume(session);
    begin_waiting(session);
    for (const void *request; error == SA_AIS_OK && (request = next(about)) != NULL;) {
        if (sent - answered == CALLS_IN_FLIGHT) error = await_reply(session, &window[answered++ % CALLS_IN_FLIGHT], WIRE_NEVER);
        if (error == SA_AIS_OK) error = send_waiting(session, operation, request, &window[sent % CALLS_IN_FLIGHT], WIRE_NEVER);
        if (error == SA_AIS_OK) sent++;
    }
    SaAisErrorT later = error == SA_AIS_OK && after_sending != NULL ? after_sending(about) : SA_AIS_OK;
    while (answered < sent) {
        struct waiting *oldest = &window[answered++ % CALLS_IN_FLIGHT];
        if (error == SA_AIS_OK) error = await_reply(session, oldest, WIRE_NEVER);
        else abandon_waiting(session, oldest);
    }
    session->sync_calls--;
    if (error == SA_AIS_ERR_LIBRARY) session->is_loss_known = true;
    return error == SA_AIS_OK ? later : error;
}

SaAisErrorT session_call(struct session *session, const struct operation *operation, const void *request,
                         SaTimeT timeout, session_arrived *arrived, void *about) {
    selection_resume(session);
    SaAisErrorT error = call_and_wait(session, operation, request, timeout, arrived, about);
    if (error == SA_AIS_ERR_LIBRARY) session->is_loss_known = true;
    return error;
}

SaAisErrorT object_call(void *object, const struct operation *operation, const void *request) {
    return session_call(((struct object *)object)->session, operation, request, SA_TIME_END, NULL, NULL);
}

SaAisErrorT library_call(const struct library *library, SaUint64T handle, const struct operation *operation,
                         const void *request) {
    ENTER(struct session *session, session_enter(library, handle));
    return object_call(session, operation, request);
}

/* ---- Calls with a callback ---- */

static void started_ended(struct session *session, struct call *call, SaAisErrorT error, const void *reply) {
    (void)session;
    struct callback *callback = (struct callback *)call;
    callback->error = error;
    if (callback->answered != NULL) callback->answered(callback, reply);
    if (callback->run != NULL) session_queue(callback);
    else callback_drop(callback);
}

static void started_dropped(struct session *session, struct call *call) {
    (void)session;
    callback_drop((struct callback *)call);
}

SaAisErrorT session_start(struct session *session, const struct operation *operation, const void *request,
                          void *started) {
    struct callback *callback = started;
    if (callback == NULL) return SA_AIS_ERR_NO_MEMORY;
    callback->call.is_expected = callback->is_awaited;
    callback->call.ended = started_ended;
    callback->call.dropped = started_dropped;
    selection_resume(session);
    if (session->state == SESSION_LOST) session->is_loss_known = true;
    if (session->call_count > MAX_UNREAD) session_poll(session);
    struct proto_parts parts;
    SaAisErrorT error = write_request(session, operation, request, &callback->call, &parts);
    if (error == SA_AIS_OK) {
        int64_t deadline = wire_now(WIRE_MONOTONIC) + START_TIMEOUT;
        error = send_until(session, &parts, &callback->call, deadline);
        proto_parts_free(&parts);
    }
    if (error != SA_AIS_OK) callback_drop(callback);
    return error == SA_AIS_ERR_TIMEOUT ? SA_AIS_ERR_TRY_AGAIN : error;
}

/* ---- Background calls ---- */

void calls_retry_before(struct session *session, int64_t at) {
    if (!calls_are_unsent(session) || at < session->retry_at) session->retry_at = at;
    session_wake_by(session, session->retry_at);
}

static void again(struct session *session, struct background *background) {
    calls_retry_before(session, wire_now(WIRE_MONOTONIC) + RETRY_PAUSE);
    struct background **last = &session->unsent;
    while (*last != NULL) last = &(*last)->next_unsent;
    background->next_unsent = NULL;
    *last = background;
}

static void forget(struct session *session, struct call *background) {
    session->background--;
    free(background);
}

static void background_ended(struct session *session, struct call *call, SaAisErrorT error, const void *reply) {
    (void)reply;
    if (error == SA_AIS_ERR_TRY_AGAIN) again(session, (struct background *)call);
    else forget(session, call);
}

static void send_background(struct session *session, struct background *background) {
    struct iovec part = {background->bytes, background->length};
    SaAisErrorT error = request_send(session, &part, 1, background->call.number, true);
    if (error == SA_AIS_OK) add_call(session, &background->call);
    else background_ended(session, &background->call, error, NULL);
}

void session_call_background(struct session *session, const struct operation *operation, const void *request) {
    struct call call = {.ended = background_ended, .dropped = forget};
    struct proto_parts parts;
    if (write_request(session, operation, request, &call, &parts) != SA_AIS_OK) return;
    struct background *background = malloc(sizeof *background + parts.length);
    if (background != NULL) {
        background->call = call;
        background->length = proto_join(background->bytes, parts.parts, parts.count);
        session->background++;
        send_background(session, background);
    }
    proto_parts_free(&parts);
}

bool session_send(struct session *session, const struct operation *operation, const void *request) {
    session->expects_silent_events = true;
    struct call call = {0};
    struct proto_parts parts;
    if (write_request(session, operation, request, &call, &parts) != SA_AIS_OK) return false;
    SaAisErrorT error = request_send(session, parts.parts, parts.count, call.number, true);
    proto_parts_free(&parts);
    return error == SA_AIS_OK;
}

bool calls_are_unsent(const struct session *session) { return session->unsent != NULL || session->kept != NULL; }

void calls_retry(struct session *session) {
    if (!calls_are_unsent(session) || session->state != SESSION_OPEN) return;
    if (wire_now(WIRE_MONOTONIC) < session->retry_at) return;
    requests_send(session);
    struct background *unsent = session->unsent;
    session->unsent = NULL;
    while (unsent != NULL) {
        struct background *next = unsent->next_unsent;
        send_background(session, unsent);
        unsent = next;
    }
}

/* ---- Replies ---- */

bool call_is_silent(const struct session *session, uint32_t number) {
    const struct call *call = session->calls;
    while (call != NULL && call->number != number) call = call->next;
    if (call == NULL || call->ended == background_ended) return true;
    const struct callback *callback = (const struct callback *)call;
    return call->ended == started_ended && callback->run == NULL && callback->answered == NULL;
}

void calls_take(struct session *session, uint32_t number, SaAisErrorT error, const void *body, size_t length) {
    struct call *call = take_call(session, number);
    if (call == NULL) return;
    const struct proto_type *type = call->operation->reply;
    struct proto_memory memory = {0};
    void *reply = NULL;
    if (error == SA_AIS_OK && type != NULL) {
        reply = proto_alloc(&memory, type->size);
        if (reply == NULL) error = SA_AIS_ERR_NO_MEMORY;
        else if (!proto_read(type, body, length, &memory, reply)) error = SA_AIS_ERR_LIBRARY;
    }
    call->body = (struct proto_bytes){body, length};
    call->ended(session, call, error, error == SA_AIS_OK ? reply : NULL);
    proto_free(&memory);
}

void calls_end(struct session *session) {
    requests_forget(session);
    while (session->unsent != NULL) {
        struct background *unsent = session->unsent;
        session->unsent = unsent->next_unsent;
        forget(session, &unsent->call);
    }
    while (session->calls != NULL) {
        struct call *call = take_call(session, session->calls->number);
        if (session->state == SESSION_LOST) call->ended(session, call, SA_AIS_ERR_LIBRARY, NULL);
        else if (call->dropped != NULL) call->dropped(session, call);
    }
}

void calls_leave_waiting(struct session *session) {
    requests_forget(session);
    for (struct call *next, *call = session->calls; call != NULL; call = next) {
        next = call->next;
        if (call->dropped == NULL) take_call(session, call->number);
    }
}
