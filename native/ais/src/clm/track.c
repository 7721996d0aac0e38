#include "clm.h"

/* A view for the callback. */
struct report {
    struct callback callback;
    SaClmClusterNotificationBufferT buffer;
    SaUint32T members;
    SaClmClusterNotificationT entries[];
};

static void run(struct callback *callback) {
    const struct report *report = (struct report *)callback;
    const struct clm *clm = (struct clm *)callback->session;
    clm->callbacks.saClmClusterTrackCallback(&report->buffer, report->members, SA_AIS_OK);
}

/* Returns NULL if there is no callback or memory runs out; the program then misses the view. */
static struct report *create_report(struct clm *clm, uint64_t number, size_t entries) {
    if (clm->callbacks.saClmClusterTrackCallback == NULL) return NULL;
    struct report *report = callback_create(&clm->session, sizeof *report + entries * sizeof report->entries[0], run);
    if (report != NULL) report->buffer = (SaClmClusterNotificationBufferT){number, 0, report->entries};
    return report;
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
    /* If NULL, the current view is reported by callback, provided that it was requested. */
    SaClmClusterNotificationBufferT *buffer;
};

static SaAisErrorT fill_buffer(SaClmClusterNotificationBufferT *buffer, const struct clm_view *view) {
    void *entries = buffer->notification;
    TRY(track_room(&buffer->numberOfItems, &entries, view->members.count, sizeof *buffer->notification));
    buffer->notification = entries;
    buffer->viewNumber = view->number;
    fill(entries, view);
    return SA_AIS_OK;
}

/* Tracking starts here, because the next transition may immediately follow this reply. */
static SaAisErrorT arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    const struct clm_view *view = reply;
    if (tracking->buffer != NULL) TRY(fill_buffer(tracking->buffer, view));
    if (tracking->track.changes != 0) tracking->clm->changes = tracking->track.changes;
    if (tracking->buffer != NULL || !tracking->track.current) return SA_AIS_OK;
    struct report *report = create_report(tracking->clm, view->number, view->members.count);
    if (report == NULL) return SA_AIS_OK;
    fill(report->entries, view);
    report->members = report->buffer.numberOfItems = (SaUint32T)view->members.count;
    session_queue(report);
    return SA_AIS_OK;
}

SaAisErrorT saClmClusterTrack(SaClmHandleT clmHandle, SaUint8T trackFlags,
                              SaClmClusterNotificationBufferT *notificationBuffer) {
    struct track track = {0};
    if (!AIS_OPENAIS || trackFlags != 0) TRY(track_flags(trackFlags, &track));
    SaClmClusterNotificationBufferT *buffer = track.current ? notificationBuffer : NULL;
    if (buffer != NULL && buffer->notification != NULL && buffer->numberOfItems == 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct clm *clm, session_enter(&CLM, clmHandle));
    if (trackFlags == 0) return SA_AIS_OK;
    bool needs_callback = track.changes != 0 || buffer == NULL;
    if (needs_callback && clm->callbacks.saClmClusterTrackCallback == NULL) return SA_AIS_ERR_INIT;
    struct clm_track_request request = {track.changes != 0};
    struct tracking tracking = {clm, track, buffer};
    return session_call(&clm->session, &CLM_TRACK, &request, SA_TIME_END, arrived, &tracking);
}

SaAisErrorT saClmClusterTrackStop(SaClmHandleT clmHandle) {
    ENTER(struct clm *clm, session_enter(&CLM, clmHandle));
    if (clm->changes == 0) return SA_AIS_ERR_NOT_EXIST;
    clm->changes = 0;
    return object_call(clm, &CLM_TRACK_STOP, NULL);
}

void clm_transition(struct session *session, const void *message) {
    struct clm *clm = (struct clm *)session;
    const struct clm_transition *transition = message;
    if (clm->changes == 0) return;
    struct report *report = create_report(clm, transition->number, transition->changes.count);
    for (size_t i = 0; report != NULL && i < transition->changes.count; i++) {
        const struct clm_change *change = &transition->changes.items[i];
        bool is_member = change->change != SA_CLM_NODE_LEFT;
        if (is_member) report->members++;
        if (change->member == NULL) continue;
        if (clm->changes == SA_TRACK_CHANGES_ONLY && change->change == SA_CLM_NODE_NO_CHANGE) continue;
        SaClmClusterNotificationT *entry = &report->entries[report->buffer.numberOfItems++];
        clm_node(&entry->clusterNode, change->member, is_member);
        entry->clusterChange = (SaClmClusterChangesT)change->change;
    }
    session_queue(report);
}
