/* Queue groups and their tracking. */
#include <stdlib.h>

#include "msg.h"

/* ---- Membership ---- */

SaAisErrorT saMsgQueueGroupCreate(SaMsgHandleT msgHandle, const SaNameT *queueGroupName,
                                  SaMsgQueueGroupPolicyT queueGroupPolicy) {
    struct msg_group_request request = {.policy = queueGroupPolicy};
    if (queueGroupPolicy < SA_MSG_QUEUE_GROUP_ROUND_ROBIN || queueGroupPolicy > SA_MSG_QUEUE_GROUP_BROADCAST) {
        if (!AIS_OPENAIS) return SA_AIS_ERR_INVALID_PARAM;
        request.policy = SA_MSG_QUEUE_GROUP_ROUND_ROBIN;
    }
    TRY(name_bytes(queueGroupName, &request.name));
    return library_call(&MSG, msgHandle, &MSG_GROUP_CREATE, &request);
}

static SaAisErrorT call_member(SaMsgHandleT handle, const struct operation *operation, const SaNameT *group,
                               const SaNameT *queue) {
    struct msg_member_request request;
    TRY(name_bytes(group, &request.name));
    TRY(name_bytes(queue, &request.queue));
    return library_call(&MSG, handle, operation, &request);
}

SaAisErrorT saMsgQueueGroupInsert(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, const SaNameT *queueName) {
    return call_member(msgHandle, &MSG_GROUP_INSERT, queueGroupName, queueName);
}

SaAisErrorT saMsgQueueGroupRemove(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, const SaNameT *queueName) {
    return call_member(msgHandle, &MSG_GROUP_REMOVE, queueGroupName, queueName);
}

SaAisErrorT saMsgQueueGroupDelete(SaMsgHandleT msgHandle, const SaNameT *queueGroupName) {
    struct msg_name_request request;
    TRY(name_bytes(queueGroupName, &request.name));
    return library_call(&MSG, msgHandle, &MSG_GROUP_DELETE, &request);
}

/* ---- Tracking ---- */

static const struct kind GROUP = {.size = sizeof(struct tracked)};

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

static struct track_callback *create_track(struct session *session, struct proto_bytes name, uint32_t policy, size_t items) {
    struct track_callback *track = callback_create(session, sizeof *track + items * sizeof *track->items, track_run);
    if (track == NULL) return NULL;
    name_copy(&track->name, name);
    track->buffer.queueGroupPolicy = policy;
    track->buffer.notification = track->items;
    return track;
}

void group_changed(struct session *session, const void *message) {
    const struct msg_group_changed *change = message;
    struct tracked *group = tracked_find(session, &GROUP, change->name);
    if (group == NULL) return;
    bool shows_all = group->changes == SA_TRACK_CHANGES;
    if (change->deleted) object_close(group);
    struct track_callback *track = create_track(session, change->name, change->policy, change->changes.count);
    if (track == NULL) return;
    for (size_t i = 0; i < change->changes.count; i++) {
        const struct msg_change *one = &change->changes.items[i];
        if (shows_all || one->change != SA_MSG_QUEUE_GROUP_NO_CHANGE) add(&track->buffer, one->queue, one->change);
        if (one->change != SA_MSG_QUEUE_GROUP_REMOVED) track->members++;
    }
    session_queue(track);
}

struct tracking {
    struct session *session;
    struct proto_bytes name;
    struct track track;
    /* If NULL, the current members are reported by callback, provided that they were requested. */
    SaMsgQueueGroupNotificationBufferT *buffer;
};

static SaAisErrorT show(struct tracking *tracking, const struct msg_group_view *view) {
    struct track_callback *track =
        create_track(tracking->session, tracking->name, view->policy, view->members.count);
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
    TRY(track_room(&buffer->numberOfItems, &entries, count, sizeof *buffer->notification));
    buffer->notification = entries;
    buffer->numberOfItems = 0;
    buffer->queueGroupPolicy = view->policy;
    for (size_t i = 0; i < count; i++) add(buffer, view->members.items[i], SA_MSG_QUEUE_GROUP_NO_CHANGE);
    return SA_AIS_OK;
}

static SaAisErrorT track_arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    if (tracking->buffer != NULL) TRY(fill(tracking->buffer, reply));
    else if (tracking->track.current) TRY(show(tracking, reply));
    if (tracking->track.changes == 0) return SA_AIS_OK;
    bool is_set = tracked_set(tracking->session, &GROUP, tracking->name, tracking->track.changes) != NULL;
    return is_set ? SA_AIS_OK : SA_AIS_ERR_NO_MEMORY;
}

SaAisErrorT saMsgQueueGroupTrack(SaMsgHandleT msgHandle, const SaNameT *queueGroupName, SaUint8T trackFlags,
                                 SaMsgQueueGroupNotificationBufferT *notificationBuffer) {
    struct msg_track_request request;
    struct track track = {0};
    TRY(name_bytes(queueGroupName, &request.name));
    if (AIS_OPENAIS) trackFlags &= SA_TRACK_CURRENT | SA_TRACK_CHANGES | SA_TRACK_CHANGES_ONLY;
    if (!AIS_OPENAIS || trackFlags != 0) TRY(track_flags(trackFlags, &track));
    SaMsgQueueGroupNotificationBufferT *buffer = track.current ? notificationBuffer : NULL;
    if (buffer != NULL && buffer->notification != NULL && buffer->numberOfItems == 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    if (trackFlags == 0) return SA_AIS_OK;
    request.changes = track.changes != 0;
    bool needs_callback = request.changes || buffer == NULL;
    if (needs_callback && msg->callbacks.saMsgQueueGroupTrackCallback == NULL) return SA_AIS_ERR_INIT;
    struct tracking tracking = {&msg->session, request.name, track, buffer};
    return session_call(&msg->session, &MSG_TRACK, &request, SA_TIME_END, track_arrived, &tracking);
}

SaAisErrorT saMsgQueueGroupTrackStop(SaMsgHandleT msgHandle, const SaNameT *queueGroupName) {
    struct msg_name_request request;
    TRY(name_bytes(queueGroupName, &request.name));
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    struct tracked *group = tracked_find(&msg->session, &GROUP, request.name);
    if (group == NULL) return SA_AIS_ERR_NOT_EXIST;
    object_close(group);
    return object_call(msg, &MSG_TRACK_STOP, &request);
}

SaAisErrorT saMsgQueueGroupNotificationFree(SaMsgHandleT msgHandle, SaMsgQueueGroupNotificationT *notification) {
    if (notification == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct msg *msg, session_enter(&MSG, msgHandle));
    free(notification);
    return SA_AIS_OK;
}
