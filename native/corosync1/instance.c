#include "instance.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "daemon.h"

enum {
    START_SECONDS = 5,
    CONNECT_RETRY_MS = 50,
    SEND_RETRY_MS = 1,
    /* Corosync 1's header lacks CS_DISPATCH_ONE_NONBLOCKING. */
    ONE_NONBLOCKING = 4
};

/* Guards the list, and the references and context of each instance. */
static pthread_mutex_t table_lock = PTHREAD_MUTEX_INITIALIZER;
static struct instance *instances;
/* No small number is a handle, and none is used twice. */
static uint64_t last_handle = UINT64_C(1) << 32;

static void lock_table(void) { pthread_mutex_lock(&table_lock); }
static void unlock_table(void) { pthread_mutex_unlock(&table_lock); }

/* Otherwise a child could inherit the lock from a thread that it does not have. */
__attribute__((constructor)) static void guard_forks(void) { pthread_atfork(lock_table, unlock_table, unlock_table); }

/* ---- Handles ---- */

static void destroy(struct instance *instance) {
    instance->destroy(instance);
    if (instance->wire != NULL) wire_close(instance->wire);
    if (instance->finalized_descriptor >= 0) close(instance->finalized_descriptor);
    free(instance->response);
    free(instance->spare);
    free(instance);
}

static struct instance **find(uint64_t handle) {
    struct instance **link = &instances;
    while (*link != NULL && (*link)->handle != handle) link = &(*link)->next;
    return link;
}

static struct instance *acquire(uint64_t handle) {
    lock_table();
    struct instance *instance = *find(handle);
    if (instance != NULL) instance->references++;
    unlock_table();
    return instance;
}

static void release(struct instance *instance) {
    lock_table();
    bool is_last = --instance->references == 0;
    unlock_table();
    if (is_last) destroy(instance);
}

/* The errors of wire.h have the same numbers in cs_error_t. */
cs_error_t instance_connect(struct instance *instance, const char *service) {
    int64_t deadline = wire_now(WIRE_MONOTONIC) + START_SECONDS * INT64_C(1000000000);
    for (;;) {
        char daemon[MAX_DAEMON_NAME];
        cs_error_t error = (cs_error_t)wire_connect(service, MAX_MESSAGE, &instance->wire);
        bool is_starting = error == CS_ERR_TRY_AGAIN && daemon_path(daemon) && daemon_is_listening(daemon);
        if (!is_starting || wire_now(WIRE_MONOTONIC) > deadline) return error;
        poll(NULL, 0, CONNECT_RETRY_MS);
    }
}

cs_error_t instance_register(struct instance *instance, cs_error_t status, uint64_t *handle) {
    instance->finalized_descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    instance->response = malloc(MAX_MESSAGE);
    if (status == CS_OK && instance->finalized_descriptor < 0) status = CS_ERR_NO_RESOURCES;
    if (status == CS_OK && instance->response == NULL) status = CS_ERR_NO_MEMORY;
    if (status != CS_OK) {
        destroy(instance);
        return status;
    }
    pthread_mutex_init(&instance->calling, NULL);
    pthread_mutex_init(&instance->receiving, NULL);
    instance->references = 1;
    lock_table();
    *handle = instance->handle = ++last_handle;
    instance->next = instances;
    instances = instance;
    unlock_table();
    return CS_OK;
}

cs_error_t instance_finalize(uint64_t handle) {
    lock_table();
    struct instance **link = find(handle);
    struct instance *instance = *link;
    if (instance != NULL) *link = instance->next;
    unlock_table();
    if (instance == NULL) return CS_ERR_BAD_HANDLE;
    instance->is_finalized = true;
    eventfd_write(instance->finalized_descriptor, 1);
    release(instance);
    return CS_OK;
}

cs_error_t instance_context_get(uint64_t handle, const void **context) {
    if (context == NULL) return CS_ERR_INVALID_PARAM;
    lock_table();
    struct instance *instance = *find(handle);
    if (instance != NULL) *context = instance->context;
    unlock_table();
    return instance == NULL ? CS_ERR_BAD_HANDLE : CS_OK;
}

cs_error_t instance_context_set(uint64_t handle, const void *context) {
    lock_table();
    struct instance *instance = *find(handle);
    if (instance != NULL) instance->context = context;
    unlock_table();
    return instance == NULL ? CS_ERR_BAD_HANDLE : CS_OK;
}

