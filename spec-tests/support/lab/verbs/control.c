#define _GNU_SOURCE
#include "card.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/inotify.h>
#include <unistd.h>

/*
 * The file named by RDMA_CARD has one command per line. Appended commands run at once and in order, and a starting program first runs
 * all existing ones. API functions read the file too, so a command appended before a call applies to it.
 */
struct wishes wishes = {.mtu = IBV_MTU_1024, .memory_limit = UINT64_MAX};

enum { MAX_ENTRIES = 32, NAME = 48 };
static struct { char function[NAME]; int error, times; } failures[MAX_ENTRIES];
static union ibv_gid absent[MAX_ENTRIES];
static int failure_count, absent_count;

static const struct { const char *name; int number; } errors[] = {
    {"EINVAL", EINVAL}, {"EIO", EIO}, {"ENOMEM", ENOMEM}, {"ENOSYS", ENOSYS}, {"EPERM", EPERM}, {"EAGAIN", EAGAIN}};
static const struct { const char *name; enum ibv_event_type type; } events[] = {
    {"LID_CHANGE", IBV_EVENT_LID_CHANGE}, {"PKEY_CHANGE", IBV_EVENT_PKEY_CHANGE}, {"SM_CHANGE", IBV_EVENT_SM_CHANGE},
    {"CLIENT_REREGISTER", IBV_EVENT_CLIENT_REREGISTER}, {"GID_CHANGE", IBV_EVENT_GID_CHANGE}, {"PORT_ACTIVE", IBV_EVENT_PORT_ACTIVE}};

static void fail(const char *function, const char *error, int times) {
  for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
    if (strcmp(errors[i].name, error) != 0 || failure_count == MAX_ENTRIES) continue;
    snprintf(failures[failure_count].function, NAME, "%s", function);
    failures[failure_count].error = errors[i].number;
    failures[failure_count++].times = times;
    return;
  }
}

static void set_port(bool is_down, bool is_dark) {
  bool was_down = wishes.is_port_down || wishes.is_dark;
  wishes.is_port_down = is_down;
  wishes.is_dark = is_dark;
  if (was_down != (is_down || is_dark)) tell_all(was_down ? IBV_EVENT_PORT_ACTIVE : IBV_EVENT_PORT_ERR);
}

static void set_gone(bool is_gone) {
  if (is_gone && !wishes.is_gone) tell_all(IBV_EVENT_DEVICE_FATAL);
  wishes.is_gone = is_gone;
}

static void break_queues(void) {
  for (struct queue_pair *pair = card.queue_pairs; pair != NULL; pair = pair->next) {
    struct ibv_async_event event = {.event_type = IBV_EVENT_QP_FATAL, .element.qp = &pair->qp};
    notify(&((struct context *)pair->qp.context)->events, pair, &event);
    fail_queue_pair(pair);
  }
}

static void overflow_queues(void) {
  for (struct queue_pair *pair = card.queue_pairs; pair != NULL; pair = pair->next) overflow_completions(pair->qp.recv_cq);
}

static bool obey(const char *line) {
  char verb[NAME] = "", what[NAME] = "", more[NAME] = "";
  int times = INT32_MAX;
  union ibv_gid gid;
  sscanf(line, "%47s %47s %47s %d", verb, what, more, &times);
#define IS(a, b) (strcmp(verb, a) == 0 && strcmp(what, b) == 0)
  if (IS("port", "down")) set_port(true, false);
  else if (IS("port", "dark")) set_port(false, true);
  else if (IS("port", "up")) set_port(false, false);
  else if (IS("device", "gone")) set_gone(true);
  else if (IS("device", "back")) set_gone(false);
  else if (IS("sends", "wait")) wishes.holds_sends = true;
  else if (IS("sends", "go")) wishes.holds_sends = false;
  else if (IS("queues", "break")) break_queues();
  else if (IS("queues", "overflow")) overflow_queues();
  else if (IS("neighbours", "change")) wishes.neighbours++;
  else if (IS("errors", "sqe")) wishes.ends_in_sqe = true;
  else if (IS("errors", "err")) wishes.ends_in_sqe = false;
  else if (strcmp(verb, "mtu") == 0) wishes.mtu = (enum ibv_mtu)(ffs(atoi(what)) - 8);
  else if (strcmp(verb, "memlock") == 0) wishes.memory_limit = strtoull(what, NULL, 10);
  else if (strcmp(verb, "status") == 0) wishes.next_status = (enum ibv_wc_status)atoi(what);
  else if (strcmp(verb, "loss") == 0) wishes.loss = (unsigned)atoi(what);
  else if (strcmp(verb, "address") == 0) read_gid(what, &gid) ? hide_address(&gid, strcmp(more, "gone") == 0) : (void)0;
  else if (strcmp(verb, "absent") == 0) absent_count += absent_count < MAX_ENTRIES && read_gid(what, &absent[absent_count]);
  else if (strcmp(verb, "present") == 0) absent_count = 0;
  else if (strcmp(verb, "fail") == 0) fail(what, more, times);
  else if (strcmp(verb, "work") == 0) failure_count = 0;
  else if (strcmp(verb, "event") == 0) {
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
      if (strcmp(events[i].name, what) == 0) tell_all(events[i].type);
    }
  } else return verb[0] == '\0' || verb[0] == '#' || obey_subnet(verb, what, more);
  return true;
#undef IS
}

int open_control(void) {
  const char *path = getenv("RDMA_CARD");
  if (path == NULL) return -1;
  int watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
  inotify_add_watch(watch, path, IN_MODIFY);
  return watch;
}

/* Called with the lock. */
void read_control(void) {
  static int file = -2;
  static off_t done;
  const char *path = getenv("RDMA_CARD");
  if (file == -2) file = path == NULL ? -1 : open(path, O_CREAT | O_RDONLY | O_CLOEXEC, 0666);
  char text[4096], *end;
  ssize_t length;
  while (file >= 0 && (length = pread(file, text, sizeof text - 1, done)) > 0) {
    text[length] = '\0';
    char *line = text;
    for (; (end = strchr(line, '\n')) != NULL; line = end + 1) {
      *end = '\0';
      if (!obey(line)) fprintf(stderr, "RDMA stand-in: there is no command '%s'\n", line);
    }
    if (line == text) return;
    done += line - text;
  }
}

bool is_refused(const char *function) {
  if (wishes.is_gone) {
    errno = EIO;
    return true;
  }
  for (int i = 0; i < failure_count; i++) {
    if (strcmp(failures[i].function, function) != 0 || failures[i].times == 0) continue;
    failures[i].times--;
    errno = failures[i].error;
    return true;
  }
  return false;
}

enum ibv_wc_status wished_status(void) {
  enum ibv_wc_status status = wishes.next_status;
  wishes.next_status = IBV_WC_SUCCESS;
  return status;
}

bool has_port(void) { return !wishes.is_port_down && !wishes.is_dark && has_link(); }

bool is_absent(const union ibv_gid *gid) {
  for (int i = 0; i < absent_count; i++) {
    if (memcmp(&absent[i], gid, sizeof *gid) == 0) return true;
  }
  return false;
}
