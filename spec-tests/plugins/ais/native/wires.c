#include "wires.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "frames.h"
#include "runtime.h"
#include "siblings.h"
#include "turns.h"
#include "wire.h"

enum { FULL_ONE_IN = 8 };

struct event {
    struct event *next;
    size_t length;
    uint8_t bytes[];
};

/* A descriptor that is readable or not. */
struct sign {
    int descriptor;
    bool raised;
};

struct alarm {
    struct sign sign;
    int64_t at;
};

struct wire {
    struct wire *next;
    uint32_t number;
    char process[17];
    enum { CONNECTING, CONNECTED, ENDED } state;
    SaAisErrorT error;
    struct event *events;
    struct event **last;
    bool woken;
    struct sign sign;
    struct alarm alarms[2];
};

static struct wire *wires;
static uint32_t last_number;
static int64_t now[2];
static __thread uint32_t process;

static struct wire **find(uint32_t number) {
    struct wire **found = &wires;
    while (*found != NULL && (*found)->number != number) found = &(*found)->next;
    return found;
}

static void show(struct sign *sign, bool raised) {
    if (sign->raised == raised || sign->descriptor < 0) return;
    sign->raised = raised;
    eventfd_t value = 1;
    if ((raised ? eventfd_write(sign->descriptor, 1) : eventfd_read(sign->descriptor, &value)) != 0) abort();
}

static void show_events(struct wire *wire) { show(&wire->sign, wire->events != NULL || wire->state == ENDED); }

void wires_process(uint32_t number) { process = number; }

void wires_time(int64_t steady, int64_t calendar) {
    now[WIRE_MONOTONIC] = steady;
    now[WIRE_REALTIME] = calendar;
    for (struct wire *wire = wires; wire != NULL; wire = wire->next) {
        for (int clock = 0; clock < 2; clock++) show(&wire->alarms[clock].sign, wire->alarms[clock].at <= now[clock]);
    }
}

int64_t wires_alarm(void) {
    int64_t earliest = TURNS_NEVER;
    for (struct wire *wire = wires; wire != NULL; wire = wire->next) {
        for (int clock = 0; clock < 2; clock++) {
            int64_t at = wire->alarms[clock].at;
            if (at == WIRE_NEVER || at <= now[clock]) continue;
            int64_t due = now[WIRE_MONOTONIC] + (at - now[clock]);
            if (due < earliest) earliest = due;
        }
    }
    return earliest;
}

void wires_connected(uint32_t number, uint32_t error) {
    struct wire *wire = *find(number);
    if (wire == NULL) return;
    wire->state = error == SA_AIS_OK ? CONNECTED : ENDED;
    wire->error = error;
    turns_wake(wire);
}

void wires_event(uint32_t number, const void *bytes, size_t length) {
    struct wire *wire = *find(number);
    if (wire == NULL) return;
    struct event *event = malloc(sizeof *event + length);
    event->next = NULL;
    event->length = length;
    memcpy(event->bytes, bytes, length);
    *wire->last = event;
    wire->last = &event->next;
    show_events(wire);
    turns_wake(wire);
}

void wires_ended(uint32_t number) {
    struct wire *wire = *find(number);
    if (wire == NULL) return;
    wire->state = ENDED;
    show_events(wire);
    turns_wake(wire);
}

int64_t wire_now(enum wire_clock clock) { return now[clock]; }

static void close_wire(struct wire *wire) {
    struct iovec part = PART(wire->number);
    say(WORD_CLOSE, &part, 1);
    *find(wire->number) = wire->next;
    for (struct event *event = wire->events, *following; event != NULL; event = following) {
        following = event->next;
        free(event);
    }
    close(wire->sign.descriptor);
    for (int clock = 0; clock < 2; clock++) {
        if (wire->alarms[clock].sign.descriptor >= 0) close(wire->alarms[clock].sign.descriptor);
    }
    free(wire);
}

