/* Tracking changes. The service keeps what has changed, and Dispatch fetches it one batch at a time. */
#include <stdlib.h>

#include "ckpt.h"

SaAisErrorT saCkptInitialize_2(SaCkptHandleT *ckptHandle, const SaCkptCallbacksT_2 *callbacks, SaVersionT *version) {
    SaCkptCallbacksT_2 all = callbacks == NULL ? (SaCkptCallbacksT_2){0} : *callbacks;
    SaCkptCallbacksT common = {all.saCkptCheckpointOpenCallback, all.saCkptCheckpointSynchronizeCallback};
    TRY(session_initialize(&CKPT, ckptHandle, &common, version));
    ENTER(struct ckpt *ckpt, session_enter(&CKPT, *ckptHandle));
    ckpt->track_callback = all.saCkptCheckpointTrackCallback;
    return SA_AIS_OK;
}

/* ---- Starting and stopping ---- */

static SaAisErrorT set_tracked(struct checkpoint *checkpoint, bool is_tracked) {
    if (!checkpoint->can_track) return SA_AIS_ERR_NOT_SUPPORTED;
    checkpoint->is_tracked = is_tracked;
    struct ckpt_track_request start = {.handle = checkpoint->object.number};
    struct ckpt_handle_request stop = {checkpoint->object.number};
    SaAisErrorT error =
        is_tracked ? object_call(checkpoint, &CKPT_TRACK, &start) : object_call(checkpoint, &CKPT_TRACK_STOP, &stop);
    if (error != SA_AIS_OK) checkpoint->is_tracked = false;
    return error;
}

/* Whether the checkpoint is not yet as the last saCkptTrack or saCkptTrackStop wants it. */
static bool differs(const struct checkpoint *checkpoint) {
    const struct ckpt *ckpt = (const struct ckpt *)checkpoint->object.session;
    bool is_read = object_allows(checkpoint, SA_CKPT_CHECKPOINT_READ) == SA_AIS_OK;
    return checkpoint->is_open && is_read && checkpoint->is_tracked != ckpt->tracks_all;
}

void track_opened(struct checkpoint *checkpoint) {
    if (!checkpoint->can_track || !differs(checkpoint)) return;
    struct ckpt_track_request start = {.handle = checkpoint->object.number};
    struct ckpt_handle_request stop = {checkpoint->object.number};
    checkpoint->is_tracked = !checkpoint->is_tracked;
    if (checkpoint->is_tracked) session_call_background(checkpoint->object.session, &CKPT_TRACK, &start);
    else session_call_background(checkpoint->object.session, &CKPT_TRACK_STOP, &stop);
}

/* Sets `tracks_all`, and returns the handles of all checkpoints, followed by 0. The caller frees them. */
static SaAisErrorT begin_all(SaCkptHandleT handle, bool is_tracked, SaUint64T **handles) {
    ENTER(struct ckpt *ckpt, session_enter(&CKPT, handle));
    TRY(session_state(&ckpt->session));
    if (is_tracked && ckpt->track_callback == NULL) return SA_AIS_ERR_INIT;
    if (!is_tracked && !ckpt->tracks_all) return SA_AIS_ERR_NOT_EXIST;
    size_t count = 0;
    for (struct object *child = ckpt->session.object.children; child != NULL; child = child->next) count++;
    SaUint64T *next = *handles = calloc(count + 1, sizeof *next);
    if (next == NULL) return SA_AIS_ERR_NO_MEMORY;
    for (struct object *child = ckpt->session.object.children; child != NULL; child = child->next)
        *next++ = child->handle;
    ckpt->tracks_all = is_tracked;
    return SA_AIS_OK;
}

static SaAisErrorT set_as_all(SaCkptCheckpointHandleT handle) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, handle));
    return differs(checkpoint) ? set_tracked(checkpoint, !checkpoint->is_tracked) : SA_AIS_OK;
}

static SaAisErrorT set_all(SaCkptHandleT handle, bool is_tracked) {
    SaUint64T *handles;
    TRY(begin_all(handle, is_tracked, &handles));
    SaAisErrorT error = SA_AIS_OK;
    for (const SaUint64T *next = handles; *next != 0 && error == SA_AIS_OK; next++) {
        error = set_as_all(*next);
        /* Another thread has closed that checkpoint, or it is unlinked. */
        if (error == SA_AIS_ERR_BAD_HANDLE || error == SA_AIS_ERR_NOT_EXIST) error = SA_AIS_OK;
    }
    free(handles);
    return error;
}

SaAisErrorT saCkptTrack(SaCkptHandleT ckptHandle) { return set_all(ckptHandle, true); }

SaAisErrorT saCkptTrackStop(SaCkptHandleT ckptHandle) { return set_all(ckptHandle, false); }

SaAisErrorT saCkptCheckpointTrack(SaCkptCheckpointHandleT checkpointHandle) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    if (((struct ckpt *)checkpoint->object.session)->track_callback == NULL) return SA_AIS_ERR_INIT;
    TRY(object_allows(checkpoint, SA_CKPT_CHECKPOINT_READ));
    return set_tracked(checkpoint, true);
}

