/*
 * paced-member GROUP PAUSE_US BYTES MODE: a libcpg member that pauses after each message. It sends from SIGUSR1 until SIGUSR2, after
 * which it reads at full speed. It prints "SENT RECEIVED REFUSED MAX_SEND_MS" from its join on, and
 * exits with 1 after an error or a gap.
 *
 * MODE is "read", "flood", or "answer", which multicasts once for each message of another member and retries without dispatching.
 * Two more modes read at full speed. "write" pauses between its multicasts. "state" sends its state from inside the callback for a
 * join after SIGUSR1, and pauses before each retry.
 */
#include <corosync/cpg.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define MAX_SENDERS 64
#define STATE_BYTES (128L << 20)
#define MAX_STATE_MESSAGES 150000
#define REPORT_US 50000

static volatile sig_atomic_t last_signal;
static int pause_us, answers, writes, sends_state, has_joined;
static long sent, received, refused, first_try_us, longest_us;
static struct iovec message;
static struct {
  uint32_t pid;
  long next;
} senders[MAX_SENDERS];

static void require(int holds, const char *what, long value) {
  if (holds) return;
  fprintf(stderr, "process %d: %s %ld\n", getpid(), what, value);
  exit(1);
}

static void on_signal(int number) { last_signal = number; }

static long now_us(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000L + time.tv_nsec / 1000;
}

static int try_multicast(cpg_handle_t handle) {
  if (first_try_us == 0) first_try_us = now_us();
  memcpy(message.iov_base, &sent, sizeof sent);
  cs_error_t error = cpg_mcast_joined(handle, CPG_TYPE_AGREED, &message, 1);
  require(error == CS_OK || error == CS_ERR_TRY_AGAIN, "cpg_mcast_joined returned", error);
  long took_us = now_us() - first_try_us;
  if (took_us > longest_us) longest_us = took_us;
  if (error == CS_OK) first_try_us = 0;
  if (error == CS_OK) sent++;
  else refused++;
  return error == CS_OK;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *group, uint32_t node, uint32_t pid, void *data, size_t length) {
  long number;
  int i = 0;
  memcpy(&number, data, sizeof number);
  while (i < MAX_SENDERS - 1 && senders[i].pid != 0 && senders[i].pid != pid) i++;
  senders[i].pid = pid;
  require(number == senders[i].next++, "a gap precedes message", number);
  received++;
  while (answers && pid != (uint32_t)getpid() && last_signal != SIGUSR2 && !try_multicast(handle)) usleep(1000);
  if (pause_us > 0 && !writes && !sends_state && last_signal != SIGUSR2) usleep(pause_us);
}

static void on_change(cpg_handle_t handle, const struct cpg_name *group, const struct cpg_address *members, size_t member_count,
                      const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count) {
  has_joined = 1;
  if (!sends_state || joined_count == 0 || last_signal != SIGUSR1) return;
  while (sent * message.iov_len < STATE_BYTES && sent < MAX_STATE_MESSAGES)
    if (!try_multicast(handle)) usleep(pause_us);
}

int main(int argc, char **argv) {
  cpg_callbacks_t callbacks = {on_message, on_change};
  cpg_handle_t handle;
  struct cpg_name group;
  struct pollfd events = {.events = POLLIN};
  cs_error_t error;
  require(argc == 5, "wrong number of arguments:", argc);
  group.length = snprintf(group.value, sizeof group.value, "%s", argv[1]);
  pause_us = atoi(argv[2]);
  message.iov_len = atol(argv[3]);
  message.iov_base = calloc(1, message.iov_len);
  answers = strcmp(argv[4], "answer") == 0;
  writes = strcmp(argv[4], "write") == 0;
  sends_state = strcmp(argv[4], "state") == 0;
  int floods = strcmp(argv[4], "flood") == 0;
  signal(SIGUSR1, on_signal);
  signal(SIGUSR2, on_signal);
  while ((error = cpg_initialize(&handle, &callbacks)) == CS_ERR_TRY_AGAIN) usleep(10000);
  require(error == CS_OK, "cpg_initialize returned", error);
  while ((error = cpg_join(handle, &group)) == CS_ERR_TRY_AGAIN) usleep(10000);
  require(error == CS_OK, "cpg_join returned", error);
  cpg_fd_get(handle, &events.fd);
  for (long reported = 0, written = 0;;) {
    if (writes && last_signal == SIGUSR1 && now_us() - written >= pause_us && try_multicast(handle)) written = now_us();
    int has_sent = floods && last_signal == SIGUSR1 && try_multicast(handle);
    for (int i = 0; i < MAX_SENDERS && poll(&events, 1, has_sent ? 0 : 5) > 0; i++) {
      error = cpg_dispatch(handle, CS_DISPATCH_ONE_NONBLOCKING);
      require(error == CS_OK || error == CS_ERR_TRY_AGAIN, "cpg_dispatch returned", error);
    }
    if (!has_joined || now_us() - reported < REPORT_US) continue;
    reported = now_us();
    printf("%ld %ld %ld %ld\n", sent, received, refused, longest_us / 1000);
    fflush(stdout);
  }
}
