/* The users whose daemon the C libraries accept, as in core/client/libqb/daemon-user.ts. For C and C++, with _GNU_SOURCE. */
#pragma once

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define UNKNOWN_USER ((uid_t)-1)
#define FORCE_FILESYSTEM "/etc/libqb/force-filesystem-sockets"

/* The user at the other end of a Unix stream socket. */
static inline uid_t peer_user(int connection) {
    struct ucred peer;
    socklen_t length = sizeof peer;
    return getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 ? peer.uid : UNKNOWN_USER;
}

/* The user who listens at a path, or at '@' and an abstract name. */
static inline uid_t user_at(const char *name) {
    struct sockaddr_un address = {AF_UNIX, {0}};
    snprintf(address.sun_path, sizeof address.sun_path, "%s", name);
    if (name[0] == '@') address.sun_path[0] = '\0';
    int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connection < 0) return UNKNOWN_USER;
    uid_t user = connect(connection, (struct sockaddr *)&address, sizeof address) == 0 ? peer_user(connection) : UNKNOWN_USER;
    close(connection);
    return user;
}

/* The user of the daemon that libcpg finds. */
static inline uid_t user_of_cpg(void) { return user_at(access(FORCE_FILESYSTEM, F_OK) == 0 ? "/tmp/cpg" : "@cpg"); }

static inline bool is_owner(uid_t user, const char *path) {
    struct stat file;
    return stat(path, &file) == 0 && file.st_uid == user;
}

static inline bool may_run_daemon(uid_t user) {
    if (user == 0 || user == getuid() || user == geteuid() || is_owner(user, "/run/chorale")) return true;
    const char *named = secure_getenv("CHORALE_DAEMON_UID");
    char number[16];
    snprintf(number, sizeof number, "%u", (unsigned)user);
    return named != NULL && strcmp(named, number) == 0;
}
