/*
 * Short messages from one node of a cluster to another, in order, and each told of as delivered or failed: docs/programming/direct.md.
 *
 * Programs that open the same name find each other; one a node. Any thread may send. One thread reads events.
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

/* All 0: as usual. */
struct chorale_direct_options {
  /* Milliseconds after which a message fails that does not get through: 500 at least; usually 800. */
  uint32_t fail_after;
  /* Microseconds to look for an answer before sleeping, while answers come that soon; usually 50. UINT32_MAX: never. */
  uint32_t look;
  /* UDP port on each of the node's ring addresses; usually any free one. */
  uint16_t port;
};

enum chorale_direct_kind {
  CHORALE_DIRECT_MESSAGE = 1, /* `data` is there until the next call of chorale_direct_next */
  CHORALE_DIRECT_DELIVERED,   /* the program on `node` has the message of `tag` */
  CHORALE_DIRECT_FAILED,      /* it may have it, but gets it no more */
  CHORALE_DIRECT_JOINED,      /* `node` can be sent to */
  CHORALE_DIRECT_LEFT,        /* the program on `node`, or the node, is gone */
  CHORALE_DIRECT_WRITABLE     /* `node` takes messages again after EAGAIN */
};

struct chorale_direct_event {
  enum chorale_direct_kind kind;
  uint32_t node;
  uint64_t tag;
  const void *data;
  size_t bytes;
};

/* NULL with the reason and what to do in `error`. `options` may be NULL. Needs a cluster daemon on this host. */
chorale_direct *chorale_direct_open(const char *name, const struct chorale_direct_options *options,
                                    char error[CHORALE_DIRECT_ERROR_BYTES]);
/* What is not told by then is not told any more. */
void chorale_direct_close(chorale_direct *direct);

/* This node. */
uint32_t chorale_direct_node(const chorale_direct *direct);
/* Whether messages go to this node through an RDMA card now: 1, or 0 for UDP. */
int chorale_direct_by_rdma(chorale_direct *direct, uint32_t node);
/* For poll, select and epoll: readable when there may be an event. Then call chorale_direct_next until it gives 0. */
int chorale_direct_fd(const chorale_direct *direct);

/*
 * Sends a copy of the bytes; `tag` comes back with the word that it was delivered or failed. With `more` it leaves with the next message that is
 * sent without, or when chorale_direct_next finds nothing. 0, or -1 with errno:
 *   EMSGSIZE      it is longer than CHORALE_DIRECT_MESSAGE_MOST
 *   EHOSTUNREACH  no program on that node has opened the name
 *   EAGAIN        too much is under way: wait for CHORALE_DIRECT_WRITABLE
 */
int chorale_direct_send(chorale_direct *direct, uint32_t node, const void *data, size_t bytes, uint64_t tag, int more);

/* 1 with an event, 0 if there is none, -1 with errno ENOTCONN when the cluster daemon is gone: close, and open anew. */
int chorale_direct_next(chorale_direct *direct, struct chorale_direct_event *event);

/* The same for programs that wait for nothing else, and quicker: sleeps up to `timeout` milliseconds, -1 for ever, until there is an event. */
int chorale_direct_wait(chorale_direct *direct, struct chorale_direct_event *event, int timeout);

#pragma GCC visibility pop
#ifdef __cplusplus
}
#endif
#endif
