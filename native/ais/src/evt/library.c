#include "arguments.h"
#include "evt.h"
#include "messages/evt_operations.h"
#include "opening.h"

static void noticed(struct session *session, uint32_t notice, const void *body, size_t length) {
    if (notice == EVT_DELIVERY) evt_delivery(session, body, length);
    else if (notice == EVT_LOST) evt_lost(session, body, length);
}

const struct library EVT = {
    .service = "evt",
    .max_message = 1048576,
    .version = {'B', AIS_OPENAIS ? 1 : 3, 1},
    .lowest_major = AIS_OPENAIS ? 0 : 1,
    .highest_major = AIS_OPENAIS ? 1 : 3,
    .size = sizeof(struct evt),
    .callbacks = offsetof(struct evt, callbacks),
    .callbacks_size = sizeof(SaEvtCallbacksT),
    .noticed = noticed,
};

SaAisErrorT saEvtInitialize(SaEvtHandleT *evtHandle, const SaEvtCallbacksT *callbacks, SaVersionT *version) {
    return session_initialize(&EVT, evtHandle, callbacks, version);
}

SaAisErrorT saEvtSelectionObjectGet(SaEvtHandleT evtHandle, SaSelectionObjectT *selectionObject) {
    return session_selection_object_get(&EVT, evtHandle, selectionObject);
}

SaAisErrorT saEvtDispatch(SaEvtHandleT evtHandle, SaDispatchFlagsT dispatchFlags) {
    return session_dispatch(&EVT, evtHandle, dispatchFlags);
}

SaAisErrorT saEvtFinalize(SaEvtHandleT evtHandle) { return session_finalize(&EVT, evtHandle); }

/* ---- Channels ---- */

/* Closes the channel's subscriptions and events. */
static void channel_closed(struct object *object) {
    for (struct object *next, *one = object->session->objects; one != NULL; one = next) {
        next = one->next;
        bool is_subscription = one->kind == &SUBSCRIPTION && ((struct subscription *)one)->channel == object->number;
        bool is_event = one->kind == &EVENT && ((struct event *)one)->channel == object->number;
        if (is_subscription || is_event) object_close(one);
    }
}

const struct kind CHANNEL = {.size = sizeof(struct channel), .closed = channel_closed};

/* Validates the arguments, enters the library handle, and prepares the open request. */
static SaAisErrorT begin_open(SaEvtHandleT handle, const SaNameT *name, SaEvtChannelOpenFlagsT flags,
                              struct evt_open_request *request, struct opening *opening, struct evt **evt) {
    const unsigned known = SA_EVT_CHANNEL_PUBLISHER | SA_EVT_CHANNEL_SUBSCRIBER | SA_EVT_CHANNEL_CREATE;
    SaAisErrorT error = name_bytes(name, &request->name);
    if (error != SA_AIS_OK) return error;
    if (AIS_OPENAIS && flags == 0) flags = SA_EVT_CHANNEL_SUBSCRIBER;
    if (flags == 0 || (flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    error = session_enter(&EVT, handle, evt);
    if (error != SA_AIS_OK) return error;
    request->flags = flags;
    *opening = (struct opening){&(*evt)->session, &CHANNEL, &EVT_OPEN, request, &EVT_CLOSE, NULL, 0, 0};
    return SA_AIS_OK;
}

static void create_channel(struct opening *opening, struct evt_open_request *request) {
    if (!opening_create(opening)) return;
    request->channel = opening->number;
    struct channel *channel = object_find(opening->session, &CHANNEL, opening->handle);
    channel->flags = (SaEvtChannelOpenFlagsT)request->flags;
}

SaAisErrorT saEvtChannelOpen(SaEvtHandleT evtHandle, const SaNameT *channelName,
                             SaEvtChannelOpenFlagsT channelOpenFlags, SaTimeT timeout,
                             SaEvtChannelHandleT *channelHandle) {
    struct evt_open_request request = {0};
    struct opening opening;
    struct evt *evt;
    if (channelHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = begin_open(evtHandle, channelName, channelOpenFlags, &request, &opening, &evt);
    if (error != SA_AIS_OK) return error;
    create_channel(&opening, &request);
    return session_leave(evt, opening_call(&opening, timeout, channelHandle));
}

SaAisErrorT saEvtChannelOpenAsync(SaEvtHandleT evtHandle, SaInvocationT invocation, const SaNameT *channelName,
                                  SaEvtChannelOpenFlagsT channelOpenFlags) {
    struct evt_open_request request = {0};
    struct opening opening;
    struct evt *evt;
    SaAisErrorT error = begin_open(evtHandle, channelName, channelOpenFlags, &request, &opening, &evt);
    if (error != SA_AIS_OK) return error;
    if (evt->callbacks.saEvtChannelOpenCallback == NULL) return session_leave(evt, SA_AIS_ERR_INIT);
    create_channel(&opening, &request);
    return session_leave(evt, opening_start(&opening, invocation, evt->callbacks.saEvtChannelOpenCallback));
}

SaAisErrorT saEvtChannelClose(SaEvtChannelHandleT channelHandle) {
    struct object *channel;
    SaAisErrorT error = object_enter(&CHANNEL, channelHandle, &channel);
    if (error != SA_AIS_OK) return error;
    object_close(channel);
    struct evt_close_request request = {channel->number};
    return object_leave(channel, session_call(channel->session, &EVT_CLOSE, &request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saEvtChannelUnlink(SaEvtHandleT evtHandle, const SaNameT *channelName) {
    struct evt_unlink_request request;
    struct session *session;
    SaAisErrorT error = name_bytes(channelName, &request.name);
    if (error == SA_AIS_OK) error = session_enter(&EVT, evtHandle, &session);
    if (error != SA_AIS_OK) return error;
    return session_leave(session, session_call(session, &EVT_UNLINK, &request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saEvtEventRetentionTimeClear(SaEvtChannelHandleT channelHandle, SaEvtEventIdT eventId) {
    struct object *channel;
    if (eventId <= RESERVED_IDS) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = object_enter(&CHANNEL, channelHandle, &channel);
    if (error != SA_AIS_OK) return error;
    struct evt_clear_request request = {channel->number, eventId};
    return object_leave(channel, session_call(channel->session, &EVT_CLEAR, &request, SA_TIME_END, NULL, NULL));
}
