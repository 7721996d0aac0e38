#include "card.h"

/*
 * Reliable connections. A message is sent as numbered packets. The receiver acknowledges periodically and at the end of each message,
 * and requests retransmission from the first packet that is missing (GAP) or found no posted receive (NOT_READY).
 */
enum { WINDOW = 128, ACKNOWLEDGED = 32, FOR_EVER = 7 };

/* The delay for each min_rnr_timer code, in units of 10 microseconds. */
static const uint32_t waits[32] = {65536, 1,   2,   3,   4,    6,    8,    12,   16,   24,   32,   48,    64,    96,    128,   192,
                                   256,   384, 512, 768, 1024, 1536, 2048, 3072, 4096, 6144, 8192, 12288, 16384, 24576, 32768, 49152};

static uint32_t part_bytes(const struct queue_pair *pair) { return 128u << pair->attributes.path_mtu; }

static uint32_t parts_of(const struct queue_pair *pair, const struct request *request) {
  return request->length == 0 ? 1 : (request->length + part_bytes(pair) - 1) / part_bytes(pair);
}

/* Packet numbers have 24 bits. */
static int32_t distance(uint32_t from, uint32_t to) { return (int32_t)((to - from) << 8) >> 8; }

static uint64_t timeout(const struct queue_pair *pair) {
  unsigned code = pair->attributes.timeout & 31;
  return code == 0 ? 0 : (4096ull << code) / 1000;
}

static void restart_timer(struct queue_pair *pair) {
  if (pair->is_waiting) return;
  bool is_outstanding = pair->next_packet != pair->unacknowledged;
  pair->deadline = is_outstanding && timeout(pair) != 0 ? microseconds() + timeout(pair) : 0;
}

/* Completes the first unacknowledged request with this status and flushes the rest. */
static void end_connection(struct queue_pair *pair, enum ibv_wc_status status) {
  complete_send(pair, pair->sends.taken++, status);
  fail_queue_pair(pair);
}

static enum ibv_wc_status send_part(struct queue_pair *pair, uint64_t place, uint32_t number) {
  const struct request *request = request_at(&pair->sends, place);
  const struct ibv_sge *sges = sges_at(&pair->sends, place);
  uint32_t index = (uint32_t)distance(request->first, number), skipped = index * part_bytes(pair);
  uint32_t left = request->length - skipped < part_bytes(pair) ? request->length - skipped : part_bytes(pair);
  bool is_last = skipped + left == request->length;
  struct iovec parts[MAX_SGES];
  int count = 0;
  for (int i = 0; i < request->count && left > 0; i++) {
    if (skipped >= sges[i].length) {
      skipped -= sges[i].length;
      continue;
    }
    uint8_t *bytes = request->flags & IBV_SEND_INLINE ? (uint8_t *)(uintptr_t)sges[i].addr : memory_of(&sges[i], pair->qp.pd, false);
    if (bytes == NULL) return IBV_WC_LOC_PROT_ERR;
    uint32_t length = sges[i].length - skipped < left ? sges[i].length - skipped : left;
    parts[count++] = (struct iovec){bytes + skipped, length};
    left -= length;
    skipped = 0;
  }
  struct packet packet = {
      .magic = MAGIC,
      .destination = pair->attributes.dest_qp_num,
      .source = pair->qp.qp_num,
      .number = number & 0xffffff,
      .immediate = request->immediate,
      .kind = PART,
      .flags = (index == 0 ? IS_FIRST : 0) | (is_last ? IS_LAST : 0) | (request->opcode == IBV_WR_SEND_WITH_IMM ? HAS_IMMEDIATE : 0) |
               (request->flags & IBV_SEND_SOLICITED ? IS_SOLICITED : 0),
  };
  if (has_port()) send_packet(pair, &pair->from, &pair->to, &packet, parts, count);
  return IBV_WC_SUCCESS;
}

/* Sends from the next packet to the end of the window. */
void send_parts(struct queue_pair *pair) {
  if (pair->qp.state == IBV_QPS_ERR) fail_queue_pair(pair);
  if (pair->qp.state != IBV_QPS_RTS || pair->is_waiting || wishes.holds_sends) return;
  bool was_idle = pair->next_packet == pair->unacknowledged;
  uint32_t first = pair->unacknowledged;
  for (uint64_t place = pair->sends.taken; place < pair->sends.posted; place++) {
    struct request *request = request_at(&pair->sends, place);
    /* A partly acknowledged request keeps its first packet number. */
    if (place > pair->sends.taken || !request->is_numbered) request->first = first;
    request->is_numbered = true;
    uint32_t end = request->first + parts_of(pair, request);
    while (distance(pair->next_packet, end) > 0) {
      if (distance(pair->unacknowledged, pair->next_packet) >= WINDOW) return;
      enum ibv_wc_status status = wished_status();
      if (request->length > MAX_MESSAGE) status = IBV_WC_LOC_LEN_ERR;
      if (status == IBV_WC_SUCCESS) status = send_part(pair, place, pair->next_packet);
      if (status != IBV_WC_SUCCESS) {
        while (pair->sends.taken < place) complete_send(pair, pair->sends.taken++, IBV_WC_WR_FLUSH_ERR);
        end_connection(pair, status);
        return;
      }
      pair->next_packet++;
      if (was_idle) restart_timer(pair);
      was_idle = false;
    }
    first = end;
  }
}

