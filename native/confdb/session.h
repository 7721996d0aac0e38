/* A handle of libconfdb, and the three places where its tree can be. */
#pragma once

#include "confdb.h"
#include "message.h"

struct session {
    struct instance instance;
    confdb_callbacks_t callbacks;
    /* In standalone mode: the process that has the tree, and the socket to it. Otherwise the pid is 0. */
    pid_t helper;
    int helper_socket;
};

/* Sends a request from a thread that has entered the session. The response is valid until it leaves. */
cs_error_t session_call(struct session *session, const struct fields *request, struct fields *response);

cs_error_t standalone_start(struct session *session);
/* Like instance_call. */
cs_error_t standalone_call(struct session *session, const struct iovec *parts, size_t count);
void standalone_stop(struct session *session);
