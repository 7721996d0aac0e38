#define _GNU_SOURCE
#include "request.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define SOCKET_VARIABLE "CHORALE_CCS_SOCKET"
#define DEFAULT_SOCKET "/var/run/chorale-ccs"

enum {
  /* The timeout of a whole request, so that a hung daemon does not block the program. */
  TIMEOUT_MS = 5000,
  /* The daemon's limit. */
  MAX_REQUEST = 8192,
  MAX_ANSWER = 16 << 20,
};

static int64_t now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* Sets the socket's timeout to the time left. Returns 0, or -1 if the deadline has passed. */
static int wait_until(int64_t deadline, int socket, int option) {
  int64_t left = deadline - now_ms();
  if (left <= 0) return -1;
  struct timeval limit = {left / 1000, left % 1000 * 1000};
  return setsockopt(socket, SOL_SOCKET, option, &limit, sizeof limit);
}

static int reach(int socket, int64_t deadline) {
  const char *path = getenv(SOCKET_VARIABLE);
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  int length = snprintf(address.sun_path, sizeof address.sun_path, "%s", path ? path : DEFAULT_SOCKET);
  if (length < 0 || (size_t)length >= sizeof address.sun_path) return -1;
  int result;
  do {
    if (wait_until(deadline, socket, SO_SNDTIMEO) < 0) return -1;
    result = connect(socket, (struct sockaddr *)&address, sizeof address);
  } while (result < 0 && errno == EINTR);
  return result;
}

/* Sends or receives all the bytes: `direction` is SO_SNDTIMEO or SO_RCVTIMEO. */
static int transfer(int socket, int64_t deadline, int direction, void *bytes, size_t length) {
  for (char *next = bytes; length > 0;) {
    if (wait_until(deadline, socket, direction) < 0) return -1;
    ssize_t moved = direction == SO_SNDTIMEO ? send(socket, next, length, MSG_NOSIGNAL) : recv(socket, next, length, 0);
    if (moved == 0 || (moved < 0 && errno != EINTR)) return -1;
    if (moved > 0) next += moved, length -= (size_t)moved;
  }
  return 0;
}

/* Encodes the words after a length prefix. Returns the total length, or -1 if they do not fit. */
static int pack(char *request, const char *const words[]) {
  size_t length = sizeof(uint32_t);
  for (; *words != NULL; words++) {
    size_t size = strlen(*words) + 1;
    if (size > sizeof(uint32_t) + MAX_REQUEST - length) return -1;
    memcpy(request + length, *words, size);
    length += size;
  }
  uint32_t bytes = htonl((uint32_t)(length - sizeof bytes));
  memcpy(request, &bytes, sizeof bytes);
  return (int)length;
}

/* Returns the NUL-terminated reply, which the caller frees; NULL on failure. */
static char *exchange(int socket, char *request, size_t length, uint32_t *size) {
  int64_t deadline = now_ms() + TIMEOUT_MS;
  if (reach(socket, deadline) < 0 || transfer(socket, deadline, SO_SNDTIMEO, request, length) < 0) return NULL;
  if (transfer(socket, deadline, SO_RCVTIMEO, size, sizeof *size) < 0) return NULL;
  *size = ntohl(*size);
  char *text = *size > MAX_ANSWER ? NULL : calloc(1, *size + 1);
  if (text == NULL || transfer(socket, deadline, SO_RCVTIMEO, text, *size) == 0) return text;
  free(text);
  return NULL;
}

int ask(struct answer *answer, const char *const words[]) {
  char request[sizeof(uint32_t) + MAX_REQUEST];
  int length = pack(request, words);
  if (length < 0) {
    errno = EINVAL;
    return -1;
  }
  int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  uint32_t size = 0;
  answer->text = connection < 0 ? NULL : exchange(connection, request, (size_t)length, &size);
  if (connection >= 0) close(connection);
  if (answer->text == NULL) {
    errno = ENOMEM;
    return -1;
  }
  answer->end = answer->text + size;
  answer->first = next_word(answer, answer->text);
  if (strcmp(answer->text, "ok") == 0) return 0;
  int error = strcmp(answer->text, "ENODATA") == 0 ? ENODATA : EINVAL;
  free(answer->text);
  errno = error;
  return -1;
}

const char *next_word(const struct answer *answer, const char *word) {
  const char *next = word + strlen(word) + 1;
  return next < answer->end ? next : answer->end;
}
