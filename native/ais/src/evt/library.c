#include "evt.h"

static const struct notice NOTICES[] = {
    {EVT_DELIVERY, &evt_delivery_type, evt_delivery},
    {EVT_LOST, &evt_lost_type, evt_lost},
    {0},
};

const struct library EVT = {
    .service = "evt",
    .max_message = 1048576,
    .version = {'B', AIS_OPENAIS ? 1 : 3, 1},
    SESSION_TYPE(struct evt),
    .notices = NOTICES,
};

DEFINE_LIFE_CYCLE(Evt, EVT)

#ifdef SA_AIS_OPENSAF
static SaAisErrorT limits_arrived(void *channels, const void *reply) {
    const struct evt_limits_reply *in_force = reply;
    if (in_force->channels != 0) *(SaUint64T *)channels = in_force->channels;
    return SA_AIS_OK;
}

SaAisErrorT saEvtLimitGet(SaEvtHandleT evtHandle, SaEvtLimitIdT limitId, SaLimitValueT *limitValue) {
    if (limitValue == NULL || limitId < SA_EVT_MAX_NUM_CHANNELS_ID || limitId > SA_EVT_MAX_RETENTION_DURATION_ID)
        return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct evt *evt, session_enter(&EVT, evtHandle));
    /* The limit of a daemon that reports none. */
    SaUint64T channels = 4096;
    TRY(session_call(&evt->session, &EVT_TAKEN, &(struct evt_taken){0}, SA_TIME_END, limits_arrived, &channels));
    const SaUint64T limits[] = {
        [SA_EVT_MAX_NUM_CHANNELS_ID] = channels,
        [SA_EVT_MAX_EVT_SIZE_ID] = SA_EVT_DATA_MAX_LEN,
        [SA_EVT_MAX_PATTERN_SIZE_ID] = MAX_PATTERN_BYTES,
        [SA_EVT_MAX_NUM_PATTERNS_ID] = MAX_PATTERNS,
        [SA_EVT_MAX_RETENTION_DURATION_ID] = SA_TIME_END,
    };
    limitValue->uint64Value = limits[limitId];
    return SA_AIS_OK;
}
#endif

/* ---- Channels ---- */

const struct kind CHANNEL = {.size = sizeof(struct object), .open = &EVT_OPEN, .close = &EVT_CLOSE};

static SaAisErrorT open_channel(SaEvtHandleT handle, const SaNameT *name, SaEvtChannelOpenFlagsT flags,
                                struct opening opening) {
    const unsigned known = SA_EVT_CHANNEL_PUBLISHER | SA_EVT_CHANNEL_SUBSCRIBER | SA_EVT_CHANNEL_CREATE;
    if (AIS_OPENAIS && flags == 0) flags = SA_EVT_CHANNEL_SUBSCRIBER;
    struct evt_open_request request = {.flags = flags};
    TRY(name_bytes(name, &request.name));
    if (flags == 0 || (flags & ~known) != 0) return SA_AIS_ERR_BAD_FLAGS;
    ENTER(struct evt *evt, session_enter(&EVT, handle));
    opening.callback = evt->callbacks.saEvtChannelOpenCallback;
    return object_open(&evt->session, &CHANNEL, flags, &request, &request.channel, opening);
}

SaAisErrorT saEvtChannelOpen(SaEvtHandleT evtHandle, const SaNameT *channelName,
                             SaEvtChannelOpenFlagsT channelOpenFlags, SaTimeT timeout,
                             SaEvtChannelHandleT *channelHandle) {
    if (channelHandle == NULL) return SA_AIS_ERR_INVALID_PARAM;
    struct opening opening = {.handle = channelHandle, .timeout = timeout};
    return open_channel(evtHandle, channelName, channelOpenFlags, opening);
}

SaAisErrorT saEvtChannelOpenAsync(SaEvtHandleT evtHandle, SaInvocationT invocation, const SaNameT *channelName,
                                  SaEvtChannelOpenFlagsT channelOpenFlags) {
    return open_channel(evtHandle, channelName, channelOpenFlags, (struct opening){.invocation = invocation});
}

SaAisErrorT saEvtChannelClose(SaEvtChannelHandleT channelHandle) {
    return handle_close(&CHANNEL, channelHandle);
}

SaAisErrorT saEvtChannelUnlink(SaEvtHandleT evtHandle, const SaNameT *channelName) {
    struct evt_unlink_request request;
    TRY(name_bytes(channelName, &request.name));
    return library_call(&EVT, evtHandle, &EVT_UNLINK, &request);
}

SaAisErrorT saEvtEventRetentionTimeClear(SaEvtChannelHandleT channelHandle, SaEvtEventIdT eventId) {
    if (eventId <= RESERVED_IDS) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct object *channel, object_enter(&CHANNEL, channelHandle));
    struct evt_clear_request request = {channel->number, eventId};
    return object_call(channel, &EVT_CLEAR, &request);
}
