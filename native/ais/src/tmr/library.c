#include <stdlib.h>

#include "tmr.h"

static void freed(struct session *session) {
    struct tmr *tmr = (struct tmr *)session;
    free(tmr->deadlines[WIRE_MONOTONIC].heap);
    free(tmr->deadlines[WIRE_REALTIME].heap);
}

/* Timers run in the program's process; the connection only shows whether the node provides the service. */
const struct library TMR = {
    .service = "tmr",
    .max_message = 4096,
    .version = {'A', 1, 1},
    SESSION_TYPE(struct tmr),
    .alarmed = timers_expire_due,
    .freed = freed,
};

static void timer_closed(struct object *object) { timer_withdraw((struct timer *)object); }

const struct kind TIMER = {.size = sizeof(struct timer), .closed = timer_closed};

DEFINE_LIFE_CYCLE(Tmr, TMR)

/* Returns ERR_LIBRARY if the service is gone, which ends all timers. */
static SaAisErrorT check_service(struct session *session) {
    /* Timer calls send no request that would reveal a lost connection. */
    session_poll(session);
    return session_state(session);
}

/* Also looks up a timer that is not over. May return ERR_NOT_EXIST. */
static SaAisErrorT find_timer(struct session *session, SaTmrTimerIdT id, struct timer **timer) {
    TRY(check_service(session));
    *timer = object_find(session, &TIMER, id);
    return *timer == NULL || (*timer)->is_over ? SA_AIS_ERR_NOT_EXIST : SA_AIS_OK;
}

static bool is_valid(const SaTmrTimerAttributesT *attributes, SaTimeT now) {
    SaTimeT first = attributes->initialExpirationTime;
    if (first < 0 || attributes->timerPeriodDuration < 0) return false;
    if (attributes->type == SA_TIME_ABSOLUTE) return first > now;
    return attributes->type == SA_TIME_DURATION && first > 0 && first <= SA_TIME_END - now;
}

SaAisErrorT saTmrTimerStart(SaTmrHandleT tmrHandle, const SaTmrTimerAttributesT *timerAttributes, const void *timerData,
                            SaTmrTimerIdT *timerId, SaTimeT *callTime) {
    SaTimeT now = wire_now(WIRE_REALTIME);
    if (timerAttributes == NULL || timerId == NULL || callTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (!is_valid(timerAttributes, now)) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(check_service(session));
    struct tmr *tmr = (struct tmr *)session;
    if (tmr->callbacks.saTmrTimerExpiredCallback == NULL) return SA_AIS_ERR_INIT;
    /* A timer may change from one clock to the other. */
    size_t count = session->object_count + 1;
    bool has_room = deadlines_reserve(&tmr->deadlines[WIRE_MONOTONIC], count) &&
                    deadlines_reserve(&tmr->deadlines[WIRE_REALTIME], count);
    struct timer *timer = has_room ? object_create(session, &TIMER) : NULL;
    if (timer == NULL) return SA_AIS_ERR_NO_MEMORY;
    timer->data = timerData;
    timer->order = tmr->started++;
    timer_set(timer, timerAttributes);
    *timerId = timer->object.handle;
    *callTime = now;
    return SA_AIS_OK;
}

SaAisErrorT saTmrTimerReschedule(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId,
                                 const SaTmrTimerAttributesT *timerAttributes, SaTimeT *callTime) {
    struct timer *timer;
    SaTimeT now = wire_now(WIRE_REALTIME);
    if (timerAttributes == NULL || callTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (!is_valid(timerAttributes, now)) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(find_timer(session, timerId, &timer));
    timers_expire_due(session);
    bool is_periodic = timer->attributes.timerPeriodDuration > 0;
    if (!is_periodic && timer->pending != NULL) return SA_AIS_ERR_NOT_EXIST;
    bool stays_so = is_periodic == (timerAttributes->timerPeriodDuration > 0);
    if (!stays_so) return SA_AIS_ERR_INVALID_PARAM;
    timer_withdraw(timer);
    timer_set(timer, timerAttributes);
    *callTime = now;
    return SA_AIS_OK;
}

SaAisErrorT saTmrTimerCancel(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId, void **timerDataP) {
    if (timerDataP == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(check_service(session));
    struct timer *timer = object_find(session, &TIMER, timerId);
    if (timer == NULL) return SA_AIS_ERR_NOT_EXIST;
    *timerDataP = (void *)(uintptr_t)timer->data;
    object_close(timer);
    return SA_AIS_OK;
}

SaAisErrorT saTmrPeriodicTimerSkip(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId) {
    struct timer *timer;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(find_timer(session, timerId, &timer));
    if (timer->attributes.timerPeriodDuration == 0) return SA_AIS_ERR_NOT_EXIST;
    timers_expire_due(session);
    timer_skip(timer);
    return SA_AIS_OK;
}

SaAisErrorT saTmrTimerRemainingTimeGet(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId, SaTimeT *remainingTime) {
    struct timer *timer;
    if (remainingTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(find_timer(session, timerId, &timer));
    *remainingTime = timer_remaining(timer);
    return SA_AIS_OK;
}

SaAisErrorT saTmrTimerAttributesGet(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId,
                                    SaTmrTimerAttributesT *timerAttributes) {
    struct timer *timer;
    if (timerAttributes == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, tmrHandle));
    TRY(find_timer(session, timerId, &timer));
    *timerAttributes = timer->attributes;
    return SA_AIS_OK;
}

/* Returns a time, if the handle is valid. */
static SaAisErrorT return_time(SaTmrHandleT handle, SaTimeT time, SaTimeT *result) {
    if (result == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&TMR, handle));
    TRY(check_service(session));
    *result = time;
    return SA_AIS_OK;
}

SaAisErrorT saTmrTimeGet(SaTmrHandleT tmrHandle, SaTimeT *currentTime) {
    return return_time(tmrHandle, wire_now(WIRE_REALTIME), currentTime);
}

SaAisErrorT saTmrClockTickGet(SaTmrHandleT tmrHandle, SaTimeT *clockTick) {
    return return_time(tmrHandle, SA_TIME_ONE_MILLISECOND, clockTick);
}
