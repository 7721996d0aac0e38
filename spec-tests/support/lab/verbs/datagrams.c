#include "card.h"

#include <string.h>

static enum ibv_wc_status send_datagram(struct queue_pair *pair, uint64_t place) {
  const struct request *request = request_at(&pair->sends, place);
  const struct ibv_sge *sges = sges_at(&pair->sends, place);
  enum ibv_wc_status wished = wished_status();
  if (wished != IBV_WC_SUCCESS) return wished;
  if (request->length > 128u << wishes.mtu) return IBV_WC_LOC_LEN_ERR;
  struct iovec parts[MAX_SGES];
  for (int i = 0; i < request->count; i++) {
    void *bytes = request->flags & IBV_SEND_INLINE ? (void *)(uintptr_t)sges[i].addr : memory_of(&sges[i], pair->qp.pd, false);
    if (bytes == NULL && sges[i].length > 0) return IBV_WC_LOC_PROT_ERR;
    parts[i] = (struct iovec){bytes, sges[i].length};
  }
  if (wishes.is_dark || !is_plugged(pair->qp.context) || request->neighbours != wishes.neighbours) return IBV_WC_SUCCESS;
  if (!has_port()) return IBV_WC_LOC_QP_OP_ERR;
  struct packet packet = {
      .magic = MAGIC,
      .destination = request->queue_pair,
      .source = pair->qp.qp_num,
      .key = request->key,
      .immediate = request->immediate,
      .kind = DATAGRAM,
      .flags = (request->opcode == IBV_WR_SEND_WITH_IMM ? HAS_IMMEDIATE : 0) | (request->flags & IBV_SEND_SOLICITED ? IS_SOLICITED : 0),
      .route = request->route,
  };
  packet.route.pkey = subnet.pkeys[pair->attributes.pkey_index];
  send_packet(pair, &request->from, &request->to, &packet, parts, request->count);
  return IBV_WC_SUCCESS;
}

void send_datagrams(struct queue_pair *pair) {
  if (pair->qp.state == IBV_QPS_ERR) fail_queue_pair(pair);
  while (pair->sends.taken < pair->sends.posted && !wishes.holds_sends) {
    uint64_t place = pair->sends.taken++;
    enum ibv_wc_status status = pair->qp.state == IBV_QPS_RTS ? send_datagram(pair, place) : IBV_WC_WR_FLUSH_ERR;
    complete_send(pair, place, status);
    if (status == IBV_WC_SUCCESS || status == IBV_WC_WR_FLUSH_ERR) continue;
    if (wishes.ends_in_sqe) pair->qp.state = IBV_QPS_SQE;
    else fail_queue_pair(pair);
  }
}

/* Writes the header before each message: an IPv4 header in the second half, or the whole GRH with both GIDs. */
static void write_header(uint8_t *header, const struct arrival *arrival) {
  static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
  memset(header, 0xee, GRH_BYTES);
  if (memcmp(&arrival->from, mapped, sizeof mapped) == 0) {
    header[20] = 0x45;
    memcpy(header + 32, arrival->from.raw + 12, 4);
    memcpy(header + 36, arrival->to.raw + 12, 4);
  } else {
    header[0] = 0x60;
    memcpy(header + 8, &arrival->from, 16);
    memcpy(header + 24, &arrival->to, 16);
  }
}

void take_datagram(struct queue_pair *pair, const struct arrival *arrival) {
  const struct packet *packet = &arrival->packet;
  enum ibv_qp_state state = pair->qp.state;
  if (state != IBV_QPS_RTR && state != IBV_QPS_RTS && state != IBV_QPS_SQE) return;
  if (packet->kind != DATAGRAM || packet->key != pair->attributes.qkey) return;
  if (subnet.is_used && !accepts(pair, &packet->route)) return;
  if (!take_receive(pair)) return;
  struct ibv_wc wc = {
      .opcode = IBV_WC_RECV,
      .byte_len = GRH_BYTES + arrival->length,
      .src_qp = packet->source,
      .wc_flags = (!subnet.is_used || packet->route.has_grh ? IBV_WC_GRH : 0) | (packet->flags & HAS_IMMEDIATE ? IBV_WC_WITH_IMM : 0),
      .imm_data = packet->immediate,
  };
  uint8_t header[GRH_BYTES];
  write_header(header, arrival);
  if (pair->receive.length < wc.byte_len) wc.status = IBV_WC_LOC_LEN_ERR;
  else if (!scatter(pair, 0, header, GRH_BYTES) ||
           !scatter(pair, GRH_BYTES, arrival->payload, arrival->length)) {
    wc.status = IBV_WC_LOC_PROT_ERR;
  }
  complete_receive(pair, wc, packet->flags & IS_SOLICITED);
  if (wc.status != IBV_WC_SUCCESS) fail_queue_pair(pair);
}