/* Everything before this number has arrived. */
static void acknowledge(struct queue_pair *pair, uint32_t number) {
  int32_t news = distance(pair->unacknowledged, number);
  if (news <= 0) return;
  pair->unacknowledged += (uint32_t)news;
  /* Skip acknowledged packets that were due for retransmission. */
  if (distance(pair->next_packet, pair->unacknowledged) > 0) pair->next_packet = pair->unacknowledged;
  pair->retries = pair->receiver_retries = 0;
  while (pair->sends.taken < pair->sends.posted) {
    const struct request *request = request_at(&pair->sends, pair->sends.taken);
    if (!request->is_numbered || distance(request->first + parts_of(pair, request), pair->unacknowledged) < 0) break;
    complete_send(pair, pair->sends.taken++, IBV_WC_SUCCESS);
  }
  restart_timer(pair);
}

static void send_again(struct queue_pair *pair) {
  pair->next_packet = pair->unacknowledged;
  pair->is_waiting = false;
  pair->deadline = 0;
}

static void wait_for_receiver(struct queue_pair *pair, unsigned code) {
  if (pair->attributes.rnr_retry != FOR_EVER && pair->receiver_retries++ >= pair->attributes.rnr_retry) {
    end_connection(pair, IBV_WC_RNR_RETRY_EXC_ERR);
    return;
  }
  pair->is_waiting = true;
  pair->deadline = microseconds() + waits[code & 31] * 10;
}

uint64_t look_at_timers(struct queue_pair *pair, uint64_t now) {
  if (pair->deadline == 0) return UINT64_MAX;
  if (pair->deadline > now) return pair->deadline - now;
  if (!pair->is_waiting && pair->retries++ >= pair->attributes.retry_cnt) end_connection(pair, IBV_WC_RETRY_EXC_ERR);
  else send_again(pair);
  return UINT64_MAX;
}

static void answer(struct queue_pair *pair, enum packet_kind kind) {
  struct packet packet = {
      .magic = MAGIC,
      .destination = pair->attributes.dest_qp_num,
      .source = pair->qp.qp_num,
      .number = pair->expected & 0xffffff,
      .kind = kind,
      .delay = pair->attributes.min_rnr_timer,
  };
  send_packet(pair, &pair->from, &pair->to, &packet, NULL, 0);
}

/* A message that cannot be received fails both sides of the connection. */
static void refuse(struct queue_pair *pair, enum ibv_wc_status status) {
  answer(pair, REFUSAL);
  complete_receive(pair, (struct ibv_wc){.status = status}, false);
  fail_queue_pair(pair);
}

static void take_next(struct queue_pair *pair, const struct arrival *arrival) {
  const struct packet *packet = &arrival->packet;
  if (packet->flags & IS_FIRST && !take_receive(pair)) {
    pair->has_complained = true;
    answer(pair, NOT_READY);
    return;
  }
  if (pair->arrived + arrival->length > pair->receive.length) {
    refuse(pair, IBV_WC_LOC_LEN_ERR);
    return;
  }
  if (!scatter(pair, pair->arrived, arrival->payload, arrival->length)) {
    refuse(pair, IBV_WC_LOC_PROT_ERR);
    return;
  }
  pair->arrived += arrival->length;
  pair->expected++;
  pair->has_complained = false;
  if (pair->expected % ACKNOWLEDGED == 0) answer(pair, ACKNOWLEDGEMENT);
  if (!(packet->flags & IS_LAST)) return;
  struct ibv_wc wc = {
      .opcode = IBV_WC_RECV,
      .byte_len = pair->arrived,
      .src_qp = packet->source,
      .wc_flags = packet->flags & HAS_IMMEDIATE ? IBV_WC_WITH_IMM : 0,
      .imm_data = packet->immediate,
  };
  complete_receive(pair, wc, packet->flags & IS_SOLICITED);
  answer(pair, ACKNOWLEDGEMENT);
}

static void take_message_part(struct queue_pair *pair, const struct arrival *arrival) {
  int32_t ahead = distance(pair->expected, arrival->packet.number);
  if (ahead == 0) take_next(pair, arrival);
  else if (ahead < 0) answer(pair, ACKNOWLEDGEMENT);
  else if (!pair->has_complained) {
    pair->has_complained = true;
    answer(pair, GAP);
  }
}

void take_part(struct queue_pair *pair, const struct arrival *arrival) {
  const struct packet *packet = &arrival->packet;
  if (packet->source != pair->attributes.dest_qp_num || (pair->qp.state != IBV_QPS_RTR && pair->qp.state != IBV_QPS_RTS)) return;
  if (packet->kind == PART) {
    take_message_part(pair, arrival);
    return;
  }
  acknowledge(pair, packet->number);
  if (pair->sends.taken == pair->sends.posted || pair->next_packet == pair->unacknowledged) return;
  if (packet->kind == GAP && !pair->is_waiting) send_again(pair);
  else if (packet->kind == NOT_READY && !pair->is_waiting) wait_for_receiver(pair, packet->delay);
  else if (packet->kind == REFUSAL) end_connection(pair, IBV_WC_REM_INV_REQ_ERR);
}
