/*
 * One end of an exchange between programs of libcpg: `reply request|reply SIZE COUNT [REPLIES PAUSE_MICROSECONDS]`. It prints the
 * percentiles of its round trips. The pause before a request is random, with this mean.
 *
 *   cc -O2 -o reply reply.c -lcpg
 */
#include <corosync/cpg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char requests;
static int is_complete, received, replies = 1;

static void check(const char *what, cs_error_t code) {
  if (code == CS_OK) return;
  fprintf(stderr, "%s: %d\n", what, code);
  exit(2);
}

static double microseconds(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1e6 + t.tv_nsec / 1e3;
}

static void delivered(cpg_handle_t h, const struct cpg_name *group, uint32_t node, uint32_t pid, void *message, size_t length) {
  (void)h, (void)group, (void)node, (void)pid, (void)length;
  if (*(const char *)message != requests) received++;
}

static void changed(cpg_handle_t h, const struct cpg_name *group, const struct cpg_address *all, size_t count,
                    const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count) {
  (void)h, (void)group, (void)all, (void)left, (void)left_count, (void)joined, (void)joined_count;
  if (count == (size_t)replies + 1) is_complete = 1;
}

static int by_value(const void *a, const void *b) {
  double x = *(const double *)a, y = *(const double *)b;
  return (x > y) - (x < y);
}

int main(int argc, char **argv) {
  int size = argc >= 4 ? atoi(argv[2]) : 0, count = argc >= 4 ? atoi(argv[3]) : 0, pause = argc == 6 ? atoi(argv[5]) : 0;
  if (argc == 6) replies = atoi(argv[4]);
  if (size < 1 || count < 1 || replies < 1)
    check("usage: reply request|reply SIZE COUNT [REPLIES PAUSE_MICROSECONDS]", CS_ERR_INVALID_PARAM);
  requests = strcmp(argv[1], "request") == 0;
  struct iovec message = {memset(malloc(size), requests, size), size};
  double *took = calloc(count, sizeof *took);

  cpg_handle_t handle;
  cpg_callbacks_t callbacks = {.cpg_deliver_fn = delivered, .cpg_confchg_fn = changed};
  struct cpg_name group = {.length = 5, .value = "reply"};
  cs_error_t code;
  check("cpg_initialize", cpg_initialize(&handle, &callbacks));
  while ((code = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN) usleep(1000);
  check("cpg_join", code);
  while (!is_complete) check("cpg_dispatch", cpg_dispatch(handle, CS_DISPATCH_ONE));

  for (int i = 0; i < count; i++) {
    if (requests && pause > 0) usleep(pause * (0.5 + drand48()));
    double began = microseconds();
    while (!requests && received <= i) check("cpg_dispatch", cpg_dispatch(handle, CS_DISPATCH_ONE));
    while ((code = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &message, 1)) == CS_ERR_TRY_AGAIN) usleep(100);
    check("cpg_mcast_joined", code);
    while (requests && received < (i + 1) * replies) check("cpg_dispatch", cpg_dispatch(handle, CS_DISPATCH_ONE));
    took[i] = microseconds() - began;
  }
  qsort(took, count, sizeof *took, by_value);
  printf("{\"us_p50\":%.1f,\"us_p99\":%.1f,\"us_max\":%.1f}\n", took[count / 2], took[count * 99 / 100], took[count - 1]);
  cpg_finalize(handle);
  return 0;
}
