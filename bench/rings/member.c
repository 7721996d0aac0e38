/*
 * A libcpg program in a local group and in the group "wide": member LOCAL-GROUP LOCAL-MEMBERS WIDE-MEMBERS.
 *
 * It prints "ready" when both groups are complete. For each line "START WARM SECONDS WINDOW SIZE" it keeps WINDOW messages in flight
 * from START (seconds since 1970), every tenth to the wide group, and prints a line of JSON about those that came back after the warm-up.
 */
#include <corosync/cpg.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define NODES 256
#define SAMPLES 200000
#define DRAIN_SECONDS 60

struct head {
  double sent_at;
  uint32_t number;
};

static struct group {
  cpg_handle_t handle;
  size_t members, wanted;
  uint32_t sent, next[NODES];
  size_t count;
  double took[SAMPLES];
} groups[2];

static unsigned int self;
static int in_flight, errors;
static double from, to;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  return time.tv_sec + time.tv_nsec / 1e9;
}

static struct group *group_of(cpg_handle_t handle) { return &groups[handle == groups[1].handle]; }

static void delivered(cpg_handle_t handle, const struct cpg_name *name, uint32_t node, uint32_t pid, void *data, size_t size) {
  (void)name, (void)pid, (void)size;
  struct group *group = group_of(handle);
  struct head head;
  memcpy(&head, data, sizeof head);
  errors += head.number != group->next[node % NODES];
  group->next[node % NODES] = head.number + 1;
  if (node != self) return;
  in_flight--;
  double at = now();
  if (at >= from && at < to) group->took[group->count++ % SAMPLES] = at - head.sent_at;
}

static void changed(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members, size_t count,
                    const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count) {
  (void)name, (void)members, (void)left, (void)joined, (void)joined_count;
  group_of(handle)->members = count;
  errors += from > 0 && left_count > 0;
}

/* Dispatches what arrives within `ms`. Returns whether standard input is readable. */
static int dispatch(int ms) {
  struct pollfd fds[3] = {{.events = POLLIN}, {.events = POLLIN}, {.fd = 0, .events = POLLIN}};
  for (int i = 0; i < 2; i++) cpg_fd_get(groups[i].handle, &fds[i].fd);
  poll(fds, 3, ms);
  for (int i = 0; i < 2; i++) {
    if (fds[i].revents && cpg_dispatch(groups[i].handle, CS_DISPATCH_ALL) != CS_OK) exit(1);
  }
  return fds[2].revents != 0;
}

static int ascending(const void *a, const void *b) { return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b); }

static double median_microseconds(struct group *group) {
  size_t count = group->count < SAMPLES ? group->count : SAMPLES;
  qsort(group->took, count, sizeof(double), ascending);
  return count == 0 ? 0 : 1e6 * group->took[count / 2];
}

static void run(double start, int window, size_t size) {
  static unsigned int turn;
  struct head *message = calloc(1, size);
  struct iovec part = {message, size};
  groups[0].count = groups[1].count = 0;
  for (double at = now(); at < to || (in_flight > 0 && at < to + DRAIN_SECONDS); at = now()) {
    while (at >= start && at < to && in_flight < window) {
      struct group *group = &groups[(turn + self) % 10 == 0];
      *message = (struct head){now(), group->sent};
      if (cpg_mcast_joined(group->handle, CPG_TYPE_AGREED, &part, 1) != CS_OK) break;
      group->sent++, turn++, in_flight++;
    }
    dispatch(in_flight < window ? 2 : 100);
  }
  free(message);
  printf("{\"local\":%zu,\"wide\":%zu,\"localP50\":%.1f,\"wideP50\":%.1f,\"errors\":%d}\n", groups[0].count, groups[1].count,
         median_microseconds(&groups[0]), median_microseconds(&groups[1]), errors + in_flight);
}

int main(int count, char **words) {
  if (count != 4) return 2;
  setvbuf(stdout, NULL, _IOLBF, 0);
  for (int i = 0; i < 2; i++) {
    cpg_callbacks_t callbacks = {delivered, changed};
    struct cpg_name name;
    name.length = snprintf(name.value, sizeof name.value, "%s", i == 0 ? words[1] : "wide");
    groups[i].wanted = atoi(words[2 + i]);
    cs_error_t error;
    while ((error = cpg_initialize(&groups[i].handle, &callbacks)) == CS_ERR_TRY_AGAIN) poll(NULL, 0, 50);
    if (error != CS_OK) return 1;
    while ((error = cpg_join(groups[i].handle, &name)) == CS_ERR_TRY_AGAIN) poll(NULL, 0, 50);
    if (error != CS_OK) return 1;
  }
  while (cpg_local_get(groups[0].handle, &self) == CS_ERR_TRY_AGAIN) poll(NULL, 0, 50);
  while (groups[0].members < groups[0].wanted || groups[1].members < groups[1].wanted) dispatch(100);
  puts("ready");
  for (char line[128];;) {
    while (!dispatch(-1)) continue;
    double start, warm, seconds;
    int window;
    size_t size;
    if (!fgets(line, sizeof line, stdin) || sscanf(line, "%lf %lf %lf %d %zu", &start, &warm, &seconds, &window, &size) != 5) return 0;
    from = start + warm;
    to = from + seconds;
    run(start, window, size < sizeof(struct head) ? sizeof(struct head) : size);
  }
}
