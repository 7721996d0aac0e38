/* An addon that crashes while it is loaded, in the way that CRASH names. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

static void *write_to(void *place) {
  *(volatile int *)place = 1;
  return NULL;
}

void *napi_register_module_v1(void *env, void *exports) {
  const char *how = getenv("CRASH");
  pthread_t thread;
  (void)env;
  if (how == NULL) return exports;
  if (strcmp(how, "abort") == 0) abort();
  if (strcmp(how, "segv") == 0) write_to(NULL);
  if (strcmp(how, "thread") == 0 && pthread_create(&thread, NULL, write_to, NULL) == 0) pthread_join(thread, NULL);
  return exports;
}
