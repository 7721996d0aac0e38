#include "card.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int open_work(struct work *work, uint32_t size, uint32_t most_sges, uint32_t most_inline) {
  *work = (struct work){.size = size, .most_sges = most_sges, .most_inline = most_inline};
  work->requests = calloc(size + 1, sizeof *work->requests);
  work->sges = calloc((size_t)(size + 1) * (most_sges + 1), sizeof *work->sges);
  work->inlined = calloc(size + 1, most_inline + 1);
  return work->requests == NULL || work->sges == NULL || work->inlined == NULL ? ENOMEM : 0;
}

void close_work(struct work *work) {
  free(work->requests);
  free(work->sges);
  free(work->inlined);
}

void clear_work(struct work *work) { work->posted = work->taken = work->freed = 0; }

struct request *request_at(const struct work *work, uint64_t place) { return &work->requests[place % work->size]; }
struct ibv_sge *sges_at(const struct work *work, uint64_t place) { return &work->sges[place % work->size * work->most_sges]; }

static struct request *add(struct work *work, uint64_t id, const struct ibv_sge *sges, int count) {
  struct request *request = request_at(work, work->posted);
  *request = (struct request){.id = id, .count = count};
  for (int i = 0; i < count; i++) {
    sges_at(work, work->posted)[i] = sges[i];
    request->length += sges[i].length;
  }
  return request;
}

static bool is_full(const struct work *work) { return work->posted - work->freed >= work->size; }

int post_receives(struct work *work, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad) {
  int failure = 0;
  for (; wr != NULL; wr = wr->next) {
    if (wr->num_sge < 0 || (uint32_t)wr->num_sge > work->most_sges) failure = EINVAL;
    else if (is_full(work)) failure = ENOMEM;
    if (failure != 0) {
      *bad = wr;
      return failure;
    }
    add(work, wr->wr_id, wr->sg_list, wr->num_sge);
    work->posted++;
  }
  return 0;
}

/* Inline data is copied at once, because the caller may reuse its buffer. */
static int copy_inline(struct work *work, struct request *request) {
  struct ibv_sge *sges = sges_at(work, work->posted);
  if (request->length > work->most_inline) return EINVAL;
  uint8_t *to = &work->inlined[work->posted % work->size * work->most_inline], *end = to;
  for (int i = 0; i < request->count; i++) {
    memcpy(end, (const void *)(uintptr_t)sges[i].addr, sges[i].length);
    end += sges[i].length;
  }
  request->count = request->length > 0;
  sges[0] = (struct ibv_sge){(uintptr_t)to, request->length, 0};
  return 0;
}

static int post_send(struct queue_pair *pair, const struct ibv_send_wr *wr) {
  struct work *work = &pair->sends;
  bool is_datagram = pair->qp.qp_type == IBV_QPT_UD;
  if (wr->opcode != IBV_WR_SEND && wr->opcode != IBV_WR_SEND_WITH_IMM) return EOPNOTSUPP;
  if (wr->num_sge < 0 || (uint32_t)wr->num_sge > work->most_sges) return EINVAL;
  if (is_datagram && wr->wr.ud.ah == NULL) return EINVAL;
  if (is_full(work)) return ENOMEM;
  struct request *request = add(work, wr->wr_id, wr->sg_list, wr->num_sge);
  request->opcode = wr->opcode;
  request->flags = wr->send_flags;
  request->immediate = wr->imm_data;
  if (is_datagram) {
    const struct address *address = (const struct address *)wr->wr.ud.ah;
    request->from = address->from;
    request->to = address->to;
    request->route = address->route;
    request->neighbours = address->neighbours;
    request->queue_pair = wr->wr.ud.remote_qpn;
    /* With the top bit set the sender's own key is meant. */
    request->key = wr->wr.ud.remote_qkey >> 31 ? pair->attributes.qkey : wr->wr.ud.remote_qkey;
  }
  int failure = wr->send_flags & IBV_SEND_INLINE ? copy_inline(work, request) : 0;
  if (failure == 0) work->posted++;
  return failure;
}

int post_sends(struct ibv_qp *qp, struct ibv_send_wr *wr, struct ibv_send_wr **bad) {
  struct queue_pair *pair = (struct queue_pair *)qp;
  int failure = 0;
  lock_card();
  read_control();
  if (pair->qp.state < IBV_QPS_RTS) failure = EINVAL;
  else if (is_refused("ibv_post_send")) failure = errno;
  while (failure == 0 && wr != NULL) {
    failure = post_send(pair, wr);
    if (failure == 0) wr = wr->next;
  }
  if (failure != 0) *bad = wr;
  ring_doorbell();
  unlock_card();
  return failure;
}

void *memory_of(const struct ibv_sge *sge, const struct ibv_pd *pd, bool is_written) {
  for (const struct region *region = card.regions; region != NULL; region = region->next) {
    const struct ibv_mr *mr = &region->mr;
    if (mr->lkey != sge->lkey || mr->pd != pd || (is_written && !(region->access & IBV_ACCESS_LOCAL_WRITE))) continue;
    uint64_t begin = (uintptr_t)mr->addr;
    bool is_inside = sge->addr >= begin && sge->addr + sge->length <= begin + mr->length;
    return is_inside ? (void *)(uintptr_t)sge->addr : NULL;
  }
  return NULL;
}
