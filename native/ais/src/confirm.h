/* The function of libSaLck that libSaCkpt calls. It is weak, because a program need not have both libraries. */
#pragma once

#include <stdint.h>

#include "saAis.h"

/*
 * Without any lock: returns ERR_LIBRARY if the program has lost a lock at this wire_origin, and does not know that yet. It waits while
 * a lease is undecided.
 */
__attribute__((weak)) SaAisErrorT saLckChoraleConfirm(uint64_t origin);
