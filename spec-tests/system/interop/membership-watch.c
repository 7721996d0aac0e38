/*
 * membership-watch: a client of libcpg and libquorum that prints each notification with the time of its arrival.
 *
 *   MS quorum QUORATE RING NODE...   the quorum service's membership; QUORATE is 0 or 1
 *   MS group 0 0 NODE...             the nodes that run this program, according to CPG
 *   MS ring 0 RING NODE...           CPG's ring
 *   MS down 0 0                      the daemon is gone; the program connects to the next one
 *
 * MS is in milliseconds since 1970. RING is the ring's sequence number.
 */
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <inttypes.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static void print(const char *kind, uint32_t quorate, uint64_t ring, size_t count, const uint32_t *nodes) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  printf("%.1f %s %u %" PRIu64, now.tv_sec * 1e3 + now.tv_nsec / 1e6, kind, quorate, ring);
  for (size_t i = 0; i < count; i++) printf(" %u", nodes[i]);
  printf("\n");
  fflush(stdout);
}

static void on_quorum(quorum_handle_t handle, uint32_t quorate, uint64_t ring, uint32_t count, uint32_t *nodes) {
  print("quorum", quorate, ring, count, nodes);
}

static void on_group(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *members, size_t count,
                     const struct cpg_address *left, size_t left_count, const struct cpg_address *joined,
                     size_t joined_count) {
  uint32_t nodes[CPG_MEMBERS_MAX];
  for (size_t i = 0; i < count; i++) nodes[i] = members[i].nodeid;
  print("group", 0, 0, count, nodes);
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t count, const uint32_t *nodes) {
  print("ring", 0, ring.seq, count, nodes);
}

static void follow(cpg_handle_t cpg, quorum_handle_t quorum) {
  struct cpg_name group = {.length = 5, .value = "watch"};
  struct pollfd fds[2] = {{.events = POLLIN}, {.events = POLLIN}};
  cs_error_t result;
  while ((result = cpg_join(cpg, &group)) == CS_ERR_TRY_AGAIN) usleep(20000);
  if (result != CS_OK) return;
  while ((result = quorum_trackstart(quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES)) == CS_ERR_TRY_AGAIN) usleep(20000);
  if (result != CS_OK) return;
  cpg_fd_get(cpg, &fds[0].fd);
  quorum_fd_get(quorum, &fds[1].fd);
  while (poll(fds, 2, -1) > 0 && !((fds[0].revents | fds[1].revents) & ~POLLIN)) {
    if (fds[0].revents && cpg_dispatch(cpg, CS_DISPATCH_ALL) != CS_OK) break;
    if (fds[1].revents && quorum_dispatch(quorum, CS_DISPATCH_ALL) != CS_OK) break;
  }
  print("down", 0, 0, 0, NULL);
}

int main(void) {
  /* The times are to be the daemon's, not this program's wait for a CPU. Where that is not permitted they are later. */
  sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 99});
  cpg_model_v1_data_t model = {
      .cpg_confchg_fn = on_group, .cpg_totem_confchg_fn = on_ring, .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
  quorum_callbacks_t callbacks = {.quorum_notify_fn = on_quorum};
  for (pid_t parent = getppid(); getppid() == parent; usleep(50000)) {
    cpg_handle_t cpg;
    quorum_handle_t quorum;
    uint32_t type;
    if (cpg_model_initialize(&cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, NULL) != CS_OK) continue;
    if (quorum_initialize(&quorum, &callbacks, &type) == CS_OK) {
      follow(cpg, quorum);
      quorum_finalize(quorum);
    }
    cpg_finalize(cpg);
  }
  return 0;
}
