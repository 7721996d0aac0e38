/*
 * libqb's client functions for a 32-bit program. libqb's handshake contains a pointer and its rings a sem_t, so its own 32-bit build
 * cannot talk to a 64-bit daemon. These functions use the 64-bit layouts, and the daemon sees no difference. As with libqb, one thread
 * at a time may send, one may receive responses, and one events.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <poll.h>
#include <qb/qbipcc.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>

#include "../src/daemon_user.h"
#include "ring.h"

enum {
    AUTHENTICATE = -1,
    TYPE_SHM = 1,
    /* A wait for a semaphore does not notice the daemon's end, so it is interrupted this often. */
    SLICE_MS = 100
};

enum channel { REQUESTS, RESPONSES, EVENTS, CHANNELS };

/* core/client/protocol/libqb/handshake.ts. */
struct offer {
    _Alignas(8) int32_t id, size, error, type;
    uint32_t max_message;
    uint64_t pointer;
    char names[CHANNELS][PATH_BYTES];
};
_Static_assert(offsetof(struct offer, names) == 40, "the daemon's layout");

/* The control file of a connection over sockets has one for each channel. */
struct control {
    _Atomic int32_t in_flight, flow_control;
};

struct qb_ipcc_connection {
    /* The stream socket. With shared memory, it carries a byte for each request and event. */
    int setup;
    uint32_t max_message;
    uint32_t max_flow_control;
    struct ring rings[CHANNELS];
    /* The rest is for `qb_ipc_type: socket`. */
    struct control *control;
    int calls, events;
    /* An epoll set of `events` and `setup`, because a datagram socket does not report its peer's end. */
    int readiness;
};

/* ---- Connecting ---- */

/* libqb pads an abstract name with zeros to the full length. */
static bool set_address(struct sockaddr_un *address, const char *prefix, const char *name, const char *suffix) {
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    size_t length = (size_t)snprintf(address->sun_path, sizeof address->sun_path, "%s%s%s", prefix, name, suffix);
    if (prefix[0] == '@') address->sun_path[0] = '\0';
    if (length >= sizeof address->sun_path) errno = ENAMETOOLONG;
    return length < sizeof address->sun_path;
}

void qb_ipcc_disconnect(qb_ipcc_connection_t *c) {
    if (c == NULL) return;
    int error = errno;
    /* A forked child may still have the descriptor. */
    shutdown(c->setup, SHUT_RDWR);
    int descriptors[] = {c->setup, c->calls, c->events, c->readiness};
    for (size_t i = 0; i < sizeof descriptors / sizeof *descriptors; i++) {
        if (descriptors[i] >= 0) close(descriptors[i]);
    }
    for (int channel = 0; channel < CHANNELS; channel++) ring_close(&c->rings[channel]);
    if (c->control != NULL) munmap(c->control, CHANNELS * sizeof *c->control);
    free(c);
    errno = error;
}

qb_ipcc_connection_t *qb_ipcc_connect_async(const char *name, size_t max_message, int *descriptor) {
    qb_ipcc_connection_t *c = malloc(sizeof *c);
    if (c == NULL) return NULL;
    *c = (qb_ipcc_connection_t){.max_flow_control = 1, .calls = -1, .events = -1, .readiness = -1};
    if (max_message < sizeof(struct offer)) max_message = sizeof(struct offer);
    int32_t request[6] = {[0] = AUTHENTICATE, [2] = sizeof request, [4] = (int32_t)max_message};
    struct sockaddr_un address;
    *descriptor = c->setup = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (c->setup >= 0 && set_address(&address, access(FORCE_FILESYSTEM, F_OK) == 0 ? "/tmp/" : "@", name, "") &&
        connect(c->setup, (struct sockaddr *)&address, sizeof address) == 0 &&
        setsockopt(c->setup, SOL_SOCKET, SO_PASSCRED, &(int){1}, sizeof(int)) == 0 &&
        send(c->setup, request, sizeof request, MSG_NOSIGNAL) >= 0) {
        return c;
    }
    qb_ipcc_disconnect(c);
    return NULL;
}

