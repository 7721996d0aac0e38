#include <stdlib.h>

#include "tmr.h"

static bool is_before(const struct timer *a, const struct timer *b) {
    return a->due < b->due || (a->due == b->due && a->order < b->order);
}

static void put(struct deadlines *deadlines, struct timer *timer, size_t place) {
    deadlines->heap[place - 1] = timer;
    timer->place = place;
}

/* Puts the timer at a vacant place, or as far above or below it as the order requires. */
static void settle(struct deadlines *deadlines, struct timer *timer, size_t place) {
    struct timer **heap = deadlines->heap;
    for (; place > 1 && is_before(timer, heap[place / 2 - 1]); place /= 2) put(deadlines, heap[place / 2 - 1], place);
    for (size_t child; (child = 2 * place) <= deadlines->count; place = child) {
        if (child < deadlines->count && is_before(heap[child], heap[child - 1])) child++;
        if (!is_before(heap[child - 1], timer)) break;
        put(deadlines, heap[child - 1], place);
    }
    put(deadlines, timer, place);
}

bool deadlines_reserve(struct deadlines *deadlines, size_t count) {
    if (count <= deadlines->room) return true;
    size_t room = deadlines->room == 0 ? 16 : 2 * deadlines->room;
    struct timer **heap = realloc(deadlines->heap, room * sizeof *heap);
    if (heap == NULL) return false;
    deadlines->heap = heap;
    deadlines->room = room;
    return true;
}

void deadlines_add(struct deadlines *deadlines, struct timer *timer) {
    settle(deadlines, timer, ++deadlines->count);
}

void deadlines_remove(struct deadlines *deadlines, struct timer *timer) {
    if (timer->place == 0) return;
    struct timer *last = deadlines->heap[--deadlines->count];
    if (last != timer) settle(deadlines, last, timer->place);
    timer->place = 0;
}

struct timer *deadlines_first(const struct deadlines *deadlines) {
    return deadlines->count == 0 ? NULL : deadlines->heap[0];
}
