#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "client.h"
#include "runtime.h"

enum {
    DEFAULT_TIMEOUT_MS = 15000,
    /* These two match core/client/protocol/client-message.ts and operations.ts. */
    MAX_MESSAGE = 1024 * 1024,
    REPLY_PART = INT32_MAX
};

static struct timespec span(int64_t nanoseconds) { return (struct timespec){nanoseconds / 1000000000, nanoseconds % 1000000000}; }

void pause_before(int64_t deadline, int64_t pause) {
    int64_t left = deadline - wire_now(WIRE_MONOTONIC);
    struct timespec time = span(left < pause ? left : pause);
    if (left > 0) nanosleep(&time, NULL);
}

int64_t client_deadline(const struct chorale_client *client) {
    int timeout_ms = client->options.timeout_ms == 0 ? DEFAULT_TIMEOUT_MS : client->options.timeout_ms;
    return timeout_ms < 0 ? WIRE_NEVER : deadline_of(timeout_ms * MILLISECOND);
}

void client_wake_in(struct chorale_client *client, int64_t delay) {
    /* Setting the timer again would take back a wake-up that the program has not seen. */
    if (client->is_timer_set && delay > 0) return;
    client->is_timer_set = true;
    /* A time of 0 would disarm the timer. */
    timerfd_settime(client->timer, 0, &(struct itimerspec){.it_value = span(delay > 0 ? delay : 1)}, NULL);
}

/* ---- Sessions: with the client's lock ---- */

static void take_event(struct session *session, uint32_t id, struct proto_bytes body) {
    if (id == REPLY_PART) call_take_part((struct rpc_session *)session, body);
    else streams_take_event(session, id, body);
}

static void free_session(struct session *session) { free(((struct rpc_session *)session)->parts.bytes); }

static bool watch(int epoll, int descriptor) {
    return epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &(struct epoll_event){.events = EPOLLIN}) == 0;
}

/* The selection object costs a thread, so a program that only makes calls gets none. */
static bool select_session(struct chorale_client *client) {
    SaSelectionObjectT selection;
    if (!client->is_polled || client->handle == 0 || client->selection >= 0) return true;
    if (session_selection_object_get(&client->library, client->handle, &selection) != SA_AIS_OK) return false;
    if (watch(client->epoll, (int)selection)) client->selection = (int)selection;
    return client->selection >= 0;
}

static void end_session(struct chorale_client *client) {
    if (client->handle != 0) session_finalize(&client->library, client->handle);
    client->handle = 0;
    client->selection = -1;
}

static void connect_if_due(struct chorale_client *client) {
    if (client->handle != 0 || client->is_closed || wire_now(WIRE_MONOTONIC) < client->retry_at) return;
    SaVersionT version = client->library.version;
    errno = 0;
    client->refusal = session_initialize(&client->library, &client->handle, &client, &version);
    if (client->refusal == SA_AIS_ERR_LIBRARY && (errno == EACCES || errno == EPERM)) client->refusal = SA_AIS_ERR_ACCESS;
    if (client->refusal == SA_AIS_OK && !select_session(client)) {
        end_session(client);
        client->refusal = SA_AIS_ERR_NO_RESOURCES;
    }
    if (client->refusal != SA_AIS_OK) client->retry_at = wire_now(WIRE_MONOTONIC) + RETRY_PAUSE;
    else streams_resume(client);
}

static const char *cause_of(SaAisErrorT refusal) {
    switch (refusal) {
    case SA_AIS_ERR_NOT_SUPPORTED:
        return "the node does not have the service: load its plugin";
    case SA_AIS_ERR_ACCESS:
        return "this user may not connect: grant the service in an access section";
    case SA_AIS_ERR_NO_MEMORY:
    case SA_AIS_ERR_NO_RESOURCES:
        return "memory or descriptors have run out";
    default:
        return "no daemon runs, the node has not joined a ring, or the plugin has failed: see \"chorale status\"";
    }
}

/* ---- Sessions: without the lock ---- */

/* Only the first connection fails for a lasting cause. Later ones wait, because a plugin is missing while it is replaced. */
static int await_session(struct chorale_client *client, int64_t deadline, bool is_first, SaUint64T *handle) {
    for (;;) {
        pthread_mutex_lock(&client->lock);
        connect_if_due(client);
        *handle = client->handle;
        SaAisErrorT refusal = client->refusal;
        bool is_closed = client->is_closed;
        pthread_mutex_unlock(&client->lock);
        if (*handle != 0) return CHORALE_OK;
        if (is_closed) return failure(CHORALE_ERR_BAD_HANDLE, "the client was closed");
        bool is_final = is_first && refusal != SA_AIS_ERR_TRY_AGAIN && refusal != SA_AIS_ERR_LIBRARY;
        if (is_final || wire_now(WIRE_MONOTONIC) >= deadline) {
            int error = is_final ? (int)refusal : CHORALE_UNAVAILABLE;
            return failure(error, "service %s was not reached: %s", client->library.service, cause_of(refusal));
        }
        pause_before(deadline, RETRY_PAUSE);
    }
}

