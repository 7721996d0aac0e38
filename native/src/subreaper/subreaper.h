#pragma once

#include <stdbool.h>

/** The settings of one program, as the process helper sends them. An empty string means "not set". */
struct command {
  const char* cgroup;
  const char* directory;
  /** `user` or `user:group`, as names or numbers. */
  char* user;
  const char* open_files;
  /** The program keeps running when the helper is gone. */
  bool outlives;
  /** With `outlives`: only what a successful program has left behind keeps running. */
  bool aborts;
  /** The program stays in its caller's process group, with the caller's terminal and limits, as `chorale lock` needs. */
  bool foreground;
  char** arguments;
  char** environment;
};

/** Turns the calling process into the program. On failure it writes the reason to `errors` and exits. */
_Noreturn void launch(const struct command* command, int errors, int subreaper);

/** Writes a value to a file of /proc or of a cgroup. */
bool write_setting(const char* directory, const char* name, const char* value);

/** Sends SIGKILL to every descendant of this process. Returns a process that may not be signalled, or 0. */
int kill_descendants(void);

/** Calls `visit` for every descendant of this process. Returns the first one for which that has failed, or 0. */
int visit_descendants(bool (*visit)(int pid));

/** Returns false if the helper has asked for no record. */
bool begin_record(const struct command* command);

/** Tags the calling process, and so its descendants. */
void set_tag(void);

/** Records the descendants that have lost the tag. */
void update_record(void);

void remove_record(void);
