/* The node's configuration and state as a tree of objects with keys: the confdb interface of Corosync 1. See confdb_overview(3). */
#ifndef CHORALE_CONFDB_H
#define CHORALE_CONFDB_H

#include <stddef.h>
#include <stdint.h>

#include <corosync/corotypes.h>
#include <corosync/hdb.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Corosync 1's corotypes.h has these names, and later ones do not. */
#ifndef CONFDB_OK
#define confdb_error_t cs_error_t
#define CONFDB_DISPATCH_ONE CS_DISPATCH_ONE
#define CONFDB_DISPATCH_ALL CS_DISPATCH_ALL
#define CONFDB_DISPATCH_BLOCKING CS_DISPATCH_BLOCKING
#define CONFDB_OK CS_OK
#define CONFDB_ERR_LIBRARY CS_ERR_LIBRARY
#define CONFDB_ERR_TIMEOUT CS_ERR_TIMEOUT
#define CONFDB_ERR_TRY_AGAIN CS_ERR_TRY_AGAIN
#define CONFDB_ERR_INVALID_PARAM CS_ERR_INVALID_PARAM
#define CONFDB_ERR_NO_MEMORY CS_ERR_NO_MEMORY
#define CONFDB_ERR_BAD_HANDLE CS_ERR_BAD_HANDLE
#define CONFDB_ERR_ACCESS CS_ERR_ACCESS
#define CONFDB_ERR_NOT_EXIST CS_ERR_NOT_EXIST
#define CONFDB_ERR_EXIST CS_ERR_EXIST
#define CONFDB_ERR_NOT_SUPPORTED CS_ERR_NOT_SUPPORTED
#define CONFDB_ERR_SECURITY CS_ERR_SECURITY
#endif

typedef uint64_t confdb_handle_t;

/* The root object. */
#define OBJECT_PARENT_HANDLE 0xFFFFFFFF00000000ULL

typedef enum {
    CONFDB_VALUETYPE_INT16,
    CONFDB_VALUETYPE_UINT16,
    CONFDB_VALUETYPE_INT32,
    CONFDB_VALUETYPE_UINT32,
    CONFDB_VALUETYPE_INT64,
    CONFDB_VALUETYPE_UINT64,
    CONFDB_VALUETYPE_FLOAT,
    CONFDB_VALUETYPE_DOUBLE,
    CONFDB_VALUETYPE_STRING,
    CONFDB_VALUETYPE_ANY
} confdb_value_types_t;

typedef enum { CONFDB_TRACK_DEPTH_ONE, CONFDB_TRACK_DEPTH_RECURSIVE } confdb_track_depth_t;
typedef enum { OBJECT_KEY_CREATED, OBJECT_KEY_REPLACED, OBJECT_KEY_DELETED } confdb_change_type_t;
typedef enum { CONFDB_RELOAD_NOTIFY_START, CONFDB_RELOAD_NOTIFY_END, CONFDB_RELOAD_NOTIFY_FAILED } confdb_reload_type_t;

/* Corosync 1's header names the parent first, but its library passes the object first, as this one does. */
typedef void (*confdb_object_create_notify_fn_t)(confdb_handle_t handle, hdb_handle_t object, hdb_handle_t parent, const void *name,
                                                 size_t name_length);
typedef void (*confdb_object_delete_notify_fn_t)(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t name_length);
typedef void (*confdb_key_change_notify_fn_t)(confdb_handle_t handle, confdb_change_type_t change, hdb_handle_t object,
                                              hdb_handle_t parent_of_tracked, const void *name, size_t name_length, const void *key,
                                              size_t key_length, const void *value, size_t length);
typedef void (*confdb_reload_notify_fn_t)(confdb_handle_t handle, confdb_reload_type_t phase);

typedef struct {
    confdb_object_create_notify_fn_t confdb_object_create_change_notify_fn;
    confdb_object_delete_notify_fn_t confdb_object_delete_change_notify_fn;
    confdb_key_change_notify_fn_t confdb_key_change_notify_fn;
    confdb_reload_notify_fn_t confdb_reload_notify_fn;
} confdb_callbacks_t;

