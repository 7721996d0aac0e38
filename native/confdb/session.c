#define _GNU_SOURCE
#include "session.h"

#include <stdlib.h>
#include <string.h>

enum { MAX_NAME = 255 };

static bool read_fields(const struct message *message, size_t length, struct fields *fields) {
    if (length < sizeof *message) return false;
    if (sizeof *message + (uint64_t)message->name_length + message->key_length + message->value_length > length) return false;
    const char *name = (const char *)(message + 1);
    const char *key = name + message->name_length;
    *fields = (struct fields){.id = message->header.id,
                              .object = message->object,
                              .parent = message->parent,
                              .number = message->number,
                              .name = {name, message->name_length},
                              .key = {key, message->key_length},
                              .value = {key + message->key_length, message->value_length}};
    return true;
}

static bool is_missing(struct bytes bytes) { return bytes.data == NULL && bytes.length > 0; }

cs_error_t session_call(struct session *session, const struct fields *request, struct fields *response) {
    struct instance *instance = &session->instance;
    struct bytes name = request->name, key = request->key, value = request->value;
    *response = (struct fields){0};
    if (is_missing(name) || is_missing(key) || is_missing(value)) return CS_ERR_INVALID_PARAM;
    if (name.length > MAX_NAME || key.length > MAX_NAME) return CS_ERR_NAME_TOO_LONG;
    if (value.length > MAX_MESSAGE / 2) return CS_ERR_TOO_BIG;
    if (instance->wire == NULL && (request->id == TRACK_START || request->id == TRACK_STOP)) return CS_ERR_NOT_SUPPORTED;

    struct message message = {.header = {.id = request->id, .size = sizeof message + name.length + key.length + value.length},
                              .object = request->object,
                              .number = request->number,
                              .name_length = name.length,
                              .key_length = key.length,
                              .value_length = value.length};
    struct iovec parts[] = {
        {&message, sizeof message}, {(void *)name.data, name.length}, {(void *)key.data, key.length}, {(void *)value.data, value.length}};
    cs_error_t error = instance->wire == NULL ? standalone_call(session, parts, 4) : instance_call(instance, parts, 4);
    if (error != CS_OK) return error;
    const struct message *answer = instance->response;
    /* A refusal may have only the header. */
    bool is_whole = read_fields(answer, answer->header.size, response);
    return is_whole || answer->header.error != CS_OK ? (cs_error_t)answer->header.error : CS_ERR_LIBRARY;
}

/* Corosync 1 gives each name and value its own aligned buffer, and programs read numbers from it or terminate names in it. */
static void *copy_of(struct bytes bytes) {
    char *copy = calloc(1, bytes.length + sizeof(uint64_t));
    return copy == NULL ? NULL : memcpy(copy, bytes.data, bytes.length);
}

static void notify(const struct session *session, const struct fields *event, void *name, void *key, void *value) {
    const confdb_callbacks_t *callbacks = &session->callbacks;
    confdb_handle_t handle = session->instance.handle;
    if (event->id <= KEY_DELETED && callbacks->confdb_key_change_notify_fn != NULL) {
        callbacks->confdb_key_change_notify_fn(handle, event->id, event->object, event->parent, name, event->name.length, key,
                                               event->key.length, value, event->value.length);
    } else if (event->id == OBJECT_CREATED && callbacks->confdb_object_create_change_notify_fn != NULL) {
        callbacks->confdb_object_create_change_notify_fn(handle, event->object, event->parent, name, event->name.length);
    } else if (event->id == OBJECT_DESTROYED && callbacks->confdb_object_delete_change_notify_fn != NULL) {
        callbacks->confdb_object_delete_change_notify_fn(handle, event->parent, name, event->name.length);
    } else if (event->id >= RELOAD_STARTED && event->id <= RELOAD_FAILED && callbacks->confdb_reload_notify_fn != NULL) {
        callbacks->confdb_reload_notify_fn(handle, event->id - RELOAD_STARTED);
    }
}

static bool deliver(struct instance *instance, const void *message, size_t length) {
    struct fields event;
    if (!read_fields(message, length, &event)) return false;
    void *name = copy_of(event.name), *key = copy_of(event.key), *value = copy_of(event.value);
    bool is_copied = name != NULL && key != NULL && value != NULL;
    if (is_copied) notify((struct session *)instance, &event, name, key, value);
    free(name);
    free(key);
    free(value);
    return is_copied;
}

static void destroy(struct instance *instance) {
    struct session *session = (struct session *)instance;
    if (session->helper != 0) standalone_stop(session);
}

cs_error_t confdb_initialize(confdb_handle_t *handle, confdb_callbacks_t *callbacks) {
    if (handle == NULL) return CS_ERR_INVALID_PARAM;
    struct session *session = calloc(1, sizeof *session);
    if (session == NULL) return CS_ERR_NO_MEMORY;
    session->instance.deliver = deliver;
    session->instance.destroy = destroy;
    if (callbacks != NULL) session->callbacks = *callbacks;
    /* Standalone mode runs a command from the PATH, so the caller of a setuid program must not be able to choose it. */
    bool is_standalone = secure_getenv("COROSYNC_DEFAULT_CONFIG_IFACE") != NULL;
    cs_error_t error = is_standalone ? standalone_start(session) : instance_connect(&session->instance, "confdb");
    error = instance_register(&session->instance, error, handle);
    if (error != CS_OK || !is_standalone) return error;
    /* The helper answers once it has read the configuration. If it cannot, it says why on standard error, and exits. */
    hdb_handle_t root;
    error = confdb_object_parent_get(*handle, OBJECT_PARENT_HANDLE, &root);
    if (error != CS_OK) instance_finalize(*handle);
    return error;
}

cs_error_t confdb_finalize(confdb_handle_t handle) { return instance_finalize(handle); }
cs_error_t confdb_fd_get(confdb_handle_t handle, int *descriptor) { return instance_fd_get(handle, descriptor); }
cs_error_t confdb_dispatch(confdb_handle_t handle, cs_dispatch_flags_t flags) { return instance_dispatch(handle, flags); }
cs_error_t confdb_context_get(confdb_handle_t handle, const void **context) { return instance_context_get(handle, context); }
cs_error_t confdb_context_set(confdb_handle_t handle, const void *context) { return instance_context_set(handle, context); }