static SaAisErrorT connect_wire(const char *service, struct wire **connected) {
    struct wire *wire = calloc(1, sizeof *wire);
    wire->number = ++last_number;
    wire->last = &wire->events;
    wire->sign.descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    for (int clock = 0; clock < 2; clock++) wire->alarms[clock] = (struct alarm){.sign.descriptor = -1, .at = WIRE_NEVER};
    snprintf(wire->process, sizeof wire->process, "%016x", process);
    wire->next = wires;
    wires = wire;
    struct iovec parts[] = {PART(wire->number), PART(process), {(void *)service, strlen(service)}};
    say(WORD_CONNECT, parts, 3);
    while (wire->state == CONNECTING) turns_wait(wire, TURNS_NEVER);
    if (wire->error == SA_AIS_OK) {
        *connected = wire;
        return SA_AIS_OK;
    }
    SaAisErrorT error = wire->error;
    close_wire(wire);
    return error;
}

const char *wire_process(struct wire *wire) { return wire->process; }

/* See `process` in puppet.ts. */
uint64_t wire_origin(struct wire *wire) { return strtoull(wire->process, NULL, 16) >> 16; }

static SaAisErrorT send_request(struct wire *wire, const struct iovec *parts, size_t count) {
    if (wire->state == ENDED) return SA_AIS_ERR_LIBRARY;
    /* The real one has no room now and then. */
    if (turns_chance(FULL_ONE_IN)) return SA_AIS_ERR_TRY_AGAIN;
    struct iovec all[count + 1];
    all[0] = (struct iovec)PART(wire->number);
    memcpy(all + 1, parts, count * sizeof *parts);
    say(WORD_SEND, all, count + 1);
    return SA_AIS_OK;
}

static ssize_t receive(struct wire *wire, void *bytes, size_t size, int64_t deadline) {
    /* Who only looks may look again and again, for something that another thread does. */
    if (wire->events == NULL && deadline <= now[WIRE_MONOTONIC]) turns_yield();
    while (wire->events == NULL) {
        if (wire->state == ENDED) return -1;
        if (wire->woken || !turns_wait(wire, deadline)) {
            wire->woken = false;
            return 0;
        }
    }
    struct event *event = wire->events;
    if (event->length > size) {
        fprintf(stderr, "an event of %zu bytes for a library that takes %zu\n", event->length, size);
        abort();
    }
    wire->events = event->next;
    if (wire->events == NULL) wire->last = &wire->events;
    size_t length = event->length;
    memcpy(bytes, event->bytes, length);
    free(event);
    show_events(wire);
    return (ssize_t)length;
}

void wire_wake(struct wire *wire) {
    wire->woken = true;
    turns_wake(wire);
}

int wire_descriptor(struct wire *wire) { return wire->sign.descriptor; }

int wire_alarm(struct wire *wire, enum wire_clock clock) {
    struct sign *sign = &wire->alarms[clock].sign;
    if (sign->descriptor < 0) sign->descriptor = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    return sign->descriptor;
}

void wire_alarm_set(struct wire *wire, enum wire_clock clock, int64_t at) {
    wire->alarms[clock].at = at;
    show(&wire->alarms[clock].sign, at <= now[clock]);
}

/* ---- What a library sees of them ---- */

SaAisErrorT wire_connect(const char *service, size_t max_message, struct wire **wire) {
    (void)max_message;
    turns_watched(false);
    SaAisErrorT error = connect_wire(service, wire);
    turns_watched(true);
    return error;
}

SaAisErrorT wire_send(struct wire *wire, const struct iovec *parts, size_t count) {
    turns_watched(false);
    SaAisErrorT error = send_request(wire, parts, count);
    turns_watched(true);
    return error;
}

ssize_t wire_receive(struct wire *wire, void *event, size_t size, int64_t deadline) {
    turns_watched(false);
    ssize_t length = receive(wire, event, size, deadline);
    turns_watched(true);
    return length;
}

void wire_close(struct wire *wire) {
    turns_watched(false);
    close_wire(wire);
    turns_watched(true);
}

/* Replaces the libraries' own, so that each counter of a handle wraps after two numbers. */
uint32_t counter_start = UINT32_MAX - 2;

/* Stands in for the calls that bring the counters of a library handle back to their start. */
int rewind_counters(SaUint64T handle) {
    ENTER(struct session *session, object_enter(&SESSION, handle));
    siblings_count_from(session->siblings, counter_start);
    session->free_calls = 0;
    return SA_AIS_OK;
}
