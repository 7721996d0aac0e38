/*
 * The connection to a service, and the clocks. The implementation is chosen at link time: wire_libqb.c for the local daemon, or that
 * of the tests for simulated clusters on virtual time. No other library code reads the time, or sleeps except in pthread_cond_wait and
 * pthread_mutex_lock.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "saAis.h"

/* A connection to a service. Any thread may send, wake and read the time; only one at a time may receive. */
struct wire;

/* Nanoseconds. */
enum wire_clock {
    WIRE_MONOTONIC, /* monotonic; used for deadlines */
    WIRE_REALTIME   /* the wall clock, since 1970; it may be stepped */
};

#define WIRE_NEVER INT64_MAX

int64_t wire_now(enum wire_clock clock);

/*
 * Connects, for messages of up to `max_message` bytes. ERR_TRY_AGAIN: the daemon is not listening, or the node is not in a ring yet.
 * ERR_LIBRARY: this user may not connect, or errno has another cause. May also return ERR_NO_MEMORY, ERR_NO_RESOURCES or ERR_NOT_SUPPORTED.
 */
SaAisErrorT wire_connect(const char *service, size_t max_message, struct wire **wire);

/* Identifies this process in the cluster: 16 hexadecimal digits, the same for all its connections. */
const char *wire_process(struct wire *wire);

/* The result is the same for a program's connections to one daemon, in all libraries and across the daemon's restarts. */
uint64_t wire_origin(struct wire *wire);

/*
 * Sends one request at once. ERR_TRY_AGAIN: there is no room now, nothing was sent. ERR_TOO_BIG. ERR_LIBRARY: the
 * service is gone.
 */
SaAisErrorT wire_send(struct wire *wire, const struct iovec *parts, size_t count);

/*
 * Waits for the next event, and returns its length. 0: the deadline on WIRE_MONOTONIC has passed, or wire_wake was called. -1: the
 * service is gone. A deadline of 0 only polls, and ignores wire_wake. A cancellable thread is cancelled only while it waits, so no
 * event is lost.
 */
ssize_t wire_receive(struct wire *wire, void *event, size_t size, int64_t deadline);

/*
 * Waits for the response to a request, and returns its length, or -1 if the service is gone. The SA Forum services answer with events
 * instead, so only wire_libqb.c has this function.
 */
ssize_t wire_response(struct wire *wire, void *response, size_t size);

/* Makes the current or next wire_receive return 0. */
void wire_wake(struct wire *wire);

/* Readable while an event waits, and once the service is gone. */
int wire_descriptor(struct wire *wire);

/* A descriptor per clock that becomes readable at the time given to wire_alarm_set; -1 if it cannot be created. */
int wire_alarm(struct wire *wire, enum wire_clock clock);
void wire_alarm_set(struct wire *wire, enum wire_clock clock, int64_t at);

/*
 * Closes an unused connection. A forked child only closes its descriptors, so that the parent's connection survives and the daemon
 * notices the parent's exit.
 */
void wire_close(struct wire *wire);
