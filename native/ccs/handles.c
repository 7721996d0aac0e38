#include "handles.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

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

int open_handle(const char *language) {
  struct handle *handle = calloc(1, sizeof *handle);
  if (handle == NULL) return -1;
  handle->language = language;
  pthread_mutex_lock(&lock);
  /* Copied, because another thread may close the handle once the lock is released. */
  int number = handle->number = ++last_number;
  handle->next = handles;
  handles = handle;
  pthread_mutex_unlock(&lock);
  return number;
}

int close_handle(int number) {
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

int keep_cursor(int number, const char *list, const char *cursor) {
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
