#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "runtime.h"

/* The library's own thread for one session. It handles events and alarms while no thread of the program does, and runs no callback. */
struct watcher {
    struct session *session;
    int sources;
    int woken;
    pthread_t thread;
};

/* Taken before a session's lock. fork() waits for it, because a program with one thread expects consistent handles in its child. */
static pthread_mutex_t working = PTHREAD_MUTEX_INITIALIZER;

void watchers_lock(void) { pthread_mutex_lock(&working); }

void watchers_unlock(void) { pthread_mutex_unlock(&working); }

static void *watch(void *about) {
    const struct watcher *watcher = about;
    struct session *session = watcher->session;
    for (bool is_open = true, is_active = true; is_open;) {
        struct pollfd ready[] = {{.fd = watcher->woken, .events = POLLIN}, {.fd = watcher->sources, .events = POLLIN}};
        eventfd_t value;
        poll(ready, is_active ? 2 : 1, -1);
        if (ready[0].revents != 0) eventfd_read(watcher->woken, &value);
        watchers_lock();
        pthread_mutex_lock(&session->lock);
        is_active = session->state == SESSION_OPEN && selection_serve(session);
        is_open = session->state == SESSION_OPEN;
        session_unlock(session);
        watchers_unlock();
    }
    return NULL;
}

/* The program's signals must reach its own threads, so the new one begins with all of them blocked. */
static bool start_thread(struct watcher *watcher) {
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(&watcher->thread, NULL, watch, watcher);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error == 0;
}

struct watcher *watcher_start(struct session *session, int sources) {
    struct watcher *watcher = malloc(sizeof *watcher);
    if (watcher == NULL) return NULL;
    *watcher = (struct watcher){.session = session, .sources = sources, .woken = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (watcher->woken >= 0 && start_thread(watcher)) return watcher;
    watcher_free(watcher);
    return NULL;
}

void watcher_wake(struct watcher *watcher) { eventfd_write(watcher->woken, 1); }

void watcher_join(struct watcher *watcher) {
    watcher_wake(watcher);
    session_unlock(watcher->session);
    pthread_join(watcher->thread, NULL);
    pthread_mutex_lock(&watcher->session->lock);
    watcher_free(watcher);
}

void watcher_free(struct watcher *watcher) {
    if (watcher->woken >= 0) close(watcher->woken);
    free(watcher);
}
