/*
 * The baseline with plain sockets: one program echoes each message, and the other measures the round trip.
 *
 *   cc -O2 -o sockets sockets.c
 *   sockets udp|tcp answer ADDRESS PORT
 *   sockets udp|tcp ask ADDRESS PORT SIZE COUNT       prints a line for each round trip, then one for the CPU time, in nanoseconds
 *
 * Both block in recv, like typical socket programs. The echo server runs until it is killed.
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char bytes[65536];

static int64_t read_clock(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return time.tv_sec * INT64_C(1000000000) + time.tv_nsec;
}

static int64_t now(void) { return read_clock(CLOCK_MONOTONIC); }

static void fail(const char *what) {
  perror(what);
  exit(1);
}

/* Reads a whole message, because TCP may return a part. */
static void take(int fd, size_t size) {
  for (size_t had = 0; had < size;) {
    ssize_t more = recv(fd, bytes + had, size - had, 0);
    if (more <= 0) fail("recv");
    had += (size_t)more;
  }
}

static void at_once(int fd) {
  int on = 1;
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
}

int main(int argc, char **argv) {
  if (argc < 5) return 2;
  int tcp = strcmp(argv[1], "tcp") == 0, asks = strcmp(argv[2], "ask") == 0;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)atoi(argv[4]))};
  inet_pton(AF_INET, argv[3], &address.sin_addr);
  int fd = socket(AF_INET, tcp ? SOCK_STREAM : SOCK_DGRAM, 0);
  if (!asks) {
    int on = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(fd, (struct sockaddr *)&address, sizeof address) != 0) fail("bind");
    if (tcp && listen(fd, 8) != 0) fail("listen");
    puts("ready");
    fflush(stdout);
    for (int client = -1;;) {
      if (tcp && client < 0) {
        client = accept(fd, NULL, NULL);
        at_once(client);
      }
      struct sockaddr_in from;
      socklen_t length = sizeof from;
      ssize_t size = tcp ? recv(client, bytes, sizeof bytes, 0)
                         : recvfrom(fd, bytes, sizeof bytes, 0, (struct sockaddr *)&from, &length);
      if (size > 0 && !tcp) sendto(fd, bytes, (size_t)size, 0, (struct sockaddr *)&from, length);
      if (size > 0 && tcp) send(client, bytes, (size_t)size, MSG_NOSIGNAL);
      if (size <= 0 && tcp) {
        close(client);
        client = -1;
      }
    }
  }
  if (argc < 7) return 2;
  size_t size = (size_t)atol(argv[5]);
  long count = atol(argv[6]);
  if (size < 1 || size > sizeof bytes || count < 1) return 2;
  if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) fail("connect");
  if (tcp) at_once(fd);
  int64_t *took = calloc((size_t)count, sizeof *took), used = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  for (long i = 0; i < count; i++) {
    int64_t began = now();
    if (send(fd, bytes, size, 0) < 0) fail("send");
    take(fd, size);
    took[i] = now() - began;
  }
  used = read_clock(CLOCK_PROCESS_CPUTIME_ID) - used;
  for (long i = 0; i < count; i++) printf("%lld\n", (long long)took[i]);
  printf("%lld\n", (long long)used);
  return 0;
}
