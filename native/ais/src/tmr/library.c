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
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = 1,
    .size = sizeof(struct tmr),
    .callbacks = offsetof(struct tmr, callbacks),
    .callbacks_size = sizeof(SaTmrCallbacksT),
    .alarmed = timers_expire_due,
    .freed = freed,
};

static void timer_closed(struct object *object) { timer_withdraw((struct timer *)object); }

const struct kind TIMER = {.size = sizeof(struct timer), .closed = timer_closed};

SaAisErrorT saTmrInitialize(SaTmrHandleT *tmrHandle, const SaTmrCallbacksT *timerCallbacks, SaVersionT *version) {
    return session_initialize(&TMR, tmrHandle, timerCallbacks, version);
}

SaAisErrorT saTmrSelectionObjectGet(SaTmrHandleT tmrHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&TMR, tmrHandle, selectionObject);
}

SaAisErrorT saTmrDispatch(SaTmrHandleT tmrHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&TMR, tmrHandle, dispatchFlags);
}

SaAisErrorT saTmrFinalize(SaTmrHandleT tmrHandle) { return session_finalize(&TMR, tmrHandle); }

/* Enters a handle. Returns ERR_LIBRARY if the service is gone, which ends all timers. */
static SaAisErrorT enter(SaTmrHandleT handle, struct session **session) {
    SaAisErrorT error = session_enter(&TMR, handle, session);
    if (error != SA_AIS_OK) return error;
    /* Timer calls send no request that would reveal a lost connection. */
    session_poll(*session);
    error = session_state(*session);
    return error == SA_AIS_OK ? error : session_leave(*session, error);
}

/* Also looks up a timer, which may have expired. May return ERR_NOT_EXIST. */
static SaAisErrorT enter_any_timer(SaTmrHandleT handle, SaTmrTimerIdT id, struct session **session,
                                   struct timer **timer) {
    SaAisErrorT error = enter(handle, session);
    if (error != SA_AIS_OK) return error;
    *timer = object_find(*session, &TIMER, id);
    return *timer != NULL ? SA_AIS_OK : session_leave(*session, SA_AIS_ERR_NOT_EXIST);
}

static SaAisErrorT enter_timer(SaTmrHandleT handle, SaTmrTimerIdT id, struct session **session, struct timer **timer) {
    SaAisErrorT error = enter_any_timer(handle, id, session, timer);
    if (error != SA_AIS_OK || !(*timer)->is_over) return error;
    return session_leave(*session, SA_AIS_ERR_NOT_EXIST);
}

static bool is_valid(const SaTmrTimerAttributesT *attributes, SaTimeT now) {
    SaTimeT first = attributes->initialExpirationTime;
    if (first < 0 || attributes->timerPeriodDuration < 0) return false;
    if (attributes->type == SA_TIME_ABSOLUTE) return first > now;
    return attributes->type == SA_TIME_DURATION && first > 0 && first <= SA_TIME_END - now;
}

SaAisErrorT saTmrTimerStart(SaTmrHandleT tmrHandle, const SaTmrTimerAttributesT *timerAttributes, const void *timerData,
                            SaTmrTimerIdT *timerId, SaTimeT *callTime) {
    struct session *session;
    SaTimeT now = wire_now(WIRE_REALTIME);
    if (timerAttributes == NULL || timerId == NULL || callTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (!is_valid(timerAttributes, now)) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter(tmrHandle, &session);
    if (error != SA_AIS_OK) return error;
    struct tmr *tmr = (struct tmr *)session;
    if (tmr->callbacks.saTmrTimerExpiredCallback == NULL) return session_leave(session, SA_AIS_ERR_INIT);
    /* A timer may change from one clock to the other. */
    size_t count = session->object_count + 1;
    bool has_room = deadlines_reserve(&tmr->deadlines[WIRE_MONOTONIC], count) &&
                    deadlines_reserve(&tmr->deadlines[WIRE_REALTIME], count);
    struct timer *timer = has_room ? object_create(session, &TIMER) : NULL;
    if (timer == NULL) return session_leave(session, SA_AIS_ERR_NO_MEMORY);
    timer->data = timerData;
    timer->order = tmr->started++;
    timer_set(timer, timerAttributes);
    *timerId = timer->object.handle;
    *callTime = now;
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrTimerReschedule(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId,
                                 const SaTmrTimerAttributesT *timerAttributes, SaTimeT *callTime) {
    struct session *session;
    struct timer *timer;
    SaTimeT now = wire_now(WIRE_REALTIME);
    if (timerAttributes == NULL || callTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    if (!is_valid(timerAttributes, now)) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter_timer(tmrHandle, timerId, &session, &timer);
    if (error != SA_AIS_OK) return error;
    timers_expire_due(session);
    bool is_periodic = timer->attributes.timerPeriodDuration > 0;
    if (!is_periodic && timer->pending != NULL) return session_leave(session, SA_AIS_ERR_NOT_EXIST);
    bool stays_so = is_periodic == (timerAttributes->timerPeriodDuration > 0);
    if (!stays_so) return session_leave(session, SA_AIS_ERR_INVALID_PARAM);
    timer_withdraw(timer);
    timer_set(timer, timerAttributes);
    *callTime = now;
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrTimerCancel(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId, void **timerDataP) {
    struct session *session;
    struct timer *timer;
    if (timerDataP == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter_any_timer(tmrHandle, timerId, &session, &timer);
    if (error != SA_AIS_OK) return error;
    *timerDataP = (void *)(uintptr_t)timer->data;
    object_close(timer);
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrPeriodicTimerSkip(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId) {
    struct session *session;
    struct timer *timer;
    SaAisErrorT error = enter_timer(tmrHandle, timerId, &session, &timer);
    if (error != SA_AIS_OK) return error;
    if (timer->attributes.timerPeriodDuration == 0) return session_leave(session, SA_AIS_ERR_NOT_EXIST);
    timers_expire_due(session);
    timer_skip(timer);
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrTimerRemainingTimeGet(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId, SaTimeT *remainingTime) {
    struct session *session;
    struct timer *timer;
    if (remainingTime == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter_timer(tmrHandle, timerId, &session, &timer);
    if (error != SA_AIS_OK) return error;
    *remainingTime = timer_remaining(timer);
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrTimerAttributesGet(SaTmrHandleT tmrHandle, SaTmrTimerIdT timerId,
                                    SaTmrTimerAttributesT *timerAttributes) {
    struct session *session;
    struct timer *timer;
    if (timerAttributes == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter_timer(tmrHandle, timerId, &session, &timer);
    if (error != SA_AIS_OK) return error;
    *timerAttributes = timer->attributes;
    return session_leave(session, SA_AIS_OK);
}

/* Returns a time, if the handle is valid. */
static SaAisErrorT return_time(SaTmrHandleT handle, SaTimeT time, SaTimeT *result) {
    struct session *session;
    if (result == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = enter(handle, &session);
    if (error != SA_AIS_OK) return error;
    *result = time;
    return session_leave(session, SA_AIS_OK);
}

SaAisErrorT saTmrTimeGet(SaTmrHandleT tmrHandle, SaTimeT *currentTime) {
    return return_time(tmrHandle, wire_now(WIRE_REALTIME), currentTime);
}

SaAisErrorT saTmrClockTickGet(SaTmrHandleT tmrHandle, SaTimeT *clockTick) {
    return return_time(tmrHandle, SA_TIME_ONE_MILLISECOND, clockTick);
}