/* With COROSYNC_DEFAULT_CONFIG_IFACE in the environment, the handle has a private tree, and needs no daemon. */
cs_error_t confdb_initialize(confdb_handle_t *handle, confdb_callbacks_t *callbacks);
cs_error_t confdb_finalize(confdb_handle_t handle);
cs_error_t confdb_fd_get(confdb_handle_t handle, int *descriptor);
/* CS_DISPATCH_ONE waits for an event. */
cs_error_t confdb_dispatch(confdb_handle_t handle, cs_dispatch_flags_t flags);
cs_error_t confdb_context_get(confdb_handle_t handle, const void **context);
cs_error_t confdb_context_set(confdb_handle_t handle, const void *context);
cs_error_t confdb_track_changes(confdb_handle_t handle, hdb_handle_t object, unsigned int depth);
cs_error_t confdb_stop_track_changes(confdb_handle_t handle);
cs_error_t confdb_reload(confdb_handle_t handle, int flush, char *error_text, size_t size);
/* Writes no file, like the configuration modules of Corosync 1 and cman. */
cs_error_t confdb_write(confdb_handle_t handle, char *error_text, size_t size);

/*
 * A missing object or key, and the end of an iteration, give CS_ERR_ACCESS. A buffer for a name or a value needs 256 bytes; its
 * length is only an output. An object's name is not terminated.
 */
cs_error_t confdb_object_create(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t name_length, hdb_handle_t *object);
cs_error_t confdb_object_destroy(confdb_handle_t handle, hdb_handle_t object);
cs_error_t confdb_object_parent_get(confdb_handle_t handle, hdb_handle_t object, hdb_handle_t *parent);
cs_error_t confdb_object_name_get(confdb_handle_t handle, hdb_handle_t object, char *name, size_t *name_length);
cs_error_t confdb_object_find_start(confdb_handle_t handle, hdb_handle_t parent);
cs_error_t confdb_object_find(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t name_length, hdb_handle_t *object);
cs_error_t confdb_object_find_destroy(confdb_handle_t handle, hdb_handle_t parent);
cs_error_t confdb_object_iter_start(confdb_handle_t handle, hdb_handle_t parent);
cs_error_t confdb_object_iter(confdb_handle_t handle, hdb_handle_t parent, hdb_handle_t *object, void *name, size_t *name_length);
cs_error_t confdb_object_iter_destroy(confdb_handle_t handle, hdb_handle_t parent);

/* These two replace an existing key. */
cs_error_t confdb_key_create(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *value,
                             size_t length);
cs_error_t confdb_key_create_typed(confdb_handle_t handle, hdb_handle_t object, const char *key, const void *value, size_t length,
                                   confdb_value_types_t type);
/* These two ignore the old value. */
cs_error_t confdb_key_replace(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *old_value,
                              size_t old_length, const void *value, size_t length);
cs_error_t confdb_key_delete(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, const void *old_value,
                             size_t old_length);
/* These two are atomic, and give the new value. */
cs_error_t confdb_key_increment(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, unsigned int *value);
cs_error_t confdb_key_decrement(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, unsigned int *value);

cs_error_t confdb_key_get(confdb_handle_t handle, hdb_handle_t object, const void *key, size_t key_length, void *value, size_t *length);
cs_error_t confdb_key_get_typed(confdb_handle_t handle, hdb_handle_t object, const char *key, void *value, size_t *length,
                                confdb_value_types_t *type);
cs_error_t confdb_key_iter_start(confdb_handle_t handle, hdb_handle_t object);
cs_error_t confdb_key_iter(confdb_handle_t handle, hdb_handle_t object, void *key, size_t *key_length, void *value, size_t *length);
cs_error_t confdb_key_iter_typed(confdb_handle_t handle, hdb_handle_t object, char *key, void *value, size_t *length,
                                 confdb_value_types_t *type);
/* These two read a value of any length. If *value is NULL, they allocate one byte more than that, and the caller frees it. */
cs_error_t confdb_key_get_typed2(confdb_handle_t handle, hdb_handle_t object, const char *key, void **value, size_t *length,
                                 confdb_value_types_t *type);
cs_error_t confdb_key_iter_typed2(confdb_handle_t handle, hdb_handle_t object, char *key, void **value, size_t *length,
                                  confdb_value_types_t *type);

#ifdef __cplusplus
}
#endif

#endif
