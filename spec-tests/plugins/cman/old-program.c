/*
 * A program with libcman's way to talk: it connects to a socket of cman with the whole length of an address, sends each message with
 * one call, looks at a header by one call, and takes any answer for its own.
 *
 *   old-program SOCKET        lines "COMMAND BODY" on standard input, both in hexadecimal, BODY may be missing
 *
 * A line for each message that comes: its command and its body. An empty line asks for what comes within half a second.
 */
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct header {
  uint32_t magic, version, length, command, flags;
};

static int fd;

static void fail(const char *what) {
  perror(what);
  exit(1);
}

/* Prints one message, and gives its command; 0: none came in time, or the other side has closed. */
static uint32_t receive(int patience) {
  struct pollfd ready = {fd, POLLIN, 0};
  struct header header;
  if (poll(&ready, 1, patience) != 1) return 0;
  ssize_t peeked = recv(fd, &header, sizeof header, MSG_PEEK);
  if (peeked <= 0) {
    puts("closed");
    return 0;
  }
  if (peeked != sizeof header || header.magic != 0x434d414e) fail("a header that libcman would misread");
  unsigned char *message = malloc(header.length);
  for (uint32_t at = 0; at < header.length;) {
    ssize_t got = read(fd, message + at, header.length - at);
    if (got <= 0) fail("read");
    at += (uint32_t)got;
  }
  printf("%x ", header.command);
  for (uint32_t i = sizeof header; i < header.length; i++) printf("%02x", message[i]);
  putchar('\n');
  free(message);
  return header.command;
}

int main(int argc, char **argv) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  char line[8192];
  if (argc != 2) return 2;
  strncpy(address.sun_path, argv[1], sizeof address.sun_path - 1);
  fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof address) != 0) fail(argv[1]);
  while (fgets(line, sizeof line, stdin)) {
    struct header header = {0x434d414e, 0x10000003, sizeof header, 0, 0};
    unsigned char message[sizeof header + sizeof line / 2];
    char *body = line;
    header.command = (uint32_t)strtoul(line, &body, 16);
    if (body == line) {
      while (receive(500)) continue;
    } else {
      while (*body == ' ') body++;
      for (unsigned byte; sscanf(body, "%2x", &byte) == 1; body += 2) message[header.length++] = (unsigned char)byte;
      memcpy(message, &header, sizeof header);
      if (send(fd, message, header.length, 0) != (ssize_t)header.length) fail("send");
      /* Events may come before the answer. */
      for (uint32_t came = 1; came != 0 && !(came & 0x40000000);) came = receive(5000);
    }
    puts("");
    fflush(stdout);
  }
  return 0;
}
