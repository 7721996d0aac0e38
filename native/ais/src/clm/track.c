#include "arguments.h"
#include "clm.h"
#include "messages/clm_operations.h"

/* A view for the callback. */
struct shown {
    struct callback callback;
    SaClmClusterNotificationBufferT buffer;
    SaUint32T members;
    SaClmClusterNotificationT entries[];
};

static void run(struct callback *callback) {
    const struct shown *shown = (struct shown *)callback;
    const struct clm *clm = (struct clm *)callback->session;
    clm->callbacks.saClmClusterTrackCallback(&shown->buffer, shown->members, SA_AIS_OK);
}

/* NULL without a callback, and without memory: the program misses the view then. */
static struct shown *create_shown(struct clm *clm, uint64_t number, size_t entries) {
    if (clm->callbacks.saClmClusterTrackCallback == NULL) return NULL;
    struct shown *shown = callback_create(&clm->session, sizeof *shown + entries * sizeof shown->entries[0], run);
    if (shown != NULL) shown->buffer = (SaClmClusterNotificationBufferT){number, 0, shown->entries};
    return shown;
}

static void fill(SaClmClusterNotificationT *entries, const struct clm_view *view) {
    for (size_t i = 0; i < view->members.count; i++) {
        clm_node(&entries[i].clusterNode, &view->members.items[i], true);
        entries[i].clusterChange = SA_CLM_NODE_NO_CHANGE;
    }
}

struct tracking {
    struct clm *clm;
    struct track track;
    /* Missing: the view comes by the callback, if it was asked for. */
    SaClmClusterNotificationBufferT *buffer;
    SaAisErrorT error;
};

static SaAisErrorT fill_buffer(SaClmClusterNotificationBufferT *buffer, const struct clm_view *view) {
    void *entries = buffer->notification;
    SaAisErrorT error = track_room(&buffer->numberOfItems, &entries, view->members.count, sizeof *buffer->notification);
    if (error != SA_AIS_OK) return error;
    buffer->notification = entries;
    buffer->viewNumber = view->number;
    fill(entries, view);
    return SA_AIS_OK;
}

/* The next transition is reported if the call succeeds: it may be right behind this answer. */
static void arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    const struct clm_view *view = reply;
    if (tracking->buffer != NULL) tracking->error = fill_buffer(tracking->buffer, view);
    if (tracking->error != SA_AIS_OK) return;
    if (tracking->track.changes != 0) tracking->clm->changes = tracking->track.changes;
    if (tracking->buffer != NULL || !tracking->track.current) return;
    struct shown *shown = create_shown(tracking->clm, view->number, view->members.count);
    if (shown == NULL) return;
    fill(shown->entries, view);
    shown->members = shown->buffer.numberOfItems = (SaUint32T)view->members.count;
    session_queue(shown);
}

SaAisErrorT saClmClusterTrack(SaClmHandleT clmHandle, SaUint8T trackFlags,
                              SaClmClusterNotificationBufferT *notificationBuffer) {
    struct tracking tracking = {.error = SA_AIS_OK};
    SaAisErrorT error = AIS_OPENAIS && trackFlags == 0 ? SA_AIS_OK : track_flags(trackFlags, &tracking.track);
    if (error != SA_AIS_OK) return error;
    SaClmClusterNotificationBufferT *buffer = tracking.track.current ? notificationBuffer : NULL;
    if (buffer != NULL && buffer->notification != NULL && buffer->numberOfItems == 0) return SA_AIS_ERR_INVALID_PARAM;
    tracking.buffer = buffer;
    error = session_enter(&CLM, clmHandle, &tracking.clm);
    if (error != SA_AIS_OK) return error;
    struct clm *clm = tracking.clm;
    if (trackFlags == 0) return session_leave(clm, SA_AIS_OK);
    bool needs_callback = tracking.track.changes != 0 || buffer == NULL;
    if (needs_callback && clm->callbacks.saClmClusterTrackCallback == NULL) return session_leave(clm, SA_AIS_ERR_INIT);
    struct clm_track_request request = {tracking.track.changes != 0};
    error = session_call(&clm->session, &CLM_TRACK, &request, SA_TIME_END, arrived, &tracking);
    return session_leave(clm, error == SA_AIS_OK ? tracking.error : error);
}

SaAisErrorT saClmClusterTrackStop(SaClmHandleT clmHandle) {
    struct clm *clm;
    SaAisErrorT error = session_enter(&CLM, clmHandle, &clm);
    if (error != SA_AIS_OK) return error;
    if (clm->changes == 0) return session_leave(clm, SA_AIS_ERR_NOT_EXIST);
    clm->changes = 0;
    return session_leave(clm, session_call(&clm->session, &CLM_TRACK_STOP, NULL, SA_TIME_END, NULL, NULL));
}

void clm_transition(struct session *session, const void *body, size_t length) {
    struct clm *clm = (struct clm *)session;
    struct clm_transition transition;
    struct proto_memory memory = {0};
    bool is_read = clm->changes != 0 && proto_read(&clm_transition_type, body, length, &memory, &transition);
    struct shown *shown = is_read ? create_shown(clm, transition.number, transition.changes.count) : NULL;
    for (size_t i = 0; shown != NULL && i < transition.changes.count; i++) {
        const struct clm_change *change = &transition.changes.items[i];
        bool is_member = change->change != SA_CLM_NODE_LEFT;
        if (is_member) shown->members++;
        if (change->member == NULL) continue;
        if (clm->changes == SA_TRACK_CHANGES_ONLY && change->change == SA_CLM_NODE_NO_CHANGE) continue;
        SaClmClusterNotificationT *entry = &shown->entries[shown->buffer.numberOfItems++];
        clm_node(&entry->clusterNode, change->member, is_member);
        entry->clusterChange = (SaClmClusterChangesT)change->change;
    }
    if (shown != NULL) session_queue(shown);
    proto_free(&memory);
}
