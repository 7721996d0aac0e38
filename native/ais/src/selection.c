#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "runtime.h"
#include "sharing.h"

/* The time in which the parent in daemon() exits. */
enum { PARENT_EXIT_MS = 20 };

/*
 * The invariant: the program's descriptor is readable only while Dispatch has a callback to run or an error to return. Many events and
 * alarms lead to neither, such as renewals of a lease and replies to calls that have timed out. So the program polls only an eventfd,
 * and the watcher thread polls the connection and the alarms.
 */
struct selection {
    /* The selection object: an epoll descriptor with `pending`, and with `sources` or the exit notice of `sharing`. */
    int epoll;
    /* An epoll descriptor with the alarms, and with the connection while `is_watched`. */
    int sources;
    struct watcher *watcher;
    /* These are changed only with objects_lock, because fork() cannot take the session's lock. */
    atomic_bool is_suspended;
    struct sharing *_Atomic sharing;
    /* The program has asked for the selection object. */
    atomic_bool is_given;
    /* Until the program's next call, no alarm, renewal or reply is to come, so no watcher has to hide one. */
    atomic_bool is_quiet;
    /* The library handles events on its own account, which is no sign that the program goes on in this process. */
    bool is_serving;
    int pending;
    bool is_pending;
    bool is_watched;
    /* The values that the timers were last set to. */
    int64_t alarms[2];
    /* A forked child has the same eventfd. */
    pid_t owner;
};

static bool add(int epoll, int descriptor) {
    struct epoll_event event = {.events = EPOLLIN};
    return descriptor >= 0 && epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event) == 0;
}

