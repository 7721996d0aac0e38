/* The connection to the local daemon through libqb's client: shared memory, or sockets if the daemon chooses them. */
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include <linux/sockios.h>
#include <qb/qbipcc.h>

#include "../../src/adaptive_poll.h"
#include "daemon.h"
#include "wire.h"

enum {
    /* The timeout for the daemon to accept a client. */
    CONNECT_MS = 5000,
    /* A daemon that has died does not end the wait for a response, so that wait checks the connection at this interval. */
    RESPONSE_CHECK_MS = 500,
    /* A daemon answers a local call within this time, including this thread's wake-up. */
    POLL_NS = 60000,
    PROCESS_DIGITS = 16,
    /* Requests between two checks of the socket's queue of wake-up bytes, and the maximum size of that queue. */
    WAKEUPS_PER_CHECK = 64,
    MAX_WAKEUP_BYTES = 100000
};

struct wire {
    qb_ipcc_connection_t *connection;
    int descriptor;
    int woken;
    int alarms[2];
    unsigned wakeups;
    struct adaptive_poll poll;
    /* Forked children have the same connection. */
    pid_t owner;
    uint64_t origin;
    char process[PROCESS_DIGITS + 1];
};

static const clockid_t CLOCKS[] = {[WIRE_MONOTONIC] = CLOCK_MONOTONIC, [WIRE_REALTIME] = CLOCK_REALTIME};

