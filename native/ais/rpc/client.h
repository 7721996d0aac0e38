/*
 * A generated client is a succession of sessions of the runtime in ../src. Its lock is taken before a session's, and is not held while a
 * call waits or a callback runs.
 */
#pragma once

#include "library.h"
#include "rpc.h"

#define MILLISECOND INT64_C(1000000)
/* Between two attempts to connect, or to start a stream. */
#define RETRY_PAUSE (100 * MILLISECOND)

struct stream;

struct chorale_client {
    struct library library;
    struct chorale_options options;
    atomic_uint users;
    /* The program's descriptor: it has `timer`, and `selection` once the program has asked for it. */
    int epoll;
    int timer;
    pthread_mutex_t lock;
    /* The present session, or 0. */
    SaUint64T handle;
    int selection;
    bool is_polled;
    bool is_timer_set;
    bool is_closed;
    /* The next attempt to connect, and the result of the last. */
    int64_t retry_at;
    SaAisErrorT refusal;
    /* The program has yet to learn of a loss; it has learned of one, and not of the next connection. */
    bool has_untold_loss;
    bool is_told_lost;
    struct stream *streams;
    uint64_t last_stream;
};

struct rpc_session {
    struct session session;
    /* The runtime copies this from Initialize. */
    struct {
        struct chorale_client *client;
    } callbacks;
    /* The parts of a long reply so far. Without `bytes`, a length means that memory has run out. */
    struct {
        char *bytes;
        size_t length;
        size_t room;
    } parts;
};

/* ---- client.c ---- */

/* Enclose each function of the program, so that chorale_close cannot free the client meanwhile. */
void client_enter(struct chorale_client *client);
void client_leave(struct chorale_client *client);
/* The end of a wait that starts now. */
int64_t client_deadline(const struct chorale_client *client);
/* Waits for a session. Returns CHORALE_UNAVAILABLE at the deadline, and CHORALE_ERR_BAD_HANDLE if the client is closed. */
int client_session(struct chorale_client *client, int64_t deadline, SaUint64T *handle);
/* Ends this session, if it is still the present one. */
void client_lose(struct chorale_client *client, SaUint64T handle);
/* With the lock: makes the descriptor readable after this time, or when an earlier request is due. */
void client_wake_in(struct chorale_client *client, int64_t delay);
/* Sleeps for `pause`, or until the deadline. */
void pause_before(int64_t deadline, int64_t pause);

/* ---- calls.c ---- */

/* Makes a call with all its attempts. `reply` may be NULL. `answered_by` gets the session of the last attempt. */
int call_run(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request, void **reply,
             SaUint64T *answered_by);
/* Returns an error unless the request can be sent. */
int call_check(const struct chorale_client *client, const struct chorale_rpc *rpc, const void *request);
/* With the session's lock. */
void call_take_part(struct rpc_session *session, struct proto_bytes part);

/* ---- streams.c ---- */

/* With the client's lock: starts the streams that the present session lacks. */
void streams_resume(struct chorale_client *client);
/* With the session's lock: queues an event for dispatch. */
void streams_take_event(struct session *session, uint32_t id, struct proto_bytes body);
void streams_free(struct chorale_client *client);

/* ---- messages.c ---- */

/* Decodes a copy of the bytes into a message for chorale_free. Returns NULL if they are malformed, or memory runs out. */
void *message_decode(const struct proto_type *type, struct proto_bytes bytes);
void *message_copy(const struct proto_type *type, const void *message);
bool message_has_valid_text(const struct proto_type *type, const void *message);

/* ---- errors.c ---- */

/* Sets the text of chorale_error_text, which may be among the arguments, and returns `error`. */
__attribute__((format(printf, 2, 3))) int failure(int error, const char *format, ...);