static void enable(int epoll, int descriptor, bool is_enabled) {
    struct epoll_event event = {.events = is_enabled ? EPOLLIN : 0};
    if (descriptor >= 0) epoll_ctl(epoll, EPOLL_CTL_MOD, descriptor, &event);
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
    enable(selection->sources, wire_descriptor(session->wire), is_watched);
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

/* A program that has seen the object readable must get its callback, so the library cannot hold that back unnoticed. */
static bool should_be_pending(struct session *session) {
    return dispatch_is_due(session) || (session_is_selected(session) && readiness_of(session) == HOLDS_CALLBACKS);
}

static bool is_claimed(const struct selection *selection) {
    return selection->sharing == NULL || sharing_is_claimed(selection->sharing);
}

bool session_is_selected(const struct session *session) {
    return session->selection != NULL && session->selection->is_given && session->selection->is_pending;
}

bool session_receives_here(const struct session *session) {
    const struct sharing *sharing = session->selection == NULL ? NULL : session->selection->sharing;
    return sharing == NULL ? !session->is_inherited : !sharing_is_elsewhere(sharing);
}

static bool is_quiet(const struct session *session) {
    bool has_alarm = session->alarms[WIRE_MONOTONIC] != WIRE_NEVER || session->alarms[WIRE_REALTIME] != WIRE_NEVER;
    bool has_call = session->calls != NULL || session->sync_calls > 0 || session->waiters != NULL || calls_are_unsent(session);
    return !has_alarm && !has_call && !session->expects_silent_events;
}

void selection_update(struct session *session) {
    if (session->selection == NULL || !is_claimed(session->selection)) return;
    bool is_due = should_be_pending(session);
    /* Events stay in the connection behind a pending callback, as back-pressure. But an event may be needed to postpone an alarm. */
    bool needs_events = !is_due || session->alarms[WIRE_MONOTONIC] != WIRE_NEVER;
    set_watched(session, needs_events && session->sync_calls == 0 && session->waiters == NULL);
    set_alarms(session);
    atomic_store_explicit(&session->selection->is_quiet, is_quiet(session), memory_order_relaxed);
    set_pending(session->selection, is_due);
}

static void serve(struct session *session) {
    struct selection *selection = session->selection;
    session_take_arrived(session);
    /* A timer that has fired stays readable until it is set again, also if the wall clock has been set back since. */
    if (selection->alarms[WIRE_REALTIME] != WIRE_NEVER) selection->alarms[WIRE_REALTIME] = -1;
    selection_update(session);
    /* The watcher would spin until that thread has taken the event. That thread then updates the selection. */
    if (session->receiver != NULL) set_watched(session, false);
}

/* Another process has had the same descriptors, and may have left them in any state. */
static void adopt_descriptors(struct session *session) {
    struct selection *selection = session->selection;
    selection->is_pending = poll(&(struct pollfd){.fd = selection->pending, .events = POLLIN}, 1, 0) > 0;
    selection->is_watched = false;
    set_watched(session, true);
    selection->alarms[WIRE_MONOTONIC] = selection->alarms[WIRE_REALTIME] = -1;
}

static void screen(struct session *session) {
    bool is_idle = session->receiver == NULL && session->waiters == NULL;
    bool has_event = is_idle && sharing_screen(session->selection->sharing, session);
    if (is_idle && !has_event) session_check_deadlines(session);
    set_pending(session->selection, has_event || should_be_pending(session));
}

enum watch selection_serve(struct session *session, bool has_paused) {
    struct selection *selection = session->selection;
    struct sharing *sharing = selection->sharing;
    /* The parent in daemon() exits at once, and an event that its watcher was just receiving would be lost. */
    if (selection->is_suspended || (!is_claimed(selection) && !has_paused)) return WATCH_PERIODICALLY;
    bool has_taken_over = false;
    enum share share = sharing == NULL ? SHARE_CLAIMED : sharing_enter(sharing, &has_taken_over);
    if (share == SHARE_CLOSED) return WATCH_NOTHING;
    if (has_taken_over) adopt_descriptors(session);
    selection->is_serving = true;
    if (share == SHARE_CLAIMED) serve(session);
    if (share == SHARE_UNCLAIMED) screen(session);
    selection->is_serving = false;
    if (sharing != NULL) sharing_leave(sharing);
    return share == SHARE_CLAIMED ? WATCH_SOURCES : WATCH_PERIODICALLY;
}

/* Lets the program poll the sources itself. With this order of the steps, two processes at once cannot leave both disabled. */
static void expose_sources(const struct selection *selection, bool is_exposed) {
    int notice = selection->sharing == NULL ? -1 : sharing_exit_notice(selection->sharing);
    enable(selection->epoll, is_exposed ? notice : selection->sources, false);
    enable(selection->epoll, is_exposed ? selection->sources : notice, true);
}

static void set_suspended(struct selection *selection, bool is_suspended) {
    selection->is_suspended = is_suspended;
    expose_sources(selection, is_suspended);
}

static bool are_descriptors_closed(const struct selection *selection) {
    return selection->sharing != NULL && !sharing_is_open(selection->sharing);
}

static struct sharing *start_sharing(const struct session *session) {
    struct sharing *sharing = sharing_create(session->library->max_message);
    if (sharing == NULL || add(session->selection->epoll, sharing_exit_notice(sharing))) return sharing;
    sharing_free(sharing);
    return NULL;
}

void selection_share(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL || are_descriptors_closed(selection)) return;
    bool was_claimed = is_claimed(selection);
    /* Each wake-up postpones the periodic work, which a program that keeps forking must not starve. */
    if (selection->watcher != NULL && was_claimed) watcher_wake(selection->watcher);
    if (selection->sharing == NULL) selection->sharing = start_sharing(session);
    if (was_claimed && selection->is_quiet) expose_sources(selection, true);
    if (selection->sharing == NULL || (selection->watcher != NULL && !sharing_before_fork(selection->sharing)))
        set_suspended(selection, true);
}

