/* The library's end of the holder lease: see plugins/lck/local-leases.ts. */
#include <poll.h>

#include "lck.h"

#define MILLISECOND INT64_C(1000000)
/* A process that sees the end of its lease later than this has been stopped. */
#define MAX_LATENESS (50 * MILLISECOND)
/* The time in which a running node answers. */
#define ANSWER_TIME (10 * MILLISECOND)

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
    if (until != WIRE_NEVER) session_watch(session);
    lease->has_expired = false;
    lease->guards_writes = notice->guards_writes;
    lease->until = until;
    lease->grace = notice->grace_ms * MILLISECOND;
    session_alarm(session, WIRE_MONOTONIC, lease->is_in_grace ? lease->grace_from + lease->grace : until);
    acknowledge(session, false);
}

/* The connection stays open until Finalize, so a daemon that resumes would keep the locks unless it is told. */
static void give_up(struct session *session) {
    acknowledge(session, true);
    session_abandon(session);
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
    } else if (session_is_awaited(session)) {
        give_up(session);
    } else {
        /* A busy program still relies on its locks, and the node may yet renew them. So only its next call gives them up. */
        lease->has_expired = true;
        session_alarm(session, WIRE_MONOTONIC, deadline_of(MAX_LATENESS));
    }
}

static bool is_valid(void *session) { return wire_now(WIRE_MONOTONIC) < ((struct lck *)session)->lease.until; }

SaAisErrorT lease_await(struct session *session, int64_t deadline) {
    if (!is_valid(session)) TRY(session_wait(session, is_valid, session, deadline));
    return session_state(session);
}

/* The next holder waits for the grace period too, so the locks are held during one that began in time. */
static bool is_certain(const struct lease *lease) {
    int64_t now = wire_now(WIRE_MONOTONIC);
    int64_t seen_at = lease->is_in_grace ? lease->grace_from : now;
    return seen_at - lease->until <= MAX_LATENESS && now - seen_at <= lease->grace;
}

enum readiness lease_readiness(struct session *session) {
    const struct lease *lease = &((struct lck *)session)->lease;
    if (lease->has_expired) return ENDS_SESSION;
    return is_valid(session) || (session_is_selected(session) && is_certain(lease)) ? RUNS_CALLBACKS : HOLDS_CALLBACKS;
}

SaAisErrorT lease_dispatching(struct session *session, SaDispatchFlagsT flags) {
    const struct lease *lease = &((struct lck *)session)->lease;
    if (lease->has_expired) give_up(session);
    /* Programs take SA_AIS_OK to mean that they hold their locks, and a readable selection object has promised them a callback. */
    bool is_selected = session_is_selected(session);
    if (is_certain(lease) || (((struct lck *)session)->held_count == 0 && !is_selected)) return SA_AIS_OK;
    bool is_brief = flags == SA_DISPATCH_ONE && !is_selected;
    SaAisErrorT error = lease_await(session, is_brief ? deadline_of(ANSWER_TIME) : WIRE_NEVER);
    return error == SA_AIS_ERR_TIMEOUT ? SA_AIS_ERR_TRY_AGAIN : SA_AIS_OK;
}
