#define _GNU_SOURCE
#include "daemon.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../../src/daemon_user.h"

/* These match core/client/protocol/socket-path.ts, core/client/protocol/libqb/names.ts and core/client/default-daemon.ts. */
#define DEFAULT_DIRECTORY "/run/chorale"
#define DEFAULT_NAME "choraled"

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

/* A process that has reached the host's daemon never changes to a development node. */
static atomic_bool has_reached_host;

/* Copies the directory of a path, and returns the file's name, which follows it in that copy. */
static char *split(const char *path, char directory[MAX_DAEMON_NAME]) {
    snprintf(directory, MAX_DAEMON_NAME, "%s", path);
    char *slash = strrchr(directory, '/');
    if (slash == NULL) return NULL;
    *slash = '\0';
    return slash + 1;
}

static bool has_host_names(const char *daemon) {
    char directory[MAX_DAEMON_NAME];
    char own[MAX_DAEMON_NAME];
    if (split(daemon, directory) == NULL) return false;
    return strcmp(directory, DEFAULT_DIRECTORY) == 0 || (own_directory(own) && strcmp(directory, own) == 0);
}

static bool development_path(char path[MAX_DAEMON_NAME]) {
    char own[MAX_DAEMON_NAME];
    if (!own_directory(own)) return false;
    return is_whole(snprintf(path, MAX_DAEMON_NAME, "%s%s/" DEFAULT_NAME ".sock", own, getuid() == 0 ? "-dev" : "/dev"));
}

bool daemon_path(char path[MAX_DAEMON_NAME]) {
    const char *socket = given("CHORALE_SOCKET");
    const char *directory = given("CHORALE_RUN_DIR");
    char own[MAX_DAEMON_NAME];
    char development[MAX_DAEMON_NAME];
    if (socket != NULL) return is_whole(snprintf(path, MAX_DAEMON_NAME, "%s", socket));
    if (directory == NULL && !own_directory(own)) return false;
    if (directory == NULL) directory = own;
    if (!is_whole(snprintf(path, MAX_DAEMON_NAME, "%s/" DEFAULT_NAME ".sock", directory))) return false;
    if (has_reached_host || !has_host_names(path) || !development_path(development)) return true;
    if (user_at(development) == getuid() && user_at(path) != getuid() && user_of_cpg() != getuid()) strcpy(path, development);
    return true;
}

bool daemon_service_name(const char *daemon, const char *service, char name[MAX_DAEMON_NAME]) {
    char path[MAX_DAEMON_NAME];
    char *run_name = split(daemon, path);
    if (run_name == NULL) return false;
    char *suffix = strstr(run_name, ".sock");
    if (suffix != NULL) *suffix = '\0';
    if (!has_host_names(daemon)) {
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

bool daemon_is_trusted(const char *daemon, int connection) {
    char directory[MAX_DAEMON_NAME];
    uid_t user = peer_user(connection);
    if (may_run_daemon(user)) return true;
    /* libqb connects to an abstract socket even for a directory that the user has chosen, so its permissions protect nothing. */
    return !has_host_names(daemon) && split(daemon, directory) != NULL && (is_owner(user, daemon) || is_owner(user, directory));
}

void daemon_reached(const char *daemon) {
    if (has_host_names(daemon)) has_reached_host = true;
}

bool daemon_is_listening(const char *daemon) { return user_at(daemon) != UNKNOWN_USER; }
