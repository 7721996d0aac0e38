#define _GNU_SOURCE
#include "card.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct ibv_device devices[DEVICES] = {
    {.node_type = IBV_NODE_CA, .transport_type = IBV_TRANSPORT_IB, .name = "standin0", .dev_name = "uverbs-standin"},
    {.node_type = IBV_NODE_CA, .transport_type = IBV_TRANSPORT_IB, .name = "standin1", .dev_name = "uverbs-standin1"},
};

int number_of(const struct ibv_context *context) { return (int)(context->device - devices); }

/* The real library takes the same variable. */
const char *ibv_get_sysfs_path(void) {
  const char *path = getenv("SYSFS_PATH");
  return path != NULL ? path : "/sys";
}

struct ibv_device **ibv_get_device_list(int *count) {
  lock_card();
  read_control();
  bool is_refusing = !wishes.is_gone && is_refused("ibv_get_device_list");
  struct ibv_device **list = is_refusing ? NULL : calloc(DEVICES + 1, sizeof *list);
  int present = list == NULL || wishes.is_gone ? 0 : subnet.is_used ? DEVICES : 1;
  for (int i = 0; i < present; i++) list[i] = &devices[i];
  if (count != NULL) *count = present;
  unlock_card();
  return list;
}

void ibv_free_device_list(struct ibv_device **list) { free(list); }
const char *ibv_get_device_name(struct ibv_device *one) { return one->name; }
__be64 ibv_get_device_guid(struct ibv_device *one) { return (void)one, htonl(0x5747a11e); }

struct ibv_context *ibv_open_device(struct ibv_device *one) {
  struct context *context = calloc(1, sizeof *context);
  lock_card();
  read_control();
  if (is_refused("ibv_open_device") || start_card() != 0 || open_notices(&context->events) < 0) {
    unlock_card();
    free(context);
    return NULL;
  }
  context->context = (struct ibv_context){
      .device = one,
      .ops = {.poll_cq = poll_completions, .req_notify_cq = arm_completions, .post_send = post_sends},
      .cmd_fd = -1,
      .async_fd = context->events.fd,
      .num_comp_vectors = 1,
  };
  context->context.ops.post_recv = post_receives_to_queue_pair;
  context->context.ops.post_srq_recv = post_shared_receives;
  pthread_mutex_init(&context->context.mutex, NULL);
  context->next = card.contexts;
  card.contexts = context;
  unlock_card();
  return &context->context;
}

/* Like the kernel, destroys the objects that the program left in the context. */
int ibv_close_device(struct ibv_context *one) {
  struct context *context = (struct context *)one;
  for (struct queue_pair *pair = card.queue_pairs, *next; pair != NULL; pair = next) {
    next = pair->next;
    if (pair->qp.context == one) ibv_destroy_qp(&pair->qp);
  }
  lock_card();
  struct context **at = &card.contexts;
  while (*at != context) at = &(*at)->next;
  *at = context->next;
  close_notices(&context->events);
  unlock_card();
  free(context);
  return 0;
}

static int answer(const char *function) {
  read_control();
  return is_refused(function) ? errno : 0;
}

int ibv_query_device(struct ibv_context *context, struct ibv_device_attr *attributes) {
  (void)context;
  lock_card();
  int failure = answer("ibv_query_device");
  *attributes = (struct ibv_device_attr){
      .fw_ver = "stand-in",
      .max_mr_size = UINT64_MAX,
      .max_qp = 65536,
      .max_qp_wr = MAX_REQUESTS,
      .max_sge = MAX_SGES,
      .max_cq = 65536,
      .max_cqe = MAX_COMPLETIONS,
      .max_mr = 65536,
      .max_pd = 65536,
      .max_ah = 65536,
      .max_srq = 65536,
      .max_srq_wr = MAX_REQUESTS,
      .max_srq_sge = MAX_SGES,
      .max_pkeys = MAX_PARTITIONS,
      .phys_port_cnt = 1,
  };
  unlock_card();
  return failure;
}

