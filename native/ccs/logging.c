#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "ccs.h"
#include "request.h"

void ccs_read_logging(int handle, const char *daemon, int *debug, int *mode, int *syslog_facility, int *syslog_priority,
                      int *logfile_priority, char *logfile) {
  int *const numbers[] = {debug, mode, syslog_facility, syslog_priority, logfile_priority};
  enum { COUNT = sizeof numbers / sizeof *numbers };
  /* Applies even without a configuration. */
  if (*debug) *logfile_priority = LOG_DEBUG;
  if (begin_request(handle, NULL, NULL) == NULL) return;

  char texts[COUNT][12];
  const char *words[COUNT + 4] = {"logging", daemon};
  for (int i = 0; i < COUNT; i++) {
    snprintf(texts[i], sizeof texts[i], "%d", *numbers[i]);
    words[2 + i] = texts[i];
  }
  words[2 + COUNT] = logfile;
  struct answer answer;
  if (ask(&answer, words) < 0) return;
  const char *word = answer.first;
  for (int i = 0; i < COUNT; i++, word = next_word(&answer, word)) *numbers[i] = atoi(word);
  if (strlen(word) < PATH_MAX) strcpy(logfile, word);
  free(answer.text);
}
