#define _GNU_SOURCE
#include "card.h"

#include <stdlib.h>
#include <string.h>

/* A LID holds the last byte of its host's address, so the hosts of a subnet differ only in that byte. */
enum { HOST_SHIFT = 1, SWEEP_SHIFT = 9, SWEEPS = 32, FULL_MEMBER = 0x8000 };

struct subnet subnet = {.pkeys = {0xffff}};

static void set_partitions(const char *list) {
  memset(subnet.pkeys, 0, sizeof subnet.pkeys);
  char *end = NULL;
  for (int i = 0; i < MAX_PARTITIONS && (end == NULL || *end == ','); i++) {
    subnet.pkeys[i] = (uint16_t)strtoul(end == NULL ? list : end + 1, &end, 16);
  }
  tell_all(IBV_EVENT_PKEY_CHANGE);
}

static void set_cable(int device, bool is_out) {
  struct ibv_async_event event = {.event_type = is_out ? IBV_EVENT_PORT_ERR : IBV_EVENT_PORT_ACTIVE, .element.port_num = PORT};
  subnet.is_unplugged[device] = is_out;
  for (struct context *context = card.contexts; context != NULL; context = context->next) {
    if (number_of(&context->context) == device) notify(&context->events, NULL, &event);
  }
}

bool obey_subnet(const char *verb, const char *what, const char *more) {
  if (strcmp(verb, "infiniband") == 0) {
    subnet = (struct subnet){.is_used = true, .pkeys = {0xffff}};
    return read_gid(what, &subnet.host);
  }
  if (strcmp(verb, "ethernet") == 0) subnet = (struct subnet){.pkeys = {0xffff}};
  else if (strcmp(verb, "partitions") == 0) set_partitions(what);
  else if (strcmp(verb, "cable") == 0) set_cable(strcmp(what, "1") == 0, strcmp(more, "out") == 0);
  else if (strcmp(verb, "grh") == 0) subnet.needs_grh = true;
  else if (strcmp(verb, "lids") == 0) {
    subnet.sweeps++;
    tell_all(IBV_EVENT_LID_CHANGE);
  } else return false;
  return true;
}

uint16_t lid_of(const struct ibv_context *context) {
  return (uint16_t)(subnet.sweeps % SWEEPS << SWEEP_SHIFT | subnet.host.raw[15] << HOST_SHIFT | number_of(context));
}

struct ibv_gid_entry port_gid_of(const struct ibv_context *context) {
  union ibv_gid gid = {.raw = {0xfe, 0x80, [9] = 2, [14] = (uint8_t)number_of(context), [15] = subnet.host.raw[15]}};
  return (struct ibv_gid_entry){gid, 0, PORT, IBV_GID_TYPE_IB, 0};
}

bool is_plugged(const struct ibv_context *context) { return !subnet.is_unplugged[number_of(context)]; }

/* Switches forward by the LID alone. */
bool find_route(const struct ibv_ah_attr *attributes, struct address *address) {
  address->from = address->to = subnet.host;
  address->to.raw[15] = (uint8_t)(attributes->dlid >> HOST_SHIFT);
  address->route = (struct route){.lid = attributes->dlid, .has_grh = attributes->is_global, .gid = attributes->grh.dgid};
  return attributes->port_num == PORT && attributes->dlid != 0 && (!attributes->is_global || attributes->grh.sgid_index == 0);
}

bool accepts(const struct queue_pair *pair, const struct route *route) {
  const struct ibv_context *context = pair->qp.context;
  struct ibv_gid_entry own = port_gid_of(context);
  uint16_t pkey = subnet.pkeys[pair->attributes.pkey_index];
  bool is_addressed = route->has_grh ? memcmp(&route->gid, &own.gid, sizeof own.gid) == 0 : !subnet.needs_grh;
  /* Two limited members of a partition cannot reach each other. */
  bool is_allowed = ((pkey ^ route->pkey) & ~FULL_MEMBER) == 0 && ((pkey | route->pkey) & FULL_MEMBER) != 0;
  return is_plugged(context) && route->lid == lid_of(context) && is_addressed && is_allowed;
}
