/* The functions of libconfdb that are one request each. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "session.h"

/* The size that programs assume for their buffers. */
enum { BUFFER_BYTES = 256 };

/* Where the program wants the parts of a response. Each may be NULL. */
struct results {
    hdb_handle_t *object, *parent;
    void *name, *key, *value;
    size_t *name_length, *key_length, *length;
    void **long_value;
    confdb_value_types_t *type;
    unsigned *sum;
};

static void copy(struct bytes bytes, void *buffer, size_t *length) {
    if (buffer != NULL) memcpy(buffer, bytes.data, bytes.length);
    if (length != NULL) *length = bytes.length;
}

static cs_error_t store(const struct fields *response, const struct results *to) {
    if (to->name != NULL && response->name.length >= BUFFER_BYTES) return CS_ERR_TOO_BIG;
    if (to->key != NULL && response->key.length >= BUFFER_BYTES) return CS_ERR_TOO_BIG;
    if (to->value != NULL && response->value.length > BUFFER_BYTES) return CS_ERR_TOO_BIG;
    if (to->long_value != NULL && *to->long_value == NULL) {
        *to->long_value = calloc(1, response->value.length + 1);
        if (*to->long_value == NULL) return CS_ERR_NO_MEMORY;
    }
    copy(response->name, to->name, to->name_length);
    copy(response->key, to->key, to->key_length);
    copy(response->value, to->long_value != NULL ? *to->long_value : to->value, to->length);
    if (to->key != NULL) ((char *)to->key)[response->key.length] = '\0';
    if (to->object != NULL) *to->object = response->object;
    if (to->parent != NULL) *to->parent = response->parent;
    if (to->type != NULL) *to->type = response->number;
    if (to->sum != NULL) *to->sum = response->number;
    return CS_OK;
}

static cs_error_t call(confdb_handle_t handle, const struct fields *request, const struct results *results) {
    struct session *session = instance_enter(handle);
    if (session == NULL) return CS_ERR_BAD_HANDLE;
    struct fields response;
    cs_error_t error = session_call(session, request, &response);
    if (error != CS_OK || results == NULL) return instance_leave(&session->instance, error);
    return instance_leave(&session->instance, store(&response, results));
}

static struct bytes text(const char *string) { return (struct bytes){string, string == NULL ? 0 : strlen(string)}; }

/* ---- Objects ---- */

cs_error_t confdb_object_create(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t name_length, hdb_handle_t *object) {
    struct fields request = {.id = OBJECT_CREATE, .object = parent, .name = {name, name_length}};
    return call(handle, &request, &(struct results){.object = object});
}

cs_error_t confdb_object_destroy(confdb_handle_t handle, hdb_handle_t object) {
    struct fields request = {.id = OBJECT_DESTROY, .object = object};
    return call(handle, &request, NULL);
}

cs_error_t confdb_object_parent_get(confdb_handle_t handle, hdb_handle_t object, hdb_handle_t *parent) {
    struct fields request = {.id = OBJECT_GET, .object = object};
    return call(handle, &request, &(struct results){.parent = parent});
}

cs_error_t confdb_object_name_get(confdb_handle_t handle, hdb_handle_t object, char *name, size_t *name_length) {
    struct fields request = {.id = OBJECT_GET, .object = object};
    return call(handle, &request, &(struct results){.name = name, .name_length = name_length});
}

cs_error_t confdb_object_find_start(confdb_handle_t handle, hdb_handle_t parent) {
    struct fields request = {.id = CURSOR_START, .object = parent, .number = CURSOR_FIND};
    return call(handle, &request, NULL);
}

cs_error_t confdb_object_find(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t name_length, hdb_handle_t *object) {
    struct fields request = {.id = CURSOR_NEXT, .object = parent, .number = CURSOR_FIND, .name = {name, name_length}};
    return call(handle, &request, &(struct results){.object = object});
}

cs_error_t confdb_object_find_destroy(confdb_handle_t handle, hdb_handle_t parent) {
    struct fields request = {.id = CURSOR_DESTROY, .object = parent, .number = CURSOR_FIND};
    return call(handle, &request, NULL);
}

cs_error_t confdb_object_iter_start(confdb_handle_t handle, hdb_handle_t parent) {
    struct fields request = {.id = CURSOR_START, .object = parent, .number = CURSOR_OBJECTS};
    return call(handle, &request, NULL);
}

cs_error_t confdb_object_iter(confdb_handle_t handle, hdb_handle_t parent, hdb_handle_t *object, void *name, size_t *name_length) {
    struct fields request = {.id = CURSOR_NEXT, .object = parent, .number = CURSOR_OBJECTS};
    return call(handle, &request, &(struct results){.object = object, .name = name, .name_length = name_length});
}

cs_error_t confdb_object_iter_destroy(confdb_handle_t handle, hdb_handle_t parent) {
    struct fields request = {.id = CURSOR_DESTROY, .object = parent, .number = CURSOR_OBJECTS};
    return call(handle, &request, NULL);
}

/* ---- Changing keys ---- */

cs_error_t confdb_key_create(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *value,
                             size_t length) {
    struct fields request = {.id = KEY_CREATE, .object = object, .key = {key, key_length}, .value = {value, length}, .number = CONFDB_VALUETYPE_ANY};
    return call(handle, &request, NULL);
}

