/* Internal declarations of libSaTmr. */
#pragma once

#include "library.h"
#include "saTmr.h"

/* The timers of one clock: a binary min-heap whose entries store their positions. */
struct deadlines {
    struct timer **heap;
    size_t count;
    size_t room;
};

/* openais programs cancel expired timers to get their data, so this many are kept. */
enum { EXPIRED_KEPT = 64 };

struct tmr {
    struct session session;
    SaTmrCallbacksT callbacks;
    SaTmrTimerIdT expired[EXPIRED_KEPT];
    size_t expired_count;
    /* One heap per clock. Durations use the monotonic clock. */
    struct deadlines deadlines[2];
    uint64_t started;
};

/* A timer exists until it is cancelled or, if one-shot, its expiry is dispatched. Its handle is the program's timer id. */
struct timer {
    struct object object;
    SaTmrTimerAttributesT attributes;
    const void *data;
    SaTimeT due;
    /* The start order, which breaks ties between equal deadlines. */
    uint64_t order;
    /* The position in the heap, from 1; 0 if it is not in one. */
    size_t place;
    /* All expiries so far. */
    SaUint64T count;
    /* The expiry that waits for Dispatch. */
    struct callback *pending;
    /* The timer is one-shot, and its expiry was dispatched. */
    bool is_over;
};

extern const struct library TMR;
extern const struct kind TIMER;

/* ---- deadlines.c ---- */

/* Ensures room for `count` timers, at most one more than before. Returns false if memory runs out. */
bool deadlines_reserve(struct deadlines *deadlines, size_t count);
void deadlines_add(struct deadlines *deadlines, struct timer *timer);
/* Does nothing if the timer is not in the heap. */
void deadlines_remove(struct deadlines *deadlines, struct timer *timer);
struct timer *deadlines_first(const struct deadlines *deadlines);

/* ---- timers.c: all with the lock ---- */

/* Schedules the timer with these attributes, counted from now. */
void timer_set(struct timer *timer, const SaTmrTimerAttributesT *attributes);
/* Unschedules the timer and cancels its queued expiry. Past expiries are counted. */
void timer_withdraw(struct timer *timer);
/* Skips the next future expiry. */
void timer_skip(struct timer *timer);
/* The time until the next expiry; 0 while one is queued for Dispatch. */
SaTimeT timer_remaining(const struct timer *timer);
/* Expires all due timers. */
void timers_expire_due(struct session *session);
