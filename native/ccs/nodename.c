#define _GNU_SOURCE
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "ccs.h"
#include "request.h"

/* The search target: a canonical numeric address, or a host name. */
struct wanted {
  char host[NI_MAXHOST];
  /* For getnameinfo. */
  int flags;
};

/* Whether this name resolves to the wanted address, or to an address of the wanted host. */
static int leads_to(const char *name, const struct wanted *wanted) {
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
  struct addrinfo *addresses;
  if (getaddrinfo(name, NULL, &hints, &addresses) != 0) return 0;
  int is_wanted = 0;
  for (struct addrinfo *one = addresses; one != NULL && !is_wanted; one = one->ai_next) {
    char host[NI_MAXHOST];
    is_wanted = getnameinfo(one->ai_addr, one->ai_addrlen, host, sizeof host, NULL, 0, wanted->flags) == 0 &&
                strcasecmp(host, wanted->host) == 0;
  }
  freeaddrinfo(addresses);
  return is_wanted;
}

static struct wanted wanted_for(const char *nodename) {
  struct wanted wanted = {.flags = NI_NAMEREQD};
  snprintf(wanted.host, sizeof wanted.host, "%s", nodename);
  struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
  struct addrinfo *address;
  if (getaddrinfo(nodename, NULL, &hints, &address) != 0) return wanted;
  wanted.flags = NI_NUMERICHOST;
  getnameinfo(address->ai_addr, address->ai_addrlen, wanted.host, sizeof wanted.host, NULL, 0, wanted.flags);
  freeaddrinfo(address);
  return wanted;
}

static int find_by_address(const char *nodename, char **name) {
  const char *const words[] = {"names", NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return -1;
  struct wanted wanted = wanted_for(nodename);
  const char *node;
  for (const char *any = answer.first; any != answer.end && *name == NULL; any = next_word(&answer, node)) {
    node = next_word(&answer, any);
    if (leads_to(any, &wanted)) *name = strdup(node);
  }
  free(answer.text);
  if (*name != NULL) return 0;
  errno = EINVAL;
  return -1;
}

int ccs_lookup_nodename(int handle, const char *nodename, char **name) {
  *name = NULL;
  if (begin_request(handle, NULL, NULL) == NULL) return -1;
  const char *const words[] = {"node", nodename, NULL};
  struct answer answer;
  if (ask(&answer, words) < 0) return errno == EINVAL && nodename != NULL ? find_by_address(nodename, name) : -1;
  *name = strdup(answer.first);
  free(answer.text);
  return *name == NULL ? -1 : 0;
}
