/* Queue groups and their tracking. */
#include <stdlib.h>
#include <string.h>

#include "msg.h"

/* ---- Membership ---- */

static SaAisErrorT call_service(SaMsgHandleT handle, const struct operation *operation, const void *request) {
    struct msg *msg;
    SaAisErrorT error = session_enter(&MSG, handle, &msg);
    if (error != SA_AIS_OK) return error;
    return session_leave(msg, session_call(&msg->session, operation, request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saMsgQueueGroupCreate(SaMsgHandleT msgHandle, const SaNameT *queueGroupName,
                                  SaMsgQueueGroupPolicyT queueGroupPolicy) {
    struct msg_group_request request = {.policy = queueGroupPolicy};
    if (queueGroupPolicy < SA_MSG_QUEUE_GROUP_ROUND_ROBIN || queueGroupPolicy > SA_MSG_QUEUE_GROUP_BROADCAST) {
        if (!AIS_OPENAIS) return SA_AIS_ERR_INVALID_PARAM;
        request.policy = SA_MSG_QUEUE_GROUP_ROUND_ROBIN;
    }
    SaAisErrorT error = name_bytes(queueGroupName, &request.name);
    return error == SA_AIS_OK ? call_service(msgHandle, &MSG_GROUP_CREATE, &request) : error;
}

static SaAisErrorT call_member(SaMsgHandleT handle, const struct operation *operation, const SaNameT *group,
                               const SaNameT *queue) {
    struct msg_member_request request;
    SaAisErrorT error = name_bytes(group, &request.name);
    if (error == SA_AIS_OK) error = name_bytes(queue, &request.queue);
    return error == SA_AIS_OK ? call_service(handle, operation, &request) : error;
}

SaAisErrorT saMsgQueueGroupInsert(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, const SaNameT *queueName) {
    return call_member(msgHandle, &MSG_GROUP_INSERT, queueGroupName, queueName);
}

SaAisErrorT saMsgQueueGroupRemove(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, const SaNameT *queueName) {
    return call_member(msgHandle, &MSG_GROUP_REMOVE, queueGroupName, queueName);
}

SaAisErrorT saMsgQueueGroupDelete(SaMsgHandleT msgHandle, const SaNameT *queueGroupName) {
    struct msg_name_request request;
    SaAisErrorT error = name_bytes(queueGroupName, &request.name);
    return error == SA_AIS_OK ? call_service(msgHandle, &MSG_GROUP_DELETE, &request) : error;
}

/* ---- Tracking ---- */

struct tracked {
    struct tracked *next;
    /* SA_TRACK_CHANGES, or SA_TRACK_CHANGES_ONLY. */
    SaUint8T changes;
    SaNameT name;
};

static struct tracked **find(struct msg *msg, struct proto_bytes name) {
    struct tracked **link = &msg->tracked;
    for (; *link != NULL; link = &(*link)->next)
        if ((*link)->name.length == name.length && memcmp((*link)->name.value, name.data, name.length) == 0) break;
    return link;
}

static void forget(struct tracked **link) {
    struct tracked *tracked = *link;
    *link = tracked->next;
    free(tracked);
}

void group_forget_all(struct msg *msg) {
    while (msg->tracked != NULL) forget(&msg->tracked);
}

static bool track_group(struct msg *msg, struct proto_bytes name, SaUint8T changes) {
    struct tracked **link = find(msg, name);
    if (*link == NULL) {
        *link = calloc(1, sizeof **link);
        if (*link == NULL) return false;
        name_copy(&(*link)->name, name);
    }
    (*link)->changes = changes;
    return true;
}

struct track_callback {
    struct callback callback;
    SaNameT name;
    SaMsgQueueGroupNotificationBufferT buffer;
    SaUint32T members;
    SaMsgQueueGroupNotificationT items[];
};

static void track_run(struct callback *callback) {
    struct track_callback *track = (struct track_callback *)callback;
    struct msg *msg = (struct msg *)callback->session;
    msg->callbacks.saMsgQueueGroupTrackCallback(&track->name, &track->buffer, track->members, SA_AIS_OK);
}

static void add(SaMsgQueueGroupNotificationBufferT *buffer, struct proto_bytes queue, SaMsgQueueGroupChangesT change) {
    SaMsgQueueGroupNotificationT *item = &buffer->notification[buffer->numberOfItems++];
    name_copy(&item->member.queueName, queue);
    item->change = change;
}

static struct track_callback *create_track(struct msg *msg, struct proto_bytes name, uint32_t policy, size_t items) {
    struct track_callback *track = callback_create(&msg->session, sizeof *track + items * sizeof *track->items, track_run);
    if (track == NULL) return NULL;
    name_copy(&track->name, name);
    track->buffer.queueGroupPolicy = policy;
    track->buffer.notification = track->items;
    return track;
}

void group_changed(struct msg *msg, const struct msg_group_changed *change) {
    struct tracked **link = find(msg, change->name);
    if (*link == NULL) return;
    bool shows_all = (*link)->changes == SA_TRACK_CHANGES;
    if (change->deleted) forget(link);
    struct track_callback *track = create_track(msg, change->name, change->policy, change->changes.count);
    if (track == NULL) return;
    for (size_t i = 0; i < change->changes.count; i++) {
        const struct msg_change *one = &change->changes.items[i];
        if (shows_all || one->change != SA_MSG_QUEUE_GROUP_NO_CHANGE) add(&track->buffer, one->queue, one->change);
        if (one->change != SA_MSG_QUEUE_GROUP_REMOVED) track->members++;
    }
    session_queue(track);
}

struct tracking {
    struct msg *msg;
    struct msg_track_request request;
    struct track track;
    /* If NULL, the current members are reported by callback, provided that they were requested. */
    SaMsgQueueGroupNotificationBufferT *buffer;
    SaAisErrorT error;
};

static SaAisErrorT show(struct tracking *tracking, const struct msg_group_view *view) {
    struct track_callback *track =
        create_track(tracking->msg, tracking->request.name, view->policy, view->members.count);
    if (track == NULL) return SA_AIS_ERR_NO_MEMORY;
    for (size_t i = 0; i < view->members.count; i++)
        add(&track->buffer, view->members.items[i], SA_MSG_QUEUE_GROUP_NO_CHANGE);
    track->members = view->members.count;
    session_queue(track);
    return SA_AIS_OK;
}

static SaAisErrorT fill(SaMsgQueueGroupNotificationBufferT *buffer, const struct msg_group_view *view) {
    size_t count = view->members.count;
    void *entries = buffer->notification;
    SaAisErrorT error = track_room(&buffer->numberOfItems, &entries, count, sizeof *buffer->notification);
    if (error != SA_AIS_OK) return error;
    buffer->notification = entries;
    buffer->numberOfItems = 0;
    buffer->queueGroupPolicy = view->policy;
    for (size_t i = 0; i < count; i++) add(buffer, view->members.items[i], SA_MSG_QUEUE_GROUP_NO_CHANGE);
    return SA_AIS_OK;
}

static void track_arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    if (tracking->buffer != NULL) tracking->error = fill(tracking->buffer, reply);
    else if (tracking->track.current) tracking->error = show(tracking, reply);
    if (tracking->error != SA_AIS_OK || tracking->track.changes == 0) return;
    if (!track_group(tracking->msg, tracking->request.name, tracking->track.changes)) tracking->error = SA_AIS_ERR_NO_MEMORY;
}

SaAisErrorT saMsgQueueGroupTrack(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, SaUint8T trackFlags,
                                 SaMsgQueueGroupNotificationBufferT *notificationBuffer) {
    struct tracking tracking = {0};
    SaAisErrorT error = name_bytes(queueGroupName, &tracking.request.name);
    if (AIS_OPENAIS) trackFlags &= SA_TRACK_CURRENT | SA_TRACK_CHANGES | SA_TRACK_CHANGES_ONLY;
    if (error == SA_AIS_OK && !(AIS_OPENAIS && trackFlags == 0)) error = track_flags(trackFlags, &tracking.track);
    if (error != SA_AIS_OK) return error;
    tracking.request.changes = tracking.track.changes != 0;
    tracking.buffer = tracking.track.current ? notificationBuffer : NULL;
    tracking.error = SA_AIS_OK;
    if (tracking.buffer != NULL && tracking.buffer->notification != NULL && tracking.buffer->numberOfItems == 0)
        return SA_AIS_ERR_INVALID_PARAM;
    error = session_enter(&MSG, msgHandle, &tracking.msg);
    if (error != SA_AIS_OK) return error;
    if (trackFlags == 0) return session_leave(tracking.msg, SA_AIS_OK);
    bool calls_back = tracking.track.changes != 0 || tracking.buffer == NULL;
    if (calls_back && tracking.msg->callbacks.saMsgQueueGroupTrackCallback == NULL)
        return session_leave(tracking.msg, SA_AIS_ERR_INIT);
    error = session_call(&tracking.msg->session, &MSG_TRACK, &tracking.request, SA_TIME_END, track_arrived, &tracking);
    return session_leave(tracking.msg, error == SA_AIS_OK ? tracking.error : error);
}

SaAisErrorT saMsgQueueGroupTrackStop(SaMsgHandleT msgHandle, const SaNameT *queueGroupName) {
    struct msg *msg;
    struct msg_name_request request;
    SaAisErrorT error = name_bytes(queueGroupName, &request.name);
    if (error == SA_AIS_OK) error = session_enter(&MSG, msgHandle, &msg);
    if (error != SA_AIS_OK) return error;
    struct tracked **link = find(msg, request.name);
    if (*link == NULL) return session_leave(msg, SA_AIS_ERR_NOT_EXIST);
    forget(link);
    return session_leave(msg, session_call(&msg->session, &MSG_TRACK_STOP, &request, SA_TIME_END, NULL, NULL));
}

SaAisErrorT saMsgQueueGroupNotificationFree(SaMsgHandleT msgHandle, SaMsgQueueGroupNotificationT *notification) {
    struct msg *msg;
    if (notification == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = session_enter(&MSG, msgHandle, &msg);
    if (error != SA_AIS_OK) return error;
    free(notification);
    return session_leave(msg, SA_AIS_OK);
}
