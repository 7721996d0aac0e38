#define _GNU_SOURCE
#include "card.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { RECEIVE_BUFFER = 32 << 20, FIRST_NUMBER = 0x10000 };

/* The required and optional attributes of each queue pair transition. */
static const struct { enum ibv_qp_type type; enum ibv_qp_state from, to; int needed, allowed; } steps[] = {
    {IBV_QPT_UD, IBV_QPS_RESET, IBV_QPS_INIT, IBV_QP_PKEY_INDEX | IBV_QP_PORT | IBV_QP_QKEY, 0},
    {IBV_QPT_UD, IBV_QPS_INIT, IBV_QPS_RTR, 0, IBV_QP_PKEY_INDEX | IBV_QP_QKEY},
    {IBV_QPT_UD, IBV_QPS_RTR, IBV_QPS_RTS, IBV_QP_SQ_PSN, IBV_QP_QKEY},
    {IBV_QPT_UD, IBV_QPS_SQE, IBV_QPS_RTS, 0, IBV_QP_QKEY},
    {IBV_QPT_RC, IBV_QPS_RESET, IBV_QPS_INIT, IBV_QP_PKEY_INDEX | IBV_QP_PORT | IBV_QP_ACCESS_FLAGS, 0},
    {IBV_QPT_RC, IBV_QPS_INIT, IBV_QPS_RTR,
     IBV_QP_AV | IBV_QP_PATH_MTU | IBV_QP_DEST_QPN | IBV_QP_RQ_PSN | IBV_QP_MAX_DEST_RD_ATOMIC | IBV_QP_MIN_RNR_TIMER,
     IBV_QP_PKEY_INDEX | IBV_QP_ACCESS_FLAGS},
    {IBV_QPT_RC, IBV_QPS_RTR, IBV_QPS_RTS,
     IBV_QP_TIMEOUT | IBV_QP_RETRY_CNT | IBV_QP_RNR_RETRY | IBV_QP_SQ_PSN | IBV_QP_MAX_QP_RD_ATOMIC,
     IBV_QP_ACCESS_FLAGS | IBV_QP_MIN_RNR_TIMER}};

/* A queue pair's number gives its UDP port. The last freed number is reused first, because real adapters reuse numbers soon too. */
static int open_socket(uint32_t *number) {
  static in_port_t last;
  int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), off = 0, on = 1, room = RECEIVE_BUFFER;
  setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
  setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
  if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &room, sizeof room) < 0) setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof room);
  struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_port = last};
  socklen_t length = sizeof address;
  if (bind(fd, (struct sockaddr *)&address, length) < 0) {
    address.sin6_port = 0;
    if (bind(fd, (struct sockaddr *)&address, length) < 0) {
      close(fd);
      return -1;
    }
  }
  getsockname(fd, (struct sockaddr *)&address, &length);
  last = address.sin6_port;
  *number = FIRST_NUMBER | ntohs(last);
  return fd;
}

static bool is_possible(const struct ibv_qp_init_attr *asked) {
  const struct ibv_qp_cap *cap = &asked->cap;
  return (asked->qp_type == IBV_QPT_UD || asked->qp_type == IBV_QPT_RC) && cap->max_send_wr <= MAX_REQUESTS &&
         cap->max_recv_wr <= MAX_REQUESTS && cap->max_send_sge <= MAX_SGES && cap->max_recv_sge <= MAX_SGES &&
         cap->max_inline_data <= MAX_INLINE;
}

struct ibv_qp *ibv_create_qp(struct ibv_pd *pd, struct ibv_qp_init_attr *asked) {
  lock_card();
  read_control();
  errno = EINVAL;
  struct queue_pair *pair = !is_possible(asked) || is_refused("ibv_create_qp") ? NULL : calloc(1, sizeof *pair);
  if (pair == NULL || (pair->socket = open_socket(&pair->qp.qp_num)) < 0) {
    unlock_card();
    free(pair);
    return NULL;
  }
  struct shared_receives *shared = (struct shared_receives *)asked->srq;
  pair->qp.context = pd->context;
  pair->qp.qp_context = asked->qp_context;
  pair->qp.pd = pd;
  pair->qp.send_cq = asked->send_cq;
  pair->qp.recv_cq = asked->recv_cq;
  pair->qp.srq = asked->srq;
  pair->qp.qp_type = asked->qp_type;
  pair->signals_all = asked->sq_sig_all;
  pair->asked = *asked;
  open_work(&pair->sends, asked->cap.max_send_wr, asked->cap.max_send_sge, asked->cap.max_inline_data);
  open_work(&pair->own_receives, shared == NULL ? asked->cap.max_recv_wr : 0, asked->cap.max_recv_sge, 0);
  pair->receives = shared == NULL ? &pair->own_receives : &shared->work;
  if (shared != NULL) shared->users++;
  ((struct domain *)pd)->users++;
  ((struct completions *)asked->send_cq)->users++;
  ((struct completions *)asked->recv_cq)->users++;
  pair->next = card.queue_pairs;
  card.queue_pairs = pair;
  watch_socket(pair);
  unlock_card();
  return &pair->qp;
}

static void forget(struct queue_pair *pair) {
  forget_completions(pair->qp.send_cq, pair->qp.qp_num);
  forget_completions(pair->qp.recv_cq, pair->qp.qp_num);
}

