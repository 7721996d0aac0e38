/* The invariant: a request is sent again only if no earlier attempt can have taken effect, or if its rpc is idempotent. */
#include <stdlib.h>

#include "client.h"

#define BUSY_PAUSE (20 * MILLISECOND)

enum ending {
    /* The engine has replied or refused, or the request cannot be sent at all. */
    ANSWERED,
    /* The request had no effect, and a later attempt may succeed. */
    NOT_TAKEN,
    UNKNOWN
};

struct attempt {
    const struct chorale_rpc *rpc;
    void **reply;
    /* Until the runtime has freed it. */
    struct pending *pending;
    bool is_done;
    enum ending ending;
    int error;
    char cause[512];
};

/* It outlasts an attempt that has timed out. */
struct pending {
    struct callback callback;
    struct operation operation;
    struct attempt *attempt;
};

static void end(struct attempt *attempt, enum ending ending, int error, struct proto_bytes cause) {
    size_t length = cause.length < sizeof attempt->cause ? cause.length : sizeof attempt->cause - 1;
    if (length > 0) memcpy(attempt->cause, cause.data, length);
    attempt->cause[length] = '\0';
    attempt->ending = ending;
    attempt->error = error;
    attempt->is_done = true;
}

void call_take_part(struct rpc_session *session, struct proto_bytes part) {
    size_t before = session->parts.length;
    session->parts.length += part.length;
    if (part.length == 0 || (before > 0 && session->parts.bytes == NULL)) return;
    if (session->parts.length > session->parts.room) {
        session->parts.room = 2 * session->parts.length;
        char *larger = realloc(session->parts.bytes, session->parts.room);
        if (larger == NULL) free(session->parts.bytes);
        session->parts.bytes = larger;
    }
    if (session->parts.bytes != NULL) memcpy(session->parts.bytes + before, part.data, part.length);
}

static void take_reply(struct attempt *attempt, struct proto_bytes body) {
    bool is_whole = body.data != NULL || body.length == 0;
    if (attempt->reply != NULL && (!is_whole || (*attempt->reply = message_decode(attempt->rpc->reply, body)) == NULL))
        end(attempt, ANSWERED, CHORALE_OUTCOME_UNKNOWN, chorale_text("its reply is malformed, or memory has run out"));
    else end(attempt, ANSWERED, CHORALE_OK, chorale_text(""));
}

static void take_answer(struct attempt *attempt, const struct callback *callback) {
    const struct rpc_session *session = (struct rpc_session *)callback->session;
    SaAisErrorT error = callback->error;
    struct proto_bytes body = callback->call.body;
    if (session_state(callback->session) != SA_AIS_OK)
        end(attempt, UNKNOWN, 0, chorale_text("the connection to the node was lost"));
    /* The completion after the parts has an error, for the libraries that do not know them. */
    else if (session->parts.length > 0) take_reply(attempt, (struct proto_bytes){session->parts.bytes, session->parts.length});
    else if (error == SA_AIS_OK) take_reply(attempt, body);
    /* An engine answers ERR_TIMEOUT if it does not know the outcome itself. */
    else if (error == SA_AIS_ERR_TIMEOUT || error == SA_AIS_ERR_LIBRARY) end(attempt, UNKNOWN, 0, body);
    else end(attempt, error == SA_AIS_ERR_TRY_AGAIN ? NOT_TAKEN : ANSWERED, (int)error, body);
}

static void answered(struct callback *callback, const void *unused) {
    (void)unused;
    struct rpc_session *session = (struct rpc_session *)callback->session;
    struct attempt *attempt = ((struct pending *)callback)->attempt;
    if (attempt != NULL) take_answer(attempt, callback);
    free(session->parts.bytes);
    memset(&session->parts, 0, sizeof session->parts);
}

static void freed(struct callback *callback) {
    struct attempt *attempt = ((struct pending *)callback)->attempt;
    if (attempt != NULL) attempt->pending = NULL;
}

static bool is_done(void *attempt) { return ((struct attempt *)attempt)->is_done; }

static void not_started(struct session *session, struct attempt *attempt, SaAisErrorT error) {
    if (error == SA_AIS_ERR_LIBRARY && session_state(session) == SA_AIS_OK) {
        /* libqb reports a lost daemon only after it has put the request into the shared memory. */
        session_abandon(session);
        end(attempt, UNKNOWN, 0, chorale_text("the connection to the node was lost"));
    } else if (error == SA_AIS_ERR_TOO_BIG) {
        end(attempt, ANSWERED, (int)error, chorale_text("the request exceeds 1 MiB: split it"));
    } else if (error == SA_AIS_ERR_NO_MEMORY) {
        end(attempt, ANSWERED, (int)error, chorale_text("memory has run out"));
    } else {
        end(attempt, NOT_TAKEN, 0, chorale_text("the node takes no requests"));
    }
}