int64_t wire_now(enum wire_clock clock) {
    struct timespec now;
    clock_gettime(CLOCKS[clock], &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/* ---- Connecting ---- */

static void name_process(char name[PROCESS_DIGITS + 1]) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static pid_t owner;
    static uint64_t number;
    pthread_mutex_lock(&lock);
    if (owner != getpid()) {
        owner = getpid();
        if (getrandom(&number, sizeof number, 0) != sizeof number) {
            number = (uint64_t)wire_now(WIRE_REALTIME) ^ (uint64_t)owner << 40;
        }
    }
    snprintf(name, PROCESS_DIGITS + 1, "%016llx", (unsigned long long)number);
    pthread_mutex_unlock(&lock);
}

static SaAisErrorT refusal(int error) {
    switch (error) {
    case EAGAIN:
    case ECONNREFUSED:
    case ENOENT:
        return SA_AIS_ERR_TRY_AGAIN;
    case ENOMEM:
        return SA_AIS_ERR_NO_MEMORY;
    case ENOSYS:
        return SA_AIS_ERR_NOT_SUPPORTED;
    case EMFILE:
    case ENFILE:
    case ENOSPC:
        return SA_AIS_ERR_NO_RESOURCES;
    default:
        return SA_AIS_ERR_LIBRARY;
    }
}

/* Connects with a timeout, so that a hung daemon does not block the program. Returns an errno. */
static int connect_service(const char *daemon, const char *service, size_t max_message, qb_ipcc_connection_t **connection) {
    char name[MAX_DAEMON_NAME];
    if (!daemon_service_name(daemon, service, name)) return ENAMETOOLONG;
    int descriptor = -1;
    *connection = qb_ipcc_connect_async(name, max_message, &descriptor);
    if (*connection == NULL) return errno;
    if (!daemon_is_trusted(daemon, descriptor)) {
        shutdown(descriptor, SHUT_RDWR);
        if (qb_ipcc_connect_continue(*connection) == 0) qb_ipcc_disconnect(*connection);
        /* The host's daemon is not running. */
        return ECONNREFUSED;
    }
    int64_t deadline = wire_now(WIRE_MONOTONIC) + CONNECT_MS * INT64_C(1000000);
    struct pollfd answer = {.fd = descriptor, .events = POLLIN};
    int ready;
    do {
        int64_t left = (deadline - wire_now(WIRE_MONOTONIC)) / 1000000;
        ready = poll(&answer, 1, left < 0 ? 0 : (int)left);
    } while (ready < 0 && errno == EINTR);
    /* libqb has no other way to abort the connection. */
    if (ready <= 0) shutdown(descriptor, SHUT_RDWR);
    int error = -qb_ipcc_connect_continue(*connection);
    return ready <= 0 ? EAGAIN : error;
}

SaAisErrorT wire_connect(const char *service, size_t max_message, struct wire **made) {
    char daemon[MAX_DAEMON_NAME];
    if (!daemon_path(daemon)) return refusal(ENAMETOOLONG);
    struct wire *wire = malloc(sizeof *wire);
    if (wire == NULL) return SA_AIS_ERR_NO_MEMORY;
    qb_ipcc_connection_t *connection;
    int error = connect_service(daemon, service, max_message, &connection);
    if (refusal(error) == SA_AIS_ERR_TRY_AGAIN && error != EAGAIN && daemon_is_listening(daemon)) {
        /* The daemon may have started between the two. */
        error = connect_service(daemon, service, max_message, &connection);
        if (error == ECONNREFUSED || error == ENOENT) error = ENOSYS;
    }
    if (error != 0) {
        free(wire);
        errno = error;
        return refusal(error);
    }
    daemon_reached(daemon);
    *wire = (struct wire){.connection = connection, .alarms = {-1, -1}, .poll = {.limit = POLL_NS}, .owner = getpid()};
    wire->woken = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (wire->woken < 0 || qb_ipcc_fd_get(connection, &wire->descriptor) < 0) {
        wire_close(wire);
        return SA_AIS_ERR_NO_RESOURCES;
    }
    name_process(wire->process);
    for (const char *at = daemon; *at != '\0'; at++) wire->origin = 257 * wire->origin + (unsigned char)*at;
    *made = wire;
    return SA_AIS_OK;
}

const char *wire_process(struct wire *wire) { return wire->process; }

uint64_t wire_origin(struct wire *wire) { return wire->origin; }

void wire_close(struct wire *wire) {
    if (wire->owner == getpid()) {
        qb_ipcc_disconnect(wire->connection);
    } else {
        /* qb_ipcc_disconnect would end the parent's connection through the shared memory, so libqb's state is left alone. */
        close(wire->descriptor);
    }
    if (wire->woken >= 0) close(wire->woken);
    for (int clock = WIRE_MONOTONIC; clock <= WIRE_REALTIME; clock++) {
        if (wire->alarms[clock] >= 0) close(wire->alarms[clock]);
    }
    free(wire);
}

/* ---- Messages ---- */

/* libqb sends a byte with each request, and spins while there is no room for it, so a stalled daemon would block the program. */
static bool has_wakeup_room(struct wire *wire) {
    int bytes = 0;
    if (++wire->wakeups < WAKEUPS_PER_CHECK) return true;
    if (ioctl(wire->descriptor, SIOCOUTQ, &bytes) == 0 && bytes > MAX_WAKEUP_BYTES) return false;
    wire->wakeups = 0;
    return true;
}

SaAisErrorT wire_send(struct wire *wire, const struct iovec *parts, size_t count) {
    if (!has_wakeup_room(wire)) return SA_AIS_ERR_TRY_AGAIN;
    ssize_t sent = qb_ipcc_sendv(wire->connection, parts, count);
    if (sent >= 0) return SA_AIS_OK;
    if (sent == -EAGAIN || sent == -EINTR || sent == -ETIMEDOUT) return SA_AIS_ERR_TRY_AGAIN;
    return sent == -EMSGSIZE ? SA_AIS_ERR_TOO_BIG : SA_AIS_ERR_LIBRARY;
}

static int sleep_until_ready(struct pollfd *ready, nfds_t count, int64_t deadline) {
    if (deadline == WIRE_NEVER) return poll(ready, count, -1);
    int64_t left = deadline - wire_now(WIRE_MONOTONIC);
    if (left <= 0) return poll(ready, count, 0);
    struct timespec limit = {left / 1000000000, left % 1000000000};
    return ppoll(ready, count, &limit, NULL);
}

/* Polls until the deadline. This is the only cancellation point, because cancellation inside libqb would lose a message. */
static int wait_ready(struct wire *wire, struct pollfd *ready, nfds_t count, int64_t deadline) {
    int found = 0;
    uint64_t now = (uint64_t)wire_now(WIRE_MONOTONIC);
    for (uint64_t until = adaptive_poll_begin(&wire->poll, now); found == 0 && now < until; now = (uint64_t)wire_now(WIRE_MONOTONIC))
        found = poll(ready, count, 0);
    if (found == 0) {
        adaptive_poll_missed(&wire->poll);
        found = sleep_until_ready(ready, count, deadline);
    }
    if (found > 0) adaptive_poll_came(&wire->poll, (uint64_t)wire_now(WIRE_MONOTONIC));
    return found;
}

/* Returns the length of a pending event, 0 if there is none, or -1 if the connection is lost. */
static ssize_t take_event(struct wire *wire, void *event, size_t size) {
    ssize_t length = qb_ipcc_event_recv(wire->connection, event, size, 0);
    if (length > 0) return length;
    return length == -EAGAIN || length == -EINTR || length == -ETIMEDOUT ? 0 : -1;
}

static ssize_t receive(struct wire *wire, void *event, size_t size, int64_t deadline, int cancel_state) {
    if (deadline == 0) return take_event(wire, event, size);
    struct pollfd ready[] = {{.fd = wire->descriptor, .events = POLLIN}, {.fd = wire->woken, .events = POLLIN}};
    for (;;) {
        pthread_setcancelstate(cancel_state, NULL);
        int count = wait_ready(wire, ready, 2, deadline);
        pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, NULL);
        if (count < 0 && errno != EINTR) return -1;
        if (count < 0) continue;
        if (ready[0].revents != 0) {
            ssize_t length = take_event(wire, event, size);
            if (length != 0) return length;
        }
        eventfd_t value;
        if (ready[1].revents != 0 && eventfd_read(wire->woken, &value) == 0) return 0;
        if (count == 0) return 0;
    }
}

