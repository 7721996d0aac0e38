/* Looks for the modules of the configuration as cman_tool does, and prints them. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OBJECT_PARENT_HANDLE 0xffffffff00000000ULL
#define NOT_SUPPORTED 19

extern int confdb_initialize(uint64_t *, void *);
extern int confdb_finalize(uint64_t);
extern int confdb_object_find_start(uint64_t, uint64_t);
extern int confdb_object_find(uint64_t, uint64_t, const void *, size_t, uint64_t *);
extern int confdb_object_create(uint64_t, uint64_t, const void *, size_t, uint64_t *);
extern int confdb_key_create_typed(uint64_t, uint64_t, const char *, const void *, size_t, int);
extern int confdb_key_iter_start(uint64_t, uint64_t);
extern int confdb_key_iter(uint64_t, uint64_t, void *, size_t *, void *, size_t *);
extern int confdb_key_iter_typed2(uint64_t, uint64_t, char *, void **, size_t *, int *);

int main(void) {
  uint64_t handle, object;
  char name[1024], value[1024];
  size_t name_length, length;
  void *allocated;
  int type;
  if (confdb_initialize(&handle, NULL) != 1 || confdb_object_find_start(handle, OBJECT_PARENT_HANDLE) != 1) return 1;
  if (confdb_object_find(handle, OBJECT_PARENT_HANDLE, "other", 5, &object) == 1) return 2;
  if (confdb_object_find(handle, OBJECT_PARENT_HANDLE, "cman_private", 12, &object) != 1) return 3;
  confdb_key_iter_start(handle, object);
  while (confdb_key_iter(handle, object, name, &name_length, value, &length) == 1)
    printf("%.*s=%.*s\n", (int)name_length, name, (int)length, value);
  confdb_key_iter_start(handle, object);
  while (confdb_key_iter_typed2(handle, object, name, &allocated, &length, &type) == 1) {
    printf("%s=%.*s %d\n", name, (int)length, (char *)allocated, type);
    free(allocated);
  }
  if (confdb_key_create_typed(handle, object, "key", "value", 5, 8) != NOT_SUPPORTED) return 5;
  if (confdb_object_create(handle, OBJECT_PARENT_HANDLE, "other", 5, &object) != NOT_SUPPORTED) return 6;
  return confdb_finalize(handle) == 1 ? 0 : 4;
}
