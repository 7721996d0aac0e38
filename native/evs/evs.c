/* libevs. The numbers and messages are those of core/services/evs/protocol.ts. */
#include "evs.h"

#include <stdlib.h>
#include <string.h>

#include "instance.h"

enum { JOIN, LEAVE, MCAST, MEMBERSHIP_GET, DELIVER_EVENT, CONFIGURATION_EVENT };
enum { MAX_GROUPS = 50, MAX_PARTS = 64, MAX_DATA = MAX_MESSAGE - 4096 };

struct delivery {
    struct response_header header;
    uint32_t sender, unused, count, length;
    /* The data follows them. */
    struct evs_group groups[];
};

struct configuration {
    struct response_header header;
    uint32_t kind, unused1, representative, unused2, sequence_low, sequence_high, members, left, joined, nodes[];
};

struct membership {
    struct response_header header;
    uint32_t own_id, unused[5], count, nodes[];
};

struct evs {
    struct instance instance;
    evs_callbacks_t callbacks;
    /* The joined groups, and how often each is joined. The service knows only whether it is. */
    struct evs_group *groups;
    size_t *joins;
    size_t count;
};

static bool deliver_message(struct evs *evs, const struct delivery *event, size_t length) {
    if (length < sizeof *event) return false;
    if (sizeof *event + (uint64_t)event->count * sizeof *event->groups + event->length > length) return false;
    evs_deliver_fn_t callback = evs->callbacks.evs_deliver_fn;
    if (callback != NULL) callback(evs->instance.handle, event->sender, event->groups + event->count, event->length);
    return true;
}

static bool deliver_configuration(struct evs *evs, const struct configuration *event, size_t length) {
    if (length < sizeof *event) return false;
    if (sizeof *event + ((uint64_t)event->members + event->left + event->joined) * sizeof *event->nodes > length) return false;
    const uint32_t *left = event->nodes + event->members;
    const uint32_t *joined = left + event->left;
    struct evs_ring_id ring = {event->representative, (uint64_t)event->sequence_high << 32 | event->sequence_low};
    evs_confchg_fn_t callback = evs->callbacks.evs_confchg_fn;
    if (callback != NULL) callback(evs->instance.handle, event->nodes, event->members, left, event->left, joined, event->joined, &ring);
    return true;
}

static bool deliver(struct instance *instance, const void *event, size_t length) {
    const struct response_header *header = event;
    if (header->id == DELIVER_EVENT) return deliver_message((struct evs *)instance, event, length);
    return header->id != CONFIGURATION_EVENT || deliver_configuration((struct evs *)instance, event, length);
}

static void destroy(struct instance *instance) {
    struct evs *evs = (struct evs *)instance;
    free(evs->groups);
    free(evs->joins);
}

cs_error_t evs_initialize(evs_handle_t *handle, evs_callbacks_t *callbacks) {
    if (handle == NULL) return CS_ERR_INVALID_PARAM;
    struct evs *evs = calloc(1, sizeof *evs);
    if (evs == NULL) return CS_ERR_NO_MEMORY;
    evs->instance.deliver = deliver;
    evs->instance.destroy = destroy;
    if (callbacks != NULL) evs->callbacks = *callbacks;
    cs_error_t error = instance_register(&evs->instance, instance_connect(&evs->instance, "evs"), handle);
    if (error != CS_OK) return error;
    /* The service sends the current configuration at the first join. */
    error = evs_join(*handle, NULL, 0);
    if (error != CS_OK) instance_finalize(*handle);
    return error;
}

cs_error_t evs_finalize(evs_handle_t handle) { return instance_finalize(handle); }
cs_error_t evs_fd_get(evs_handle_t handle, int *descriptor) { return instance_fd_get(handle, descriptor); }
cs_error_t evs_dispatch(evs_handle_t handle, cs_dispatch_flags_t flags) { return instance_dispatch(handle, flags); }
cs_error_t evs_context_get(evs_handle_t handle, void **context) { return instance_context_get(handle, (const void **)context); }
cs_error_t evs_context_set(evs_handle_t handle, void *context) { return instance_context_set(handle, context); }

/* ---- Groups ---- */

static cs_error_t call(struct evs *evs, uint32_t id, const struct evs_group *groups, size_t count) {
    struct {
        struct request_header header;
        uint32_t count, unused;
    } request = {.header = {.id = id, .size = sizeof request + count * sizeof *groups}, .count = count};
    struct iovec parts[] = {{&request, sizeof request}, {(void *)groups, count * sizeof *groups}};
    const struct response_header *response = evs->instance.response;
    cs_error_t error = instance_call(&evs->instance, parts, count == 0 ? 1 : 2);
    return error == CS_OK ? (cs_error_t)response->error : error;
}

static cs_error_t check_groups(const struct evs_group *groups, size_t count) {
    if (count > MAX_GROUPS) return CS_ERR_TOO_MANY_GROUPS;
    return groups == NULL && count > 0 ? CS_ERR_INVALID_PARAM : CS_OK;
}

/* The number of groups if this one is not joined. */
static size_t position_of(const struct evs *evs, const struct evs_group *group) {
    size_t at = 0;
    while (at < evs->count && memcmp(&evs->groups[at], group, sizeof *group) != 0) at++;
    return at;
}

