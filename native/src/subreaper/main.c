/*
 * chorale-subreaper: the parent of one program. As a child subreaper it inherits every orphan below it, so no process of the program
 * can leave its tree, whatever it does to its session, title or environment. It exits when that tree is empty.
 *
 * File descriptor 3 is a socket to the process helper, or to `chorale lock` (core/platform/subreaper.ts). The command arrives there, and not in
 * arguments or variables, so that ps and pkill do not take this process for the program, and LD_PRELOAD does not apply to it as root.
 *
 *   in:  a 32-bit length, then NUL-terminated fields (read_command); after that any byte, or the end of the stream, means "kill all"
 *   out: lines: "started PID", "failed ERRNO TEXT", "exited CODE", "signaled NUMBER", "denied PID", "released"
 *        and, if processes have outlasted the program, "last exited|signaled NUMBER attached|detached" for the last of them,
 *        after "lost PID" for each of them that has failed
 *
 * File descriptor 4, if it is open, keeps the input of a guard from ending until the tree has been killed.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "subreaper.h"

enum {
  HELPER = 3,
  GUARD_INPUT = 4,
  /** Fields before the arguments. */
  SETTINGS = 6,
  RETRY_MS = 10,
  /** A process that is exiting anyway can refuse a signal too: only a refusal that lasts is reported. */
  MAX_DENIALS = 20,
  SLOW_RETRY_MS = 500,
  /** A process that outlasts these is stuck in the kernel, or may not be killed. */
  QUICK_RETRIES = 100,
  MAX_RECORD_INTERVAL_MS = 2560,
  /** The exit code of an OCF agent that has started its resource, with a warning. */
  DEGRADED = 190,
  /** A process that dies so soon after the program was probably killed by it. */
  CLEANUP_MS = 200,
};

static bool has_guard, has_record;

/**
 * The latest process that has ended after the program. A detached one has left the program's session, as a daemon does. One that
 * was killed takes precedence, because the children of a killed daemon exit later, and often with 0.
 */
static struct {
  bool exists, is_detached, was_killed;
  int status;
} last;

static bool read_exactly(void* into, size_t length) {
  for (size_t done = 0; done < length;) {
    const ssize_t count = read(HELPER, (char*)into + done, length - done);
    if (count <= 0) return false;
    done += (size_t)count;
  }
  return true;
}

/** Fields: cgroup, directory, user, open files, mode, number of arguments, the arguments, the environment. */
static bool read_command(struct command* command) {
  uint32_t length;
  if (!read_exactly(&length, sizeof length)) return false;
  char* text = calloc((size_t)length + 1, 1);
  if (text == NULL || !read_exactly(text, length)) return false;
  size_t count = 0;
  for (char* at = text; at < text + length; at += strlen(at) + 1) count++;
  char** fields = calloc(count + 2, sizeof *fields);
  if (fields == NULL || count <= SETTINGS) return false;
  for (size_t i = 0; i < count; i++, text += strlen(text) + 1) fields[i] = text;
  const size_t arguments = strtoul(fields[SETTINGS - 1], NULL, 10);
  if (arguments == 0 || arguments > count - SETTINGS) return false;
  char** end = fields + SETTINGS + arguments;
  memmove(end + 1, end, (count - SETTINGS - arguments) * sizeof *fields);
  *end = NULL;
  const bool aborts = strcmp(fields[4], "abort") == 0, outlives = aborts || strcmp(fields[4], "outlives") == 0;
  const bool foreground = strcmp(fields[4], "foreground") == 0;
  *command = (struct command){fields[0], fields[1], fields[2], fields[3], outlives, aborts, foreground, fields + SETTINGS, end + 1};
  return true;
}

/** `errors` is closed by a successful exec, and carries the reason otherwise. */
static void report_launch(struct pollfd* errors, pid_t program) {
  if (errors->fd < 0) return;
  char reason[512];
  const ssize_t length = read(errors->fd, reason, sizeof reason);
  if (length > 0) dprintf(HELPER, "failed %.*s\n", (int)length, reason);
  else dprintf(HELPER, "started %d\n", program);
  close(errors->fd);
  errors->fd = -1;
}

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/** A program can leave any number of orphans, so the report is dropped if it would keep this process from reaping them. */
static void report_loss(pid_t pid) {
  char line[32];
  send(HELPER, line, (size_t)snprintf(line, sizeof line, "lost %d\n", pid), MSG_DONTWAIT | MSG_NOSIGNAL);
}

/** Sets `program` to 0 when it has ended. Returns false when no child is left. */
static bool reap(pid_t* program, int* program_status, struct pollfd* errors, bool reports_losses) {
  static pid_t program_session;
  static int64_t ended_at;
  for (;;) {
    // A process has a session only until it is reaped.
    siginfo_t info = {0};
    if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT | __WALL) != 0) return false;
    if (info.si_pid == 0) return true;
    const pid_t pid = info.si_pid, session = getsid(pid);
    int status = 0;
    waitpid(pid, &status, __WALL);
    const bool was_killed = WIFSIGNALED(status) && WTERMSIG(status) != SIGPIPE && now_ms() - ended_at > CLEANUP_MS;
    if (*program == 0 && (was_killed || !last.was_killed)) {
      last.was_killed = was_killed;
      last.exists = true;
      last.is_detached = session != program_session;
      last.status = status;
    }
    if (reports_losses && (was_killed || (WIFEXITED(status) && WEXITSTATUS(status) != 0))) report_loss(pid);
    if (pid != *program) continue;
    program_session = session;
    ended_at = now_ms();
    report_launch(errors, pid);
    *program_status = status;
    *program = 0;
  }
}

