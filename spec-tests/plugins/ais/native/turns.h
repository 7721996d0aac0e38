/*
 * One thread runs at a time, until it waits: so what a program does follows from its input and a seed alone. The functions of
 * pthread.h that wait are replaced when the program is linked (TURNS in build.ts).
 */
#ifndef TURNS_H
#define TURNS_H

#include <stdbool.h>
#include <stdint.h>

#define TURNS_NEVER INT64_MAX

/*
 * The calling thread has the first turn. `idle` is called when everybody waits, by the last one who did, with the earliest
 * deadline: it wakes somebody, or has time pass, and gives the time.
 */
void turns_begin(int64_t (*idle)(int64_t earliest));

/* A thread that waits for its first turn. */
void turns_start(void (*work)(void *about), void *about);

/* From now on a thread may lose its turn wherever it could, one time in `switches`, by the seed. 0: only where it waits. */
void turns_seed(uint64_t seed, unsigned switches);

/* One time in so many, by the seed; never without one. */
bool turns_chance(unsigned one_in);

/* Until somebody wakes who waits for `what`. False: the deadline has passed. */
bool turns_wait(const void *what, int64_t deadline);
void turns_wake(const void *what);

/* Whether the thread sanitizer looks at what this thread does to memory: in the libraries, not in the test's own functions. */
void turns_watched(bool is);

/* Ends the program. */
_Noreturn void turns_end(void);

/*
 * For the sanitizer, what follows `turns_learn` in one thread comes after what was before `turns_tell` in another: a program knows a
 * handle only from the call that gave it.
 */
void turns_tell(void);
void turns_learn(void);

/* Lets others run who can. */
void turns_yield(void);

#endif
