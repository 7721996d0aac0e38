#include <stdlib.h>

#include "runtime.h"
#include "siblings.h"

/*
 * Threads whose replies arrived together send their next requests together. The first requests are held until the last thread is
 * awake, so that the daemon wakes once and gets them as one batch.
 */
enum {
    /* After this time the receiving thread sends the batch in any case. */
    MAX_BATCH_DELAY = 1000000,
    /* Per request: copying more takes longer than it saves. */
    MAX_BYTES = 4096
};

struct kept {
    struct kept *next;
    uint32_t call;
    size_t length;
    max_align_t bytes[];
};

int64_t requests_until(void) { return wire_now(WIRE_MONOTONIC) + MAX_BATCH_DELAY; }

/* Returns false if the request must be sent at once. */
static bool keep(struct session *session, const struct iovec *parts, size_t count, uint32_t call) {
    if (session->signalled_count == 0) return false;
    int64_t until = requests_until();
    if (session->receiver != NULL && session->receiving_until > until) return false;
    size_t length = 0;
    for (size_t i = 0; i < count; i++) length += parts[i].iov_len;
    struct kept *kept = length > MAX_BYTES ? NULL : malloc(sizeof *kept + length);
    if (kept == NULL) return false;
    calls_retry_before(session, until);
    *kept = (struct kept){.call = call};
    kept->length = proto_join(kept->bytes, parts, count);
    struct kept **last = &session->kept;
    while (*last != NULL) last = &(*last)->next;
    *last = kept;
    return true;
}

bool requests_send(struct session *session) {
    bool is_refused = false;
    while (session->kept != NULL) {
        struct iovec part = {session->kept->bytes, session->kept->length};
        SaAisErrorT error = siblings_send(session, &part, 1);
        if (error == SA_AIS_ERR_TRY_AGAIN) {
            session->retry_at = requests_until();
            break;
        }
        uint32_t call = session->kept->call;
        requests_take_back(session, call);
        if (error == SA_AIS_OK) continue;
        calls_take(session, call, error, NULL, 0);
        is_refused = true;
    }
    if (is_refused) session_wake(session);
    return session->kept == NULL;
}

SaAisErrorT request_send(struct session *session, const struct iovec *parts, size_t count, uint32_t call,
                         bool may_be_kept) {
    if (may_be_kept && keep(session, parts, count, call)) return SA_AIS_OK;
    return requests_send(session) ? siblings_send(session, parts, count) : SA_AIS_ERR_TRY_AGAIN;
}

void requests_take_back(struct session *session, uint32_t call) {
    struct kept **link = &session->kept;
    while (*link != NULL && (*link)->call != call) link = &(*link)->next;
    struct kept *kept = *link;
    if (kept == NULL) return;
    *link = kept->next;
    free(kept);
}

void requests_forget(struct session *session) {
    while (session->kept != NULL) requests_take_back(session, session->kept->call);
}
