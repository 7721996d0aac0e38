/*
 * The part of Corosync 1's configuration database that cman_tool needs. Chorale has no such database, but "cman_tool version -r" fails
 * unless it can read which configuration modules the cluster uses. Writes are refused, which "cman_tool join" tolerates.
 */
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define CS_OK 1
#define CS_ERR_ACCESS 11
#define CS_ERR_NOT_SUPPORTED 19
#define VALUETYPE_STRING 8

typedef uint64_t confdb_handle_t;
typedef uint64_t hdb_handle_t;

/* The object with the variables that the cluster was started with, and its one key. */
static const char OBJECT[] = "cman_private";
static const char KEY[] = "COROSYNC_DEFAULT_CONFIG_IFACE";
static const char VALUE[] = "xmlconfig:cmanpreconfig";
static const hdb_handle_t OBJECT_HANDLE = 1;

static __thread int keys_left;

int confdb_initialize(confdb_handle_t *handle, void *callbacks) {
  *handle = 1;
  return CS_OK;
}

int confdb_finalize(confdb_handle_t handle) {
  return CS_OK;
}

int confdb_object_find_start(confdb_handle_t handle, hdb_handle_t parent) {
  return CS_OK;
}

int confdb_object_find(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t length, hdb_handle_t *object) {
  if (length != strlen(OBJECT) || memcmp(name, OBJECT, length) != 0) return CS_ERR_ACCESS;
  *object = OBJECT_HANDLE;
  return CS_OK;
}

int confdb_object_create(confdb_handle_t handle, hdb_handle_t parent, const void *name, size_t length, hdb_handle_t *object) {
  return CS_ERR_NOT_SUPPORTED;
}

int confdb_key_create_typed(confdb_handle_t handle, hdb_handle_t object, const char *name, const void *value, size_t length,
                            int type) {
  return CS_ERR_NOT_SUPPORTED;
}

int confdb_key_iter_start(confdb_handle_t handle, hdb_handle_t object) {
  keys_left = 1;
  return CS_OK;
}

int confdb_key_iter(confdb_handle_t handle, hdb_handle_t object, void *name, size_t *name_length, void *value, size_t *length) {
  if (keys_left == 0) return CS_ERR_ACCESS;
  keys_left = 0;
  *name_length = strlen(KEY);
  memcpy(name, KEY, sizeof KEY);
  *length = strlen(VALUE);
  memcpy(value, VALUE, sizeof VALUE);
  return CS_OK;
}

/* The value is the caller's to free. */
int confdb_key_iter_typed2(confdb_handle_t handle, hdb_handle_t object, char *name, void **value, size_t *length, int *type) {
  size_t name_length;
  char *copy = malloc(sizeof VALUE);
  if (copy == NULL || confdb_key_iter(handle, object, name, &name_length, copy, length) != CS_OK) {
    free(copy);
    return CS_ERR_ACCESS;
  }
  *value = copy;
  *type = VALUETYPE_STRING;
  return CS_OK;
}
