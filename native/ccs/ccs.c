#define _GNU_SOURCE
#include "ccs.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "request.h"

int fullxpath = 0;

struct handle {
  struct handle *next;
  int number;
  const char *language;
  /* The query whose next value is at `cursor`; empty for none. */
  char list[MAX_QUERY];
  char cursor[MAX_CURSOR];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct handle *handles;
static int last_number;

/* Returns the link that points to the handle, or the end of the list. Needs the lock. */
static struct handle **find(int number) {
  struct handle **found = &handles;
  while (*found != NULL && (*found)->number != number) found = &(*found)->next;
  return found;
}

int ccs_connect(void) {
  const char *const words[] = {"version", NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return -1;
  free(answer.text);
  struct handle *handle = calloc(1, sizeof *handle);
  if (handle == NULL) return -1;
  handle->language = fullxpath ? "xpath" : "simple";
  pthread_mutex_lock(&lock);
  do last_number = last_number % INT_MAX + 1;
  while (*find(last_number) != NULL);
  /* Copied, because another thread may close the handle once the lock is released. */
  int number = handle->number = last_number;
  handle->next = handles;
  handles = handle;
  pthread_mutex_unlock(&lock);
  return number;
}

int ccs_disconnect(int number) {
  pthread_mutex_lock(&lock);
  struct handle **found = find(number);
  struct handle *handle = *found;
  if (handle != NULL) *found = handle->next;
  pthread_mutex_unlock(&lock);
  if (handle == NULL) {
    errno = ENOENT;
    return -1;
  }
  free(handle);
  return 0;
}

const char *begin_request(int number, const char *list, char cursor[MAX_CURSOR]) {
  pthread_mutex_lock(&lock);
  struct handle *handle = *find(number);
  const char *language = handle == NULL ? NULL : handle->language;
  if (handle != NULL) {
    if (list != NULL) strcpy(cursor, strcmp(handle->list, list) == 0 ? handle->cursor : "");
    handle->list[0] = '\0';
  }
  pthread_mutex_unlock(&lock);
  if (language == NULL) errno = ENOENT;
  return language;
}

/* Stores the position of the list's next value. Returns 0, or -1 and EINVAL. */
static int keep_cursor(int number, const char *list, const char *cursor) {
  if (strlen(list) >= MAX_QUERY || strlen(cursor) >= MAX_CURSOR) {
    errno = EINVAL;
    return -1;
  }
  pthread_mutex_lock(&lock);
  struct handle *handle = *find(number);
  if (handle != NULL) {
    strcpy(handle->list, list);
    strcpy(handle->cursor, cursor);
  }
  pthread_mutex_unlock(&lock);
  return 0;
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
