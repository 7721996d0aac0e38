#define _GNU_SOURCE
#include "card.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { MAX_GIDS = 128, LOOPBACKS = 32 };

/* An address that comes back has its old index. */
static struct { struct ibv_gid_entry entry; bool is_there, is_hidden; } table[MAX_GIDS];
static int count, events = -1;
static bool is_cut;

bool read_gid(const char *text, union ibv_gid *gid) {
  char mapped[INET6_ADDRSTRLEN + 8];
  snprintf(mapped, sizeof mapped, "%s%s", strchr(text, ':') == NULL ? "::ffff:" : "", text);
  return inet_pton(AF_INET6, mapped, gid) == 1;
}

bool has_link(void) { return !is_cut; }
int gid_count(void) { return MAX_GIDS; }

const struct ibv_gid_entry *gid_at(unsigned index) {
  bool is_used = index < (unsigned)count && table[index].is_there && !table[index].is_hidden;
  return is_used ? &table[index].entry : NULL;
}

static int place_of(const union ibv_gid *gid) {
  int place = 0;
  while (place < count && memcmp(&table[place].entry.gid, gid, sizeof *gid) != 0) place++;
  if (place == count && count < MAX_GIDS) {
    table[count++].entry = (struct ibv_gid_entry){*gid, (uint32_t)place, PORT, IBV_GID_TYPE_ROCE_V2, 0};
  }
  return place < MAX_GIDS ? place : MAX_GIDS - 1;
}

static void add(const union ibv_gid *gid, unsigned interface, bool *seen) {
  int place = place_of(gid);
  table[place].entry.ndev_ifindex = interface;
  seen[place] = true;
}

static void add_ipv4(struct in_addr address, unsigned interface, bool *seen) {
  union ibv_gid gid = {.raw = {[10] = 0xff, [11] = 0xff}};
  memcpy(gid.raw + 12, &address, 4);
  add(&gid, interface, seen);
}

/* Scans every interface's addresses and the first ones of the loopback network, all of which are local. */
static void look(bool *seen, bool *has_cable, bool *is_connected) {
  struct ifaddrs *all = NULL;
  if (getifaddrs(&all) < 0) return;
  for (struct ifaddrs *one = all; one != NULL; one = one->ifa_next) {
    bool is_loopback = one->ifa_flags & IFF_LOOPBACK;
    unsigned interface = if_nametoindex(one->ifa_name);
    if (one->ifa_addr == NULL) continue;
    if (one->ifa_addr->sa_family == AF_INET) {
      add_ipv4(((struct sockaddr_in *)one->ifa_addr)->sin_addr, interface, seen);
      for (uint32_t i = 2; is_loopback && i <= LOOPBACKS; i++) add_ipv4((struct in_addr){htonl(INADDR_LOOPBACK - 1 + i)}, interface, seen);
    } else if (one->ifa_addr->sa_family == AF_INET6) {
      const struct in6_addr *address = &((struct sockaddr_in6 *)one->ifa_addr)->sin6_addr;
      union ibv_gid gid;
      memcpy(&gid, address, sizeof gid);
      if (!IN6_IS_ADDR_LINKLOCAL(address)) add(&gid, interface, seen);
    } else continue;
    if (is_loopback) continue;
    *has_cable = true;
    *is_connected = *is_connected || (one->ifa_flags & IFF_UP && one->ifa_flags & IFF_RUNNING);
  }
  freeifaddrs(all);
}

void read_addresses(void) {
  char news[8192];
  while (events >= 0 && recv(events, news, sizeof news, MSG_DONTWAIT) > 0) continue;
  bool seen[MAX_GIDS] = {false}, has_cable = false, is_connected = false, has_changed = false;
  look(seen, &has_cable, &is_connected);
  for (int i = 0; i < count; i++) {
    has_changed = has_changed || table[i].is_there != seen[i];
    table[i].is_there = seen[i];
  }
  if (has_changed) tell_all(IBV_EVENT_GID_CHANGE);
  bool was_cut = is_cut;
  is_cut = has_cable && !is_connected;
  if (is_cut != was_cut) tell_all(is_cut ? IBV_EVENT_PORT_ERR : IBV_EVENT_PORT_ACTIVE);
}

void hide_address(const union ibv_gid *gid, bool is_hidden) {
  table[place_of(gid)].is_hidden = is_hidden;
  tell_all(IBV_EVENT_GID_CHANGE);
}

int open_addresses(void) {
  events = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
  struct sockaddr_nl groups = {.nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
  if (events >= 0 && bind(events, (struct sockaddr *)&groups, sizeof groups) < 0) {
    close(events);
    events = -1;
  }
  read_addresses();
  return events;
}
