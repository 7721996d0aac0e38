/*
 * Decides whether to busy-poll briefly before sleeping, because a wake-up costs more than a short reply takes. Polling pays off while
 * replies arrive that fast. It is wasted when the peer or another process needs this CPU, so each miss doubles the number of skipped
 * polls. For C and C++.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum { ADAPTIVE_POLL_MIN_PAUSE = 4, ADAPTIVE_POLL_MAX_PAUSE = 4096 };

/* All but `limit` begin as zero. */
struct adaptive_poll {
    /* The longest poll, in the unit of the times below. */
    uint64_t limit;
    uint64_t waits_since;
    bool is_prompt;
    bool is_polling;
    uint32_t pause;
    uint32_t skips;
};

/* Call it when nothing is pending. Returns the time until which to poll. */
static inline uint64_t adaptive_poll_begin(struct adaptive_poll *poll, uint64_t now) {
    poll->waits_since = now;
    if (!poll->is_prompt || poll->limit == 0) return now;
    poll->is_prompt = false;
    if (poll->skips > 0) {
        poll->skips--;
        return now;
    }
    poll->is_polling = true;
    return now + poll->limit;
}

static inline void adaptive_poll_came(struct adaptive_poll *poll, uint64_t now) {
    poll->is_prompt = now - poll->waits_since <= poll->limit;
    if (poll->is_polling) poll->pause /= 2;
    poll->is_polling = false;
}

static inline void adaptive_poll_missed(struct adaptive_poll *poll) {
    if (!poll->is_polling) return;
    poll->is_polling = false;
    poll->pause *= 2;
    if (poll->pause < ADAPTIVE_POLL_MIN_PAUSE) poll->pause = ADAPTIVE_POLL_MIN_PAUSE;
    if (poll->pause > ADAPTIVE_POLL_MAX_PAUSE) poll->pause = ADAPTIVE_POLL_MAX_PAUSE;
    poll->skips = poll->pause;
}
