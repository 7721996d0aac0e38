#define _GNU_SOURCE
#include "siblings.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "runtime.h"

enum {
    MAX_EXPECTED = 1024,
    MAX_RENEWAL_BYTES = 256,
    /* A receiver that is killed wakes nobody. */
    RECEIVER_CHECK = 100000000
};

struct expected {
    /* 0 for a free entry. */
    pid_t process;
    uint32_t call;
    /* Not 0 once another process has put the reply into `replies`: a result of wire_receive. */
    ssize_t length;
};

/* The memory that the processes share. */
struct common {
    _Atomic uint32_t last_call;
    _Atomic uint32_t last_object;
    /* Held during wire_receive. The other processes sleep until `news` changes. */
    pthread_mutex_t receiving;
    _Atomic uint32_t news;
    atomic_bool has_sleepers;
    /* Guards wire_send, and the rest. */
    pthread_mutex_t lock;
    int cancel_state;
    uint64_t renewals;
    ssize_t renewal_length;
    char renewal[MAX_RENEWAL_BYTES];
    size_t count;
    struct expected expected[MAX_EXPECTED];
};

struct siblings {
    struct common *common;
    pid_t self;
    atomic_bool is_forked;
    /* From the first fork on: a sparse file with room for one reply for each entry of `expected`. */
    int replies;
    /* The wire's wake-up reaches only the process that receives. */
    atomic_bool is_woken;
    uint64_t renewals;
};

/* Takes the result of locking a mutex. It is also this thread's if its owner has died. */
static bool is_locked(pthread_mutex_t *mutex, int result) {
    return result == 0 || (result == EOWNERDEAD && pthread_mutex_consistent(mutex) == 0);
}

/* A thread that is cancelled in pread or pwrite would lose an event. */
static void lock(struct common *common) {
    int state;
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
    is_locked(&common->lock, pthread_mutex_lock(&common->lock));
    common->cancel_state = state;
}

static void unlock(struct common *common) {
    int state = common->cancel_state;
    pthread_mutex_unlock(&common->lock);
    pthread_setcancelstate(state, NULL);
}