cs_error_t instance_fd_get(uint64_t handle, int *descriptor) {
    if (descriptor == NULL) return CS_ERR_INVALID_PARAM;
    struct instance *instance = acquire(handle);
    if (instance == NULL) return CS_ERR_BAD_HANDLE;
    bool has_events = instance->wire != NULL;
    if (has_events) *descriptor = wire_descriptor(instance->wire);
    release(instance);
    return has_events ? CS_OK : CS_ERR_NOT_SUPPORTED;
}

/* ---- Calls ---- */

void *instance_enter(uint64_t handle) {
    struct instance *instance = acquire(handle);
    if (instance == NULL) return NULL;
    pthread_mutex_lock(&instance->calling);
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &instance->cancel_state);
    return instance;
}

cs_error_t instance_leave(struct instance *instance, cs_error_t result) {
    int cancel_state = instance->cancel_state;
    pthread_mutex_unlock(&instance->calling);
    release(instance);
    pthread_setcancelstate(cancel_state, NULL);
    return result;
}

cs_error_t instance_send(struct instance *instance, const struct iovec *parts, size_t count) {
    cs_error_t error = (cs_error_t)wire_send(instance->wire, parts, count);
    /* The queue of a daemon that has died stays full. */
    struct pollfd end = {.fd = wire_descriptor(instance->wire)};
    return error == CS_ERR_TRY_AGAIN && poll(&end, 1, 0) > 0 ? CS_ERR_LIBRARY : error;
}

cs_error_t instance_call(struct instance *instance, const struct iovec *parts, size_t count) {
    cs_error_t error;
    while ((error = instance_send(instance, parts, count)) == CS_ERR_TRY_AGAIN) poll(NULL, 0, SEND_RETRY_MS);
    if (error != CS_OK) return error;
    const struct response_header *header = instance->response;
    ssize_t length = wire_response(instance->wire, instance->response, MAX_MESSAGE);
    return length >= (ssize_t)sizeof *header && header->size <= (size_t)length ? CS_OK : CS_ERR_LIBRARY;
}

/* ---- Events ---- */

/* Each has its own buffer, because other threads and the callbacks may dispatch too. */
struct dispatch {
    struct instance *instance;
    void *event;
    cs_error_t result;
};

static void end_dispatch(void *argument) {
    struct dispatch *dispatch = argument;
    free(atomic_exchange(&dispatch->instance->spare, dispatch->event));
    release(dispatch->instance);
}

static bool await_event(struct instance *instance) {
    struct pollfd ready[] = {{.fd = wire_descriptor(instance->wire), .events = POLLIN},
                             {.fd = instance->finalized_descriptor, .events = POLLIN}};
    if (poll(ready, 2, -1) < 0) return errno == EINTR;
    /* A forked child shares the descriptor, and has finalized only its own copy of the handle. */
    eventfd_t count;
    if (ready[1].revents != 0 && eventfd_read(ready[1].fd, &count) == 0 && instance->is_finalized) eventfd_write(ready[1].fd, 1);
    return true;
}

static cs_error_t deliver_events(struct instance *instance, void *event, int flags) {
    if (instance->wire == NULL) return CS_ERR_NOT_SUPPORTED;
    if (flags < CS_DISPATCH_ONE || flags > ONE_NONBLOCKING) return CS_ERR_INVALID_PARAM;
    if (event == NULL) return CS_ERR_NO_MEMORY;
    while (!instance->is_finalized) {
        pthread_mutex_lock(&instance->receiving);
        ssize_t length = wire_receive(instance->wire, event, MAX_MESSAGE, 0);
        pthread_mutex_unlock(&instance->receiving);
        if (length == 0) {
            if (flags == CS_DISPATCH_ALL) break;
            if (flags == ONE_NONBLOCKING) return CS_ERR_TRY_AGAIN;
            if (!await_event(instance)) return CS_ERR_LIBRARY;
            continue;
        }
        if (length < (ssize_t)sizeof(struct response_header) || !instance->deliver(instance, event, length)) return CS_ERR_LIBRARY;
        if (flags == CS_DISPATCH_ONE || flags == ONE_NONBLOCKING) break;
    }
    return CS_OK;
}

cs_error_t instance_dispatch(uint64_t handle, cs_dispatch_flags_t flags) {
    struct dispatch dispatch = {.instance = acquire(handle)};
    if (dispatch.instance == NULL) return CS_ERR_BAD_HANDLE;
    dispatch.event = atomic_exchange(&dispatch.instance->spare, NULL);
    if (dispatch.event == NULL) dispatch.event = malloc(MAX_MESSAGE);
    pthread_cleanup_push(end_dispatch, &dispatch);
    dispatch.result = deliver_events(dispatch.instance, dispatch.event, flags);
    pthread_cleanup_pop(true);
    return dispatch.result;
}
