/*
 * A process and its forked children have the same connection of an openais handle, and may all call at once. The invariant: they never
 * use the same number, only one of them sends or receives at a time, and a reply reaches the process that waits for it.
 * Any other event is for the process that receives it, except that all of them get the latest renewal.
 */
#pragma once

#include "library.h"

/* Returns NULL if memory runs out. */
struct siblings *siblings_create(uint32_t counter_start);
void siblings_free(struct siblings *siblings);
void siblings_before_fork(struct session *session);
void siblings_in_child(struct siblings *siblings);

/* Sets both counters. */
void siblings_count_from(struct siblings *siblings, uint32_t last);
uint32_t siblings_next_call(struct siblings *siblings);
uint32_t siblings_next_object(struct siblings *siblings);

/* Directs the reply to a call to this process. Returns false if too many calls are waiting. */
bool siblings_expect(struct siblings *siblings, uint32_t call);
void siblings_forget(struct siblings *siblings, uint32_t call);

/* These stand for wire_send, wire_receive and wire_wake. */
SaAisErrorT siblings_send(struct session *session, const struct iovec *parts, size_t count);
ssize_t siblings_receive(struct session *session, void *event, int64_t deadline);
void siblings_wake(struct session *session);

/* With the lock: handles the renewal that another process has received, if this one has not seen it. */
void siblings_take_renewal(struct session *session);
