/* A flight recorder for C programs: see docs/reference/libraries/flight-recorder.md. Compile chorale-blackbox.c with your program. */
#ifndef CHORALE_BLACKBOX_H
#define CHORALE_BLACKBOX_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <syslog.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct chorale_blackbox chorale_blackbox;

/*
 * Creates the file with mode 0600, reserves its space and maps it. An existing file gets the suffix ".1". max_bytes is from 64 KiB to
 * 256 MiB, or 0 for 4 MiB. Returns NULL and sets errno: EINVAL for the size or a path that is no regular file, ENOSPC for a full disk.
 */
chorale_blackbox *chorale_blackbox_open(const char *path, size_t max_bytes);

/*
 * Records a text, cut at 4,000 bytes. The severity is one of LOG_EMERG to LOG_DEBUG. When the call returns, the record outlasts any end
 * of the process. Any thread may call it, but no signal handler. It preserves errno, and ignores a NULL recorder.
 */
void chorale_blackbox_record(chorale_blackbox *blackbox, int severity, const char *subsystem, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
void chorale_blackbox_vrecord(chorale_blackbox *blackbox, int severity, const char *subsystem, const char *format, va_list arguments)
    __attribute__((format(printf, 4, 0)));

/* Frees the recorder. The file stays. */
void chorale_blackbox_close(chorale_blackbox *blackbox);

/* The strings are UTF-8, and valid only during the callback. */
typedef struct {
  uint64_t number;
  /* Milliseconds since 1970. */
  uint64_t time_ms;
  /* LOG_EMERG to LOG_DEBUG, or LOG_DEBUG + 1 for a daemon's trace lines. */
  int severity;
  const char *subsystem;
  const char *text;
} chorale_blackbox_entry;

/*
 * Calls `each` for the records of a program's or a daemon's blackbox, oldest first. Returns the number of records that were skipped as
 * damaged, or -1 with errno set: EINVAL if the file is no blackbox.
 */
long chorale_blackbox_read(const char *path, void (*each)(const chorale_blackbox_entry *entry, void *context), void *context);

#ifdef __cplusplus
}
#endif

#endif
