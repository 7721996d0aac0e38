/* Internal declarations of libSaLck. */
#ifndef AIS_LCK_H
#define AIS_LCK_H

#include "library.h"
#include "saLck.h"

/* openais programs unlock refused requests, so this many of their ids stay valid. */
enum { REFUSED_KEPT = 64 };

struct lck {
    struct session session;
    SaLckCallbacksT callbacks;
    /* Names this library handle in deadlock detection. Empty before the first open. */
    char owner[64];
    SaLckLockIdT refused[REFUSED_KEPT];
    size_t refused_count;
};

/* A lock or a request for one. Its handle is the program's lock id. */
struct lock {
    struct object object;
    /* Number of its resource. */
    uint32_t resource;
    /* The request was refused, and the service no longer knows it. */
    bool is_refused;
};

extern const struct library LCK;
extern const struct kind RESOURCE;
extern const struct kind LOCK;

/* Handle the service's notices: a request is waiting for a lock, and a lock was revoked in a partition merge. */
void lck_waiter(struct session *session, const void *body, size_t length);
void lck_stripped(struct session *session, const void *body, size_t length);

#endif