/* A child whose parent exits at once is a daemon, and may poll without a call. Any other child gets no thread: see exit_notice.h. */
static void succeed_parent(struct session *session) {
    struct selection *selection = session->selection;
    bool has_taken_over = false;
    if (poll(&(struct pollfd){.fd = sharing_exit_notice(selection->sharing), .events = POLLIN}, 1, PARENT_EXIT_MS) <= 0) return;
    sharing_enter(selection->sharing, &has_taken_over);
    if (has_taken_over) adopt_descriptors(session);
    sharing_leave(selection->sharing);
    if (!has_taken_over) return;
    selection->watcher = watcher_start(session, selection->sources, WATCH_PERIODICALLY);
    if (selection->watcher == NULL) set_suspended(selection, true);
}

void selection_inherit(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL || selection->sharing == NULL) return;
    selection->is_serving = false;
    sharing_in_child(selection->sharing);
    if (selection->is_quiet || selection->is_suspended || !selection->is_given || session->state != SESSION_OPEN) return;
    if (!are_descriptors_closed(selection)) succeed_parent(session);
}

bool selection_resume(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL || selection->is_serving || session->state != SESSION_OPEN) return false;
    bool claims = !is_claimed(selection);
    if (!claims && !selection->is_suspended) return false;
    objects_lock();
    if (claims) sharing_claim(selection->sharing);
    if (selection->watcher == NULL) selection->watcher = watcher_start(session, selection->sources, WATCH_SOURCES);
    else watcher_wake(selection->watcher);
    set_suspended(selection, selection->watcher == NULL);
    objects_unlock();
    if (!claims) return false;
    adopt_descriptors(session);
    selection->is_serving = true;
    sharing_replay(selection->sharing, session);
    selection->is_serving = false;
    return true;
}

void selection_forked(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL || selection->watcher == NULL) return;
    if (!are_descriptors_closed(selection)) watcher_free(selection->watcher);
    selection->watcher = NULL;
}

static void selection_free(struct selection *selection) {
    if (selection->epoll >= 0) close(selection->epoll);
    if (selection->sources >= 0) close(selection->sources);
    if (selection->pending >= 0) close(selection->pending);
    if (selection->sharing != NULL) sharing_free(selection->sharing);
    free(selection);
}

static struct selection *selection_create(struct wire *wire) {
    struct selection *selection = malloc(sizeof *selection);
    if (selection == NULL) return NULL;
    int sources = epoll_create1(EPOLL_CLOEXEC);
    *selection = (struct selection){
        .epoll = epoll_create1(EPOLL_CLOEXEC),
        .sources = sources,
        .is_suspended = true,
        .pending = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
        .is_watched = true,
        .alarms = {WIRE_NEVER, WIRE_NEVER},
        .owner = getpid(),
    };
    bool is_whole = add(selection->epoll, selection->pending) && add(selection->epoll, sources) &&
                    add(sources, wire_descriptor(wire)) && add(sources, wire_alarm(wire, WIRE_MONOTONIC)) &&
                    add(sources, wire_alarm(wire, WIRE_REALTIME));
    if (is_whole) return selection;
    selection_free(selection);
    return NULL;
}

void session_watch(struct session *session) {
    if (session->selection == NULL) {
        objects_lock();
        session->selection = selection_create(session->wire);
        objects_unlock();
    }
    selection_resume(session);
}

SaAisErrorT session_selection_object_get(const struct library *library, SaUint64T handle, SaSelectionObjectT *object) {
    if (object == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(library, handle));
    session_watch(session);
    if (session->selection == NULL) return SA_AIS_ERR_NO_RESOURCES;
    session->selection->is_given = true;
    /* The program may poll before the watcher has run. */
    session_take_arrived(session);
    *object = (SaSelectionObjectT)session->selection->epoll;
    return SA_AIS_OK;
}

void selection_close(struct session *session) {
    struct selection *selection = session->selection;
    if (selection == NULL) return;
    session->selection = NULL;
    if (selection->watcher != NULL) watcher_join(selection->watcher);
    /* Wakes any thread that polls the descriptor, which then finds it closed. */
    if (selection->owner == getpid()) set_pending(selection, true);
    selection_free(selection);
}
