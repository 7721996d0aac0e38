#define _GNU_SOURCE
#include "card.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

int open_notices(struct notices *notices) {
  notices->first = NULL;
  notices->fd = eventfd(0, EFD_CLOEXEC | EFD_SEMAPHORE);
  return notices->fd;
}

void close_notices(struct notices *notices) {
  forget_notices(notices, NULL);
  close(notices->fd);
}

/* Called with the lock. */
int notify(struct notices *notices, void *about, const struct ibv_async_event *event) {
  struct notice **last = &notices->first;
  while (*last != NULL) last = &(*last)->next;
  *last = calloc(1, sizeof **last);
  (*last)->about = about;
  if (event != NULL) (*last)->event = *event;
  uint64_t one = 1;
  return write(notices->fd, &one, sizeof one) < 0 ? -1 : 0;
}

/* Blocks unless the descriptor is non-blocking. */
int next_notice(struct notices *notices, void **about, struct ibv_async_event *event) {
  struct notice *notice = NULL;
  while (notice == NULL) {
    uint64_t one;
    if (read(notices->fd, &one, sizeof one) < 0) return -1;
    lock_card();
    notice = notices->first;
    if (notice != NULL) notices->first = notice->next;
    unlock_card();
  }
  if (about != NULL) *about = notice->about;
  if (event != NULL) *event = notice->event;
  free(notice);
  return 0;
}

/* Drops the events of one object, or all for null. Called with the lock. */
void forget_notices(struct notices *notices, const void *about) {
  struct notice **at = &notices->first;
  while (*at != NULL) {
    struct notice *notice = *at;
    if (about != NULL && notice->about != about) {
      at = &notice->next;
      continue;
    }
    uint64_t one;
    if (read(notices->fd, &one, sizeof one) < 0) return;
    *at = notice->next;
    free(notice);
  }
}

void tell_all(enum ibv_event_type type) {
  struct ibv_async_event event = {.event_type = type, .element.port_num = PORT};
  for (struct context *context = card.contexts; context != NULL; context = context->next) notify(&context->events, NULL, &event);
}
