#define _GNU_SOURCE
#include "ccs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "handles.h"
#include "request.h"

int fullxpath = 0;

int ccs_connect(void) {
  const char *const words[] = {"version", NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return -1;
  free(answer.text);
  return open_handle(fullxpath ? "xpath" : "simple");
}

int ccs_force_connect(const char *cluster_name, int blocking) {
  int handle = ccs_connect();
  while (handle < 0 && blocking) {
    sleep(1);
    handle = ccs_connect();
  }
  if (handle < 0 || cluster_name == NULL) return handle;
  char *name;
  int is_other = ccs_get(handle, "/cluster/@name", &name) < 0 || strcmp(name, cluster_name) != 0;
  free(name);
  if (!is_other) return handle;
  ccs_disconnect(handle);
  errno = ENOENT;
  return -1;
}

int ccs_disconnect(int handle) { return close_handle(handle); }

int ccs_get(int handle, const char *query, char **value) {
  *value = NULL;
  const char *language = begin_request(handle, NULL, NULL);
  if (language == NULL) return -1;
  const char *const words[] = {"get", language, query, NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return -1;
  *value = strdup(answer.first);
  free(answer.text);
  return *value == NULL ? -1 : 0;
}

int ccs_get_list(int handle, const char *query, char **value) {
  *value = NULL;
  char cursor[MAX_CURSOR] = "";
  const char *language = begin_request(handle, query, cursor);
  if (language == NULL) return -1;
  const char *const words[] = {"list", language, query, cursor, NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return -1;
  /* Without a stored position the list would never end. */
  if (keep_cursor(handle, query, next_word(&answer, answer.first)) == 0) *value = strdup(answer.first);
  free(answer.text);
  return *value == NULL ? -1 : 0;
}

int ccs_set(int handle, const char *path, char *value) {
  (void)handle, (void)path, (void)value;
  errno = ENOSYS;
  return -1;
}