/* With the session's lock. */
static void send_and_wait(struct session *session, struct attempt *attempt, const void *request, int64_t deadline) {
    /* A request for a daemon that is known to be gone has no unknown outcome. */
    session_poll(session);
    attempt->pending = callback_create(session, sizeof *attempt->pending, NULL);
    if (attempt->pending == NULL) return not_started(session, attempt, SA_AIS_ERR_NO_MEMORY);
    attempt->pending->callback.answered = answered;
    attempt->pending->callback.freed = freed;
    attempt->pending->attempt = attempt;
    attempt->pending->operation = (struct operation){attempt->rpc->id, attempt->rpc->request, NULL};
    SaAisErrorT error = session_start(session, &attempt->pending->operation, request, attempt->pending);
    if (error != SA_AIS_OK) return not_started(session, attempt, error);
    error = session_wait(session, is_done, attempt, deadline);
    if (attempt->pending != NULL) attempt->pending->attempt = NULL;
    if (error == SA_AIS_OK) return;
    const char *late = "no reply came in time; the node may have no quorum, see \"chorale status\"";
    end(attempt, UNKNOWN, 0, chorale_text(error == SA_AIS_ERR_TIMEOUT ? late : "the connection has ended"));
}

static void make(struct chorale_client *client, SaUint64T handle, struct attempt *attempt, const void *request,
                 int64_t deadline) {
    struct session *session = session_enter(&client->library, handle);
    if (session == NULL) return end(attempt, NOT_TAKEN, 0, chorale_text("the connection has ended"));
    send_and_wait(session, attempt, request, deadline);
    bool is_lost = session_state(session) == SA_AIS_ERR_LIBRARY;
    object_leave(session);
    if (is_lost) client_lose(client, handle);
}

/* These arise without the handler, so they say nothing about an earlier attempt. */
static bool is_from_node(int error) {
    return error == CHORALE_ERR_NOT_SUPPORTED || error == CHORALE_ERR_NO_SPACE || error == CHORALE_ERR_NO_MEMORY;
}

int call_run(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request, void **reply,
             SaUint64T *answered_by) {
    int64_t deadline = client_deadline(client);
    bool may_have_effect = false;
    int error;
    while ((error = client_session(client, deadline, answered_by)) == CHORALE_OK) {
        struct attempt attempt = {.rpc = rpc, .reply = reply};
        make(client, *answered_by, &attempt, request, deadline);
        if (attempt.ending == ANSWERED && may_have_effect && is_from_node(attempt.error)) {
            failure(attempt.error, "%s", attempt.cause);
            break;
        }
        if (attempt.ending == ANSWERED)
            return attempt.error == CHORALE_OK ? CHORALE_OK : failure(attempt.error, "%s: %s", rpc->name, attempt.cause);
        error = failure(CHORALE_UNAVAILABLE, "%s", attempt.cause);
        may_have_effect |= attempt.ending == UNKNOWN;
        if (may_have_effect && !rpc->is_idempotent) break;
        pause_before(deadline, BUSY_PAUSE);
        if (wire_now(WIRE_MONOTONIC) >= deadline) break;
    }
    if (!may_have_effect) return failure(error, "%s had no effect: %s", rpc->name, chorale_error_text());
    return failure(CHORALE_OUTCOME_UNKNOWN, "%s may have taken effect, or may still do so: %s", rpc->name, chorale_error_text());
}

int call_check(const struct chorale_client *client, const struct chorale_rpc *rpc, const void *request) {
    if (client == NULL) return failure(CHORALE_ERR_INVALID_PARAM, "%s needs a client", rpc->name);
    size_t length = strlen(client->library.service);
    if (strncmp(rpc->name, client->library.service, length) != 0 || rpc->name[length] != '.')
        return failure(CHORALE_ERR_INVALID_PARAM, "%s was given a client of %s", rpc->name, client->library.service);
    if (request == NULL && rpc->request->count > 0) return failure(CHORALE_ERR_INVALID_PARAM, "%s needs a request", rpc->name);
    if (message_has_valid_text(rpc->request, request)) return CHORALE_OK;
    return failure(CHORALE_ERR_INVALID_PARAM, "%s has a string that is not UTF-8: declare the field as bytes", rpc->name);
}

int chorale_call(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request, void *reply) {
    void *message = NULL;
    SaUint64T handle;
    int error = call_check(client, rpc, request);
    if (error == CHORALE_OK) {
        client_enter(client);
        error = call_run(client, rpc, request, reply == NULL ? NULL : &message, &handle);
        client_leave(client);
    }
    if (reply != NULL) memcpy(reply, &message, sizeof message);
    return error;
}
