#define _GNU_SOURCE
#include "card.h"

#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

/* Only status, wr_id, qp_num and vendor_err of a failed completion are valid, so the other fields are made invalid. */
static struct ibv_wc failed(enum ibv_wc_status status) {
  struct ibv_wc wc;
  memset(&wc, 0xee, sizeof wc);
  wc.status = status;
  wc.vendor_err = 0;
  return wc;
}

void complete_send(struct queue_pair *pair, uint64_t place, enum ibv_wc_status status) {
  const struct request *request = request_at(&pair->sends, place);
  struct ibv_wc wc = status == IBV_WC_SUCCESS ? (struct ibv_wc){.opcode = IBV_WC_SEND, .byte_len = request->length} : failed(status);
  if (status == IBV_WC_SUCCESS && !pair->signals_all && !(request->flags & IBV_SEND_SIGNALED)) return;
  wc.wr_id = request->id;
  complete(pair->qp.send_cq, (struct completion){wc, pair->qp.qp_num, &pair->sends, place, false}, false);
}

void complete_receive(struct queue_pair *pair, struct ibv_wc wc, bool is_solicited) {
  if (wc.status != IBV_WC_SUCCESS) wc = failed(wc.status);
  wc.wr_id = pair->receive.id;
  pair->is_arriving = false;
  complete(pair->qp.recv_cq, (struct completion){wc, pair->qp.qp_num, pair->receives, 0, true}, is_solicited);
}

void fail_queue_pair(struct queue_pair *pair) {
  const struct ibv_wc flushed = {.status = IBV_WC_WR_FLUSH_ERR};
  bool is_first = pair->qp.state != IBV_QPS_ERR;
  pair->qp.state = IBV_QPS_ERR;
  pair->deadline = 0;
  while (pair->sends.taken < pair->sends.posted) complete_send(pair, pair->sends.taken++, flushed.status);
  if (pair->is_arriving) complete_receive(pair, flushed, false);
  if (pair->qp.srq == NULL) {
    while (take_receive(pair)) complete_receive(pair, flushed, false);
  } else if (is_first) {
    struct ibv_async_event event = {.event_type = IBV_EVENT_QP_LAST_WQE_REACHED, .element.qp = &pair->qp};
    notify(&((struct context *)pair->qp.context)->events, pair, &event);
  }
}

bool take_receive(struct queue_pair *pair) {
  struct work *receives = pair->receives;
  if (receives->taken == receives->posted) return false;
  pair->receive = *request_at(receives, receives->taken);
  memcpy(pair->receive_sges, sges_at(receives, receives->taken++), (size_t)pair->receive.count * sizeof *pair->receive_sges);
  pair->is_arriving = true;
  pair->arrived = 0;
  struct shared_receives *shared = (struct shared_receives *)pair->qp.srq;
  if (shared != NULL && shared->limit > receives->posted - receives->taken) {
    shared->limit = 0;
    struct ibv_async_event event = {.event_type = IBV_EVENT_SRQ_LIMIT_REACHED, .element.srq = &shared->srq};
    notify(&((struct context *)pair->qp.context)->events, shared, &event);
  }
  return true;
}

bool scatter(const struct queue_pair *pair, uint32_t offset, const void *bytes, uint32_t length) {
  const struct ibv_sge *sge = pair->receive_sges;
  const uint8_t *from = bytes;
  for (; length > 0; sge++) {
    if (offset >= sge->length) {
      offset -= sge->length;
      continue;
    }
    uint32_t part = sge->length - offset < length ? sge->length - offset : length;
    uint8_t *to = memory_of(sge, pair->qp.pd, true);
    if (to == NULL) return false;
    memcpy(to + offset, from, part);
    from += part;
    length -= part;
    offset = 0;
  }
  return true;
}

void send_packet(struct queue_pair *pair, const union ibv_gid *from, const union ibv_gid *to, const struct packet *packet,
                 const struct iovec *payload, int count) {
  struct iovec parts[MAX_SGES + 1] = {{(void *)packet, sizeof *packet}};
  memcpy(parts + 1, payload, (size_t)count * sizeof *payload);
  struct sockaddr_in6 address = {.sin6_family = AF_INET6, .sin6_port = htons(packet->destination & 0xffff)};
  memcpy(&address.sin6_addr, to, sizeof *to);
  char more[CMSG_SPACE(sizeof(struct in6_pktinfo))] = {0};
  struct msghdr message = {&address, sizeof address, parts, (size_t)count + 1, more, sizeof more, 0};
  struct cmsghdr *source = CMSG_FIRSTHDR(&message);
  source->cmsg_level = IPPROTO_IPV6;
  source->cmsg_type = IPV6_PKTINFO;
  source->cmsg_len = CMSG_LEN(sizeof(struct in6_pktinfo));
  memcpy(&((struct in6_pktinfo *)CMSG_DATA(source))->ipi6_addr, from, sizeof *from);
  static unsigned draws = 1;
  draws = draws * 1103515245 + 12345;
  if ((draws >> 16) % 100 < wishes.loss) return;
  /* A refusal of an earlier datagram fails this send once. Other losses are silent, as on a real adapter. */
  if (sendmsg(pair->socket, &message, 0) < 0) sendmsg(pair->socket, &message, 0);
}
