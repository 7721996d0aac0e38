#include <string.h>

#include "runtime.h"
#include "siblings.h"

/* Maximum time until a step of the wall clock is noticed. */
#define WALL_CLOCK_CHECK INT64_C(1000000000)
/* Maximum events processed before their waiters are woken. */
enum { MAX_EVENT_BATCH = 64 };

/* A waiting thread. One of them receives for all; the others sleep until it signals them. */
struct waiter {
    struct waiter *next;
    struct waiter **link;
    bool (*is)(void *about);
    void *about;
    int64_t deadline;
    /* The thread was signalled and has not run yet, so its deadline is not watched. */
    bool is_signalled;
    /* The thread can be cancelled while it sleeps or receives without the lock. */
    bool is_cancellable;
    struct session *session;
    struct seat seat;
};

SaAisErrorT session_state(const struct session *session) {
    if (session->state == SESSION_OPEN) return SA_AIS_OK;
    return session->state == SESSION_LOST ? SA_AIS_ERR_LIBRARY : SA_AIS_ERR_BAD_HANDLE;
}

static void signal_waiter(struct session *session, struct waiter *waiter) {
    if (waiter == session->receiver) siblings_wake(session);
    else seat_signal(session, &waiter->seat);
    if (waiter->is_signalled) return;
    waiter->is_signalled = true;
    session->signalled_count++;
}

/* A signalled thread runs. The last one to do so sends the batched requests. */
static void clear_signal(struct waiter *self) {
    struct session *session = self->session;
    if (self->is_signalled) session->signalled_count--;
    self->is_signalled = false;
    if (session->signalled_count == 0 && session->kept != NULL && session->state == SESSION_OPEN) requests_send(session);
}

static bool is_due(int64_t deadline) { return deadline != WIRE_NEVER && wire_now(WIRE_MONOTONIC) >= deadline; }

void session_wake(struct session *session) {
    for (struct waiter *waiter = session->waiters; waiter != NULL; waiter = waiter->next) {
        bool is_over = session->state != SESSION_OPEN || waiter->is(waiter->about) || is_due(waiter->deadline);
        if (is_over) signal_waiter(session, waiter);
    }
}

void session_wake_by(struct session *session, int64_t at) {
    if (session->receiver != NULL && at < session->receiving_until) siblings_wake(session);
}

static void lose(struct session *session) {
    session->state = SESSION_LOST;
    calls_end(session);
}

void session_abandon(struct session *session) {
    requests_send(session);
    lose(session);
    session_wake(session);
}

/* Ignores an unknown or malformed notice. */
static void take_notice(struct session *session, uint32_t id, const void *body, size_t length) {
    if (session->library->event != NULL) session->library->event(session, id, (struct proto_bytes){body, length});
    for (const struct notice *notice = session->library->notices; notice != NULL && notice->id != 0; notice++) {
        if (notice->id != id) continue;
        max_align_t message[notice->type->size / sizeof(max_align_t) + 1];
        struct proto_memory memory = {0};
        if (proto_read(notice->type, body, length, &memory, message)) notice->take(session, message);
        proto_free(&memory);
    }
}

/* Returns false for a malformed event, which means that the service and this library do not match. */
static bool take_event(struct session *session, const void *event, size_t length) {
    const struct event_head *head = event;
    if (length < sizeof *head) return false;
    if (head->id != 0) {
        take_notice(session, head->id, head + 1, length - sizeof *head);
        return true;
    }
    const struct completion *completion = event;
    if (length < sizeof *completion) return false;
    calls_take(session, completion->call, (SaAisErrorT)head->error, completion + 1, length - sizeof *completion);
    return true;
}

void session_take_event(struct session *session, const void *event, ssize_t length) {
    if (length < 0 || (length > 0 && !take_event(session, event, (size_t)length))) lose(session);
}

bool event_is_renewal(const struct session *session, const void *event, ssize_t length) {
    const struct event_head *head = event;
    return length >= (ssize_t)sizeof *head && head->id != 0 && head->id == session->library->renewal;
}

bool event_is_silent_reply(const struct session *session, const void *event, ssize_t length) {
    const struct completion *completion = event;
    if (length < (ssize_t)sizeof *completion || completion->head.id != 0) return false;
    /* A refused background call has to be repeated. */
    return completion->head.error != SA_AIS_ERR_TRY_AGAIN && call_is_silent(session, completion->call);
}

static int64_t sooner(int64_t a, int64_t b) { return a < b ? a : b; }

/* The time at which the receiving thread must wake up even without an event. */
static int64_t first_deadline(const struct session *session) {
    int64_t first = session->alarms[WIRE_MONOTONIC];
    if (calls_are_unsent(session)) first = sooner(first, session->retry_at);
    for (const struct waiter *waiter = session->waiters; waiter != NULL; waiter = waiter->next) {
        if (!waiter->is_signalled) first = sooner(first, waiter->deadline);
    }
    if (session->signalled_count > 1) first = sooner(first, requests_until());
    if (session->alarms[WIRE_REALTIME] != WIRE_NEVER) {
        int64_t left = session->alarms[WIRE_REALTIME] - wire_now(WIRE_REALTIME);
        first = sooner(first, wire_now(WIRE_MONOTONIC) + sooner(left, WALL_CLOCK_CHECK));
    }
    return first;
}