static void report_end(int status) {
  if (WIFEXITED(status)) dprintf(HELPER, "exited %d\n", WEXITSTATUS(status));
  else dprintf(HELPER, "signaled %d\n", WTERMSIG(status));
}

static void report_last(void) {
  if (!last.exists) return;
  const char* place = last.is_detached ? "detached" : "attached";
  if (WIFEXITED(last.status)) dprintf(HELPER, "last exited %d %s\n", WEXITSTATUS(last.status), place);
  else dprintf(HELPER, "last signaled %d %s\n", WTERMSIG(last.status), place);
}

static void release_guard(void) {
  if (has_guard) close(GUARD_INPUT);
  has_guard = false;
}

/** Lets the processes of a successful program outlive the helper. */
static void release(struct pollfd* helper) {
  helper->fd = -1;
  helper->revents = 0;
  has_record = false;
  remove_record();
  release_guard();
  dprintf(HELPER, "released\n");
}

static void supervise(const struct command* command, pid_t program, int signals, int launch_errors) {
  const int watched = command->outlives && !command->aborts ? -1 : HELPER;
  struct pollfd sources[] = {{signals, POLLIN, 0}, {launch_errors, POLLIN, 0}, {watched, POLLIN, 0}};
  struct pollfd *children = &sources[0], *errors = &sources[1], *helper = &sources[2];
  bool killing = false, is_reported = false;
  int denials = 0, status = 0, record_ms = RETRY_MS;
  for (unsigned retries = 0;;) {
    const bool is_late = retries >= QUICK_RETRIES;
    const bool is_idle = poll(sources, 3, killing ? (is_late ? SLOW_RETRY_MS : RETRY_MS) : has_record ? record_ms : -1) == 0;
    struct signalfd_siginfo info;
    if (children->revents != 0 && read(signals, &info, sizeof info) < 0) continue;
    if (errors->revents != 0) report_launch(errors, program);
    // Only a process that has outlasted the program can be lost.
    const bool reports_losses = is_reported && !killing && !command->foreground;
    const bool is_empty = !reap(&program, &status, errors, reports_losses), has_ended = program == 0 && !is_reported;
    if (has_ended && command->aborts) {
      if (WIFSIGNALED(status)) killing = true;
      // A program may exit with 0 at the moment when its tree is killed.
      else if (killing) status = W_EXITCODE(0, SIGKILL);
      else if (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == DEGRADED) release(helper);
    }
    if (has_record && !killing && !is_empty && (is_idle || children->revents != 0)) {
      update_record();
      if (has_ended) record_ms = RETRY_MS;
      else if (record_ms < MAX_RECORD_INTERVAL_MS) record_ms *= 2;
    }
    if (has_ended && (!command->aborts || !killing || is_empty || is_late)) {
      report_end(status);
      is_reported = true;
    }
    if (is_empty) return;
    if (helper->revents != 0) {
      helper->fd = -1;
      killing = true;
    }
    if (!killing) continue;
    if (is_late) release_guard();
    else if (is_idle) retries++;
    // The cgroup needs no right to signal, and no fork outruns it.
    const bool by_cgroup = *command->cgroup != '\0' && write_setting(command->cgroup, "cgroup.kill", "1");
    const int denied = kill_descendants();
    if (denied != 0 && !by_cgroup && children->revents == 0 && ++denials == MAX_DENIALS)
      dprintf(HELPER, "denied %d\n", denied);
  }
}

static int fail(const char* step) {
  dprintf(HELPER, "failed %d %s\n", errno, step);
  remove_record();
  return 0;
}

int main(void) {
  // Only the helper ends this process, by way of its tree; a report to a dead helper must not either.
  sigset_t set;
  sigfillset(&set);
  sigprocmask(SIG_SETMASK, &set, NULL);
  // The helper knows a subreaper by its name, which the kernel takes from the path. That may be a link in /proc.
  prctl(PR_SET_NAME, "chorale-subreaper");
  struct command command;
  if (fcntl(HELPER, F_SETFD, FD_CLOEXEC) != 0 || fcntl(HELPER, F_SETFL, 0) != 0 || !read_command(&command)) {
    fputs("chorale-subreaper is started by Chorale only\n", stderr);
    return 2;
  }
  has_guard = !command.foreground && fcntl(GUARD_INPUT, F_SETFD, FD_CLOEXEC) == 0;
  has_record = begin_record(&command);
  if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) return fail("prctl(PR_SET_CHILD_SUBREAPER)");
  sigemptyset(&set);
  sigaddset(&set, SIGCHLD);
  const int signals = signalfd(-1, &set, SFD_CLOEXEC);
  if (signals < 0) return fail("signalfd");
  int errors[2];
  if (pipe2(errors, O_CLOEXEC) != 0) return fail("pipe");
  const pid_t self = getpid(), program = fork();
  if (program < 0) return fail("fork");
  if (program == 0) launch(&command, errors[1], self);
  // A signal to the caller's process group must not end this process with it. A group in the same session would not do: when
  // the program exits, the caller's group could become orphaned, and the kernel would send it SIGHUP and SIGCONT.
  if (command.foreground) setsid();
  close(errors[1]);
  close(STDOUT_FILENO);
  close(STDERR_FILENO);
  supervise(&command, program, signals, errors[0]);
  if (!command.foreground) report_last();
  remove_record();
  return 0;
}