int client_session(struct chorale_client *client, int64_t deadline, SaUint64T *handle) {
    return await_session(client, deadline, false, handle);
}

void client_lose(struct chorale_client *client, SaUint64T handle) {
    pthread_mutex_lock(&client->lock);
    if (client->handle == handle) {
        /* A forked child may keep the descriptor open. */
        if (client->selection >= 0) epoll_ctl(client->epoll, EPOLL_CTL_DEL, client->selection, NULL);
        end_session(client);
        client->has_untold_loss = true;
        client_wake_in(client, 0);
    }
    pthread_mutex_unlock(&client->lock);
}

/* ---- The program's functions ---- */

static void release(struct chorale_client *client) {
    if (atomic_fetch_sub(&client->users, 1) > 1) return;
    streams_free(client);
    if (client->epoll >= 0) close(client->epoll);
    if (client->timer >= 0) close(client->timer);
    pthread_mutex_destroy(&client->lock);
    free(client);
}

void client_enter(struct chorale_client *client) {
    cancel_forbid();
    client->users++;
}

void client_leave(struct chorale_client *client) {
    release(client);
    cancel_allow();
}

int chorale_connect(const char *service, const struct chorale_options *options, struct chorale_client **made) {
    if (made == NULL) return failure(CHORALE_ERR_INVALID_PARAM, "the address for the client is NULL");
    *made = NULL;
    struct chorale_client *client = calloc(1, sizeof *client);
    if (client == NULL) return failure(CHORALE_ERR_NO_MEMORY, "memory has run out");
    client->library = (struct library){
        .service = service,
        .max_message = MAX_MESSAGE,
        .version = {'B', 1, 1},
        SESSION_TYPE(struct rpc_session),
        .event = take_event,
        .freed = free_session,
    };
    if (options != NULL) client->options = *options;
    client->users = 1;
    client->selection = -1;
    client->epoll = epoll_create1(EPOLL_CLOEXEC);
    client->timer = timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK);
    pthread_mutex_init(&client->lock, NULL);
    SaUint64T handle;
    cancel_forbid();
    int error = watch(client->epoll, client->timer) ? await_session(client, client_deadline(client), true, &handle)
                                                    : failure(CHORALE_ERR_NO_RESOURCES, "descriptors have run out");
    if (error == CHORALE_OK) *made = client;
    else release(client);
    cancel_allow();
    return error;
}

int chorale_descriptor(struct chorale_client *client) {
    if (client == NULL) return -1;
    client_enter(client);
    pthread_mutex_lock(&client->lock);
    client->is_polled = true;
    int descriptor = select_session(client) ? client->epoll : -1;
    pthread_mutex_unlock(&client->lock);
    client_leave(client);
    return descriptor;
}

/* Tells the program of a loss, and then of the connection after it. Returns the present session. */
static SaUint64T tell(struct chorale_client *client) {
    for (;;) {
        void (*callback)(void *context) = NULL;
        pthread_mutex_lock(&client->lock);
        bool is_lost = client->has_untold_loss || client->handle == 0;
        bool has_news = !client->is_closed && is_lost != client->is_told_lost;
        if (has_news) callback = is_lost ? client->options.disconnected : client->options.reconnected;
        bool is_over = !has_news && !client->has_untold_loss;
        client->is_told_lost = is_lost;
        client->has_untold_loss = false;
        SaUint64T handle = client->handle;
        pthread_mutex_unlock(&client->lock);
        if (is_over) return handle;
        if (callback != NULL) callback(client->options.context);
    }
}

void chorale_dispatch(struct chorale_client *client) {
    if (client == NULL) return;
    client_enter(client);
    pthread_mutex_lock(&client->lock);
    timerfd_settime(client->timer, 0, &(struct itimerspec){0}, NULL);
    client->is_timer_set = false;
    pthread_mutex_unlock(&client->lock);
    SaUint64T handle = tell(client);
    if (handle != 0 && session_dispatch(&client->library, handle, SA_DISPATCH_ALL) == SA_AIS_ERR_LIBRARY) client_lose(client, handle);
    /* An attempt to connect can take seconds, and the program must know of the loss before. */
    tell(client);
    pthread_mutex_lock(&client->lock);
    connect_if_due(client);
    if (client->handle != 0) streams_resume(client);
    else client_wake_in(client, RETRY_PAUSE);
    pthread_mutex_unlock(&client->lock);
    tell(client);
    client_leave(client);
}

void chorale_close(struct chorale_client *client) {
    if (client == NULL) return;
    cancel_forbid();
    pthread_mutex_lock(&client->lock);
    client->is_closed = true;
    end_session(client);
    pthread_mutex_unlock(&client->lock);
    release(client);
    cancel_allow();
}
