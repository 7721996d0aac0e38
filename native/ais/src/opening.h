/* Opens the objects of a library handle: checkpoints, channels, queues and lock resources. */
#ifndef AIS_OPENING_H
#define AIS_OPENING_H

#include "library.h"

struct opening {
    struct session *session;
    const struct kind *kind;
    const struct operation *open;
    const void *request;
    /* Takes a message whose first field is the number. */
    const struct operation *close;
    /* Optional; with the lock. Called after a successful open, to store data from the reply. */
    void (*done)(void *object, const void *reply);
    /* Set by opening_create. The request must carry the number, which identifies the object to the service. */
    SaUint64T handle;
    uint32_t number;
};

/* All of these need the lock. Returns false if memory runs out, which the next call then reports. */
bool opening_create(struct opening *opening);

/* Opens the object and writes its handle. After a timeout it is closed, in case the open still succeeds. */
SaAisErrorT opening_call(struct opening *opening, SaTimeT timeout, SaUint64T *handle);

/* The same with a callback. */
SaAisErrorT opening_start(struct opening *opening, SaInvocationT invocation,
                          void (*opened)(SaInvocationT invocation, SaUint64T handle, SaAisErrorT error));

#endif
