/* The common code of libconfdb and libevs: checked handles, calls from any thread, and the dispatch of events. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include <corosync/corotypes.h>

#include "wire.h"

enum { MAX_MESSAGE = 1024 * 1024 };

/* These have the same layout with every word size. */
struct request_header {
    uint32_t id, unused1, size, unused2;
};

struct response_header {
    uint32_t id, unused1, size, unused2, error, unused3;
};

/* The first member of a library's own state for one handle, which comes from calloc. */
struct instance {
    /* Calls the program's callback for an event. Returns false if the event is malformed. */
    bool (*deliver)(struct instance *instance, const void *event, size_t length);
    /* Frees what the library has added. */
    void (*destroy)(struct instance *instance);
    /* NULL without a connection to the service. */
    struct wire *wire;
    uint64_t handle;
    /* MAX_MESSAGE bytes, for the thread that has entered the instance. */
    void *response;

    struct instance *next;
    unsigned references;
    const void *context;
    pthread_mutex_t calling, receiving;
    int cancel_state;
    atomic_bool is_finalized;
    /* Wakes the threads that dispatch. */
    int finalized_descriptor;
    /* A buffer for events that no dispatch is using. */
    _Atomic(void *) spare;
};

/* Connects, and waits a few seconds for a node that is starting. CS_ERR_NOT_SUPPORTED: the daemon lacks the service. */
cs_error_t instance_connect(struct instance *instance, const char *service);

/* Gives the instance its handle if `status` is CS_OK. After any error, the instance has been freed. */
cs_error_t instance_register(struct instance *instance, cs_error_t status, uint64_t *handle);

/* Gives this thread the instance until instance_leave, and keeps it from being cancelled. NULL for a wrong handle. */
void *instance_enter(uint64_t handle);

/* Returns `result`. */
cs_error_t instance_leave(struct instance *instance, cs_error_t result);

/* Sends a request that has no response. CS_ERR_TRY_AGAIN: there is no room for it now. */
cs_error_t instance_send(struct instance *instance, const struct iovec *parts, size_t count);

/* Sends a request, and receives `response`. Returns CS_OK if there is one, whatever error that has. */
cs_error_t instance_call(struct instance *instance, const struct iovec *parts, size_t count);

cs_error_t instance_finalize(uint64_t handle);
cs_error_t instance_fd_get(uint64_t handle, int *descriptor);
cs_error_t instance_dispatch(uint64_t handle, cs_dispatch_flags_t flags);
cs_error_t instance_context_get(uint64_t handle, const void **context);
cs_error_t instance_context_set(uint64_t handle, const void *context);
