/*
 * The file begins with HEADER. Each further line is a CRC-32 in hexadecimal, a space, and a record as JSON. At the end of the file the
 * writer begins again behind the header, so only the records' numbers give their order.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "chorale-blackbox.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define HEADER "chorale blackbox 1\n"
#define RECORD_START " {\"number\":"

enum {
  HEADER_BYTES = sizeof HEADER - 1,
  CRC_DIGITS = 8,
  MIN_BYTES = 1 << 16,
  DEFAULT_BYTES = 1 << 22,
  MAX_BYTES = 1 << 28,
  MAX_TEXT = 4000,
  MAX_SUBSYSTEM = 32,
  /* JSON takes at most six bytes for one. */
  MAX_LINE = 6 * (MAX_TEXT + MAX_SUBSYSTEM) + 256,
};

static const char *const SEVERITIES[] = {"emerg", "alert", "crit", "error", "warning", "notice", "info", "debug", "trace"};

struct chorale_blackbox {
  pthread_mutex_t mutex;
  char *file;
  size_t bytes, position;
  uint64_t number;
  char line[MAX_LINE];
};

static uint32_t crc_table[256];
static pthread_once_t crc_once = PTHREAD_ONCE_INIT;

static void fill_crc_table(void) {
  for (uint32_t i = 0; i < 256; i++) {
    uint32_t crc = i;
    for (int bit = 0; bit < 8; bit++) crc = crc & 1 ? 0xedb88320 ^ (crc >> 1) : crc >> 1;
    crc_table[i] = crc;
  }
}

static void checksum(const char *json, const char *end, char digits[CRC_DIGITS]) {
  uint32_t crc = ~0u;
  for (; json < end; json++) crc = crc_table[(crc ^ (unsigned char)*json) & 0xff] ^ (crc >> 8);
  for (int i = 0; i < CRC_DIGITS; i++) digits[i] = "0123456789abcdef"[(~crc >> (28 - 4 * i)) & 15];
}

/* Returns 0 or an error number. The new file is complete before it displaces the old one, so a full disk costs no records. */
static int create(chorale_blackbox *blackbox, const char *path) {
  char previous[PATH_MAX], temporary[PATH_MAX];
  struct stat about;
  if (snprintf(temporary, PATH_MAX, "%s.XXXXXX", path) >= PATH_MAX || snprintf(previous, PATH_MAX, "%s.1", path) >= PATH_MAX)
    return ENAMETOOLONG;
  const int exists = lstat(path, &about) == 0;
  if (exists && !S_ISREG(about.st_mode)) return EINVAL;
  const int fd = mkostemp(temporary, O_CLOEXEC);
  if (fd < 0) return errno;
  /* A store into a page without space on the disk would raise SIGBUS. */
  int error = posix_fallocate(fd, 0, (off_t)blackbox->bytes);
  void *file = error ? MAP_FAILED : mmap(NULL, blackbox->bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (!error && file == MAP_FAILED) error = errno;
  if (!error) memcpy(file, HEADER, HEADER_BYTES);
  if (!error && ((exists && rename(path, previous) != 0) || rename(temporary, path) != 0)) error = errno;
  close(fd);
  if (error) unlink(temporary);
  if (error && file != MAP_FAILED) munmap(file, blackbox->bytes);
  blackbox->file = (char *)file;
  return error;
}

chorale_blackbox *chorale_blackbox_open(const char *path, size_t max_bytes) {
  if (max_bytes == 0) max_bytes = DEFAULT_BYTES;
  if (path == NULL || max_bytes < MIN_BYTES || max_bytes > MAX_BYTES) return errno = EINVAL, (chorale_blackbox *)NULL;
  chorale_blackbox *blackbox = (chorale_blackbox *)calloc(1, sizeof *blackbox);
  if (blackbox == NULL) return NULL;
  blackbox->bytes = max_bytes;
  blackbox->position = HEADER_BYTES;
  const int error = create(blackbox, path);
  if (error) {
    free(blackbox);
    errno = error;
    return NULL;
  }
  pthread_once(&crc_once, fill_crc_table);
  pthread_mutex_init(&blackbox->mutex, NULL);
  return blackbox;
}

void chorale_blackbox_close(chorale_blackbox *blackbox) {
  if (blackbox == NULL) return;
  munmap(blackbox->file, blackbox->bytes);
  pthread_mutex_destroy(&blackbox->mutex);
  free(blackbox);
}

/* The length of the UTF-8 character at `text`, or 0 if it is invalid. */
static size_t character_bytes(const unsigned char *text, size_t left) {
  static const uint32_t smallest[] = {0, 0, 0x80, 0x800, 0x10000};
  if (*text < 0x80) return 1;
  const size_t length = *text >= 0xf8 ? 0 : *text >= 0xf0 ? 4 : *text >= 0xe0 ? 3 : *text >= 0xc0 ? 2 : 0;
  if (length == 0 || length > left) return 0;
  uint32_t code = *text & (0x7fu >> length);
  for (size_t i = 1; i < length; i++) {
    if ((text[i] & 0xc0) != 0x80) return 0;
    code = code << 6 | (text[i] & 0x3fu);
  }
  return code < smallest[length] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000) ? 0 : length;
}

