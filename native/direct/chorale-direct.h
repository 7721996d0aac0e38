/*
 * Short, ordered messages from one cluster node to another, each reported as delivered or failed. See docs/reference/libraries/direct.md.
 *
 * Programs that open the same name find each other; there is one per node. Any thread may send. One thread reads events.
 */
#ifndef CHORALE_DIRECT_H
#define CHORALE_DIRECT_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma GCC visibility push(default)

enum {
  CHORALE_DIRECT_MESSAGE_MOST = 65536,
  CHORALE_DIRECT_ERROR_BYTES = 256
};

typedef struct chorale_direct chorale_direct;

/* A field that is 0 gets its default. */
struct chorale_direct_options {
  /* Milliseconds after which an undelivered message fails. Minimum 500, default 800. */
  uint32_t fail_after;
  /* Microseconds of busy polling before sleeping, while replies arrive that fast. Default 50; UINT32_MAX disables it. */
  uint32_t look;
  /* UDP port on each of the node's ring addresses. Default: any free port. */
  uint16_t port;
};

enum chorale_direct_kind {
  CHORALE_DIRECT_MESSAGE = 1, /* `data` is valid until the next call of chorale_direct_next */
  CHORALE_DIRECT_DELIVERED,   /* the program on `node` has the message of `tag` */
  CHORALE_DIRECT_FAILED,      /* the message may have arrived, but will not be delivered later */
  CHORALE_DIRECT_JOINED,      /* `node` can be sent to */
  CHORALE_DIRECT_LEFT,        /* the program on `node`, or the node, is gone */
  CHORALE_DIRECT_WRITABLE     /* `node` accepts messages again after EAGAIN */
};

struct chorale_direct_event {
  enum chorale_direct_kind kind;
  uint32_t node;
  uint64_t tag;
  const void *data;
  size_t bytes;
};

/* On failure returns NULL, with cause and remedy in `error`. `options` may be NULL. Needs a cluster daemon on this host. */
chorale_direct *chorale_direct_open(const char *name, const struct chorale_direct_options *options,
                                    char error[CHORALE_DIRECT_ERROR_BYTES]);
/* Events that have not been read are discarded. */
void chorale_direct_close(chorale_direct *direct);

/* The local node id. */
uint32_t chorale_direct_node(const chorale_direct *direct);
/* Returns 1 if messages to this node currently use an RDMA card, 0 for UDP. */
int chorale_direct_by_rdma(chorale_direct *direct, uint32_t node);
/* For poll, select and epoll: readable when there may be an event. Then call chorale_direct_next until it returns 0. */
int chorale_direct_fd(const chorale_direct *direct);

/*
 * Sends a copy of the bytes; the DELIVERED or FAILED event carries `tag`. With `more` the message is held until the next send without
 * it, or until chorale_direct_next finds no event. Returns 0, or -1 with errno:
 *   EMSGSIZE      the message is longer than CHORALE_DIRECT_MESSAGE_MOST
 *   EHOSTUNREACH  no program on that node has opened the name
 *   EAGAIN        the send buffer is full: wait for CHORALE_DIRECT_WRITABLE
 */
int chorale_direct_send(chorale_direct *direct, uint32_t node, const void *data, size_t bytes, uint64_t tag, int more);

/* 1 with an event, 0 if there is none, -1 with errno ENOTCONN when the cluster daemon is gone: close and reopen. */
int chorale_direct_next(chorale_direct *direct, struct chorale_direct_event *event);

/* Like chorale_direct_next, but waits up to `timeout` milliseconds (-1: forever) for an event. Faster than polling the descriptor. */
int chorale_direct_wait(chorale_direct *direct, struct chorale_direct_event *event, int timeout);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif
#endif
