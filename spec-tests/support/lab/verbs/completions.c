#include "card.h"

#include <sched.h>
#include <string.h>

static struct completions *completions_of(struct ibv_cq *cq) { return (struct completions *)cq; }

void overflow_completions(struct ibv_cq *cq) {
  struct completions *queue = completions_of(cq);
  if (queue->is_dead) return;
  queue->is_dead = true;
  struct ibv_async_event event = {.event_type = IBV_EVENT_CQ_ERR, .element.cq = &queue->cq};
  notify(&((struct context *)queue->cq.context)->events, queue, &event);
  for (struct queue_pair *pair = card.queue_pairs; pair != NULL; pair = pair->next) {
    if (pair->qp.send_cq == &queue->cq || pair->qp.recv_cq == &queue->cq) fail_queue_pair(pair);
  }
}

/* Called with the lock. */
void complete(struct ibv_cq *cq, struct completion completion, bool is_solicited) {
  struct completions *queue = completions_of(cq);
  if (queue->count == queue->size) overflow_completions(cq);
  if (queue->is_dead) return;
  queue->ring[(queue->first + queue->count) % queue->size] = completion;
  queue->ring[(queue->first + queue->count) % queue->size].wc.qp_num = completion.queue_pair;
  queue->count++;
  if (queue->armed == SLEEPING || cq->channel == NULL) return;
  if (queue->armed == SOLICITED && !is_solicited && completion.wc.status == IBV_WC_SUCCESS) return;
  queue->armed = SLEEPING;
  notify(&((struct channel *)cq->channel)->notices, cq, NULL);
}

void forget_completions(struct ibv_cq *cq, uint32_t queue_pair) {
  struct completions *queue = completions_of(cq);
  uint32_t kept = 0;
  for (uint32_t i = 0; i < queue->count; i++) {
    struct completion *completion = &queue->ring[(queue->first + i) % queue->size];
    if (completion->queue_pair != queue_pair) queue->ring[(queue->first + kept++) % queue->size] = *completion;
  }
  queue->count = kept;
}

int poll_completions(struct ibv_cq *cq, int most, struct ibv_wc *wc) {
  struct completions *queue = completions_of(cq);
  if (queue->count == 0) {
    /* A busy-polling program would starve the adapter's thread on a machine with few CPUs. */
    sched_yield();
    return 0;
  }
  int taken = 0;
  lock_card();
  while (taken < most && queue->count > 0) {
    struct completion *completion = &queue->ring[queue->first];
    wc[taken++] = completion->wc;
    struct work *work = completion->work;
    if (completion->is_receive) work->freed++;
    else if (work->freed <= completion->place) work->freed = completion->place + 1;
    queue->first = (queue->first + 1) % queue->size;
    queue->count--;
  }
  unlock_card();
  return taken;
}

int arm_completions(struct ibv_cq *cq, int solicited_only) {
  lock_card();
  struct completions *queue = completions_of(cq);
  if (queue->armed != ANY) queue->armed = solicited_only ? SOLICITED : ANY;
  unlock_card();
  return 0;
}
