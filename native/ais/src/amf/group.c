#include <stdlib.h>

#include "amf.h"

/* A tracked protection group, which has the name of its CSI. */
struct group {
    struct tracked tracked;
    /* The members as last reported to the program. */
    SaAmfProtectionGroupMemberT *members;
    size_t count;
};

static void group_freed(struct object *object) { free(((struct group *)object)->members); }

static const struct kind GROUP = {.size = sizeof(struct group), .freed = group_freed};

static void set_member(SaAmfProtectionGroupMemberT *member, const struct amf_member *from) {
    name_copy(&member->compName, from->component);
    member->haState = (SaAmfHAStateT)from->ha;
    member->rank = from->rank;
}

/* Keeps the old members if memory runs out. */
static void set_members(struct group *group, const struct amf_protection_group *now) {
    SaAmfProtectionGroupMemberT *members = calloc(now->members.count + 1, sizeof *members);
    if (members == NULL) return;
    for (size_t i = 0; i < now->members.count; i++) set_member(&members[i], &now->members.items[i]);
    free(group->members);
    group->members = members;
    group->count = now->members.count;
}

static void fill(SaAmfProtectionGroupNotificationT *entries, const struct amf_protection_group *now) {
    for (size_t i = 0; i < now->members.count; i++) {
        set_member(&entries[i].member, &now->members.items[i]);
        entries[i].change = SA_AMF_PROTECTION_GROUP_NO_CHANGE;
    }
}

/* ---- Callbacks ---- */

struct report {
    struct callback callback;
    SaNameT work;
    SaAmfProtectionGroupNotificationBufferT buffer;
    SaUint32T members;
    SaAmfProtectionGroupNotificationT entries[];
};

static void run(struct callback *callback) {
    struct report *report = (struct report *)callback;
    const struct amf *amf = (struct amf *)callback->session;
    amf->callbacks.saAmfProtectionGroupTrackCallback(&report->work, &report->buffer, report->members, SA_AIS_OK);
}

/* Allocates room for `entries` entries. Returns NULL if memory runs out, and the program then misses this notification. */
static struct report *create_report(struct session *session, struct proto_bytes work, size_t members, size_t entries) {
    struct report *report = callback_create(session, sizeof *report + entries * sizeof report->entries[0], run);
    if (report == NULL) return NULL;
    name_copy(&report->work, work);
    report->members = (SaUint32T)members;
    report->buffer.notification = report->entries;
    return report;
}

/* ---- Tracking ---- */

struct tracking {
    struct session *session;
    struct proto_bytes work;
    struct track track;
    /* If NULL, the current members are reported by callback, provided that they were requested. */
    SaAmfProtectionGroupNotificationBufferT *buffer;
};

static SaAisErrorT arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    const struct amf_protection_group *now = reply;
    size_t count = now->members.count;
    SaAmfProtectionGroupNotificationBufferT *buffer = tracking->buffer;
    if (buffer != NULL) {
        void *entries = buffer->notification;
        TRY(track_room(&buffer->numberOfItems, &entries, count, sizeof *buffer->notification));
        buffer->notification = entries;
        fill(entries, now);
    }
    if (tracking->track.changes != 0) {
        struct group *group = tracked_set(tracking->session, &GROUP, tracking->work, tracking->track.changes);
        if (group == NULL) return SA_AIS_ERR_NO_MEMORY;
        set_members(group, now);
    }
    if (buffer != NULL || !tracking->track.current) return SA_AIS_OK;
    struct report *report = create_report(tracking->session, tracking->work, count, count);
    if (report == NULL) return SA_AIS_OK;
    fill(report->entries, now);
    report->buffer.numberOfItems = (SaUint32T)count;
    session_queue(report);
    return SA_AIS_OK;
}

SaAisErrorT saAmfProtectionGroupTrack(SaAmfHandleT amfHandle, const SaNameT *csiName, SaUint8T trackFlags,
                                      SaAmfProtectionGroupNotificationBufferT *notificationBuffer) {
    struct track track;
    struct amf_track_request request;
    TRY(name_bytes(csiName, &request.work));
    TRY(track_flags(trackFlags, &track));
    SaAmfProtectionGroupNotificationBufferT *buffer = track.current ? notificationBuffer : NULL;
    if (buffer != NULL && buffer->notification != NULL && buffer->numberOfItems == 0) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct amf *amf, session_enter(&AMF, amfHandle));
    bool needs_callback = track.changes != 0 || buffer == NULL;
    if (needs_callback && amf->callbacks.saAmfProtectionGroupTrackCallback == NULL) return SA_AIS_ERR_INIT;
    struct tracking tracking = {&amf->session, request.work, track, buffer};
    request.changes = track.changes != 0;
    return session_call(&amf->session, &AMF_TRACK, &request, SA_TIME_END, arrived, &tracking);
}

SaAisErrorT saAmfProtectionGroupTrackStop(SaAmfHandleT amfHandle, const SaNameT *csiName) {
    struct amf_track_request request = {0};
    TRY(name_bytes(csiName, &request.work));
    ENTER(struct session *session, session_enter(&AMF, amfHandle));
    struct group *group = tracked_find(session, &GROUP, request.work);
    if (group == NULL) return SA_AIS_ERR_NOT_EXIST;
    object_close(group);
    return object_call(session, &AMF_TRACK_STOP, &request);
}

/* ---- Changes ---- */

static const SaAmfProtectionGroupMemberT *find_member(const struct group *group, struct proto_bytes name) {
    for (size_t i = 0; i < group->count; i++) {
        if (name_is(&group->members[i].compName, name)) return &group->members[i];
    }
    return NULL;
}

static void add_entry(struct report *report, SaUint8T changes, const SaAmfProtectionGroupMemberT *member,
                      SaAmfProtectionGroupChangesT change) {
    if (change == SA_AMF_PROTECTION_GROUP_NO_CHANGE && changes == SA_TRACK_CHANGES_ONLY) return;
    report->entries[report->buffer.numberOfItems++] = (SaAmfProtectionGroupNotificationT){*member, change};
}

static void show_changes(struct group *group, const struct amf_protection_group *now) {
    size_t count = now->members.count;
    struct report *report = create_report(group->tracked.object.session, now->work, count, count + group->count);
    if (report == NULL) return;
    for (size_t i = 0; i < count; i++) {
        SaAmfProtectionGroupMemberT member;
        set_member(&member, &now->members.items[i]);
        const SaAmfProtectionGroupMemberT *known = find_member(group, now->members.items[i].component);
        bool is_unchanged = known != NULL && known->haState == member.haState && known->rank == member.rank;
        add_entry(report, group->tracked.changes, &member,
                  known == NULL  ? SA_AMF_PROTECTION_GROUP_ADDED
                  : is_unchanged ? SA_AMF_PROTECTION_GROUP_NO_CHANGE
                                 : SA_AMF_PROTECTION_GROUP_STATE_CHANGE);
    }
    for (size_t i = 0; i < group->count; i++) {
        bool is_gone = true;
        for (size_t j = 0; j < count && is_gone; j++) {
            is_gone = !name_is(&group->members[i].compName, now->members.items[j].component);
        }
        if (is_gone) add_entry(report, group->tracked.changes, &group->members[i], SA_AMF_PROTECTION_GROUP_REMOVED);
    }
    session_queue(report);
}

void amf_group_changed(struct session *session, const void *message) {
    const struct amf_protection_group *now = message;
    struct group *group = tracked_find(session, &GROUP, now->work);
    if (group == NULL) return;
    show_changes(group, now);
    set_members(group, now);
}