static char *escape(char *to, const char *text, size_t length) {
  for (const unsigned char *at = (const unsigned char *)text, *end = at + length; at < end;) {
    const size_t bytes = character_bytes(at, (size_t)(end - at));
    if (bytes == 0 || *at < 0x20) {
      to += sprintf(to, "\\u%04x", bytes == 0 ? 0xfffdu : *at);
      at++;
      continue;
    }
    if (*at == '"' || *at == '\\') *to++ = '\\';
    for (size_t i = 0; i < bytes; i++) *to++ = (char)*at++;
  }
  return to;
}

void chorale_blackbox_vrecord(chorale_blackbox *blackbox, int severity, const char *subsystem, const char *format, va_list arguments) {
  if (blackbox == NULL) return;
  const int saved = errno;
  char text[MAX_TEXT + 1];
  const int length = vsnprintf(text, sizeof text, format, arguments);
  struct timespec now;
  pthread_mutex_lock(&blackbox->mutex);
  clock_gettime(CLOCK_REALTIME, &now);
  char *const line = blackbox->line, *to = line + CRC_DIGITS;
  to += sprintf(to, RECORD_START "%" PRIu64 ",\"timeMs\":%" PRIu64 ",\"severity\":\"%s\",\"subsystem\":\"", ++blackbox->number,
                (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000, SEVERITIES[severity == LOG_DEBUG + 1 ? severity : severity & 7]);
  if (subsystem != NULL) to = escape(to, subsystem, strnlen(subsystem, MAX_SUBSYSTEM));
  to = stpcpy(to, "\",\"text\":\"");
  to = escape(to, text, length < 0 ? 0 : length > MAX_TEXT ? (size_t)MAX_TEXT : (size_t)length);
  to = stpcpy(to, length > MAX_TEXT ? " ...\"}" : "\"}");
  checksum(line + CRC_DIGITS + 1, to, line);
  *to++ = '\n';
  const size_t bytes = (size_t)(to - line);
  if (blackbox->position + bytes > blackbox->bytes) {
    /* The rest of the file is older than the records that are overwritten next, and would look like a gap. */
    memset(blackbox->file + blackbox->position, 0, blackbox->bytes - blackbox->position);
    blackbox->position = HEADER_BYTES;
  }
  memcpy(blackbox->file + blackbox->position, line, bytes);
  blackbox->position += bytes;
  pthread_mutex_unlock(&blackbox->mutex);
  errno = saved;
}

void chorale_blackbox_record(chorale_blackbox *blackbox, int severity, const char *subsystem, const char *format, ...) {
  va_list arguments;
  va_start(arguments, format);
  chorale_blackbox_vrecord(blackbox, severity, subsystem, format, arguments);
  va_end(arguments);
}

/* These take and return NULL once a line has failed to parse. */
static char *skip(char *at, const char *text) { return at != NULL && strncmp(at, text, strlen(text)) == 0 ? at + strlen(text) : NULL; }

static char *read_number(char *at, uint64_t *number) {
  if (at != NULL) *number = strtoull(at, &at, 10);
  return at;
}

static char *read_code(char *at, uint32_t *code) {
  char digits[5] = {0};
  if (at == NULL || strspn(strncpy(digits, at, 4), "0123456789abcdefABCDEF") != 4) return NULL;
  *code = (uint32_t)strtoul(digits, NULL, 16);
  return at + 4;
}

/* Decodes the digits of a \u escape, and a second one that completes it. A C string cannot hold U+0000, so that is replaced too. */
static char *read_unicode(char *at, char **to) {
  uint32_t code = 0, low = 0;
  at = read_code(at, &code);
  char *const behind = read_code(skip(at, "\\u"), &low);
  if (behind != NULL && code >> 10 == 0x36 && low >> 10 == 0x37) at = behind, code = 0x10000 + ((code & 0x3ff) << 10 | (low & 0x3ff));
  if (at == NULL) return NULL;
  if (code == 0 || code >> 11 == 0x1b) code = 0xfffd;
  int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  *(*to)++ = (char)(more == 0 ? code : 0xff80u >> more | code >> 6 * more);
  while (more-- > 0) *(*to)++ = (char)(0x80 | (code >> 6 * more & 0x3f));
  return at;
}

/* Decodes in place, from behind the opening quote. */
static char *read_string(char *at, const char **text) {
  static const char names[] = "\"\\/bfnrt", characters[] = "\"\\/\b\f\n\r\t";
  char *to = at;
  *text = at;
  while (at != NULL && *at != '"') {
    if (*at == '\0') return NULL;
    const char *name = *at == '\\' && at[1] != '\0' ? strchr(names, at[1]) : NULL;
    if (*at != '\\') *to++ = *at++;
    else if (name != NULL) *to++ = characters[name - names], at += 2;
    else at = read_unicode(skip(at, "\\u"), &to);
  }
  if (at == NULL) return NULL;
  *to = '\0';
  return at + 1;
}

static int parse(char *line, char *end, chorale_blackbox_entry *entry) {
  char digits[CRC_DIGITS];
  const char *severity;
  while (end[-1] == ' ' || end[-1] == '\r') end--;
  checksum(line + CRC_DIGITS + 1, end, digits);
  if (memcmp(line, digits, CRC_DIGITS) != 0) return 0;
  char *at = read_number(skip(line + CRC_DIGITS, RECORD_START), &entry->number);
  at = read_number(skip(at, ",\"timeMs\":"), &entry->time_ms);
  at = read_string(skip(at, ",\"severity\":\""), &severity);
  at = read_string(skip(at, ",\"subsystem\":\""), &entry->subsystem);
  if (read_string(skip(at, ",\"text\":\""), &entry->text) == NULL) return 0;
  for (entry->severity = 0; entry->severity <= LOG_DEBUG + 1; entry->severity++)
    if (strcmp(severity, SEVERITIES[entry->severity]) == 0) return 1;
  return 0;
}

/* Returns a copy with a final zero, because a writer may still change the file. */
static char *load(const char *path, size_t *bytes) {
  struct stat about;
  const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return NULL;
  const int fits = fstat(fd, &about) == 0 && S_ISREG(about.st_mode) && about.st_size <= MAX_BYTES;
  char *file = fits ? (char *)calloc(1, (size_t)about.st_size + 1) : NULL;
  ssize_t got = 0;
  for (*bytes = 0; file != NULL && (got = read(fd, file + *bytes, (size_t)about.st_size - *bytes)) > 0;) *bytes += (size_t)got;
  const int error = fits && (file == NULL || got < 0) ? errno : !fits || strncmp(file, HEADER, HEADER_BYTES - 1) != 0 ? EINVAL : 0;
  close(fd);
  if (!error) return file;
  free(file);
  errno = error;
  return NULL;
}

static int by_number(const void *a, const void *b) {
  const uint64_t first = ((const chorale_blackbox_entry *)a)->number, second = ((const chorale_blackbox_entry *)b)->number;
  return (first > second) - (first < second);
}

long chorale_blackbox_read(const char *path, void (*each)(const chorale_blackbox_entry *entry, void *context), void *context) {
  enum { SHORTEST_LINE = 64 };
  size_t bytes, count = 0;
  uint64_t damaged = 0;
  char *const file = load(path, &bytes);
  if (file == NULL) return -1;
  chorale_blackbox_entry *entries = (chorale_blackbox_entry *)calloc(bytes / SHORTEST_LINE + 1, sizeof *entries);
  if (entries == NULL) return free(file), errno = ENOMEM, -1;
  pthread_once(&crc_once, fill_crc_table);
  for (char *line = file, *end; line < file + bytes; line = end + 1) {
    end = (char *)memchr(line, '\n', (size_t)(file + bytes - line));
    if (end == NULL) end = file + bytes;
    *end = '\0';
    /* The newest line has overwritten the start of the oldest, so a line without a start is no sign of damage. */
    if (end - line < SHORTEST_LINE || strspn(line, "0123456789abcdef") != CRC_DIGITS || !skip(line + CRC_DIGITS, RECORD_START)) continue;
    if (parse(line, end, &entries[count])) count++;
    else damaged++;
  }
  qsort(entries, count, sizeof *entries, by_number);
  for (size_t i = 0; i < count; i++) each(&entries[i], context);
  const uint64_t span = count == 0 ? 0 : entries[count - 1].number - entries[0].number + 1;
  if (span > count + damaged) damaged = span - count;
  free(entries);
  free(file);
  return damaged > LONG_MAX ? LONG_MAX : (long)damaged;
}
