#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "subreaper.h"

/** The default of Linux and systemd. */
static const rlim_t MAX_LOCKED_BYTES = 8 << 20;

static int error_pipe;

/** `error` is an errno, or 0 if the text is sufficient. */
static _Noreturn void fail(int error, const char* what, const char* name) {
  dprintf(error_pipe, "%d %s %.*s", error, what, (int)strcspn(name, "\n"), name);
  _exit(127);
}

bool write_setting(const char* directory, const char* name, const char* value) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/%s", directory, name);
  const int fd = open(path, O_WRONLY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool written = write(fd, value, strlen(value)) > 0;
  close(fd);
  return written;
}

static void lower_limit(int resource, rlim_t max) {
  struct rlimit limit;
  if (getrlimit(resource, &limit) != 0) return;
  if (limit.rlim_cur > max) limit.rlim_cur = max;
  if (limit.rlim_max > max) limit.rlim_max = max;
  setrlimit(resource, &limit);
}

/** Protection from the OOM killer, real-time priority and locked memory are meant for the daemon alone. */
static void drop_daemon_settings(void) {
  FILE* file = fopen("/proc/self/oom_score_adj", "re");
  if (file != NULL) {
    if (fgetc(file) == '-') write_setting("/proc/self", "oom_score_adj", "0");
    fclose(file);
  }
  lower_limit(RLIMIT_RTPRIO, 0);
  lower_limit(RLIMIT_NICE, 0);
  lower_limit(RLIMIT_MEMLOCK, MAX_LOCKED_BYTES);
  prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0);
}

static bool parse_id(const char* text, unsigned* id) {
  if (*text == '\0' || text[strspn(text, "0123456789")] != '\0') return false;
  const unsigned long long value = strtoull(text, NULL, 10);
  *id = (unsigned)value;
  // To the kernel -1 means "unchanged".
  return value < UINT_MAX;
}

/** Does what systemd's User= and Group= do. A numeric id needs no entry in the user database. */
static void become_user(char* user) {
  char* group = strchr(user, ':');
  if (group != NULL) *group++ = '\0';
  uid_t uid;
  const bool is_number = parse_id(user, &uid);
  const struct passwd* entry = is_number ? getpwuid(uid) : getpwnam(user);
  if (entry == NULL && !is_number) fail(0, "there is no user", user);
  gid_t gid = entry == NULL ? uid : entry->pw_gid;
  const char* name = NULL;
  if (entry != NULL) {
    uid = entry->pw_uid;
    name = strdup(entry->pw_name);
    setenv("HOME", entry->pw_dir, 0);
    setenv("USER", name, 0);
    setenv("LOGNAME", name, 0);
  }
  if (group != NULL && !parse_id(group, &gid)) {
    const struct group* found = getgrnam(group);
    if (found == NULL) fail(0, "there is no group", group);
    gid = found->gr_gid;
  }
  // A daemon without root may name its own user, but cannot set groups.
  const bool has_groups = (name == NULL ? setgroups(0, NULL) : initgroups(name, gid)) == 0 || uid == geteuid();
  if (!has_groups || setgid(gid) != 0 || setuid(uid) != 0)
    fail(errno, "the daemon needs CAP_SETUID and CAP_SETGID to change to user", user);
}

void launch(const struct command* command, int errors, int subreaper) {
  error_pipe = errors;
  environ = command->environment;
  set_tag();
  if (!command->foreground) setsid();
  // Without the cgroup the subreaper still tracks everything.
  if (*command->cgroup != '\0') write_setting(command->cgroup, "cgroup.procs", "0");
  if (!command->foreground) drop_daemon_settings();
  if (*command->open_files != '\0') {
    const rlim_t max = strtoull(command->open_files, NULL, 10);
    if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){max, max}) != 0) fail(errno, "limit open files to", command->open_files);
  }
  if (*command->directory != '\0' && chdir(command->directory) != 0) fail(errno, "change to directory", command->directory);
  if (*command->user != '\0') become_user(command->user);
  // After the change of user, which clears it.
  const bool is_bound = !command->outlives || command->aborts;
  if (is_bound && (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != subreaper)) _exit(127);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  execvp(command->arguments[0], command->arguments);
  fail(errno, "spawn", command->arguments[0]);
}
