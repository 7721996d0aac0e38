/*
 * Connects network namespaces through tun devices named "dist0", and delays each IPv4 packet by the sum of both hosts' delays. Not
 * every kernel has netem. The last byte of an address is the host's position among the arguments.
 *
 *   switch NAMESPACE_FILE MICROSECONDS ...
 *
 * It prints a line when the devices exist, and ends with its standard input.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#define MAX_HOSTS 32
#define IP_HEADER_BYTES 20

struct packet {
  TAILQ_ENTRY(packet) queue;
  int64_t due;
  int device;
  size_t length;
  uint8_t bytes[];
};

/* In the order of their departure. */
static TAILQ_HEAD(packets, packet) waiting = TAILQ_HEAD_INITIALIZER(waiting);
static struct pollfd devices[MAX_HOSTS + 1];
static int delays[MAX_HOSTS], hosts;

static int64_t microseconds(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * INT64_C(1000000) + time.tv_nsec / 1000;
}

static int open_device(const char *namespace_file) {
  int namespace = open(namespace_file, O_RDONLY);
  if (namespace < 0 || setns(namespace, CLONE_NEWNET) < 0) err(1, "%s", namespace_file);
  close(namespace);
  struct ifreq request = {.ifr_name = "dist0", .ifr_flags = IFF_TUN | IFF_NO_PI};
  int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  if (device < 0 || ioctl(device, TUNSETIFF, &request) < 0) err(1, "/dev/net/tun");
  return device;
}

static void enqueue(struct packet *packet) {
  struct packet *before = TAILQ_LAST(&waiting, packets);
  while (before != NULL && before->due > packet->due) before = TAILQ_PREV(before, packets, queue);
  if (before == NULL) TAILQ_INSERT_HEAD(&waiting, packet, queue);
  else TAILQ_INSERT_AFTER(&waiting, before, packet, queue);
}

static void receive(int source) {
  uint8_t bytes[2048];
  for (ssize_t length; (length = read(devices[source].fd, bytes, sizeof bytes)) >= IP_HEADER_BYTES;) {
    int target = bytes[IP_HEADER_BYTES - 1] - 1;
    if (bytes[0] >> 4 != 4 || target < 0 || target >= hosts) continue;
    struct packet *packet = malloc(sizeof *packet + length);
    if (packet == NULL) err(1, "malloc");
    packet->due = microseconds() + delays[source] + delays[target];
    packet->device = devices[target].fd;
    packet->length = length;
    memcpy(packet->bytes, bytes, length);
    enqueue(packet);
  }
}

/* Returns the microseconds until the next packet is due, or -1 if none waits. */
static int64_t send_due(void) {
  for (struct packet *packet; (packet = TAILQ_FIRST(&waiting)) != NULL; free(packet)) {
    int64_t left = packet->due - microseconds();
    if (left > 0) return left;
    if (write(packet->device, packet->bytes, packet->length) < 0) warn("a packet is lost");
    TAILQ_REMOVE(&waiting, packet, queue);
  }
  return -1;
}

int main(int argc, char **argv) {
  hosts = argc / 2;
  if (argc % 2 == 0 || hosts < 2 || hosts > MAX_HOSTS) errx(2, "usage: switch NAMESPACE_FILE MICROSECONDS ...");
  for (int host = 0; host < hosts; host++) {
    devices[host] = (struct pollfd){.fd = open_device(argv[2 * host + 1]), .events = POLLIN};
    delays[host] = atoi(argv[2 * host + 2]);
  }
  devices[hosts] = (struct pollfd){.fd = STDIN_FILENO, .events = POLLIN};
  puts("ready");
  fflush(stdout);
  while (devices[hosts].revents == 0) {
    int64_t left = send_due();
    struct timespec timeout = {left / 1000000, left % 1000000 * 1000};
    ppoll(devices, hosts + 1, left < 0 ? NULL : &timeout, NULL);
    for (int host = 0; host < hosts; host++) {
      if (devices[host].revents & POLLERR) return 0;
      if (devices[host].revents & POLLIN) receive(host);
    }
  }
  return 0;
}
