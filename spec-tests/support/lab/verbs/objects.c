#define _GNU_SOURCE
#include "card.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* Allocates an object. Returns null, with errno set, if the test has requested a failure. */
static void *make(const char *function, size_t bytes) {
  lock_card();
  read_control();
  void *made = is_refused(function) ? NULL : calloc(1, bytes);
  unlock_card();
  return made;
}

static int release(void *object, int users) {
  if (users > 0) return EBUSY;
  free(object);
  return 0;
}

struct ibv_pd *ibv_alloc_pd(struct ibv_context *context) {
  struct domain *domain = make("ibv_alloc_pd", sizeof *domain);
  if (domain == NULL) return NULL;
  domain->pd.context = context;
  return &domain->pd;
}

int ibv_dealloc_pd(struct ibv_pd *pd) { return release(pd, ((struct domain *)pd)->users); }

struct ibv_mr *ibv_reg_mr(struct ibv_pd *pd, void *address, size_t length, int access) {
  static uint32_t last_key = 0x100;
  struct region *region = make("ibv_reg_mr", sizeof *region);
  if (region == NULL) return NULL;
  lock_card();
  uint64_t pinned = length;
  for (const struct region *other = card.regions; other != NULL; other = other->next) pinned += other->mr.length;
  if (pinned > wishes.memory_limit) {
    unlock_card();
    free(region);
    errno = ENOMEM;
    return NULL;
  }
  last_key += 0x101;
  region->mr = (struct ibv_mr){pd->context, pd, address, length, last_key, last_key, last_key};
  region->access = access;
  region->next = card.regions;
  card.regions = region;
  ((struct domain *)pd)->users++;
  unlock_card();
  return &region->mr;
}

int ibv_dereg_mr(struct ibv_mr *mr) {
  lock_card();
  struct region **at = &card.regions;
  while (&(*at)->mr != mr) at = &(*at)->next;
  *at = (*at)->next;
  ((struct domain *)mr->pd)->users--;
  unlock_card();
  free(mr);
  return 0;
}

/* As on Ethernet, the call resolves the neighbour, which takes a second if it is absent. */
struct ibv_ah *ibv_create_ah(struct ibv_pd *pd, struct ibv_ah_attr *attributes) {
  struct address *address = make("ibv_create_ah", sizeof *address);
  if (address == NULL) return NULL;
  lock_card();
  const struct ibv_gid_entry *from = attributes->is_global && attributes->port_num == PORT ? gid_at(attributes->grh.sgid_index) : NULL;
  bool is_missing = is_absent(&attributes->grh.dgid);
  *address = (struct address){.ah = {pd->context, pd, 0}, .to = attributes->grh.dgid, .neighbours = wishes.neighbours};
  if (from != NULL) address->from = from->gid;
  bool is_valid = subnet.is_used ? find_route(attributes, address) : from != NULL;
  unlock_card();
  if (is_missing) usleep(1000000);
  if (is_valid && !is_missing) return &address->ah;
  free(address);
  errno = is_missing ? ETIMEDOUT : EINVAL;
  return NULL;
}

int ibv_destroy_ah(struct ibv_ah *ah) { return release(ah, 0); }

struct ibv_comp_channel *ibv_create_comp_channel(struct ibv_context *context) {
  struct channel *channel = make("ibv_create_comp_channel", sizeof *channel);
  if (channel == NULL) return NULL;
  channel->channel = (struct ibv_comp_channel){context, open_notices(&channel->notices), 0};
  return &channel->channel;
}

int ibv_destroy_comp_channel(struct ibv_comp_channel *one) {
  struct channel *channel = (struct channel *)one;
  if (one->refcnt > 0) return EBUSY;
  lock_card();
  close_notices(&channel->notices);
  unlock_card();
  return release(channel, 0);
}

