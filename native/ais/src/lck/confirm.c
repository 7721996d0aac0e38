/*
 * A node refuses the writes of the connections that a process had when it lost a lock. It cannot tell whether the program knew of the
 * loss when it made a later connection, so libSaCkpt asks here before the first write of each handle.
 */
#include "confirm.h"

#include "lck.h"
#include "runtime.h"

static bool is_relied_on(struct lck *lck, uint64_t origin) {
    struct session *session = &lck->session;
    return lck->held_count > 0 && lck->lease.guards_writes && !session->is_loss_known &&
           wire_origin(session->wire) == origin && session_receives_here(session);
}

/* Enters the next handle whose program believes that it holds locks, and handles its events. Returns NULL after the last. */
static struct lck *enter_next_holder(uint64_t origin, uint32_t *from) {
    for (SaUint64T handle; (handle = object_next_session(from)) != 0;) {
        struct lck *lck = session_enter(&LCK, handle);
        if (lck == NULL) continue;
        if (is_relied_on(lck, origin)) {
            session_poll(&lck->session);
            return lck;
        }
        object_leave(lck);
    }
    return NULL;
}

SaAisErrorT saLckChoraleConfirm(uint64_t origin) {
    uint32_t from = 0;
    for (struct lck *lck; (lck = enter_next_holder(origin, &from)) != NULL;) {
        SaAisErrorT error = lease_await(&lck->session, WIRE_NEVER);
        object_leave(lck);
        if (error == SA_AIS_ERR_LIBRARY) return error;
    }
    return SA_AIS_OK;
}

void lck_initialized(uint64_t origin) {
    uint32_t from = 0;
    for (struct lck *lck; (lck = enter_next_holder(origin, &from)) != NULL; object_leave(lck)) {
        if (lck->session.state == SESSION_LOST) lck->session.is_loss_known = true;
    }
}
