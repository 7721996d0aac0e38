/* Standalone mode. A child process runs the daemon's readers and its confdb engine, so the tree is the one that a daemon would have. */
#define _GNU_SOURCE
#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "session.h"

/* Returns an errno. */
static int spawn(pid_t *pid, int socket) {
    char *on_path[] = {"chorale", "config", "serve-confdb", NULL};
    char *in_package[] = {NODE_PATH, COMMAND_PATH, "config", "serve-confdb", NULL};
    posix_spawn_file_actions_t files;
    int error = posix_spawn_file_actions_init(&files);
    if (error != 0) return error;
    error = posix_spawn_file_actions_adddup2(&files, socket, STDIN_FILENO);
    if (error == 0) error = posix_spawn_file_actions_adddup2(&files, socket, STDOUT_FILENO);
    if (error == 0) {
        error = posix_spawnp(pid, on_path[0], &files, NULL, on_path, environ);
        if (error != 0 && access(COMMAND_PATH, R_OK) == 0) error = posix_spawnp(pid, in_package[0], &files, NULL, in_package, environ);
    }
    posix_spawn_file_actions_destroy(&files);
    return error;
}

cs_error_t standalone_start(struct session *session) {
    int sockets[2];
    pid_t pid;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) != 0) return CS_ERR_NO_RESOURCES;
    int error = spawn(&pid, sockets[1]);
    close(sockets[1]);
    if (error != 0) {
        close(sockets[0]);
        fprintf(stderr, "libconfdb cannot run \"chorale\" to read the configuration: %s; add its directory to PATH\n", strerror(error));
        return CS_ERR_LIBRARY;
    }
    session->helper = pid;
    session->helper_socket = sockets[0];
    return CS_OK;
}

enum direction { SEND, RECEIVE };

static bool transfer(int socket, enum direction direction, void *bytes, size_t length) {
    for (char *at = bytes; length > 0;) {
        ssize_t done = direction == SEND ? send(socket, at, length, MSG_NOSIGNAL) : recv(socket, at, length, 0);
        if (done < 0 && errno == EINTR) continue;
        if (done <= 0) return false;
        at += done;
        length -= done;
    }
    return true;
}

cs_error_t standalone_call(struct session *session, const struct iovec *parts, size_t count) {
    int socket = session->helper_socket;
    for (size_t i = 0; i < count; i++) {
        if (!transfer(socket, SEND, parts[i].iov_base, parts[i].iov_len)) return CS_ERR_LIBRARY;
    }
    struct response_header *header = session->instance.response;
    if (!transfer(socket, RECEIVE, header, sizeof *header)) return CS_ERR_LIBRARY;
    if (header->size < sizeof *header || header->size > MAX_MESSAGE) return CS_ERR_LIBRARY;
    return transfer(socket, RECEIVE, header + 1, header->size - sizeof *header) ? CS_OK : CS_ERR_LIBRARY;
}

void standalone_stop(struct session *session) {
    /* Forked children share the socket, so closing it may not end the helper. They are not its parent, and leave it running. */
    if (waitpid(session->helper, NULL, WNOHANG) == 0) {
        shutdown(session->helper_socket, SHUT_RDWR);
        while (waitpid(session->helper, NULL, 0) < 0 && errno == EINTR) continue;
    }
    close(session->helper_socket);
}