void session_check_deadlines(struct session *session) {
    if (session->state != SESSION_OPEN) return;
    calls_retry(session);
    for (int clock = WIRE_MONOTONIC; clock <= WIRE_REALTIME; clock++) {
        int64_t *alarm = &session->alarms[clock];
        if (*alarm == WIRE_NEVER || wire_now(clock) < *alarm) continue;
        *alarm = WIRE_NEVER;
        if (session->library->alarmed != NULL) session->library->alarmed(session);
    }
}

/* Processes a received event and all pending ones before any thread is woken. */
static void take_events(struct session *session, ssize_t length) {
    int left = MAX_EVENT_BATCH;
    while (length > 0 && take_event(session, session->event, (size_t)length)) {
        if (session->calls == NULL || --left == 0) return;
        length = siblings_receive(session, session->event, 0);
    }
    if (length != 0) lose(session);
}

/* Receives events for all threads, with the lock released. Returns false if none arrived by the deadline. */
static bool receive(struct session *session, struct waiter *self, int64_t deadline) {
    session->receiver = self;
    session->receiving_until = deadline;
    selection_update(session);
    session_unlock(session);
    unsigned before = self->is_cancellable ? cancel_begin() : 0;
    ssize_t length = siblings_receive(session, session->event, deadline);
    if (self->is_cancellable) cancel_end(before);
    pthread_mutex_lock(&session->lock);
    session->receiver = NULL;
    if (session->state == SESSION_FINALIZED) {
        pthread_cond_signal(&session->received);
        return false;
    }
    take_events(session, length);
    session_check_deadlines(session);
    session_wake(session);
    selection_update(session);
    return length > 0;
}

/* Passes the receiver role to another waiting thread. */
static void hand_over(struct session *session) {
    /* A thread that is already signalled receives next, or passes the role on when it leaves. */
    if (session->receiver != NULL || session->signalled_count > 0 || session->waiters == NULL) return;
    signal_waiter(session, session->waiters);
}

void session_poll(struct session *session) {
    struct waiter self = {.deadline = WIRE_NEVER};
    selection_resume(session);
    session_check_deadlines(session);
    while (session->receiver == NULL && session->state == SESSION_OPEN && receive(session, &self, 0)) continue;
    hand_over(session);
}

void session_take_arrived(struct session *session) {
    for (int left = MAX_EVENT_BATCH; left > 0 && session->receiver == NULL && session->state == SESSION_OPEN; left--) {
        ssize_t length = siblings_receive(session, session->event, 0);
        if (length == 0) break;
        session_take_event(session, session->event, length);
    }
    session_check_deadlines(session);
    session_wake(session);
}

bool session_is_awaited(const struct session *session) { return session->waiters != NULL; }

static void end_waiting(struct waiter *self) {
    struct session *session = self->session;
    *self->link = self->next;
    if (self->next != NULL) self->next->link = self->link;
    seat_leave(session, &self->seat);
    clear_signal(self);
    hand_over(session);
}

/* Sleeps while another thread receives. */
static void sleep_until_signalled(struct waiter *self) {
    struct session *session = self->session;
    session_wake_by(session, self->deadline);
    seat_sleep(session, &self->seat, self->is_cancellable);
}

/* The caller then calls end_waiting. */
static SaAisErrorT wait_for(struct waiter *self) {
    struct session *session = self->session;
    seat_take(session, &self->seat);
    self->next = session->waiters;
    self->link = &session->waiters;
    if (self->next != NULL) self->next->link = &self->next;
    session->waiters = self;
    for (;;) {
        clear_signal(self);
        if (self->is(self->about)) return SA_AIS_OK;
        SaAisErrorT error = session_state(session);
        if (error == SA_AIS_OK && is_due(self->deadline)) error = SA_AIS_ERR_TIMEOUT;
        if (error != SA_AIS_OK) return error;
        if (selection_resume(session)) continue;
        if (session->receiver == NULL) receive(session, self, first_deadline(session));
        else sleep_until_signalled(self);
    }
}

SaAisErrorT session_wait(struct session *session, bool (*is)(void *about), void *about, int64_t deadline) {
    struct waiter self = {.session = session, .is = is, .about = about, .deadline = deadline};
    SaAisErrorT error = wait_for(&self);
    end_waiting(&self);
    return error;
}

/* The thread was cancelled while it received or slept, without the lock. */
static void wait_cancelled(void *cancelled) {
    struct waiter *self = cancelled;
    struct session *session = self->session;
    cancel_forbid();
    pthread_mutex_lock(&session->lock);
    if (session->receiver == self) {
        session->receiver = NULL;
        pthread_cond_signal(&session->received);
    }
    end_waiting(self);
    object_leave(session);
}

SaAisErrorT session_wait_cancellable(struct session *session, bool (*is)(void *about), void *about) {
    struct waiter self = {.session = session, .is = is, .about = about, .deadline = WIRE_NEVER, .is_cancellable = true};
    SaAisErrorT error;
    pthread_cleanup_push(wait_cancelled, &self);
    error = wait_for(&self);
    pthread_cleanup_pop(0);
    end_waiting(&self);
    return error;
}
