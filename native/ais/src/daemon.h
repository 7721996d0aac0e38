/* Where the daemon of this host has its sockets: docs/programming/ais-c.md. */
#ifndef AIS_DAEMON_H
#define AIS_DAEMON_H

#include <stdbool.h>

enum { DAEMON_NAME_MOST = 108 };

/* The name by which libqb finds a service. False: it is too long. */
bool daemon_service_name(const char *service, char name[DAEMON_NAME_MOST]);

/* Whether the daemon itself listens. */
bool daemon_is_there(void);

#endif
