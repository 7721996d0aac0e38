/* The runtime of the clients that `chorale proto --c` generates: docs/reference/plugins/rpc.md. Any thread may use a client. */
#pragma once

#include <string.h>

#include "proto.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The results of all functions. An engine's refusals have the numbers of SaAisErrorT. */
#define CHORALE_ERRORS(X) \
    X(OK, 0) X(ERR_LIBRARY, 2) X(ERR_VERSION, 3) X(ERR_INIT, 4) X(ERR_TIMEOUT, 5) X(ERR_TRY_AGAIN, 6) \
    X(ERR_INVALID_PARAM, 7) X(ERR_NO_MEMORY, 8) X(ERR_BAD_HANDLE, 9) X(ERR_BUSY, 10) X(ERR_ACCESS, 11) \
    X(ERR_NOT_EXIST, 12) X(ERR_NAME_TOO_LONG, 13) X(ERR_EXIST, 14) X(ERR_NO_SPACE, 15) X(ERR_INTERRUPT, 16) \
    X(ERR_NAME_NOT_FOUND, 17) X(ERR_NO_RESOURCES, 18) X(ERR_NOT_SUPPORTED, 19) X(ERR_BAD_OPERATION, 20) \
    X(ERR_FAILED_OPERATION, 21) X(ERR_MESSAGE_ERROR, 22) X(ERR_QUEUE_FULL, 23) X(ERR_QUEUE_NOT_AVAILABLE, 24) \
    X(ERR_BAD_FLAGS, 25) X(ERR_TOO_BIG, 26) X(ERR_NO_SECTIONS, 27) \
    /* The call was sent and has got no reply. It may have taken effect, or may still do so. */ \
    X(OUTCOME_UNKNOWN, 200) \
    /* The node has not served the call in time. The call had no effect. */ \
    X(UNAVAILABLE, 201)

#define CHORALE_ENUMERATOR(name, number) CHORALE_##name = number,
enum chorale_error { CHORALE_ERRORS(CHORALE_ENUMERATOR) };
#undef CHORALE_ENUMERATOR

/* Such as "ERR_NOT_EXIST", never NULL. It also takes an SaAisErrorT. */
const char *chorale_error_name(int error);

/* The cause of the last error in this thread, valid until its next call. */
const char *chorale_error_text(void);

struct chorale_client;

/* All members are optional. */
struct chorale_options {
    /* For the connection and for each call, including the wait for the node. 0: 15,000. Negative: no limit. */
    int timeout_ms;
    /* Called by chorale_dispatch. The connection is lost, and with it all that the client has owned in the engine. */
    void (*disconnected)(void *context);
    /* Called by chorale_dispatch. The client has a new connection. */
    void (*reconnected)(void *context);
    void *context;
};

/* Readable when chorale_dispatch has work. It stays the same when the client reconnects. -1 if the system has no resources. */
int chorale_descriptor(struct chorale_client *client);

/* Runs the pending callbacks, which may make calls, and reconnects if necessary. It does not wait for events or for the node. */
void chorale_dispatch(struct chorale_client *client);

/* Frees the client, also from a callback. Calls under way in other threads end, and no new one may begin. Ignores NULL. */
void chorale_close(struct chorale_client *client);

/* Frees a reply with all that it points to. Ignores NULL. */
void chorale_free(void *reply);

/* The value of a string field. It points to `text`. */
static inline struct proto_bytes chorale_text(const char *text) {
    struct proto_bytes bytes = {text, text == NULL ? 0 : strlen(text)};
    return bytes;
}

/* ---- For generated code ---- */

struct chorale_rpc {
    const char *name;
    uint32_t id;
    const struct proto_type *request;
    /* For a stream, the type of its events. */
    const struct proto_type *reply;
    bool is_idempotent;
};

/* `deliver` gives `callback` its real type back, and calls it. */
struct chorale_listener {
    void (*deliver)(const struct chorale_listener *listener, int error, const void *event);
    void (*callback)(void);
    void *context;
};

int chorale_connect(const char *service, const struct chorale_options *options, struct chorale_client **client);
/* `reply` is NULL, or the address of a pointer to the reply's structure. */
int chorale_call(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request, void *reply);
int chorale_stream(struct chorale_client *client, const struct chorale_rpc *rpc, const void *request,
                   struct chorale_listener listener);

#ifdef __cplusplus
}
#endif