int ibv_destroy_qp(struct ibv_qp *qp) {
  struct queue_pair *pair = (struct queue_pair *)qp, **at = &card.queue_pairs;
  lock_card();
  while (*at != pair) at = &(*at)->next;
  *at = pair->next;
  close(pair->socket);
  forget(pair);
  forget_notices(&((struct context *)qp->context)->events, qp);
  await_acknowledgements("ibv_destroy_qp", &pair->events, &qp->events_completed);
  if (qp->srq != NULL) ((struct shared_receives *)qp->srq)->users--;
  ((struct domain *)qp->pd)->users--;
  ((struct completions *)qp->send_cq)->users--;
  ((struct completions *)qp->recv_cq)->users--;
  unlock_card();
  close_work(&pair->sends);
  close_work(&pair->own_receives);
  free(pair);
  return 0;
}

static int check_step(const struct ibv_qp *qp, enum ibv_qp_state to, int mask) {
  if (to == IBV_QPS_ERR || to == IBV_QPS_RESET) return mask == IBV_QP_STATE ? 0 : EINVAL;
  for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
    if (steps[i].type != qp->qp_type || steps[i].from != qp->state || steps[i].to != to) continue;
    int told = mask & ~(IBV_QP_STATE | IBV_QP_CUR_STATE);
    return (told & steps[i].needed) == steps[i].needed && (told & ~(steps[i].needed | steps[i].allowed)) == 0 ? 0 : EINVAL;
  }
  return EINVAL;
}

/* Sets the connection's destination, and resolves the neighbour as for an address handle. */
static int connect_to(struct queue_pair *pair, const struct ibv_ah_attr *path) {
  const struct ibv_gid_entry *from = path->is_global && path->port_num == PORT ? gid_at(path->grh.sgid_index) : NULL;
  if (from == NULL) return EINVAL;
  if (is_absent(&path->grh.dgid)) return ETIMEDOUT;
  pair->from = from->gid;
  pair->to = path->grh.dgid;
  return 0;
}

static void keep(struct ibv_qp_attr *kept, const struct ibv_qp_attr *told, int mask) {
  if (mask & IBV_QP_QKEY) kept->qkey = told->qkey;
  if (mask & IBV_QP_PKEY_INDEX) kept->pkey_index = told->pkey_index;
  if (mask & IBV_QP_PORT) kept->port_num = told->port_num;
  if (mask & IBV_QP_PATH_MTU) kept->path_mtu = told->path_mtu;
  if (mask & IBV_QP_DEST_QPN) kept->dest_qp_num = told->dest_qp_num;
  if (mask & IBV_QP_RQ_PSN) kept->rq_psn = told->rq_psn;
  if (mask & IBV_QP_SQ_PSN) kept->sq_psn = told->sq_psn;
  if (mask & IBV_QP_MIN_RNR_TIMER) kept->min_rnr_timer = told->min_rnr_timer;
  if (mask & IBV_QP_TIMEOUT) kept->timeout = told->timeout;
  if (mask & IBV_QP_RETRY_CNT) kept->retry_cnt = told->retry_cnt;
  if (mask & IBV_QP_RNR_RETRY) kept->rnr_retry = told->rnr_retry;
  if (mask & IBV_QP_AV) kept->ah_attr = told->ah_attr;
}

/* Posted requests are forgotten without completions. */
static void reset(struct queue_pair *pair) {
  forget(pair);
  clear_work(&pair->sends);
  clear_work(&pair->own_receives);
  pair->deadline = 0;
  pair->is_arriving = pair->is_waiting = pair->has_complained = false;
}

int ibv_modify_qp(struct ibv_qp *qp, struct ibv_qp_attr *told, int mask) {
  struct queue_pair *pair = (struct queue_pair *)qp;
  lock_card();
  read_control();
  enum ibv_qp_state to = mask & IBV_QP_STATE ? told->qp_state : qp->state;
  int failure = is_refused("ibv_modify_qp") ? errno : check_step(qp, to, mask);
  if (failure == 0 && mask & IBV_QP_PORT && told->port_num != PORT) failure = EINVAL;
  if (failure == 0 && mask & IBV_QP_PKEY_INDEX && told->pkey_index >= (subnet.is_used ? MAX_PARTITIONS : 1)) failure = EINVAL;
  if (failure == 0 && mask & IBV_QP_AV) failure = connect_to(pair, &told->ah_attr);
  if (failure == 0) {
    keep(&pair->attributes, told, mask);
    if (to == IBV_QPS_RESET) reset(pair);
    if (mask & IBV_QP_RQ_PSN) pair->expected = told->rq_psn;
    if (mask & IBV_QP_SQ_PSN) pair->next_packet = pair->unacknowledged = told->sq_psn;
    if (to == IBV_QPS_ERR) fail_queue_pair(pair);
    qp->state = to;
  }
  unlock_card();
  return failure;
}

int ibv_query_qp(struct ibv_qp *qp, struct ibv_qp_attr *attributes, int mask, struct ibv_qp_init_attr *asked) {
  (void)mask;
  struct queue_pair *pair = (struct queue_pair *)qp;
  lock_card();
  *attributes = pair->attributes;
  attributes->qp_state = attributes->cur_qp_state = qp->state;
  attributes->cap = pair->asked.cap;
  *asked = pair->asked;
  unlock_card();
  return 0;
}

int post_receives_to_queue_pair(struct ibv_qp *qp, struct ibv_recv_wr *wr, struct ibv_recv_wr **bad) {
  struct queue_pair *pair = (struct queue_pair *)qp;
  lock_card();
  int failure = EINVAL;
  if (qp->state == IBV_QPS_RESET || qp->srq != NULL) *bad = wr;
  else failure = post_receives(&pair->own_receives, wr, bad);
  if (qp->state == IBV_QPS_ERR) fail_queue_pair(pair);
  unlock_card();
  return failure;
}
