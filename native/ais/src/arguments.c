#include "arguments.h"

#include <stdlib.h>
#include <string.h>

SaAisErrorT name_bytes(const SaNameT *name, struct proto_bytes *bytes) {
    if (name == NULL || name->length > SA_MAX_NAME_LENGTH) return SA_AIS_ERR_INVALID_PARAM;
    *bytes = (struct proto_bytes){name->value, name->length};
    return SA_AIS_OK;
}

void name_copy(SaNameT *name, struct proto_bytes bytes) {
    memset(name, 0, sizeof *name);
    name->length = (SaUint16T)(bytes.length < SA_MAX_NAME_LENGTH ? bytes.length : SA_MAX_NAME_LENGTH);
    if (name->length > 0) memcpy(name->value, bytes.data, name->length);
}

bool name_is(const SaNameT *name, struct proto_bytes bytes) {
    return name->length == bytes.length && (bytes.length == 0 || memcmp(name->value, bytes.data, bytes.length) == 0);
}

void *bytes_copy(struct proto_bytes bytes) {
    void *copy = malloc(bytes.length == 0 ? 1 : bytes.length);
    if (copy != NULL && bytes.length > 0) memcpy(copy, bytes.data, bytes.length);
    return copy;
}

SaAisErrorT track_flags(SaUint8T flags, struct track *track) {
    const SaUint8T both = SA_TRACK_CHANGES | SA_TRACK_CHANGES_ONLY;
    if (flags == 0 || flags > (SA_TRACK_CURRENT | both) || (flags & both) == both) return SA_AIS_ERR_BAD_FLAGS;
    *track = (struct track){(flags & SA_TRACK_CURRENT) != 0, flags & both};
    return SA_AIS_OK;
}

SaAisErrorT track_room(SaUint32T *items, void **entries, size_t count, size_t size) {
    SaUint32T room = *items;
    *items = (SaUint32T)count;
    if (*entries != NULL) return room < count ? SA_AIS_ERR_NO_SPACE : SA_AIS_OK;
    *entries = malloc((count + 1) * size);
    return *entries == NULL ? SA_AIS_ERR_NO_MEMORY : SA_AIS_OK;
}

void *tracked_find(struct session *session, const struct kind *kind, struct proto_bytes name) {
    struct object *one = session->object.children;
    while (one != NULL && !(one->kind == kind && name_is(&((struct tracked *)one)->name, name))) one = one->next;
    return one;
}

void *tracked_set(struct session *session, const struct kind *kind, struct proto_bytes name, SaUint8T changes) {
    struct tracked *tracked = tracked_find(session, kind, name);
    if (tracked == NULL) tracked = object_create(session, kind);
    if (tracked == NULL) return NULL;
    name_copy(&tracked->name, name);
    tracked->changes = changes;
    return tracked;
}

SaTimeT lenient_timeout(SaTimeT timeout) { return AIS_OPENAIS ? SA_TIME_END : timeout; }

SaTimeT lenient_nonzero_timeout(SaTimeT timeout) { return timeout == 0 ? 0 : lenient_timeout(timeout); }
