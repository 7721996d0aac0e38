/*
 * One member of a closed process group, as a program of libcpg: `member ME MEMBERS`. Takes the commands of member.ts, and answers as it does.
 *
 *   cc -O2 -o member member.c -lcpg -lpthread
 */
#include <corosync/cpg.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum kind { FLOOD, LAST, PING };
enum { SENDERS = 16, LARGEST = 1 << 20, TIMEOUT_SECONDS = 15 };

static cpg_handle_t handle;
static int descriptor;
static int me;
static uint32_t sequence;

/* Receive state. Only one thread at a time dispatches. */
static uint32_t next[SENDERS];
static _Atomic int members, ends;
static _Atomic uint64_t received, errors, pinged;

static void fail(const char *what, int code) {
  fprintf(stderr, "%s: %d\n", what, code);
  exit(2);
}

static double seconds_of(clockid_t clock) {
  struct timespec t;
  clock_gettime(clock, &t);
  return t.tv_sec + t.tv_nsec / 1e9;
}

static void until_time(double seconds) {
  double left;
  while ((left = seconds - seconds_of(CLOCK_REALTIME)) > 0) usleep(left * 1e6 + 1);
}

static void delivered(cpg_handle_t h, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t length) {
  (void)h, (void)group, (void)node, (void)pid, (void)length;
  const uint8_t *data = message;
  int from = data[1] % SENDERS;
  uint32_t number;
  memcpy(&number, data + 8, sizeof number);
  if (number != next[from]) errors++;
  next[from] = number + 1;
  /* There is a single writer, so no locked instruction is needed. */
  atomic_store_explicit(&received, atomic_load_explicit(&received, memory_order_relaxed) + 1, memory_order_relaxed);
  if (data[0] == LAST) ends++;
  if (data[0] == PING && from == me) pinged++;
}

static void changed(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *all, size_t count,
                    const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count) {
  (void)h, (void)group, (void)all, (void)left, (void)left_count, (void)joined, (void)joined_count;
  members = count;
}

/* Dispatches the messages that arrive within the timeout, in milliseconds. */
static int dispatch(int timeout_ms) {
  struct pollfd readable = {.fd = descriptor, .events = POLLIN};
  if (poll(&readable, 1, timeout_ms) <= 0) return 0;
  cs_error_t code = cpg_dispatch(handle, CS_DISPATCH_ALL);
  if (code != CS_OK) fail("cpg_dispatch", code);
  return 1;
}

static pthread_t reader;
static _Atomic int reading;

static void *read_messages(void *unused) {
  while (reading) dispatch(20);
  return unused;
}

static void begin_reading(void) {
  reading = 1;
  pthread_create(&reader, NULL, read_messages, NULL);
}

static void end_reading(void) {
  reading = 0;
  pthread_join(reader, NULL);
}

static void send_message(char *data, size_t size, enum kind kind) {
  struct iovec part = {data, size};
  cs_error_t code;
  data[0] = kind;
  data[1] = me;
  memcpy(data + 8, &sequence, sizeof sequence);
  sequence++;
  while ((code = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &part, 1)) == CS_ERR_TRY_AGAIN) {
    struct pollfd readable = {.fd = descriptor, .events = POLLIN};
    poll(&readable, 1, 1);
  }
  if (code != CS_OK) fail("cpg_mcast_joined", code);
}

struct flood {
  size_t size;
  unsigned senders;
  double start, end;
};

static char buffer[LARGEST];

static void *send_until(void *argument) {
  const struct flood *flood = argument;
  until_time(flood->start);
  while (seconds_of(CLOCK_REALTIME) < flood->end + 0.02) {
    for (int i = 0; i < 16; i++) send_message(buffer, flood->size, FLOOD);
  }
  send_message(buffer, 16, LAST);
  return NULL;
}

static void run_flood(struct flood flood, double from) {
  pthread_t sender;
  int sends = flood.senders >> me & 1;
  if (sends) pthread_create(&sender, NULL, send_until, &flood);
  until_time(from);
  uint64_t count = received;
  double began = seconds_of(CLOCK_MONOTONIC);
  until_time(flood.end);
  double rate = (received - count) / (seconds_of(CLOCK_MONOTONIC) - began);
  if (sends) pthread_join(sender, NULL);
  int wanted = __builtin_popcount(flood.senders);
  double deadline = seconds_of(CLOCK_MONOTONIC) + TIMEOUT_SECONDS;
  while (ends < wanted && seconds_of(CLOCK_MONOTONIC) < deadline) usleep(200);
  printf("{\"member\":%d,\"rate\":%.0f,\"errors\":%llu,\"drained\":%s}\n", me, rate, (unsigned long long)errors,
         ends == wanted ? "true" : "false");
  ends = 0;
}

static int by_value(const void *a, const void *b) {
  double x = *(const double *)a, y = *(const double *)b;
  return (x > y) - (x < y);
}

/* The sender dispatches its own messages, so no other thread has to wake up. */
static void run_pings(size_t size, int warm, int count) {
  double *took = calloc(warm + count, sizeof *took);
  end_reading();
  for (int i = 0; i < warm + count; i++) {
    uint64_t before = pinged;
    double began = seconds_of(CLOCK_MONOTONIC);
    send_message(buffer, size, PING);
    while (pinged == before) {
      if (!dispatch(1000 * TIMEOUT_SECONDS)) fail("a ping did not come back", i);
    }
    took[i] = 1e6 * (seconds_of(CLOCK_MONOTONIC) - began);
  }
  begin_reading();
  double *counted = took + warm;
  qsort(counted, count, sizeof *counted, by_value);
  printf("{\"member\":%d,\"p50\":%.1f,\"p99\":%.1f,\"errors\":%llu}\n", me, counted[count / 2], counted[count * 99 / 100],
         (unsigned long long)errors);
  free(took);
}

int main(int count, char **words) {
  if (count != 3) fail("usage: member ME MEMBERS", count);
  me = atoi(words[1]);
  int wanted = atoi(words[2]);
  cpg_callbacks_t callbacks = {.cpg_deliver_fn = delivered, .cpg_confchg_fn = changed};
  struct cpg_name group = {.length = 5, .value = "peers"};
  cs_error_t code = cpg_initialize(&handle, &callbacks);
  if (code != CS_OK) fail("cpg_initialize", code);
  cpg_fd_get(handle, &descriptor);
  while ((code = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN) usleep(1000);
  if (code != CS_OK) fail("cpg_join", code);
  while (members < wanted) dispatch(1000);
  begin_reading();
  printf("{\"ready\":%d}\n", me);
  fflush(stdout);

  char line[256];
  while (fgets(line, sizeof line, stdin) != NULL && line[0] != 'Q') {
    struct flood flood;
    double ahead, seconds;
    int sender, warm, pings;
    if (sscanf(line, "F %zu %u %lf %lf %lf", &flood.size, &flood.senders, &flood.start, &ahead, &seconds) == 5) {
      flood.end = flood.start + ahead + seconds;
      run_flood(flood, flood.start + ahead);
    } else if (sscanf(line, "P %zu %d %d %d", &flood.size, &sender, &warm, &pings) == 4) {
      if (sender == me) run_pings(flood.size, warm, pings);
      else puts("{}");
    }
    fflush(stdout);
  }
  cpg_finalize(handle);
  return 0;
}