struct ibv_cq *ibv_create_cq(struct ibv_context *context, int size, void *user, struct ibv_comp_channel *channel, int vector) {
  if (size < 1 || size > MAX_COMPLETIONS || vector != 0) {
    errno = EINVAL;
    return NULL;
  }
  struct completions *queue = make("ibv_create_cq", sizeof *queue);
  if (queue == NULL) return NULL;
  queue->cq.context = context;
  queue->cq.channel = channel;
  queue->cq.cq_context = user;
  queue->cq.cqe = size;
  queue->size = (uint32_t)size;
  queue->ring = calloc(queue->size, sizeof *queue->ring);
  if (channel != NULL) channel->refcnt++;
  return &queue->cq;
}

/* Like the real library, waits until every delivered event is acknowledged. Warns if that takes long. */
void await_acknowledgements(const char *function, const uint32_t *taken, const uint32_t *acknowledged) {
  struct timespec limit;
  clock_gettime(CLOCK_REALTIME, &limit);
  limit.tv_sec += 2;
  while (*taken != *acknowledged) {
    if (pthread_cond_timedwait(&card.acknowledged, &card.lock, &limit) != ETIMEDOUT) continue;
    fprintf(stderr, "RDMA stand-in: %s would wait for ever: %u events were taken, %u acknowledged\n", function, *taken, *acknowledged);
    abort();
  }
}

int ibv_destroy_cq(struct ibv_cq *cq) {
  struct completions *queue = (struct completions *)cq;
  lock_card();
  if (queue->users > 0) {
    unlock_card();
    return EBUSY;
  }
  if (cq->channel != NULL) {
    forget_notices(&((struct channel *)cq->channel)->notices, cq);
    cq->channel->refcnt--;
  }
  forget_notices(&((struct context *)cq->context)->events, cq);
  await_acknowledgements("ibv_destroy_cq", &queue->events, &cq->comp_events_completed);
  await_acknowledgements("ibv_destroy_cq", &queue->failures, &cq->async_events_completed);
  unlock_card();
  free(queue->ring);
  return release(queue, 0);
}

int ibv_get_cq_event(struct ibv_comp_channel *channel, struct ibv_cq **cq, void **user) {
  void *about;
  if (next_notice(&((struct channel *)channel)->notices, &about, NULL) < 0) return -1;
  *cq = about;
  *user = (*cq)->cq_context;
  lock_card();
  ((struct completions *)about)->events++;
  unlock_card();
  return 0;
}

void ibv_ack_cq_events(struct ibv_cq *cq, unsigned count) {
  lock_card();
  cq->comp_events_completed += count;
  pthread_cond_broadcast(&card.acknowledged);
  unlock_card();
}

struct ibv_srq *ibv_create_srq(struct ibv_pd *pd, struct ibv_srq_init_attr *asked) {
  if (asked->attr.max_wr > MAX_REQUESTS || asked->attr.max_sge > MAX_SGES) {
    errno = EINVAL;
    return NULL;
  }
  struct shared_receives *shared = make("ibv_create_srq", sizeof *shared);
  if (shared == NULL) return NULL;
  shared->srq.context = pd->context;
  shared->srq.srq_context = asked->srq_context;
  shared->srq.pd = pd;
  open_work(&shared->work, asked->attr.max_wr, asked->attr.max_sge, 0);
  ((struct domain *)pd)->users++;
  return &shared->srq;
}

int ibv_modify_srq(struct ibv_srq *srq, struct ibv_srq_attr *attributes, int mask) {
  if (mask != IBV_SRQ_LIMIT) return EINVAL;
  lock_card();
  ((struct shared_receives *)srq)->limit = attributes->srq_limit;
  unlock_card();
  return 0;
}

int ibv_destroy_srq(struct ibv_srq *srq) {
  struct shared_receives *shared = (struct shared_receives *)srq;
  if (shared->users > 0) return EBUSY;
  lock_card();
  forget_notices(&((struct context *)srq->context)->events, srq);
  await_acknowledgements("ibv_destroy_srq", &shared->events, &srq->events_completed);
  ((struct domain *)srq->pd)->users--;
  unlock_card();
  close_work(&shared->work);
  return release(shared, 0);
}

int post_shared_receives(struct ibv_srq *srq, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad) {
  lock_card();
  int failure = post_receives(&((struct shared_receives *)srq)->work, wr, bad);
  unlock_card();
  return failure;
}