SaAisErrorT saCkptCheckpointTrackStop(SaCkptCheckpointHandleT checkpointHandle) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, checkpointHandle));
    return checkpoint->is_tracked ? set_tracked(checkpoint, false) : SA_AIS_ERR_NOT_EXIST;
}

/* ---- Callbacks ---- */

/* One call of the program's callback. It has no vector until a fetch has filled it. */
struct change {
    struct callback callback;
    /* For a fetch: changes were lost for want of memory. */
    bool needs_reset;
    struct proto_memory memory;
    SaCkptIOVectorElementT *vector;
    SaUint32T count;
};

static bool change_valid(struct callback *callback) {
    return ((struct checkpoint *)object_find(callback->session, &CHECKPOINT, callback->object))->is_tracked;
}

static void change_freed(struct callback *callback) { proto_free(&((struct change *)callback)->memory); }

static void change_run(struct callback *callback);

static struct change *change_create(struct session *session, SaCkptCheckpointHandleT handle) {
    struct change model = {
        .callback = {.object = handle, .valid = change_valid, .run = change_run, .freed = change_freed}};
    return callback_copy(session, &model, sizeof model);
}

/* A Dispatch that has reached its position leaves later changes to the next, so that a busy writer cannot keep it from returning. */
static void queue_fetch(struct session *session, SaCkptCheckpointHandleT handle, bool needs_reset) {
    const struct checkpoint *checkpoint = object_find(session, &CHECKPOINT, handle);
    struct change *fetch = checkpoint == NULL ? NULL : change_create(session, handle);
    if (fetch == NULL) return;
    fetch->needs_reset = needs_reset;
    fetch->callback.from_dispatch = checkpoint->reached_in + 1;
    session_queue(fetch);
}

void track_changed(struct session *session, const void *message) {
    const struct object *checkpoint =
        object_numbered(session, &CHECKPOINT, ((const struct ckpt_handle_request *)message)->handle);
    if (checkpoint != NULL) queue_fetch(session, checkpoint->handle, false);
}

/* Fills the fetch itself with the first call's sections, and queues a callback for each further call. */
static SaAisErrorT add_call(struct change *fetch, const struct ckpt_section_change *sections, size_t count) {
    struct change *change = fetch->vector == NULL ? fetch : change_create(fetch->callback.session, fetch->callback.object);
    if (change == NULL) return SA_AIS_ERR_NO_MEMORY;
    /* One more, so that a program that looks at the first element of a reset finds an empty one. */
    SaCkptIOVectorElementT *vector = proto_alloc(&change->memory, (count + 1) * sizeof *vector);
    for (size_t i = 0; vector != NULL && i < count; i++) {
        /* The default section's id is {0, NULL}. */
        SaUint8T *id = sections[i].id.length == 0 ? NULL : proto_copy(&change->memory, sections[i].id);
        vector[i] = (SaCkptIOVectorElementT){{sections[i].id.length, id}, NULL, sections[i].size, sections[i].offset, 0};
        if (id == NULL && sections[i].id.length > 0) vector = NULL;
    }
    change->vector = vector;
    change->count = count;
    if (change != fetch) session_queue(change);
    return vector == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_OK;
}

static SaAisErrorT changes_arrived(void *about, const void *message) {
    struct change *fetch = about;
    const struct ckpt_changes *reply = message;
    const struct ckpt_section_change *sections = reply->sections.items;
    if (reply->reset) TRY(add_call(fetch, NULL, 0));
    for (size_t from = 0, to = 1; from < reply->sections.count; from = to++) {
        while (to < reply->sections.count && sections[to].sameCall) to++;
        TRY(add_call(fetch, sections + from, to - from));
    }
    struct checkpoint *checkpoint = object_find(fetch->callback.session, &CHECKPOINT, fetch->callback.object);
    if (checkpoint != NULL && (reply->reached || !reply->more)) checkpoint->reached_in = checkpoint->marked_in;
    if (reply->more) queue_fetch(fetch->callback.session, fetch->callback.object, false);
    return SA_AIS_OK;
}

static SaAisErrorT fetch_changes(struct change *fetch) {
    ENTER(struct checkpoint *checkpoint, object_enter(&CHECKPOINT, fetch->callback.object));
    struct session *session = checkpoint->object.session;
    bool marks = checkpoint->marked_in != session->dispatches;
    checkpoint->marked_in = session->dispatches;
    struct ckpt_changes_request request = {checkpoint->object.number, fetch->needs_reset, marks};
    SaAisErrorT error = session_call(session, &CKPT_CHANGES, &request, SA_TIME_END, changes_arrived, fetch);
    if (error == SA_AIS_ERR_NO_MEMORY) queue_fetch(session, fetch->callback.object, true);
    return error;
}

static void change_run(struct callback *callback) {
    struct change *change = (struct change *)callback;
    if (change->vector == NULL && (fetch_changes(change) != SA_AIS_OK || change->vector == NULL)) return;
    ((struct ckpt *)callback->session)->track_callback(callback->object, change->vector, change->count);
}
