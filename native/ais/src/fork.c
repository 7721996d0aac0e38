#include <string.h>

#include "runtime.h"
#include "siblings.h"

/*
 * A forked child inherits its parent's handles, but not its other threads. openais programs initialize and then call daemon(), so
 * their handles stay valid in the child. OpenSAF's never did, so they are closed, and the parent's death is noticed at once.
 */

static pthread_once_t once = PTHREAD_ONCE_INIT;

#if AIS_OPENAIS

static void reset_in_child(struct session *session) {
    pthread_mutex_init(&session->lock, NULL);
    pthread_cond_init(&session->received, NULL);
    seats_prepare(session);
    siblings_in_child(session->siblings);
    session->receiver = NULL;
    session->waiters = NULL;
    session->signalled_count = 0;
    session->sync_calls = 0;
    session->is_inherited = true;
    calls_leave_waiting(session);
    selection_inherit(session);
}

#else

static void reset_in_child(struct session *session) {
    pthread_mutex_init(&session->lock, NULL);
    session->state = SESSION_FINALIZED;
    session->object.handle = 0;
    selection_close(session);
    wire_close(session->wire);
}

#endif

static void before_fork(void) {
    watchers_lock();
    objects_lock();
    if (!AIS_OPENAIS) return;
    object_sessions(siblings_before_fork);
    object_sessions(selection_share);
}

static void after_fork(void) {
    objects_unlock();
    watchers_unlock();
}

static void in_child(void) {
    object_sessions(selection_forked);
    object_sessions(reset_in_child);
    after_fork();
}

static void prepare(void) { pthread_atfork(before_fork, after_fork, in_child); }

void fork_prepare(void) { pthread_once(&once, prepare); }