static bool open_datagrams(int *descriptor, const struct offer *offer, const char *own, const char *peer) {
    struct sockaddr_un address;
    const char *name = offer->names[RESPONSES];
    int end = *descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return end >= 0 && setsockopt(end, SOL_SOCKET, SO_SNDBUF, &offer->max_message, sizeof offer->max_message) == 0 &&
           set_address(&address, "@", name, own) && bind(end, (struct sockaddr *)&address, sizeof address) == 0 &&
           set_address(&address, "@", name, peer) && connect(end, (struct sockaddr *)&address, sizeof address) == 0;
}

static bool open_sockets(qb_ipcc_connection_t *c, const struct offer *offer) {
    struct epoll_event readable = {.events = EPOLLIN};
    c->control = map_shared(offer->names[REQUESTS], "", CHANNELS * sizeof *c->control);
    return c->control != NULL && open_datagrams(&c->calls, offer, "-response", "-request") &&
           open_datagrams(&c->events, offer, "-event", "-event-tx") && (c->readiness = epoll_create1(EPOLL_CLOEXEC)) >= 0 &&
           epoll_ctl(c->readiness, EPOLL_CTL_ADD, c->events, &readable) == 0 &&
           epoll_ctl(c->readiness, EPOLL_CTL_ADD, c->setup, &readable) == 0;
}

static int accept_offer(qb_ipcc_connection_t *c) {
    struct offer offer;
    for (size_t have = 0; have < sizeof offer;) {
        poll(&(struct pollfd){.fd = c->setup, .events = POLLIN}, 1, -1);
        ssize_t length = recv(c->setup, (char *)&offer + have, sizeof offer - have, 0);
        if (length == 0 || (length < 0 && errno != EAGAIN)) return -ENOTCONN;
        if (length > 0) have += (size_t)length;
    }
    if (offer.error != 0) return offer.error;
    c->max_message = offer.max_message;
    offer.names[RESPONSES][PATH_BYTES - 1] = '\0';
    if (offer.type != TYPE_SHM) return open_sockets(c, &offer) ? 0 : -errno;
    int error = 0;
    for (int channel = 0; channel < CHANNELS && error == 0; channel++) error = ring_open(&c->rings[channel], offer.names[channel]);
    return error;
}

int qb_ipcc_connect_continue(qb_ipcc_connection_t *c) {
    int error = accept_offer(c);
    if (error == 0) return 0;
    qb_ipcc_disconnect(c);
    errno = -error;
    return error;
}

qb_ipcc_connection_t *qb_ipcc_connect(const char *name, size_t max_message) {
    int descriptor;
    qb_ipcc_connection_t *c = qb_ipcc_connect_async(name, max_message, &descriptor);
    return c != NULL && qb_ipcc_connect_continue(c) == 0 ? c : NULL;
}

int32_t qb_ipcc_fd_get(qb_ipcc_connection_t *c, int32_t *descriptor) {
    *descriptor = c->control == NULL ? c->setup : c->readiness;
    return 0;
}

int32_t qb_ipcc_is_connected(qb_ipcc_connection_t *c) {
    return poll(&(struct pollfd){.fd = c->setup, .events = POLLRDHUP}, 1, 0) <= 0;
}

/* ---- Sending ---- */

int32_t qb_ipcc_fc_enable_max_set(qb_ipcc_connection_t *c, uint32_t max) {
    c->max_flow_control = max;
    return 0;
}

