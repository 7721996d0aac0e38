/* The library's end of the holder lease: see plugins/lck/local-leases.ts. It needs no thread, because the node renews it unasked. */
#include <poll.h>

#include "lck.h"

#define MILLISECOND INT64_C(1000000)

double lease_clock(void) { return (double)wire_now(WIRE_MONOTONIC) / MILLISECOND; }

static void acknowledge(struct session *session, bool has_expired) {
    session_send(session, &LCK_ACKNOWLEDGE, &(struct lck_lease_ack){.clock_ms = lease_clock(), .expired = has_expired});
}

void lease_created(struct session *session) { ((struct lck *)session)->lease.until = WIRE_NEVER; }

void lease_renewed(struct session *session, const void *message) {
    const struct lck_lease *notice = message;
    double nanoseconds = notice->until_ms * MILLISECOND;
    int64_t until = nanoseconds >= (double)WIRE_NEVER ? WIRE_NEVER : nanoseconds > 0 ? (int64_t)nanoseconds : 0;
    struct lease *lease = &((struct lck *)session)->lease;
    int64_t now = wire_now(WIRE_MONOTONIC);
    /* A renewal that has run out on its way starts no new grace period, unless this process was busy for the last. */
    if (now < until || now > lease->grace_from + lease->grace) lease->is_in_grace = false;
    lease->until = until;
    lease->grace = notice->grace_ms * MILLISECOND;
    session_alarm(session, WIRE_MONOTONIC, lease->is_in_grace ? lease->grace_from + lease->grace : until);
    acknowledge(session, false);
}

void lease_ran_out(struct session *session) {
    struct lease *lease = &((struct lck *)session)->lease;
    struct pollfd unread = {.fd = wire_descriptor(session->wire), .events = POLLIN};
    if (!lease->is_in_grace) {
        lease->is_in_grace = true;
        lease->grace_from = wire_now(WIRE_MONOTONIC);
        session_alarm(session, WIRE_MONOTONIC, deadline_of(lease->grace));
        acknowledge(session, false);
    } else if (poll(&unread, 1, 0) > 0) {
        /* A renewal that has waited for this process must not count as the node's silence. */
        session_alarm(session, WIRE_MONOTONIC, deadline_of(MILLISECOND));
    } else {
        /* The connection stays open until Finalize, so a daemon that resumes would keep the locks. */
        acknowledge(session, true);
        session_abandon(session);
    }
}

static bool is_valid(void *session) { return wire_now(WIRE_MONOTONIC) < ((struct lck *)session)->lease.until; }

void lease_await(struct session *session) {
    if (!is_valid(session)) session_wait(session, is_valid, session, WIRE_NEVER);
}
