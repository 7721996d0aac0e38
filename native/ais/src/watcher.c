#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "runtime.h"

enum { PERIOD_NS = 20000000 };

/* The library's own thread for one session. It handles events and alarms while no thread of the program does, and runs no callback. */
struct watcher {
    struct session *session;
    int sources;
    enum watch watch;
    /* A wake-up goes to both. After a fork, a program may close and reuse any descriptor, so a periodic wait uses none. */
    int woken;
    atomic_int is_woken;
    pthread_t thread;
};

/* Taken before a session's lock. fork() waits for it, because a program with one thread expects consistent handles in its child. */
static pthread_mutex_t working = PTHREAD_MUTEX_INITIALIZER;

void watchers_lock(void) { pthread_mutex_lock(&working); }

void watchers_unlock(void) { pthread_mutex_unlock(&working); }

static void await_work(struct watcher *watcher) {
    struct pollfd ready[] = {{.fd = watcher->woken, .events = POLLIN}, {.fd = watcher->sources, .events = POLLIN}};
    /* This system call takes two longs, whatever the size of time_t. */
    const long period[] = {0, PERIOD_NS};
    eventfd_t value;
    if (watcher->watch == WATCH_PERIODICALLY) syscall(SYS_futex, &watcher->is_woken, FUTEX_WAIT_PRIVATE, 0, period);
    else poll(ready, 2, -1);
    if (ready[0].revents != 0) eventfd_read(watcher->woken, &value);
}

static void *watch(void *about) {
    struct watcher *watcher = about;
    struct session *session = watcher->session;
    while (watcher->watch != WATCH_NOTHING) {
        await_work(watcher);
        watchers_lock();
        pthread_mutex_lock(&session->lock);
        bool has_paused = atomic_exchange(&watcher->is_woken, 0) == 0;
        if (session->state == SESSION_OPEN) watcher->watch = selection_serve(session, has_paused);
        if (session->state != SESSION_OPEN) watcher->watch = WATCH_NOTHING;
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

struct watcher *watcher_start(struct session *session, int sources, enum watch first) {
    struct watcher *watcher = malloc(sizeof *watcher);
    if (watcher == NULL) return NULL;
    int woken = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    *watcher = (struct watcher){.session = session, .sources = sources, .watch = first, .woken = woken};
    if (watcher->woken >= 0 && start_thread(watcher)) return watcher;
    watcher_free(watcher);
    return NULL;
}

void watcher_wake(struct watcher *watcher) {
    watcher->is_woken = 1;
    syscall(SYS_futex, &watcher->is_woken, FUTEX_WAKE_PRIVATE, 1);
    eventfd_write(watcher->woken, 1);
}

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
