#include <errno.h>

#include "runtime.h"

/*
 * A seat is a semaphore on which a thread sleeps while another one receives. It is posted only after the lock is released, so that the
 * thread does not wake to find the lock taken. The thread may have left by then, so seats belong to the session, not to its stack.
 * When all are in use, a thread uses a semaphore of its own, which is posted with the lock held.
 */

void seats_prepare(struct session *session) {
    session->taken = session->signalled = 0;
    for (size_t seat = 0; seat < SEATS; seat++) sem_init(&session->seats[seat], 0, 0);
}

void seat_take(struct session *session, struct seat *seat) {
    seat->is_asleep = false;
    seat->number = ~session->taken == 0 ? SEATS : __builtin_ctzll(~session->taken);
    if (seat->number == SEATS) sem_init(&seat->fallback, 0, 0);
    else session->taken |= UINT64_C(1) << seat->number;
}

void seat_leave(struct session *session, struct seat *seat) {
    if (seat->number == SEATS) sem_destroy(&seat->fallback);
    else session->taken &= ~(UINT64_C(1) << seat->number);
}

void seat_signal(struct session *session, struct seat *seat) {
    if (!seat->is_asleep) return;
    seat->is_asleep = false;
    if (seat->number == SEATS) sem_post(&seat->fallback);
    else session->signalled |= UINT64_C(1) << seat->number;
}

void seat_sleep(struct session *session, struct seat *seat, bool is_cancellable) {
    sem_t *turn = seat->number == SEATS ? &seat->fallback : &session->seats[seat->number];
    seat->is_asleep = true;
    session_unlock(session);
    unsigned before = is_cancellable ? cancel_begin() : 0;
    while (sem_wait(turn) != 0 && errno == EINTR) continue;
    if (is_cancellable) cancel_end(before);
    pthread_mutex_lock(&session->lock);
    seat->is_asleep = false;
}

void session_unlock(struct session *session) {
    uint64_t signalled = session->signalled;
    session->signalled = 0;
    pthread_mutex_unlock(&session->lock);
    for (; signalled != 0; signalled &= signalled - 1) sem_post(&session->seats[__builtin_ctzll(signalled)]);
}
