/*
 * offered GROUP MEMBERS BYTES RATE SECONDS: one libcpg member of a group that is offered a fixed load.
 *
 * It sends RATE messages a second at random times, whether or not earlier ones have arrived. A message carries the time at which it
 * was due, so a wait for the daemon counts too. All members must share one clock. It prints JSON with the rate of the other members'
 * messages, and evenly spaced quantiles of their latencies in microseconds.
 */
#define _GNU_SOURCE
#include <corosync/cpg.h>
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { QUANTILES = 1000, MAX_MEMBERS = 64, START_US = 100000, RETRY_US = 200, MAX_BURST = 64 };

struct header {
  double due;
  uint32_t number, is_last;
};

static float *latencies;
static size_t count, capacity, joined, finished;
static uint32_t own_node, next_number[MAX_MEMBERS];

static void require(int condition, const char *failure) {
  if (condition) return;
  fprintf(stderr, "%s\n", failure);
  exit(1);
}

static double now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e6 + time.tv_nsec / 1e3;
}

static void delivered(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t length) {
  struct header header;
  memcpy(&header, message, sizeof header);
  require(node < MAX_MEMBERS && header.number == next_number[node]++, "a message was lost, duplicated or reordered");
  if (header.is_last) finished++;
  else if (node != own_node && count < capacity) latencies[count++] = now_us() - header.due;
}

static void changed(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *members, size_t member_count,
                    const struct cpg_address *left, size_t left_count, const struct cpg_address *added, size_t added_count) {
  require(left_count == 0 || finished == joined, "a member has left");
  if (member_count > joined) joined = member_count;
}

static int ascending(const void *a, const void *b) { return (*(float *)a > *(float *)b) - (*(float *)a < *(float *)b); }

/** Returns when all members have sent their last message. A sender that is behind at the end drops the rest of its load. */
static void exchange(cpg_handle_t handle, size_t bytes, double rate, double start, double end) {
  struct header *header = calloc(1, bytes);
  struct pollfd events = {.events = POLLIN};
  cpg_fd_get(handle, &events.fd);
  header->due = start - log(1 - drand48()) * 1e6 / rate;
  while (finished < joined) {
    cs_error_t result = CS_OK;
    for (int burst = 0; burst < MAX_BURST && header->due <= now_us(); burst++) {
      header->is_last = now_us() >= end;
      result = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &(struct iovec){header, bytes}, 1);
      if (result == CS_ERR_TRY_AGAIN) break;
      require(result == CS_OK, "cpg_mcast_joined failed");
      header->number++;
      header->due = header->is_last ? INFINITY : fmin(end, header->due - log(1 - drand48()) * 1e6 / rate);
    }
    const double wait = result == CS_OK ? fmax(0, fmin(header->due - now_us(), START_US)) : RETRY_US;
    if (ppoll(&events, 1, &(struct timespec){0, wait * 1e3}, NULL) > 0)
      require(cpg_dispatch(handle, CS_DISPATCH_ALL) == CS_OK, "cpg_dispatch failed");
  }
}

int main(int argc, char **argv) {
  require(argc == 6 && atol(argv[3]) >= (long)sizeof(struct header), "usage: offered GROUP MEMBERS BYTES RATE SECONDS");
  const size_t members = atol(argv[2]);
  const double rate = atof(argv[4]), seconds = atof(argv[5]);
  capacity = 2 * members * rate * seconds + QUANTILES;
  latencies = calloc(capacity, sizeof *latencies);
  srand48(getpid());
  // By default the kernel may end a sleep 50 microseconds late.
  prctl(PR_SET_TIMERSLACK, 1);

  cpg_handle_t handle;
  struct cpg_name group = {0};
  group.length = snprintf(group.value, sizeof group.value, "%.100s", argv[1]);
  require(cpg_initialize(&handle, &(cpg_callbacks_t){delivered, changed}) == CS_OK, "cpg_initialize failed");
  cs_error_t result;
  while ((result = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN) usleep(START_US);
  require(result == CS_OK && cpg_local_get(handle, &own_node) == CS_OK, "cpg_join failed");
  while (joined < members) require(cpg_dispatch(handle, CS_DISPATCH_ONE) == CS_OK, "cpg_dispatch failed");

  const double start = now_us() + START_US;
  exchange(handle, atol(argv[3]), rate, start, start + 1e6 * seconds);
  printf("{\"perSecond\":%.1f,\"quantiles\":[", 1e6 * count / (now_us() - start));
  qsort(latencies, count, sizeof *latencies, ascending);
  for (size_t i = 0; count > 0 && i < QUANTILES; i++) printf("%s%.0f", i == 0 ? "" : ",", latencies[i * count / QUANTILES]);
  puts("]}");
  return 0;
}
