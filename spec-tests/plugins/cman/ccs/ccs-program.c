/*
 * A program that reads cluster.conf through libccs. Each line of standard input calls a function:
 *
 *   connect | xpath | force BLOCKING [NAME] | disconnect HANDLE | get HANDLE QUERY | list HANDLE QUERY | set HANDLE
 *   node HANDLE NAME | logging HANDLE DAEMON DEBUG | threads COUNT QUERY
 *
 * "xpath" connects with full XPath. The line that it prints is what came: the result and the value, or -1 and errno's name.
 */
#include <ccs.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *name_of(int error) {
  switch (error) {
    case EINVAL: return "EINVAL";
    case ENODATA: return "ENODATA";
    case ENOENT: return "ENOENT";
    case ENOMEM: return "ENOMEM";
    case ENOSYS: return "ENOSYS";
    default: return "another errno";
  }
}

/* With a value it is this program's to free. */
static void print(int result, char *value) {
  if (result < 0) {
    printf("%d %s%s\n", result, name_of(errno), value == NULL ? "" : " and a value");
  } else {
    printf("%d%s%s\n", result, value == NULL ? "" : " ", value == NULL ? "" : value);
  }
  free(value);
}

static void print_logging(int handle, const char *daemon, int debug) {
  int mode = 3, facility = 160, syslog_priority = 6, file_priority = 6;
  char file[PATH_MAX] = "/its.log";
  ccs_read_logging(handle, daemon, &debug, &mode, &facility, &syslog_priority, &file_priority, file);
  printf("%d %d %d %d %d %s\n", debug, mode, facility, syslog_priority, file_priority, file);
}

/* Reads a list again and again with a handle of its own: how many values came in all. */
static void *read_lists(void *query) {
  long values = 0;
  for (int i = 0; i < 20; i++) {
    int handle = ccs_connect();
    char *value;
    for (; ccs_get_list(handle, query, &value) == 0; values++) free(value);
    ccs_disconnect(handle);
  }
  return (void *)values;
}

static void print_threads(int count, char *query) {
  pthread_t threads[16];
  long all = 0;
  for (int i = 0; i < count; i++) pthread_create(&threads[i], NULL, read_lists, query);
  for (int i = 0; i < count; i++) {
    void *values;
    pthread_join(threads[i], &values);
    all += (long)values;
  }
  printf("%ld\n", all);
}

int main(void) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  char line[10000];
  while (fgets(line, sizeof line, stdin) != NULL) {
    line[strcspn(line, "\n")] = 0;
    char *word = strtok(line, " "), *first = strtok(NULL, " "), *text = strtok(NULL, "");
    int handle = first == NULL ? 0 : atoi(first);
    char *value = NULL;
    errno = 0;
    if (strcmp(word, "connect") == 0) {
      print(ccs_connect(), NULL);
    } else if (strcmp(word, "xpath") == 0) {
      fullxpath = 1;
      print(ccs_connect(), NULL);
      fullxpath = 0;
    } else if (strcmp(word, "force") == 0) {
      print(ccs_force_connect(text, handle), NULL);
    } else if (strcmp(word, "disconnect") == 0) {
      print(ccs_disconnect(handle), NULL);
    } else if (strcmp(word, "get") == 0) {
      int result = ccs_get(handle, text, &value);
      print(result, value);
    } else if (strcmp(word, "list") == 0) {
      int result = ccs_get_list(handle, text, &value);
      print(result, value);
    } else if (strcmp(word, "set") == 0) {
      print(ccs_set(handle, "/cluster/@name", "beta"), NULL);
    } else if (strcmp(word, "node") == 0) {
      int result = ccs_lookup_nodename(handle, text, &value);
      print(result, value);
    } else if (strcmp(word, "logging") == 0) {
      char *daemon = strtok(text, " ");
      print_logging(handle, daemon, atoi(strtok(NULL, " ")));
    } else if (strcmp(word, "threads") == 0) {
      print_threads(handle, text);
    }
  }
  return 0;
}
