#define _GNU_SOURCE
#include "card.h"

#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

struct card card = {.lock = PTHREAD_MUTEX_INITIALIZER, .acknowledged = PTHREAD_COND_INITIALIZER};

enum { BATCH = 32, DOORBELL = 0, CONTROL = 1, ADDRESSES = 2 };

static int epoll = -1, doorbell = -1, control = -1;
static bool is_started;

void lock_card(void) { pthread_mutex_lock(&card.lock); }
void unlock_card(void) { pthread_mutex_unlock(&card.lock); }

uint64_t microseconds(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static struct queue_pair *find_queue_pair(uint32_t number) {
  struct queue_pair *pair = card.queue_pairs;
  while (pair != NULL && pair->qp.qp_num != number) pair = pair->next;
  return pair;
}

void ring_doorbell(void) {
  uint64_t one = 1;
  if (write(doorbell, &one, sizeof one) < 0) return;
}

static union ibv_gid destination_of(struct msghdr *message) {
  union ibv_gid gid = {0};
  for (struct cmsghdr *part = CMSG_FIRSTHDR(message); part != NULL; part = CMSG_NXTHDR(message, part)) {
    if (part->cmsg_level != IPPROTO_IPV6 || part->cmsg_type != IPV6_PKTINFO) continue;
    memcpy(&gid, &((struct in6_pktinfo *)CMSG_DATA(part))->ipi6_addr, sizeof gid);
  }
  return gid;
}

/* Reads all arrived packets. As on a real adapter, one without a posted receive is lost. */
static void take_arrivals(struct queue_pair *pair) {
  static uint8_t bytes[BATCH][sizeof(struct packet) + MAX_PAYLOAD];
  static char more[BATCH][CMSG_SPACE(sizeof(struct in6_pktinfo))];
  struct sockaddr_in6 from[BATCH];
  struct iovec parts[BATCH];
  struct mmsghdr messages[BATCH];
  int count;
  do {
    for (int i = 0; i < BATCH; i++) {
      parts[i] = (struct iovec){bytes[i], sizeof bytes[i]};
      messages[i].msg_hdr = (struct msghdr){&from[i], sizeof from[i], &parts[i], 1, more[i], sizeof more[i], 0};
    }
    count = recvmmsg(pair->socket, messages, BATCH, MSG_DONTWAIT, NULL);
    for (int i = 0; i < count; i++) {
      struct arrival arrival = {.payload = bytes[i] + sizeof arrival.packet, .to = destination_of(&messages[i].msg_hdr)};
      if (messages[i].msg_len < sizeof arrival.packet) continue;
      memcpy(&arrival.packet, bytes[i], sizeof arrival.packet);
      memcpy(&arrival.from, &from[i].sin6_addr, sizeof arrival.from);
      arrival.length = messages[i].msg_len - sizeof arrival.packet;
      if (arrival.packet.magic != MAGIC || arrival.packet.destination != pair->qp.qp_num) continue;
      if (wishes.is_port_down || wishes.is_gone || !has_link()) continue;
      if (pair->qp.qp_type == IBV_QPT_UD) take_datagram(pair, &arrival);
      else take_part(pair, &arrival);
    }
  } while (count == BATCH);
}

static uint64_t work_on_queue_pairs(void) {
  uint64_t soonest = UINT64_MAX, now = microseconds();
  for (struct queue_pair *pair = card.queue_pairs; pair != NULL; pair = pair->next) {
    if (wishes.is_gone) continue;
    if (pair->qp.qp_type == IBV_QPT_UD) {
      send_datagrams(pair);
      continue;
    }
    uint64_t next = look_at_timers(pair, now);
    send_parts(pair);
    if (pair->deadline != 0 && pair->deadline > now && pair->deadline - now < next) next = pair->deadline - now;
    if (next < soonest) soonest = next;
  }
  return soonest;
}

static void *run(void *unused) {
  struct epoll_event events[64];
  uint64_t wait = UINT64_MAX;
  for (;;) {
    struct timespec limit = {(time_t)(wait / 1000000), (long)(wait % 1000000) * 1000};
    int count = epoll_pwait2(epoll, events, 64, wait == UINT64_MAX ? NULL : &limit, NULL);
    lock_card();
    for (int i = 0; i < count; i++) {
      uint64_t rings;
      struct queue_pair *pair;
      if (events[i].data.u32 == DOORBELL) {
        if (read(doorbell, &rings, sizeof rings) < 0) continue;
      } else if (events[i].data.u32 == CONTROL) {
        char news[4096];
        while (read(control, news, sizeof news) > 0) continue;
        read_control();
      }
      else if (events[i].data.u32 == ADDRESSES) read_addresses();
      else if ((pair = find_queue_pair(events[i].data.u32)) != NULL) take_arrivals(pair);
    }
    wait = work_on_queue_pairs();
    unlock_card();
  }
  return unused;
}

static int watch(int fd, uint32_t data) {
  struct epoll_event event = {.events = EPOLLIN, .data.u32 = data};
  return epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
}

int watch_socket(struct queue_pair *pair) { return watch(pair->socket, pair->qp.qp_num); }

/* The card runs until the process ends. Called with the lock. */
int start_card(void) {
  if (is_started) return 0;
  is_started = true;
  epoll = epoll_create1(EPOLL_CLOEXEC);
  doorbell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  watch(doorbell, DOORBELL);
  int addresses = open_addresses();
  control = open_control();
  if (control >= 0) watch(control, CONTROL);
  if (addresses >= 0) watch(addresses, ADDRESSES);
  sigset_t all, before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  pthread_t thread;
  int failure = pthread_create(&thread, NULL, run, NULL);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return failure;
}
