/* Locates the sockets of the local daemon: docs/reference/ais/c-libraries.md. */
#pragma once

#include <stdbool.h>

enum { MAX_DAEMON_NAME = 108 };

/* Chooses the node to connect to, and gives the path of its control socket. Returns false if that is too long. */
bool daemon_path(char path[MAX_DAEMON_NAME]);

/* The libqb name of a service of that node. Returns false if it is too long. */
bool daemon_service_name(const char *daemon, const char *service, char name[MAX_DAEMON_NAME]);

/* Whether the other end of a connection belongs to a user who may run that node. */
bool daemon_is_trusted(const char *daemon, int connection);

/* The node has accepted this process. */
void daemon_reached(const char *daemon);

/* Whether the node listens on its control socket. */
bool daemon_is_listening(const char *daemon);
