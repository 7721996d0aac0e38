#include "clm.h"

static const struct notice NOTICES[] = {{CLM_TRANSITION, &clm_transition_type, clm_transition}, {0}};

const struct library CLM = {
    .service = "clm",
    .max_message = 65536,
    .version = {'B', 1, 1},
    SESSION_TYPE(struct clm),
    .notices = NOTICES,
};

DEFINE_LIFE_CYCLE(Clm, CLM)
