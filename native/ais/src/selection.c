#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "runtime.h"

/*
 * The selection object is an epoll descriptor. It contains an eventfd that is signalled while callbacks are queued, the alarms, and
 * the connection's descriptor. The connection is watched only while no thread receives, so that the reply to a synchronous call is not
 * mistaken for a callback.
 */
struct selection {
    int epoll;
    int pending;
    bool is_pending;
    bool is_watched;
    /* The values that the timers were last set to. */
    int64_t alarms[2];
    /* A forked child has the same eventfd. */
    pid_t owner;
};

static bool add(const struct selection *selection, int descriptor) {
    struct epoll_event event = {.events = EPOLLIN};
    return descriptor >= 0 && epoll_ctl(selection->epoll, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

static void set_pending(struct selection *selection, bool is_pending) {
    eventfd_t value;
    if (is_pending == selection->is_pending) return;
    selection->is_pending = is_pending;
    if (is_pending) eventfd_write(selection->pending, 1);
    else eventfd_read(selection->pending, &value);
}

static void set_watched(const struct session *session, bool is_watched) {
    struct selection *selection = session->selection;
    if (is_watched == selection->is_watched) return;
    selection->is_watched = is_watched;
    struct epoll_event event = {.events = is_watched ? EPOLLIN : 0};
    epoll_ctl(selection->epoll, EPOLL_CTL_MOD, wire_descriptor(session->wire), &event);
}

static void set_alarms(const struct session *session) {
    /* If a thread is waiting, it handles the retry deadline itself. */
    bool is_unsent = session->waiters == NULL && calls_are_unsent(session);
    for (int clock = WIRE_MONOTONIC; clock <= WIRE_REALTIME; clock++) {
        int64_t at = session->alarms[clock];
        if (clock == WIRE_MONOTONIC && is_unsent && session->retry_at < at) at = session->retry_at;
        if (at == session->selection->alarms[clock]) continue;
        session->selection->alarms[clock] = at;
        wire_alarm_set(session->wire, clock, at);
    }
}

void selection_update(struct session *session) {
    if (session->selection == NULL) return;
    set_pending(session->selection, callbacks_first(session) != NULL || session->state == SESSION_LOST);
    set_watched(session, session->sync_calls == 0 && session->waiters == NULL);
    set_alarms(session);
}

static bool selection_create(struct session *session) {
    struct selection *selection = session->selection = malloc(sizeof *selection);
    if (selection == NULL) return false;
    *selection = (struct selection){epoll_create1(EPOLL_CLOEXEC), eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK), false, true,
                                    {WIRE_NEVER, WIRE_NEVER}, getpid()};
    struct wire *wire = session->wire;
    bool is_whole = add(selection, selection->pending) && add(selection, wire_descriptor(wire)) &&
                    add(selection, wire_alarm(wire, WIRE_MONOTONIC)) && add(selection, wire_alarm(wire, WIRE_REALTIME));
    if (!is_whole) selection_close(session);
    return is_whole;
}

SaAisErrorT session_selection_object_get(const struct library *library, SaUint64T handle, SaSelectionObjectT *object) {
    if (object == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(library, handle));
    if (session->selection == NULL && !selection_create(session)) return SA_AIS_ERR_NO_RESOURCES;
    *object = (SaSelectionObjectT)session->selection->epoll;
    return SA_AIS_OK;
}

void selection_close(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL) return;
    session->selection = NULL;
    /* Wakes any thread that polls the descriptor, which then finds it closed. */
    if (selection->pending >= 0 && selection->owner == getpid()) set_pending(selection, true);
    if (selection->epoll >= 0) close(selection->epoll);
    if (selection->pending >= 0) close(selection->pending);
    free(selection);
}
