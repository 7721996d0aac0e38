/* Does what its input says through libchorale-direct, and prints what happens: direct-program.ts is the same in TypeScript. */
#include <chorale-direct.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const KINDS[] = {"", "message", "delivered", "failed", "joined", "left", "writable"};
static const char *const ERRORS[] = {[EMSGSIZE] = "too long", [EHOSTUNREACH] = "absent", [EAGAIN] = "full"};

/* The sum of the bytes tells whether they are those that were sent. */
static unsigned long sum_of(const unsigned char *data, size_t bytes) {
  unsigned long sum = 0;
  for (size_t i = 0; i < bytes; i++) sum = (sum * 31 + data[i]) % 1000003;
  return sum;
}

static void send_one(chorale_direct *direct, unsigned node, size_t bytes, unsigned long tag) {
  unsigned char *data = malloc(bytes + 1);
  for (size_t i = 0; i < bytes; i++) data[i] = (unsigned char)(tag + i);
  if (chorale_direct_send(direct, node, data, bytes, tag, 0) != 0) printf("refused %lu %s\n", tag, ERRORS[errno]);
  free(data);
}

int main(int argc, char **argv) {
  char error[CHORALE_DIRECT_ERROR_BYTES], line[256];
  chorale_direct *direct = argc > 1 ? chorale_direct_open(argv[1], NULL, error) : NULL;
  if (direct == NULL) {
    printf("error %s\n", error);
    return 1;
  }
  setvbuf(stdout, NULL, _IOLBF, 0);
  setvbuf(stdin, NULL, _IONBF, 0);
  printf("open %u\n", chorale_direct_node(direct));
  struct pollfd fds[] = {{chorale_direct_fd(direct), POLLIN, 0}, {0, POLLIN, 0}};
  for (;;) {
    struct chorale_direct_event event;
    int count;
    while ((count = chorale_direct_next(direct, &event)) > 0) {
      if (event.kind == CHORALE_DIRECT_MESSAGE)
        printf("message %u %zu %lu\n", event.node, event.bytes, sum_of(event.data, event.bytes));
      else if (event.kind == CHORALE_DIRECT_DELIVERED || event.kind == CHORALE_DIRECT_FAILED)
        printf("%s %lu\n", KINDS[event.kind], (unsigned long)event.tag);
      else
        printf("%s %u\n", KINDS[event.kind], event.node);
    }
    if (count < 0) {
      puts("gone");
      break;
    }
    poll(fds, 2, -1);
    if (fds[1].revents == 0) continue;
    unsigned node;
    unsigned long bytes, tag;
    if (fgets(line, sizeof line, stdin) == NULL) break;
    if (sscanf(line, "way %u", &node) == 1) printf("way %u %s\n", node, chorale_direct_by_rdma(direct, node) ? "rdma" : "udp");
    if (sscanf(line, "send %u %lu %lu", &node, &bytes, &tag) == 3) send_one(direct, node, bytes, tag);
  }
  chorale_direct_close(direct);
  return 0;
}
