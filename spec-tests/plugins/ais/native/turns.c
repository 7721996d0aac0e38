#include "turns.h"

#include <errno.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

/*
 * Turns are given by futexes that sanitizers know nothing of: two threads are in order for them only if the locks of the
 * program under test put them in order.
 */
struct turn {
    struct turn *next;
    uint32_t given;
    /* NULL: it can run. */
    const void *awaited;
    bool is_lock;
    int64_t deadline;
    bool woken;
    void (*work)(void *about);
    void *about;
    /* For a thread of a library. */
    void *(*routine)(void *about);
    pthread_t thread;
    bool has_returned;
};

static struct turn *turns;
static struct turn **last = &turns;
static int64_t (*all_wait)(int64_t earliest);
static bool idle;
static int64_t time_now;
static uint64_t state;
static unsigned switching;
static __thread struct turn *self;

int __real_pthread_mutex_lock(pthread_mutex_t *mutex);
int __real_pthread_mutex_unlock(pthread_mutex_t *mutex);
int __real_sem_post(sem_t *semaphore);
int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*routine)(void *), void *about);
int __real_pthread_join(pthread_t thread, void **result);
int __real_poll(struct pollfd *ready, nfds_t count, int timeout);
int __real_epoll_ctl(int epoll, int operation, int descriptor, struct epoll_event *event);
int __real_eventfd_write(int descriptor, eventfd_t value);

/* Of the sanitizer's runtime, if it is there. */
void AnnotateIgnoreReadsBegin(const char *file, int line) __attribute__((weak));
void AnnotateIgnoreReadsEnd(const char *file, int line) __attribute__((weak));
void AnnotateIgnoreWritesBegin(const char *file, int line) __attribute__((weak));
void AnnotateIgnoreWritesEnd(const char *file, int line) __attribute__((weak));

void AnnotateHappensBefore(const char *file, int line, uintptr_t about) __attribute__((weak));
void AnnotateHappensAfter(const char *file, int line, uintptr_t about) __attribute__((weak));

void turns_tell(void) {
    if (AnnotateHappensBefore != NULL) AnnotateHappensBefore(__FILE__, __LINE__, (uintptr_t)&state);
}

void turns_learn(void) {
    if (AnnotateHappensAfter != NULL) AnnotateHappensAfter(__FILE__, __LINE__, (uintptr_t)&state);
}

void turns_watched(bool is) {
    if (AnnotateIgnoreReadsBegin == NULL) return;
    (is ? AnnotateIgnoreReadsEnd : AnnotateIgnoreReadsBegin)(__FILE__, __LINE__);
    (is ? AnnotateIgnoreWritesEnd : AnnotateIgnoreWritesBegin)(__FILE__, __LINE__);
}

void turns_end(void) {
    /* The thread sanitizer takes it for a mistake that threads end while it does not watch them, and would see _exit. */
    if (AnnotateIgnoreReadsBegin != NULL) syscall(SYS_exit_group, 0);
    exit(0);
}

static void futex(uint32_t *word, int operation, uint32_t value) { syscall(SYS_futex, word, operation, value, NULL); }

static void give(struct turn *turn) {
    __atomic_store_n(&turn->given, 1, __ATOMIC_RELEASE);
    futex(&turn->given, FUTEX_WAKE_PRIVATE, 1);
}

static void take(struct turn *turn) {
    while (__atomic_exchange_n(&turn->given, 0, __ATOMIC_ACQUIRE) == 0) futex(&turn->given, FUTEX_WAIT_PRIVATE, 0);
}

/* xorshift64* */
static uint32_t drawn(uint32_t below) {
    state ^= state >> 12;
    state ^= state << 25;
    state ^= state >> 27;
    return (uint32_t)((state * 2685821657736338717ULL) >> 33) % below;
}

static unsigned ready(void) {
    unsigned count = 0;
    for (struct turn *turn = turns; turn != NULL; turn = turn->next) count += turn->awaited == NULL;
    return count;
}

/* Everybody waits. */
static void pause_all(void) {
    int64_t earliest = TURNS_NEVER;
    for (struct turn *turn = turns; turn != NULL; turn = turn->next) {
        if (turn->is_lock) {
            fprintf(stderr, "a thread waits for a lock whose owner sleeps\n");
            abort();
        }
        if (turn->deadline < earliest) earliest = turn->deadline;
    }
    idle = true;
    turns_watched(false);
    time_now = all_wait(earliest);
    turns_watched(true);
    idle = false;
    for (struct turn *turn = turns; turn != NULL; turn = turn->next) {
        if (turn->deadline <= time_now) turn->awaited = NULL;
    }
}

/* Who runs next: by the seed, or one after the other. */
static struct turn *next(void) {
    unsigned count;
    while ((count = ready()) == 0) pause_all();
    unsigned skipped = switching == 0 ? 0 : drawn(count);
    for (struct turn *turn = self;;) {
        turn = turn->next == NULL ? turns : turn->next;
        if (turn->awaited == NULL && skipped-- == 0) return turn;
    }
}

static void pass(void) {
    struct turn *turn = next();
    if (turn == self) return;
    struct turn *own = self;
    give(turn);
    take(own);
}

