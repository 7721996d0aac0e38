#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "subreaper.h"

/** A process that does not fit for lack of memory is found by a later round. */
struct pids {
  int* items;
  size_t count, capacity;
};

static void add(struct pids* pids, int pid) {
  if (pids->count == pids->capacity) {
    const size_t capacity = 2 * pids->capacity + 64;
    int* items = realloc(pids->items, capacity * sizeof *items);
    if (items == NULL) return;
    *pids = (struct pids){items, pids->count, capacity};
  }
  pids->items[pids->count++] = pid;
}

static void add_listed_children(struct pids* pids, int parent) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/task", parent);
  DIR* threads = opendir(path);
  if (threads == NULL) return;
  for (const struct dirent* thread; (thread = readdir(threads)) != NULL;) {
    snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent, atoi(thread->d_name));
    FILE* file = fopen(path, "re");
    if (file == NULL) continue;
    for (int pid; fscanf(file, "%d", &pid) == 1;) add(pids, pid);
    fclose(file);
  }
  closedir(threads);
}

/** For kernels without CONFIG_PROC_CHILDREN: reads every process of the machine. */
static void add_scanned_children(struct pids* pids, int parent) {
  DIR* all = opendir("/proc");
  if (all == NULL) return;
  for (const struct dirent* entry; (entry = readdir(all)) != NULL;) {
    const int pid = atoi(entry->d_name);
    char path[64], text[256] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    FILE* file = fopen(path, "re");
    if (file == NULL) continue;
    // "pid (name) state parent"; the name may hold anything.
    const char* rest = fread(text, 1, sizeof text - 1, file) > 0 ? strrchr(text, ')') : NULL;
    fclose(file);
    int found;
    if (rest != NULL && sscanf(rest, ") %*c %d", &found) == 1 && found == parent) add(pids, pid);
  }
  closedir(all);
}

int visit_descendants(bool (*visit)(int pid)) {
  const bool has_lists = access("/proc/thread-self/children", R_OK) == 0;
  struct pids pids = {0};
  (has_lists ? add_listed_children : add_scanned_children)(&pids, getpid());
  int failed = 0;
  for (size_t i = 0; i < pids.count; i++) {
    const int pid = pids.items[i];
    // Children move up when their parent has died, but that can take long: a large process frees its memory first.
    if (has_lists) add_listed_children(&pids, pid);
    if (!visit(pid) && failed == 0) failed = pid;
  }
  free(pids.items);
  return failed;
}

static bool kill_process(int pid) { return kill(pid, SIGKILL) == 0 || errno != EPERM; }

int kill_descendants(void) { return visit_descendants(kill_process); }
