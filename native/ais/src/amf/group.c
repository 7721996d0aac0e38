#include <string.h>

#include "amf.h"
#include "arguments.h"
#include "messages/amf_operations.h"

/* A tracked protection group. The program never sees its handle, and identifies it by the CSI. */
struct group {
    struct object object;
    SaNameT work;
    /* SA_TRACK_CHANGES or SA_TRACK_CHANGES_ONLY. */
    SaUint8T changes;
    /* The members as last reported to the program. */
    SaAmfProtectionGroupMemberT *members;
    size_t count;
    struct proto_memory memory;
};

static void group_freed(struct object *object) { proto_free(&((struct group *)object)->memory); }

const struct kind GROUP = {.size = sizeof(struct group), .freed = group_freed};

static bool is_same(const SaNameT *a, const SaNameT *b) {
    return a->length == b->length && memcmp(a->value, b->value, a->length) == 0;
}

static struct group *find_group(const struct session *session, const SaNameT *work) {
    for (struct object *one = session->objects; one != NULL; one = one->next) {
        if (one->kind == &GROUP && is_same(&((struct group *)one)->work, work)) return (struct group *)one;
    }
    return NULL;
}

static void set_member(SaAmfProtectionGroupMemberT *member, const struct amf_member *from) {
    name_copy(&member->compName, from->component);
    member->haState = (SaAmfHAStateT)from->ha;
    member->rank = from->rank;
}