void turns_yield(void) { pass(); }

bool turns_chance(unsigned one_in) { return switching != 0 && drawn(one_in) == 0; }

static void maybe_pass(void) {
    if (!idle && switching != 0 && drawn(switching) == 0) pass();
}

static struct turn *enter(void) {
    struct turn *turn = calloc(1, sizeof *turn);
    turn->deadline = TURNS_NEVER;
    *last = turn;
    last = &turn->next;
    return turn;
}

void turns_begin(int64_t (*when_idle)(int64_t earliest)) {
    turns_watched(false);
    all_wait = when_idle;
    self = enter();
}

static void *begin(void *about) {
    turns_watched(false);
    self = about;
    take(self);
    self->work(self->about);
    abort();
}

void turns_start(void (*work)(void *about), void *about) {
    struct turn *turn = enter();
    turn->work = work;
    turn->about = about;
    pthread_t thread;
    int error = __real_pthread_create(&thread, NULL, begin, turn);
    if (error != 0) {
        fprintf(stderr, "no thread more: %d\n", error);
        abort();
    }
    pthread_detach(thread);
}

void turns_seed(uint64_t seed, unsigned switches) {
    state = (seed + 1) * 0x9e3779b97f4a7c15ULL;
    switching = switches;
}

static bool wait_for(const void *what, int64_t deadline, bool is_lock) {
    if (deadline <= time_now) return false;
    self->awaited = what;
    self->is_lock = is_lock;
    self->deadline = deadline;
    self->woken = false;
    pass();
    self->deadline = TURNS_NEVER;
    self->is_lock = false;
    return self->woken;
}

bool turns_wait(const void *what, int64_t deadline) { return wait_for(what, deadline, false); }

static void wake(const void *what, bool all) {
    for (struct turn *turn = turns; turn != NULL; turn = turn->next) {
        if (turn->awaited != what) continue;
        turn->awaited = NULL;
        turn->woken = true;
        if (!all) return;
    }
}

void turns_wake(const void *what) {
    wake(what, true);
    maybe_pass();
}

int __wrap_pthread_mutex_lock(pthread_mutex_t *mutex) {
    if (self == NULL) return __real_pthread_mutex_lock(mutex);
    maybe_pass();
    int error;
    while ((error = pthread_mutex_trylock(mutex)) == EBUSY) wait_for(mutex, TURNS_NEVER, true);
    return error;
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *mutex) {
    int error = __real_pthread_mutex_unlock(mutex);
    if (self != NULL) turns_wake(mutex);
    return error;
}

int __wrap_pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
    __real_pthread_mutex_unlock(mutex);
    wake(mutex, true);
    wait_for(condition, TURNS_NEVER, false);
    return __wrap_pthread_mutex_lock(mutex);
}

int __wrap_pthread_cond_signal(pthread_cond_t *condition) {
    wake(condition, false);
    maybe_pass();
    return 0;
}

int __wrap_sem_wait(sem_t *semaphore) {
    while (sem_trywait(semaphore) != 0) wait_for(semaphore, TURNS_NEVER, false);
    return 0;
}

int __wrap_sem_post(sem_t *semaphore) {
    int error = __real_sem_post(semaphore);
    turns_wake(semaphore);
    return error;
}

/* ---- The libraries' own threads ---- */

static void *run_routine(void *about) {
    self = about;
    take(self);
    void *result = self->routine(self->about);
    self->has_returned = true;
    wake(&self->thread, true);
    /* Only the joining thread ends this wait. */
    wait_for(&self->has_returned, TURNS_NEVER, false);
    return result;
}

int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*routine)(void *), void *about) {
    struct turn *turn = enter();
    turn->routine = routine;
    turn->about = about;
    if (__real_pthread_create(&turn->thread, attributes, run_routine, turn) != 0) abort();
    *thread = turn->thread;
    return 0;
}

int __wrap_pthread_join(pthread_t thread, void **result) {
    struct turn *turn = turns, **link = &turns;
    while (turn->routine == NULL || !pthread_equal(turn->thread, thread)) turn = turn->next;
    while (!turn->has_returned) wait_for(&turn->thread, TURNS_NEVER, false);
    while (*link != turn) link = &(*link)->next;
    *link = turn->next;
    if (last == &turn->next) last = link;
    give(turn);
    int error = __real_pthread_join(thread, result);
    turns_watched(false);
    free(turn);
    turns_watched(true);
    return error;
}

/* The threads in poll wait for this. All their descriptors are eventfds, or epoll descriptors with those. */
static const char descriptors;

int __wrap_poll(struct pollfd *ready, nfds_t count, int timeout) {
    int found;
    while ((found = __real_poll(ready, count, 0)) == 0 && timeout != 0) wait_for(&descriptors, TURNS_NEVER, false);
    return found;
}

int __wrap_epoll_ctl(int epoll, int operation, int descriptor, struct epoll_event *event) {
    wake(&descriptors, true);
    return __real_epoll_ctl(epoll, operation, descriptor, event);
}

int __wrap_eventfd_write(int descriptor, eventfd_t value) {
    wake(&descriptors, true);
    return __real_eventfd_write(descriptor, value);
}
