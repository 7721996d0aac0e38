/*
 * The same as sockets.c through libchorale-direct.
 *
 *   cc -O2 -o messages messages.c $(pkg-config --cflags --libs chorale-direct)
 *   messages answer
 *   messages take                        only receives
 *   messages ask NODE SIZE COUNT         prints a line for each round trip, then one for the CPU time, in nanoseconds
 *   messages flood NODE SIZE COUNT       prints how long it took until all were delivered, in nanoseconds
 */
#include <chorale-direct.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static char bytes[CHORALE_DIRECT_MESSAGE_MOST];
static chorale_direct *direct;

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

/* Blocks until the next event. */
static struct chorale_direct_event next(void) {
  struct chorale_direct_event event;
  if (chorale_direct_wait(direct, &event, -1) < 0) fail("chorale_direct_wait");
  return event;
}

static void send_to(uint32_t node, const void *data, size_t size) {
  if (chorale_direct_send(direct, node, data, size, 0, 0) != 0) fail("chorale_direct_send");
}

int main(int argc, char **argv) {
  char error[CHORALE_DIRECT_ERROR_BYTES];
  if (argc < 2) return 2;
  direct = chorale_direct_open("bench", NULL, error);
  if (direct == NULL) {
    fprintf(stderr, "%s\n", error);
    return 1;
  }
  int answers = strcmp(argv[1], "answer") == 0;
  if (answers || strcmp(argv[1], "take") == 0) {
    puts("ready");
    fflush(stdout);
    for (;;) {
      struct chorale_direct_event event = next();
      if (answers && event.kind == CHORALE_DIRECT_MESSAGE) send_to(event.node, event.data, event.bytes);
    }
  }
  if (argc < 5) return 2;
  uint32_t node = (uint32_t)atoi(argv[2]);
  size_t size = (size_t)atol(argv[3]);
  long count = atol(argv[4]);
  for (struct chorale_direct_event event = next(); event.kind != CHORALE_DIRECT_JOINED || event.node != node;) event = next();
  if (strcmp(argv[1], "flood") == 0) {
    int64_t began = now();
    for (long sent = 0, told = 0; told < count;) {
      int full = 0;
      while (sent < count && !full) {
        full = chorale_direct_send(direct, node, bytes, size, 0, 1) != 0;
        if (full && errno != EAGAIN) fail("chorale_direct_send");
        sent += !full;
      }
      struct chorale_direct_event event = next();
      if (event.kind == CHORALE_DIRECT_FAILED) fail("a message failed");
      told += event.kind == CHORALE_DIRECT_DELIVERED;
    }
    printf("%lld\n", (long long)(now() - began));
    return 0;
  }
  int64_t *took = calloc((size_t)count, sizeof *took), used = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  for (long i = 0; i < count; i++) {
    int64_t began = now();
    send_to(node, bytes, size);
    while (next().kind != CHORALE_DIRECT_MESSAGE) continue;
    took[i] = now() - began;
  }
  used = read_clock(CLOCK_PROCESS_CPUTIME_ID) - used;
  for (long i = 0; i < count; i++) printf("%lld\n", (long long)took[i]);
  printf("%lld\n", (long long)used);
  chorale_direct_close(direct);
  return 0;
}
