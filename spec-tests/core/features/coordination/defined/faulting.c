/* An addon whose functions crash. A crash during the load would keep the lock of Node.js's loader. */
#include <malloc.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

typedef void *Callback(void *env, void *info);
int napi_create_function(void *env, const char *name, size_t length, Callback *callback, void *data, void **result);
int napi_set_named_property(void *env, void *object, const char *name, void *value);

static void *segv(void *env, void *info) {
  void **volatile nowhere = NULL;
  (void)env;
  return *nowhere = info;
}

static void *stack(void *env, void *info) { return env == NULL ? NULL : stack(env, &info); }

/* The allocator aborts while it holds its lock. */
static void *overflow(void *unused) {
  void *volatile block = malloc(4096);
  memset(block, 0, malloc_usable_size(block) + sizeof(size_t));
  free(block);
  return unused;
}

static void *heap(void *env, void *info) {
  pthread_t thread;
  (void)env;
  if (pthread_create(&thread, NULL, overflow, info) == 0) pthread_join(thread, NULL);
  return NULL;
}

static void export(void *env, void *exports, const char *name, Callback *callback) {
  void *function;
  napi_create_function(env, NULL, 0, callback, NULL, &function);
  napi_set_named_property(env, exports, name, function);
}

void *napi_register_module_v1(void *env, void *exports) {
  export(env, exports, "segv", segv);
  export(env, exports, "stack", stack);
  export(env, exports, "heap", heap);
  return exports;
}
