#include "tmr.h"

/*
 * At most one expiry per timer is queued for Dispatch. Further expiries of a periodic timer are computed on demand, from its first
 * expiry and its period.
 */

static enum wire_clock clock_of(const struct timer *timer) {
    return timer->attributes.type == SA_TIME_ABSOLUTE ? WIRE_REALTIME : WIRE_MONOTONIC;
}

static struct deadlines *deadlines_of(const struct timer *timer) {
    return &((struct tmr *)timer->object.session)->deadlines[clock_of(timer)];
}

static SaTimeT later(SaTimeT time, SaTimeT by) { return by > SA_TIME_END - time ? SA_TIME_END : time + by; }

static void arm(struct tmr *tmr) {
    for (int clock = WIRE_MONOTONIC; clock <= WIRE_REALTIME; clock++) {
        const struct timer *first = deadlines_first(&tmr->deadlines[clock]);
        session_alarm(&tmr->session, clock, first == NULL ? WIRE_NEVER : first->due);
    }
}

static void await(struct timer *timer) {
    struct deadlines *deadlines = deadlines_of(timer);
    deadlines_remove(deadlines, timer);
    deadlines_add(deadlines, timer);
    arm((struct tmr *)timer->object.session);
}

void timer_set(struct timer *timer, const SaTmrTimerAttributesT *attributes) {
    timer->attributes = *attributes;
    SaTimeT from = attributes->type == SA_TIME_DURATION ? wire_now(WIRE_MONOTONIC) : 0;
    timer->due = later(from, attributes->initialExpirationTime);
    await(timer);
}

void timer_withdraw(struct timer *timer) {
    deadlines_remove(deadlines_of(timer), timer);
    arm((struct tmr *)timer->object.session);
    if (timer->pending == NULL) return;
    timer->pending = NULL;
    SaTimeT period = timer->attributes.timerPeriodDuration;
    SaTimeT late = wire_now(clock_of(timer)) - timer->due;
    if (period == 0 || late < 0) return;
    SaTimeT missed = late / period + 1;
    timer->count += (SaUint64T)missed;
    timer->due += missed * period;
}

void timer_skip(struct timer *timer) {
    timer_withdraw(timer);
    timer->due = later(timer->due, timer->attributes.timerPeriodDuration);
    await(timer);
}

SaTimeT timer_remaining(const struct timer *timer) {
    SaTimeT rest = timer->due - wire_now(clock_of(timer));
    return timer->pending != NULL || rest < 0 ? 0 : rest;
}

/* ---- Expiries ---- */

struct expiry {
    struct callback callback;
    SaTmrTimerIdT id;
    const void *data;
    SaUint64T count;
};

static struct timer *timer_of(const struct callback *callback) {
    struct timer *timer = object_find(callback->session, &TIMER, ((const struct expiry *)callback)->id);
    return timer != NULL && timer->pending == callback ? timer : NULL;
}

static bool is_valid(struct callback *callback) {
    return session_state(callback->session) == SA_AIS_OK && timer_of(callback) != NULL;
}

/* Ends a one-shot timer whose expiry is being dispatched. */
static void end(struct timer *timer) {
    struct tmr *tmr = (struct tmr *)timer->object.session;
    if (!AIS_OPENAIS) {
        object_close(timer);
        return;
    }
    SaTmrTimerIdT *place = &tmr->expired[tmr->expired_count++ % EXPIRED_KEPT];
    object_close_handle(&tmr->session, &TIMER, *place);
    *place = timer->object.handle;
    timer->is_over = true;
}

static void taken(struct callback *callback) {
    struct expiry *expiry = (struct expiry *)callback;
    struct timer *timer = timer_of(callback);
    timer_withdraw(timer);
    expiry->data = timer->data;
    expiry->count = timer->count;
    if (timer->attributes.timerPeriodDuration > 0) await(timer);
    else end(timer);
}

static void run(struct callback *callback) {
    const struct expiry *expiry = (struct expiry *)callback;
    const struct tmr *tmr = (struct tmr *)callback->session;
    tmr->callbacks.saTmrTimerExpiredCallback(expiry->id, expiry->data, expiry->count);
}

/* If memory runs out, the timer expires at the next check. */
static bool expire(struct timer *timer) {
    struct expiry *expiry = callback_create(timer->object.session, sizeof *expiry, run);
    if (expiry == NULL) return false;
    deadlines_remove(deadlines_of(timer), timer);
    expiry->id = timer->object.handle;
    expiry->callback.valid = is_valid;
    expiry->callback.taken = taken;
    timer->pending = &expiry->callback;
    timer->count++;
    timer->due = later(timer->due, timer->attributes.timerPeriodDuration);
    session_queue(expiry);
    return true;
}

/* The most overdue timer on either clock. Each clock is read once for all timers, which keeps their order stable. */
static struct timer *longest_due(const struct tmr *tmr, const SaTimeT now[2]) {
    struct timer *longest = NULL;
    SaTimeT max_late = 0;
    for (int clock = WIRE_MONOTONIC; clock <= WIRE_REALTIME; clock++) {
        struct timer *first = deadlines_first(&tmr->deadlines[clock]);
        SaTimeT late = first == NULL ? -1 : now[clock] - first->due;
        if (late < 0 || late < max_late || (late == max_late && longest != NULL && longest->order < first->order)) continue;
        longest = first;
        max_late = late;
    }
    return longest;
}

void timers_expire_due(struct session *session) {
    struct tmr *tmr = (struct tmr *)session;
    const SaTimeT now[2] = {wire_now(WIRE_MONOTONIC), wire_now(WIRE_REALTIME)};
    struct timer *due;
    do due = longest_due(tmr, now);
    while (due != NULL && expire(due));
    arm(tmr);
}
