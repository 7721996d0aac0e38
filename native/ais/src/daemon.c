#include "daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* These match core/protocol/socket-path.ts and core/protocol/libqb/names.ts. */
#define DEFAULT_DIRECTORY "/run/chorale"
#define DEFAULT_NAME "choraled"
#define FORCE_FILESYSTEM "/etc/libqb/force-filesystem-sockets"

static const char *given(const char *variable) {
    const char *value = getenv(variable);
    return value == NULL || *value == '\0' ? NULL : value;
}

/* Whether snprintf succeeded without truncation. */
static bool is_whole(int length) { return length > 0 && length < MAX_DAEMON_NAME; }

/* This user's default run directory. */
static bool own_directory(char path[MAX_DAEMON_NAME]) {
    unsigned user = (unsigned)getuid();
    const char *runtime = given("XDG_RUNTIME_DIR");
    const char *temporary = given("TMPDIR");
    int length;
    if (user == 0) length = snprintf(path, MAX_DAEMON_NAME, DEFAULT_DIRECTORY);
    else if (runtime != NULL) length = snprintf(path, MAX_DAEMON_NAME, "%s/chorale", runtime);
    else length = snprintf(path, MAX_DAEMON_NAME, "%s/chorale-%u", temporary == NULL ? "/tmp" : temporary, user);
    return is_whole(length);
}

/* The path of the daemon's control socket. */
static bool daemon_path(char path[MAX_DAEMON_NAME]) {
    const char *socket = given("CHORALE_SOCKET");
    const char *directory = given("CHORALE_RUN_DIR");
    char own[MAX_DAEMON_NAME];
    if (socket != NULL) return is_whole(snprintf(path, MAX_DAEMON_NAME, "%s", socket));
    if (directory == NULL && !own_directory(own)) return false;
    if (directory == NULL) directory = own;
    return is_whole(snprintf(path, MAX_DAEMON_NAME, "%s/" DEFAULT_NAME ".sock", directory));
}

bool daemon_service_name(const char *service, char name[MAX_DAEMON_NAME]) {
    char path[MAX_DAEMON_NAME];
    char own[MAX_DAEMON_NAME];
    if (!daemon_path(path)) return false;
    char *slash = strrchr(path, '/');
    if (slash == NULL) return false;
    *slash = '\0';
    char *run_name = slash + 1;
    char *suffix = strstr(run_name, ".sock");
    if (suffix != NULL) *suffix = '\0';
    if (strcmp(path, DEFAULT_DIRECTORY) != 0 && !(own_directory(own) && strcmp(path, own) == 0)) {
        /* libqb prepends "/tmp/" when it uses file system sockets. */
        const char *up = access(FORCE_FILESYSTEM, F_OK) == 0 ? ".." : "";
        return is_whole(snprintf(name, MAX_DAEMON_NAME, "%s%s/%s.%s", up, path, run_name, service));
    }
    const char *instance = run_name;
    if (strncmp(instance, DEFAULT_NAME, strlen(DEFAULT_NAME)) == 0) instance += strlen(DEFAULT_NAME);
    if (*instance == '-') instance++;
    const char *point = *instance == '\0' ? "" : ".";
    return is_whole(snprintf(name, MAX_DAEMON_NAME, "%s%s%s", instance, point, service));
}

bool daemon_is_listening(void) {
    char path[MAX_DAEMON_NAME];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!daemon_path(path)) return false;
    memcpy(address.sun_path, path, sizeof address.sun_path);
    int connection = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool is_present = connection >= 0 && connect(connection, (struct sockaddr *)&address, sizeof address) == 0;
    if (connection >= 0) close(connection);
    return is_present;
}