static ssize_t try_send(qb_ipcc_connection_t *c, const struct iovec *parts, size_t count, size_t length) {
    uint32_t level = (uint32_t)(c->control == NULL ? c->rings[REQUESTS].header->flow_control : c->control[REQUESTS].flow_control);
    if (level > 0 && level <= c->max_flow_control) return -EAGAIN;
    if (c->control == NULL) {
        ssize_t sent = ring_write(&c->rings[REQUESTS], parts, count, length);
        /* The daemon counts requests by the semaphore, and a full socket wakes it without this byte. */
        return sent >= 0 && send(c->setup, "", 1, MSG_NOSIGNAL) < 0 && errno != EAGAIN ? -ENOTCONN : sent;
    }
    ssize_t sent = sendmsg(c->calls, &(struct msghdr){.msg_iov = (struct iovec *)parts, .msg_iovlen = count}, MSG_NOSIGNAL);
    if (sent < 0) return errno == ENOBUFS ? -EAGAIN : -errno;
    c->control[REQUESTS].in_flight++;
    return sent;
}

ssize_t qb_ipcc_sendv(qb_ipcc_connection_t *c, const struct iovec *parts, size_t count) {
    uint64_t length = 0;
    for (size_t i = 0; i < count; i++) length += parts[i].iov_len;
    if (length > c->max_message) return -EMSGSIZE;
    ssize_t sent = try_send(c, parts, count, (size_t)length);
    return sent >= 0 || qb_ipcc_is_connected(c) ? sent : -ENOTCONN;
}

ssize_t qb_ipcc_send(qb_ipcc_connection_t *c, const void *message, size_t length) {
    return qb_ipcc_sendv(c, &(struct iovec){(void *)message, length}, 1);
}

/* ---- Receiving ---- */

static int64_t now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static ssize_t try_receive(qb_ipcc_connection_t *c, enum channel channel, void *message, size_t size) {
    if (c->control == NULL) {
        /* An event is taken with its byte, so that the descriptor is readable exactly while one waits. */
        if (channel == EVENTS && recv(c->setup, &(char){0}, 1, 0) != 1) return -EAGAIN;
        return ring_read(&c->rings[channel], message, size);
    }
    ssize_t length = recv(channel == EVENTS ? c->events : c->calls, message, size, MSG_TRUNC);
    if (length < 0) return -errno;
    c->control[channel].in_flight--;
    return (size_t)length <= size ? length : -ENOBUFS;
}

/* A negative timeout never ends. */
static ssize_t receive(qb_ipcc_connection_t *c, enum channel channel, void *message, size_t size, int32_t timeout_ms) {
    struct pollfd ready[] = {{.fd = c->setup, .events = POLLIN}, {.fd = channel == EVENTS ? c->events : c->calls, .events = POLLIN}};
    int64_t deadline = now_ms() + timeout_ms;
    for (bool is_connected = true;;) {
        ssize_t length = try_receive(c, channel, message, size);
        if (length != -EAGAIN) return length;
        if (!is_connected) return -ENOTCONN;
        /* The daemon may have written a last message since the attempt. */
        if (!(is_connected = qb_ipcc_is_connected(c))) continue;
        int left = timeout_ms < 0 ? INT32_MAX : (int)(deadline - now_ms());
        if (left <= 0) return channel == EVENTS ? -EAGAIN : -ETIMEDOUT;
        if (c->control == NULL && channel == RESPONSES) ring_wait(&c->rings[channel], left < SLICE_MS ? left : SLICE_MS);
        else poll(ready, 2, left);
    }
}

ssize_t qb_ipcc_recv(qb_ipcc_connection_t *c, void *message, size_t size, int32_t timeout_ms) {
    return receive(c, RESPONSES, message, size, timeout_ms);
}

ssize_t qb_ipcc_event_recv(qb_ipcc_connection_t *c, void *message, size_t size, int32_t timeout_ms) {
    return receive(c, EVENTS, message, size, timeout_ms);
}

ssize_t qb_ipcc_sendv_recv(qb_ipcc_connection_t *c, const struct iovec *parts, uint32_t count, void *message, size_t size,
                           int32_t timeout_ms) {
    ssize_t sent = qb_ipcc_sendv(c, parts, count);
    return sent < 0 ? sent : receive(c, RESPONSES, message, size, timeout_ms);
}