/* Makes room for the groups of one more call. */
static cs_error_t reserve(struct evs *evs) {
    struct evs_group *groups = realloc(evs->groups, (evs->count + MAX_GROUPS) * sizeof *groups);
    if (groups != NULL) evs->groups = groups;
    size_t *joins = realloc(evs->joins, (evs->count + MAX_GROUPS) * sizeof *joins);
    if (joins != NULL) evs->joins = joins;
    return groups == NULL || joins == NULL ? CS_ERR_NO_MEMORY : CS_OK;
}

cs_error_t evs_join(evs_handle_t handle, const struct evs_group *groups, size_t count) {
    struct evs *evs = instance_enter(handle);
    if (evs == NULL) return CS_ERR_BAD_HANDLE;
    cs_error_t error = check_groups(groups, count);
    if (error == CS_OK) error = reserve(evs);
    if (error == CS_OK) error = call(evs, JOIN, groups, count);
    for (size_t i = 0; error == CS_OK && i < count; i++) {
        size_t at = position_of(evs, &groups[i]);
        if (at == evs->count) evs->joins[evs->count++] = 0;
        evs->groups[at] = groups[i];
        evs->joins[at]++;
    }
    return instance_leave(&evs->instance, error);
}

static cs_error_t leave_one(struct evs *evs, const struct evs_group *group) {
    size_t at = position_of(evs, group);
    if (at == evs->count) return CS_ERR_NOT_EXIST;
    cs_error_t error = evs->joins[at] == 1 ? call(evs, LEAVE, group, 1) : CS_OK;
    if (error != CS_OK || --evs->joins[at] > 0) return error;
    evs->count--;
    evs->groups[at] = evs->groups[evs->count];
    evs->joins[at] = evs->joins[evs->count];
    return CS_OK;
}

cs_error_t evs_leave(evs_handle_t handle, const struct evs_group *groups, size_t count) {
    struct evs *evs = instance_enter(handle);
    if (evs == NULL) return CS_ERR_BAD_HANDLE;
    cs_error_t error = check_groups(groups, count);
    for (size_t i = 0; error == CS_OK && i < count; i++) error = leave_one(evs, &groups[i]);
    return instance_leave(&evs->instance, error);
}

cs_error_t evs_membership_get(evs_handle_t handle, unsigned int *own_id, unsigned int *members, size_t *count) {
    struct evs *evs = instance_enter(handle);
    if (evs == NULL) return CS_ERR_BAD_HANDLE;
    const struct membership *response = evs->instance.response;
    cs_error_t error = count == NULL ? CS_ERR_INVALID_PARAM : call(evs, MEMBERSHIP_GET, NULL, 0);
    if (error == CS_OK && sizeof *response + (uint64_t)response->count * sizeof *members > response->header.size) error = CS_ERR_LIBRARY;
    if (error == CS_OK) {
        if (own_id != NULL) *own_id = response->own_id;
        if (*count > response->count) *count = response->count;
        if (members != NULL) memcpy(members, response->nodes, *count * sizeof *members);
    }
    return instance_leave(&evs->instance, error);
}

/* ---- Messages ---- */

static cs_error_t multicast(struct evs *evs, evs_guarantee_t guarantee, const struct evs_group *groups, size_t count,
                            const struct iovec *data, unsigned data_count) {
    cs_error_t error = check_groups(groups, count);
    if (error != CS_OK) return error;
    if ((unsigned)guarantee > EVS_TYPE_SAFE || data_count > MAX_PARTS || (data == NULL && data_count > 0)) return CS_ERR_INVALID_PARAM;
    struct {
        struct request_header header;
        uint32_t is_safe, unused, count, length;
    } request = {.header.id = MCAST, .is_safe = guarantee == EVS_TYPE_SAFE, .count = count};
    struct iovec parts[2 + MAX_PARTS];
    parts[0] = (struct iovec){&request, sizeof request};
    parts[1] = (struct iovec){(void *)groups, count * sizeof *groups};
    for (unsigned i = 0; i < data_count; i++) {
        if (data[i].iov_len > MAX_DATA - request.length) return CS_ERR_TOO_BIG;
        request.length += data[i].iov_len;
        parts[2 + i] = data[i];
    }
    request.header.size = sizeof request + parts[1].iov_len + request.length;
    return instance_send(&evs->instance, parts, 2 + data_count);
}

cs_error_t evs_mcast_joined(evs_handle_t handle, evs_guarantee_t guarantee, const struct iovec *parts, unsigned int part_count) {
    struct evs *evs = instance_enter(handle);
    if (evs == NULL) return CS_ERR_BAD_HANDLE;
    return instance_leave(&evs->instance, multicast(evs, guarantee, evs->groups, evs->count, parts, part_count));
}

cs_error_t evs_mcast_groups(evs_handle_t handle, evs_guarantee_t guarantee, const struct evs_group *groups, size_t count,
                            const struct iovec *parts, unsigned int part_count) {
    struct evs *evs = instance_enter(handle);
    if (evs == NULL) return CS_ERR_BAD_HANDLE;
    return instance_leave(&evs->instance, multicast(evs, guarantee, groups, count, parts, part_count));
}