/* This symbol fills the older, shorter structure. */
int ibv_query_port(struct ibv_context *context, uint8_t port, struct _compat_ibv_port_attr *attributes) {
  lock_card();
  int failure = port == PORT ? answer("ibv_query_port") : EINVAL;
  bool is_up = has_port() && is_plugged(context);
  struct ibv_port_attr all = {
      .state = is_up ? IBV_PORT_ACTIVE : IBV_PORT_DOWN,
      .max_mtu = IBV_MTU_4096,
      .active_mtu = wishes.mtu,
      .gid_tbl_len = gid_count(),
      .max_msg_sz = MAX_MESSAGE,
      .pkey_tbl_len = 1,
      .max_vl_num = 1,
      .active_width = 1,
      .active_speed = 1,
      .phys_state = is_up ? 5 : 3,
      .link_layer = IBV_LINK_LAYER_ETHERNET,
      .flags = IBV_QPF_GRH_REQUIRED,
  };
  if (subnet.is_used) {
    all.link_layer = IBV_LINK_LAYER_INFINIBAND;
    all.lid = is_up ? lid_of(context) : 0;
    all.gid_tbl_len = 1;
    all.pkey_tbl_len = MAX_PARTITIONS;
    all.flags = 0;
  }
  unlock_card();
  if (failure == 0) memcpy(attributes, &all, offsetof(struct ibv_port_attr, port_cap_flags2));
  return failure;
}

/* False for an empty entry. Called with the lock. */
static bool read_entry(const struct ibv_context *context, unsigned index, struct ibv_gid_entry *entry) {
  if (subnet.is_used ? index > 0 : gid_at(index) == NULL) return false;
  *entry = subnet.is_used ? port_gid_of(context) : *gid_at(index);
  return true;
}

int ibv_query_gid(struct ibv_context *context, uint8_t port, int index, union ibv_gid *gid) {
  struct ibv_gid_entry entry = {0};
  int failure = _ibv_query_gid_ex(context, port, (uint32_t)index, &entry, 0, sizeof entry);
  *gid = entry.gid;
  return failure == 0 || failure == ENODATA ? 0 : -1;
}

int _ibv_query_gid_ex(struct ibv_context *context, uint32_t port, uint32_t index, struct ibv_gid_entry *entry, uint32_t flags,
                      size_t size) {
  if (port != PORT || flags != 0 || size != sizeof *entry || index >= (uint32_t)gid_count()) return EINVAL;
  lock_card();
  int failure = answer("ibv_query_gid_ex");
  bool is_found = read_entry(context, index, entry);
  unlock_card();
  return failure != 0 ? failure : is_found ? 0 : ENODATA;
}

ssize_t _ibv_query_gid_table(struct ibv_context *context, struct ibv_gid_entry *entries, size_t most, uint32_t flags, size_t size) {
  /* The length passed to the kernel has 16 bits. */
  if (flags != 0 || size != sizeof *entries || most * size > UINT16_MAX) return -EINVAL;
  lock_card();
  ssize_t found = -answer("ibv_query_gid_table");
  for (int i = 0; i < gid_count() && found >= 0; i++) {
    struct ibv_gid_entry entry;
    if (!read_entry(context, (unsigned)i, &entry)) continue;
    if ((size_t)found == most) found = -EINVAL;
    else entries[found++] = entry;
  }
  unlock_card();
  return found;
}

int ibv_query_pkey(struct ibv_context *context, uint8_t port, int index, __be16 *key) {
  (void)context;
  if (port != PORT || index < 0 || index >= MAX_PARTITIONS) return -1;
  lock_card();
  *key = htons(subnet.pkeys[index]);
  unlock_card();
  return 0;
}

/* Finds the counters of delivered and acknowledged events in the event's object. */
static bool find_counts(const struct ibv_async_event *event, uint32_t **taken, uint32_t **acknowledged) {
  switch (event->event_type) {
    case IBV_EVENT_CQ_ERR:
      *taken = &((struct completions *)event->element.cq)->failures;
      *acknowledged = &event->element.cq->async_events_completed;
      return true;
    case IBV_EVENT_SRQ_LIMIT_REACHED:
      *taken = &((struct shared_receives *)event->element.srq)->events;
      *acknowledged = &event->element.srq->events_completed;
      return true;
    case IBV_EVENT_QP_FATAL:
    case IBV_EVENT_QP_LAST_WQE_REACHED:
      *taken = &((struct queue_pair *)event->element.qp)->events;
      *acknowledged = &event->element.qp->events_completed;
      return true;
    default:
      return false;
  }
}

int ibv_get_async_event(struct ibv_context *context, struct ibv_async_event *event) {
  uint32_t *taken, *acknowledged;
  if (next_notice(&((struct context *)context)->events, NULL, event) < 0) return -1;
  lock_card();
  if (find_counts(event, &taken, &acknowledged)) ++*taken;
  unlock_card();
  return 0;
}

void ibv_ack_async_event(struct ibv_async_event *event) {
  uint32_t *taken, *acknowledged;
  lock_card();
  if (find_counts(event, &taken, &acknowledged)) ++*acknowledged;
  pthread_cond_broadcast(&card.acknowledged);
  unlock_card();
}