cs_error_t confdb_key_create_typed(confdb_handle_t handle, hdb_handle_t object, const char *key, const void *value, size_t length,
                                   confdb_value_types_t type) {
    struct fields request = {.id = KEY_CREATE, .object = object, .key = text(key), .value = {value, length}, .number = type};
    return call(handle, &request, NULL);
}

cs_error_t confdb_key_replace(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *old_value,
                              size_t old_length, const void *value, size_t length) {
    (void)old_value, (void)old_length;
    struct fields request = {.id = KEY_REPLACE, .object = object, .key = {key, key_length}, .value = {value, length}};
    return call(handle, &request, NULL);
}

cs_error_t confdb_key_delete(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *old_value,
                             size_t old_length) {
    (void)old_value, (void)old_length;
    struct fields request = {.id = KEY_DELETE, .object = object, .key = {key, key_length}};
    return call(handle, &request, NULL);
}

cs_error_t confdb_key_increment(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, unsigned int *value) {
    struct fields request = {.id = KEY_ADJUST, .object = object, .key = {key, key_length}, .number = 1};
    return call(handle, &request, &(struct results){.sum = value});
}

cs_error_t confdb_key_decrement(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, unsigned int *value) {
    struct fields request = {.id = KEY_ADJUST, .object = object, .key = {key, key_length}, .number = -1};
    return call(handle, &request, &(struct results){.sum = value});
}

/* ---- Reading keys ---- */

cs_error_t confdb_key_get(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, void *value, size_t *length) {
    struct fields request = {.id = KEY_GET, .object = object, .key = {key, key_length}};
    return call(handle, &request, &(struct results){.value = value, .length = length});
}

cs_error_t confdb_key_get_typed(confdb_handle_t handle, hdb_handle_t object, const char *key, void *value, size_t *length,
                                confdb_value_types_t *type) {
    struct fields request = {.id = KEY_GET, .object = object, .key = text(key)};
    return call(handle, &request, &(struct results){.value = value, .length = length, .type = type});
}

cs_error_t confdb_key_get_typed2(confdb_handle_t handle, hdb_handle_t object, const char *key, void **value, size_t *length,
                                 confdb_value_types_t *type) {
    struct fields request = {.id = KEY_GET, .object = object, .key = text(key)};
    return call(handle, &request, &(struct results){.long_value = value, .length = length, .type = type});
}

cs_error_t confdb_key_iter_start(confdb_handle_t handle, hdb_handle_t object) {
    struct fields request = {.id = CURSOR_START, .object = object, .number = CURSOR_KEYS};
    return call(handle, &request, NULL);
}

cs_error_t confdb_key_iter(confdb_handle_t handle, hdb_handle_t object, void *key, size_t *key_length, void *value, size_t *length) {
    struct fields request = {.id = CURSOR_NEXT, .object = object, .number = CURSOR_KEYS};
    return call(handle, &request, &(struct results){.key = key, .key_length = key_length, .value = value, .length = length});
}

cs_error_t confdb_key_iter_typed(confdb_handle_t handle, hdb_handle_t object, char *key, void *value, size_t *length,
                                 confdb_value_types_t *type) {
    struct fields request = {.id = CURSOR_NEXT, .object = object, .number = CURSOR_KEYS};
    return call(handle, &request, &(struct results){.key = key, .value = value, .length = length, .type = type});
}

cs_error_t confdb_key_iter_typed2(confdb_handle_t handle, hdb_handle_t object, char *key, void **value, size_t *length,
                                  confdb_value_types_t *type) {
    struct fields request = {.id = CURSOR_NEXT, .object = object, .number = CURSOR_KEYS};
    return call(handle, &request, &(struct results){.key = key, .long_value = value, .length = length, .type = type});
}

/* ---- Tracking and reloading ---- */

cs_error_t confdb_track_changes(confdb_handle_t handle, hdb_handle_t object, unsigned int depth) {
    struct fields request = {.id = TRACK_START, .object = object, .number = depth};
    return call(handle, &request, NULL);
}

cs_error_t confdb_stop_track_changes(confdb_handle_t handle) {
    struct fields request = {.id = TRACK_STOP};
    return call(handle, &request, NULL);
}

cs_error_t confdb_reload(confdb_handle_t handle, int flush, char *error_text, size_t size) {
    (void)flush;
    struct session *session = instance_enter(handle);
    if (session == NULL) return CS_ERR_BAD_HANDLE;
    struct fields response;
    cs_error_t error = session_call(session, &(struct fields){.id = RELOAD}, &response);
    struct bytes reason = response.value.length > 0 ? response.value : text("");
    if (error_text != NULL) snprintf(error_text, size, "%.*s", (int)reason.length, (const char *)reason.data);
    return instance_leave(&session->instance, error);
}

/* Corosync 1 asks each configuration module that can write. None can, so it succeeds whenever the database answers. */
cs_error_t confdb_write(confdb_handle_t handle, char *error_text, size_t size) {
    if (error_text != NULL && size > 0) *error_text = '\0';
    struct fields request = {.id = OBJECT_GET, .object = OBJECT_PARENT_HANDLE};
    return call(handle, &request, NULL);
}
