#include <stdlib.h>

#include "client.h"

/* An event does not say for which request it is, so a client has one stream of each rpc. */
struct stream {
    struct stream *next;
    const struct chorale_rpc *rpc;
    /* Tells it from the earlier streams of its rpc. */
    uint64_t number;
    void *request;
    struct chorale_listener listener;
    /* The engine has accepted the first request. */
    bool is_accepted;
    /* The session that has the request; 0 if it must be sent again. */
    SaUint64T handle;
};

/* An event, or the refusal of a repeated request. */
struct delivery {
    struct callback callback;
    struct operation operation;
    uint64_t stream;
    size_t length;
    char bytes[];
};

static struct chorale_client *client_of(const struct callback *callback) {
    return ((struct rpc_session *)callback->session)->callbacks.client;
}

static struct stream **find(struct chorale_client *client, uint32_t id) {
    struct stream **link = &client->streams;
    while (*link != NULL && (*link)->rpc->id != id) link = &(*link)->next;
    return link;
}

static void drop(struct stream **link) {
    struct stream *stream = *link;
    if (stream == NULL) return;
    *link = stream->next;
    chorale_free(stream->request);
    free(stream);
}

void streams_free(struct chorale_client *client) {
    while (client->streams != NULL) drop(&client->streams);
}

static void run_event(struct callback *callback) {
    const struct delivery *delivery = (struct delivery *)callback;
    struct chorale_client *client = client_of(callback);
    pthread_mutex_lock(&client->lock);
    struct stream **link = find(client, delivery->operation.id);
    struct stream stream = *link == NULL ? (struct stream){0} : **link;
    void *event = NULL;
    if (stream.rpc != NULL) event = message_decode(stream.rpc->reply, (struct proto_bytes){delivery->bytes, delivery->length});
    if (event == NULL) drop(link);
    pthread_mutex_unlock(&client->lock);
    if (stream.rpc == NULL) return;
    int error = event != NULL ? CHORALE_OK : failure(CHORALE_ERR_MESSAGE_ERROR, "%s has sent a malformed event", stream.rpc->name);
    stream.listener.deliver(&stream.listener, error, event);
    chorale_free(event);
}

void streams_take_event(struct session *session, uint32_t id, struct proto_bytes body) {
    struct delivery *delivery = callback_create(session, sizeof *delivery + body.length, run_event);
    /* The program learns by the lost connection that it may have missed events. */
    if (delivery == NULL) return session_abandon(session);
    delivery->operation.id = id;
    delivery->length = body.length;
    memcpy(delivery->bytes, body.data, body.length);
    session_queue(delivery);
}

enum { MAX_CAUSE = 512 };

static void run_refusal(struct callback *callback) {
    const struct delivery *delivery = (struct delivery *)callback;
    struct chorale_client *client = client_of(callback);
    SaAisErrorT error = callback->error;
    bool is_final = error != SA_AIS_ERR_TRY_AGAIN && error != SA_AIS_ERR_TIMEOUT && error != SA_AIS_ERR_LIBRARY;
    struct stream ended = {0};
    pthread_mutex_lock(&client->lock);
    struct stream **link = find(client, delivery->operation.id);
    bool is_current = *link != NULL && (*link)->number == delivery->stream;
    if (is_current && is_final) {
        ended = **link;
        drop(link);
    } else if (is_current) {
        (*link)->handle = 0;
        client->retry_at = wire_now(WIRE_MONOTONIC) + RETRY_PAUSE;
    }
    pthread_mutex_unlock(&client->lock);
    if (ended.rpc != NULL) ended.listener.deliver(&ended.listener, failure(error, "%s: %s", ended.rpc->name, delivery->bytes), NULL);
}

static void answered(struct callback *callback, const void *unused) {
    (void)unused;
    struct proto_bytes cause = callback->call.body;
    if (callback->error == SA_AIS_OK) callback->run = NULL;
    else if (cause.length > 0) memcpy(((struct delivery *)callback)->bytes, cause.data, cause.length < MAX_CAUSE ? cause.length : MAX_CAUSE);
}

static SaAisErrorT request_again(struct chorale_client *client, const struct stream *stream) {
    ENTER(struct session *session, session_enter(&client->library, client->handle));
    struct delivery *delivery = callback_create(session, sizeof *delivery + MAX_CAUSE + 1, run_refusal);
    if (delivery == NULL) return SA_AIS_ERR_NO_MEMORY;
    delivery->callback.answered = answered;
    delivery->operation = (struct operation){stream->rpc->id, stream->rpc->request, NULL};
    delivery->stream = stream->number;
    return session_start(session, &delivery->operation, stream->request, delivery);
}

void streams_resume(struct chorale_client *client) {
    for (struct stream *stream = client->streams; stream != NULL; stream = stream->next) {
        if (!stream->is_accepted || stream->handle == client->handle) continue;
        int64_t left = client->retry_at - wire_now(WIRE_MONOTONIC);
        if (left <= 0 && request_again(client, stream) == SA_AIS_OK) stream->handle = client->handle;
        else client_wake_in(client, left <= 0 ? RETRY_PAUSE : left);
    }
}

/* Returns the stream's number, or 0 if memory runs out. Its events may arrive before the engine's answer. */
static uint64_t add(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request,
                    struct chorale_listener listener) {
    struct stream *stream = malloc(sizeof *stream);
    void *copy = stream == NULL ? NULL : message_copy(rpc->request, request);
    if (copy == NULL) {
        free(stream);
        return 0;
    }
    *stream = (struct stream){client->streams, rpc, ++client->last_stream, copy, listener, false, 0};
    client->streams = stream;
    return stream->number;
}

static int start(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request,
                 struct chorale_listener listener) {
    pthread_mutex_lock(&client->lock);
    drop(find(client, rpc->id));
    uint64_t number = listener.callback == NULL ? 0 : add(client, rpc, request, listener);
    pthread_mutex_unlock(&client->lock);
    if (number == 0) return listener.callback == NULL ? CHORALE_OK : failure(CHORALE_ERR_NO_MEMORY, "memory has run out");
    SaUint64T handle = 0;
    int error = call_run(client, rpc, request, NULL, &handle);
    pthread_mutex_lock(&client->lock);
    struct stream **link = find(client, rpc->id);
    bool is_current = *link != NULL && (*link)->number == number;
    if (is_current && error != CHORALE_OK) {
        drop(link);
    } else if (is_current) {
        (*link)->is_accepted = true;
        (*link)->handle = handle;
        if (client->handle != 0) streams_resume(client);
    }
    pthread_mutex_unlock(&client->lock);
    return error;
}

int chorale_stream(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request,
                   struct chorale_listener listener) {
    int error = listener.callback == NULL && client != NULL ? CHORALE_OK : call_check(client, rpc, request);
    if (error != CHORALE_OK) return error;
    client_enter(client);
    error = start(client, rpc, request, listener);
    client_leave(client);
    return error;
}
