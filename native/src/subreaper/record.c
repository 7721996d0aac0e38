/* Lets the next process helper find a program whose subreaper was killed. core/daemon/process-helper/process-records.ts has the format. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "subreaper.h"

enum { START_TIME_FIELD = 22 };

static const char *path, *header;
static rlim_t tag;
static int file = -1;

static bool create_record(void) {
  if (file < 0 && (file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)) >= 0) dprintf(file, "%s\n", header);
  return file >= 0;
}

bool begin_record(const struct command* command) {
  path = getenv("CHORALE_RECORD");
  header = getenv("CHORALE_RECORD_HEADER");
  if (path == NULL || header == NULL) return false;
  tag = strtoull(header, NULL, 10);
  if (command->aborts) create_record();
  return true;
}

void set_tag(void) {
  struct rlimit limit;
  if (tag == 0 || getrlimit(RLIMIT_LOCKS, &limit) != 0) return;
  limit.rlim_cur = tag;
  setrlimit(RLIMIT_LOCKS, &limit);
}

/** 0 if the process has exited. */
static unsigned long long start_time_of(int pid) {
  char name[64], text[1024] = "";
  snprintf(name, sizeof name, "/proc/%d/stat", pid);
  FILE* stat = fopen(name, "re");
  if (stat == NULL) return 0;
  const char* at = fread(text, 1, sizeof text - 1, stat) > 0 ? strrchr(text, ')') : NULL;
  fclose(stat);
  for (int field = 2; at != NULL && field < START_TIME_FIELD; field++) at = strchr(at + 1, ' ');
  return at == NULL ? 0 : strtoull(at, NULL, 10);
}

static bool record_process(int pid) {
  struct rlimit limit;
  if (prlimit(pid, RLIMIT_LOCKS, NULL, &limit) == 0 && limit.rlim_cur == tag) return true;
  const unsigned long long start = start_time_of(pid);
  // Lines of one length overwrite each other whole. Those that remain of a longer list do no harm.
  return start == 0 || (create_record() && dprintf(file, "%10d@%-20llu\n", pid, start) > 0);
}

void update_record(void) {
  if (file >= 0) lseek(file, (off_t)strlen(header) + 1, SEEK_SET);
  visit_descendants(record_process);
}

void remove_record(void) {
  if (file < 0) return;
  unlink(path);
  close(file);
  file = -1;
}