struct siblings *siblings_create(uint32_t counter_start) {
    struct siblings *siblings = malloc(sizeof *siblings);
    if (siblings == NULL) return NULL;
    struct common *common = mmap(NULL, sizeof *common, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (common == MAP_FAILED) {
        free(siblings);
        return NULL;
    }
    *siblings = (struct siblings){.common = common, .self = getpid(), .replies = -1};
    siblings_count_from(siblings, counter_start);
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    pthread_mutex_init(&common->receiving, &attributes);
    pthread_mutex_init(&common->lock, &attributes);
    pthread_mutexattr_destroy(&attributes);
    return siblings;
}

void siblings_free(struct siblings *siblings) {
    if (siblings == NULL) return;
    if (siblings->replies >= 0) close(siblings->replies);
    munmap(siblings->common, sizeof *siblings->common);
    free(siblings);
}

void siblings_before_fork(struct session *session) {
    struct siblings *siblings = session->siblings;
    if (siblings->is_forked) return;
    siblings->replies = memfd_create("chorale-ais-replies", MFD_CLOEXEC);
    siblings->is_forked = true;
}

void siblings_in_child(struct siblings *siblings) { siblings->self = getpid(); }

void siblings_count_from(struct siblings *siblings, uint32_t last) { siblings->common->last_call = siblings->common->last_object = last; }

uint32_t siblings_next_call(struct siblings *siblings) { return ++siblings->common->last_call; }

uint32_t siblings_next_object(struct siblings *siblings) { return ++siblings->common->last_object; }

/* ---- The calls that wait ---- */

static struct expected *free_entry(struct common *common) {
    for (size_t at = 0; at < common->count; at++)
        if (common->expected[at].process == 0) return &common->expected[at];
    if (common->count < MAX_EXPECTED) return &common->expected[common->count++];
    for (size_t at = 0; at < common->count; at++)
        if (kill(common->expected[at].process, 0) < 0 && errno == ESRCH) return &common->expected[at];
    return NULL;
}

static struct expected *entry_of(struct common *common, uint32_t call) {
    for (size_t at = 0; at < common->count; at++)
        if (common->expected[at].process != 0 && common->expected[at].call == call) return &common->expected[at];
    return NULL;
}

bool siblings_expect(struct siblings *siblings, uint32_t call) {
    lock(siblings->common);
    struct expected *entry = free_entry(siblings->common);
    if (entry != NULL) *entry = (struct expected){siblings->self, call, 0};
    unlock(siblings->common);
    return entry != NULL || !siblings->is_forked;
}

void siblings_forget(struct siblings *siblings, uint32_t call) {
    struct common *common = siblings->common;
    lock(common);
    struct expected *entry = entry_of(common, call);
    if (entry != NULL && entry->process == siblings->self) entry->process = 0;
    while (common->count > 0 && common->expected[common->count - 1].process == 0) common->count--;
    unlock(common);
}

SaAisErrorT siblings_send(struct session *session, const struct iovec *parts, size_t count) {
    lock(session->siblings->common);
    SaAisErrorT error = wire_send(session->wire, parts, count);
    unlock(session->siblings->common);
    return error;
}

/* ---- Receiving ---- */

static off_t place_of(const struct session *session, const struct expected *entry) {
    return (off_t)(entry - session->siblings->common->expected) * (off_t)session->library->max_message;
}

static void announce(struct common *common) {
    common->news++;
    if (atomic_exchange(&common->has_sleepers, false)) syscall(SYS_futex, &common->news, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

/* Leaves an event where the other processes find it. Returns true if it is only for another one. */
static bool pass_on(struct session *session, const void *event, ssize_t length) {
    struct siblings *siblings = session->siblings;
    struct common *common = siblings->common;
    const struct completion *completion = event;
    if (!siblings->is_forked) return false;
    lock(common);
    if (event_is_renewal(session, event, length) && length <= MAX_RENEWAL_BYTES) {
        memcpy(common->renewal, event, (size_t)length);
        common->renewal_length = length;
        siblings->renewals = ++common->renewals;
    }
    bool is_reply = length >= (ssize_t)sizeof *completion && completion->head.id == 0;
    struct expected *entry = is_reply ? entry_of(common, completion->call) : NULL;
    bool is_foreign = entry != NULL && entry->process != siblings->self;
    if (is_foreign) entry->length = pwrite(siblings->replies, event, (size_t)length, place_of(session, entry)) == length ? length : -1;
    unlock(common);
    if (is_foreign) announce(common);
    return is_foreign;
}

/* With the common lock. */
static ssize_t unseen_renewal(struct siblings *siblings, void *event) {
    const struct common *common = siblings->common;
    if (siblings->renewals == common->renewals) return 0;
    siblings->renewals = common->renewals;
    memcpy(event, common->renewal, (size_t)common->renewal_length);
    return common->renewal_length;
}

void siblings_take_renewal(struct session *session) {
    max_align_t event[MAX_RENEWAL_BYTES / sizeof(max_align_t) + 1];
    lock(session->siblings->common);
    ssize_t length = unseen_renewal(session->siblings, event);
    unlock(session->siblings->common);
    session_take_event(session, event, length);
}

/* Returns an event that another process has passed on. A renewal comes first, because a granted lock counts only with its lease. */
static ssize_t collect(struct session *session, void *event) {
    struct siblings *siblings = session->siblings;
    struct common *common = siblings->common;
    if (!siblings->is_forked) return 0;
    lock(common);
    ssize_t length = unseen_renewal(siblings, event);
    for (struct expected *entry = common->expected; length == 0 && entry < common->expected + common->count; entry++) {
        if (entry->process != siblings->self || entry->length == 0) continue;
        bool is_whole = entry->length > 0 && pread(siblings->replies, event, (size_t)entry->length, place_of(session, entry)) == entry->length;
        length = is_whole ? entry->length : -1;
        entry->process = 0;
    }
    unlock(common);
    return length;
}

static bool is_woken(struct siblings *siblings) { return siblings->is_forked && atomic_exchange(&siblings->is_woken, false); }

static ssize_t receive_for_all(struct session *session, void *event, int64_t deadline) {
    ssize_t length = collect(session, event);
    if (length != 0 || (deadline != 0 && is_woken(session->siblings))) return length;
    do length = wire_receive(session->wire, event, session->library->max_message, deadline);
    while (length > 0 && pass_on(session, event, length));
    return length;
}

static void stop_receiving(void *about) {
    struct common *common = about;
    pthread_mutex_unlock(&common->receiving);
    announce(common);
}

static void await_news(struct common *common, uint32_t seen, int64_t deadline) {
    int64_t left = deadline - wire_now(WIRE_MONOTONIC);
    if (left <= 0) return;
    /* The system call takes two longs, whatever the size of time_t. */
    long limit[] = {0, left < RECEIVER_CHECK ? (long)left : RECEIVER_CHECK};
    common->has_sleepers = true;
    syscall(SYS_futex, &common->news, FUTEX_WAIT, seen, limit, NULL, 0);
    pthread_testcancel();
}

ssize_t siblings_receive(struct session *session, void *event, int64_t deadline) {
    struct common *common = session->siblings->common;
    uint32_t seen = common->news;
    ssize_t length;
    if (is_locked(&common->receiving, pthread_mutex_trylock(&common->receiving))) {
        pthread_cleanup_push(stop_receiving, common);
        length = receive_for_all(session, event, deadline);
        pthread_cleanup_pop(1);
        return length;
    }
    length = collect(session, event);
    if (length == 0 && deadline != 0 && !is_woken(session->siblings)) await_news(common, seen, deadline);
    return length;
}

void siblings_wake(struct session *session) {
    session->siblings->is_woken = true;
    wire_wake(session->wire);
}
