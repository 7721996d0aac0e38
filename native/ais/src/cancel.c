#include "runtime.h"

/*
 * A program may cancel its threads at any time, most often the dispatching one. Inside the library, cancellation is enabled only where
 * the thread holds nothing: while Dispatch waits, and in a callback. Elsewhere it is deferred.
 */

static _Thread_local unsigned entered;
/* The program's cancellation state. */
static _Thread_local int state;

void cancel_forbid(void) {
    if (entered++ == 0) pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
}

void cancel_allow(void) {
    if (--entered == 0) pthread_setcancelstate(state, NULL);
}

unsigned cancel_begin(void) {
    unsigned before = entered;
    entered = 0;
    pthread_setcancelstate(state, NULL);
    return before;
}

void cancel_end(unsigned before) {
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
    entered = before;
}
