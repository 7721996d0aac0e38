/* Locates the sockets of the local daemon: docs/programming/ais-c.md. */
#pragma once

#include <stdbool.h>

enum { MAX_DAEMON_NAME = 108 };

/* The libqb name of a service. Returns false if it is too long. */
bool daemon_service_name(const char *service, char name[MAX_DAEMON_NAME]);

/* Whether the daemon listens on its control socket. */
bool daemon_is_listening(void);