/* Keeps the old members if memory runs out. */
static void set_members(struct group *group, const struct amf_protection_group *now) {
    struct proto_memory memory = {0};
    SaAmfProtectionGroupMemberT *members = proto_alloc(&memory, (now->members.count + 1) * sizeof *members);
    if (members == NULL) return;
    for (size_t i = 0; i < now->members.count; i++) set_member(&members[i], &now->members.items[i]);
    proto_free(&group->memory);
    group->memory = memory;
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
static struct report *create_report(struct session *session, const SaNameT *work, size_t members, size_t entries) {
    struct report *report = callback_create(session, sizeof *report + entries * sizeof report->entries[0], run);
    if (report == NULL) return NULL;
    report->work = *work;
    report->members = (SaUint32T)members;
    report->buffer.notification = report->entries;
    return report;
}

/* ---- Tracking ---- */

struct tracking {
    struct session *session;
    const SaNameT *work;
    struct track track;
    /* If NULL, the current members are reported by callback, provided that they were requested. */
    SaAmfProtectionGroupNotificationBufferT *buffer;
    SaAisErrorT error;
};

static SaAisErrorT fill_buffer(SaAmfProtectionGroupNotificationBufferT *buffer,
                               const struct amf_protection_group *now) {
    void *entries = buffer->notification;
    SaAisErrorT error = track_room(&buffer->numberOfItems, &entries, now->members.count, sizeof *buffer->notification);
    if (error != SA_AIS_OK) return error;
    buffer->notification = entries;
    fill(entries, now);
    return SA_AIS_OK;
}

static SaAisErrorT follow(const struct tracking *tracking, const struct amf_protection_group *now) {
    struct group *group = find_group(tracking->session, tracking->work);
    if (group == NULL) group = object_create(tracking->session, &GROUP);
    if (group == NULL) return SA_AIS_ERR_NO_MEMORY;
    group->work = *tracking->work;
    group->changes = tracking->track.changes;
    set_members(group, now);
    return SA_AIS_OK;
}

static void arrived(void *about, const void *reply) {
    struct tracking *tracking = about;
    const struct amf_protection_group *now = reply;
    if (tracking->buffer != NULL) tracking->error = fill_buffer(tracking->buffer, now);
    if (tracking->error == SA_AIS_OK && tracking->track.changes != 0) tracking->error = follow(tracking, now);
    if (tracking->error != SA_AIS_OK || tracking->buffer != NULL || !tracking->track.current) return;
    size_t count = now->members.count;
    struct report *report = create_report(tracking->session, tracking->work, count, count);
    if (report == NULL) return;
    fill(report->entries, now);
    report->buffer.numberOfItems = (SaUint32T)count;
    session_queue(report);
}

SaAisErrorT saAmfProtectionGroupTrack(SaAmfHandleT amfHandle, const SaNameT *csiName, SaUint8T trackFlags,
                                      SaAmfProtectionGroupNotificationBufferT *notificationBuffer) {
    struct tracking tracking = {.work = csiName, .error = SA_AIS_OK};
    struct amf_track_request request;
    struct amf *amf;
    SaAisErrorT error = name_bytes(csiName, &request.work);
    if (error == SA_AIS_OK) error = track_flags(trackFlags, &tracking.track);
    if (error != SA_AIS_OK) return error;
    SaAmfProtectionGroupNotificationBufferT *buffer = tracking.track.current ? notificationBuffer : NULL;
    if (buffer != NULL && buffer->notification != NULL && buffer->numberOfItems == 0) return SA_AIS_ERR_INVALID_PARAM;
    error = session_enter(&AMF, amfHandle, &amf);
    if (error != SA_AIS_OK) return error;
    bool needs_callback = tracking.track.changes != 0 || buffer == NULL;
    if (needs_callback && amf->callbacks.saAmfProtectionGroupTrackCallback == NULL) {
        return session_leave(amf, SA_AIS_ERR_INIT);
    }
    tracking.buffer = buffer;
    tracking.session = &amf->session;
    request.changes = tracking.track.changes != 0;
    error = session_call(&amf->session, &AMF_TRACK, &request, SA_TIME_END, arrived, &tracking);
    return session_leave(amf, error == SA_AIS_OK ? tracking.error : error);
}

SaAisErrorT saAmfProtectionGroupTrackStop(SaAmfHandleT amfHandle, const SaNameT *csiName) {
    struct amf_track_request request = {0};
    struct session *session;
    SaAisErrorT error = name_bytes(csiName, &request.work);
    if (error == SA_AIS_OK) error = session_enter(&AMF, amfHandle, &session);
    if (error != SA_AIS_OK) return error;
    struct group *group = find_group(session, csiName);
    if (group == NULL) return session_leave(session, SA_AIS_ERR_NOT_EXIST);
    object_close(group);
    return session_leave(session, session_call(session, &AMF_TRACK_STOP, &request, SA_TIME_END, NULL, NULL));
}

/* ---- Changes ---- */

static const SaAmfProtectionGroupMemberT *find_member(const SaAmfProtectionGroupMemberT *members, size_t count,
                                                      const SaNameT *name) {
    for (size_t i = 0; i < count; i++) {
        if (is_same(&members[i].compName, name)) return &members[i];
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
    struct report *report = create_report(group->object.session, &group->work, count, count + group->count);
    if (report == NULL) return;
    for (size_t i = 0; i < count; i++) {
        SaAmfProtectionGroupMemberT member;
        set_member(&member, &now->members.items[i]);
        const SaAmfProtectionGroupMemberT *known = find_member(group->members, group->count, &member.compName);
        bool is_unchanged = known != NULL && known->haState == member.haState && known->rank == member.rank;
        add_entry(report, group->changes, &member,
                  known == NULL  ? SA_AMF_PROTECTION_GROUP_ADDED
                  : is_unchanged ? SA_AMF_PROTECTION_GROUP_NO_CHANGE
                                 : SA_AMF_PROTECTION_GROUP_STATE_CHANGE);
    }
    for (size_t i = 0; i < group->count; i++) {
        bool is_gone = true;
        for (size_t j = 0; j < count && is_gone; j++) {
            SaNameT name;
            name_copy(&name, now->members.items[j].component);
            is_gone = !is_same(&name, &group->members[i].compName);
        }
        if (is_gone) add_entry(report, group->changes, &group->members[i], SA_AMF_PROTECTION_GROUP_REMOVED);
    }
    session_queue(report);
}

void amf_group_changed(struct session *session, const void *body, size_t length) {
    struct amf_protection_group now;
    struct proto_memory memory = {0};
    if (proto_read(&amf_protection_group_type, body, length, &memory, &now)) {
        SaNameT work;
        name_copy(&work, now.work);
        struct group *group = find_group(session, &work);
        if (group != NULL) {
            show_changes(group, &now);
            set_members(group, &now);
        }
    }
    proto_free(&memory);
}