ssize_t wire_receive(struct wire *wire, void *event, size_t size, int64_t deadline) {
    int cancel_state;
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
    ssize_t length = receive(wire, event, size, deadline, cancel_state);
    pthread_setcancelstate(cancel_state, NULL);
    return length;
}

ssize_t wire_response(struct wire *wire, void *response, size_t size) {
    for (;;) {
        ssize_t length = qb_ipcc_recv(wire->connection, response, size, RESPONSE_CHECK_MS);
        if (length > 0) return length;
        if (length != -EAGAIN && length != -EINTR && length != -ETIMEDOUT) return -1;
        struct pollfd end = {.fd = wire->descriptor};
        if (poll(&end, 1, 0) > 0) return -1;
    }
}

void wire_wake(struct wire *wire) { eventfd_write(wire->woken, 1); }

int wire_descriptor(struct wire *wire) { return wire->descriptor; }

/* ---- Alarms ---- */

int wire_alarm(struct wire *wire, enum wire_clock clock) {
    int *alarm = &wire->alarms[clock];
    if (*alarm < 0) *alarm = timerfd_create(CLOCKS[clock], TFD_CLOEXEC | TFD_NONBLOCK);
    return *alarm;
}

void wire_alarm_set(struct wire *wire, enum wire_clock clock, int64_t at) {
    struct itimerspec time = {0};
    /* A time of 0 would disarm the timer. */
    if (at <= 0) at = 1;
    if (at != WIRE_NEVER) time.it_value = (struct timespec){at / 1000000000, at % 1000000000};
    timerfd_settime(wire->alarms[clock], TFD_TIMER_ABSTIME, &time, NULL);
}
