/*
 * A C program that does what a test tells it: it calls any function of the libraries that are linked to it, each call in a
 * thread of its own, with memory laid out by the test, and asks the test what its callbacks do. See frames.h and puppet.ts.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#if __has_include(<valgrind/memcheck.h>)
#include <valgrind/memcheck.h>
#else
#define VALGRIND_MAKE_MEM_DEFINED(address, length)
#endif

#include "frames.h"
#include "saAmf.h"
#include "turns.h"
#include "wires.h"

enum { IN = 3, OUT = 4, PIPE_BYTES = 1 << 20, MAX_ARGUMENTS = 8, PATIENCE_SECONDS = 20, PLACES = 8192 };

/* For what the test has a library keep the address of. */
extern uint64_t places[PLACES];
uint64_t places[PLACES];

/* ---- Frames ---- */

static uint8_t *words;
static size_t words_length, words_size;

void say(enum word word, const struct iovec *parts, size_t count) {
    uint32_t head[] = {sizeof word, word};
    for (size_t i = 0; i < count; i++) head[0] += (uint32_t)parts[i].iov_len;
    size_t length = words_length + sizeof head[0] + head[0];
    if (length > words_size) words = realloc(words, words_size = 2 * length);
    uint8_t *at = words + words_length;
    at = (uint8_t *)memcpy(at, head, sizeof head) + sizeof head;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].iov_len > 0) memcpy(at, parts[i].iov_base, parts[i].iov_len);
        at += parts[i].iov_len;
    }
    words_length = length;
}

static void flush(void) {
    /* Whole structures are shown, with what is between their members. */
    VALGRIND_MAKE_MEM_DEFINED(words, words_length);
    for (size_t at = 0; at < words_length;) {
        ssize_t written = write(OUT, words + at, words_length - at);
        if (written < 0 && errno != EINTR) turns_end();
        if (written > 0) at += (size_t)written;
    }
    words_length = 0;
}

static void fetch(void *bytes, size_t length) {
    for (size_t at = 0; at < length;) {
        ssize_t got = read(IN, (uint8_t *)bytes + at, length - at);
        if (got == 0 || (got < 0 && errno != EINTR)) turns_end();
        if (got > 0) at += (size_t)got;
    }
}

/* The next value of an order. */
#define TAKE(type, at) (at += sizeof(type), *(type *)memcpy(&(type){0}, at - sizeof(type), sizeof(type)))

/* ---- Calls ---- */

/*
 * u64 function, u32 count of arguments, each {u32 block, u64 value}: a pointer to the block of this number, from 1, or the
 * value; u32 count of blocks, each {u32 length, u32 whether the test wants it back, u32 count of pointers in it, each {u32 where,
 * u32 block}, its bytes}.
 */
struct job {
    struct job *next;
    uint32_t number;
    /* A callback's return, not a call. */
    bool is_return;
    uint32_t process;
    uint8_t order[];
};

struct worker {
    uint32_t number;
    struct job *jobs;
    /* What it is doing, of which the last has called back. */
    uint32_t call;
    bool busy;
};

typedef uint64_t function(uint64_t, uint64_t, uint64_t, uint64_t, uint64_t, uint64_t, uint64_t, uint64_t);

struct block {
    uint8_t *bytes;
    uint32_t length;
    uint32_t wanted;
};

static void call(uint32_t number, const uint8_t *at, bool is_library) {
    function *called = (function *)(uintptr_t)TAKE(uint64_t, at);
    uint64_t arguments[MAX_ARGUMENTS] = {0};
    uint32_t which[MAX_ARGUMENTS] = {0};
    uint32_t count = TAKE(uint32_t, at);
    for (uint32_t i = 0; i < count; i++) {
        which[i] = TAKE(uint32_t, at);
        arguments[i] = TAKE(uint64_t, at);
    }
    uint32_t blocks = TAKE(uint32_t, at);
    const uint8_t *described = at;
    struct block block[blocks + 1];
    for (uint32_t i = 0; i < blocks; i++) {
        block[i].length = TAKE(uint32_t, at);
        block[i].wanted = TAKE(uint32_t, at);
        uint32_t pointers = TAKE(uint32_t, at);
        at += 8 * pointers + block[i].length;
        block[i].bytes = malloc(block[i].length);
    }
    at = described;
    for (uint32_t i = 0; i < blocks; i++) {
        at += 8;
        uint32_t pointers = TAKE(uint32_t, at);
        const uint8_t *pointer = at;
        at += 8 * pointers;
        memcpy(block[i].bytes, at, block[i].length);
        at += block[i].length;
        for (uint32_t p = 0; p < pointers; p++) {
            uint32_t where = TAKE(uint32_t, pointer);
            uint8_t *target = block[TAKE(uint32_t, pointer) - 1].bytes;
            memcpy(block[i].bytes + where, &target, sizeof target);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (which[i] != 0) arguments[i] = (uintptr_t)block[which[i] - 1].bytes;
    }
    uint64_t *a = arguments;
    turns_learn();
    if (is_library) turns_watched(true);
    uint64_t result = called(a[0], a[1], a[2], a[3], a[4], a[5], a[6], a[7]);
    if (is_library) turns_watched(false);
    turns_tell();
    struct iovec parts[blocks + 2];
    parts[0] = (struct iovec)PART(number);
    parts[1] = (struct iovec)PART(result);
    size_t said = 2;
    for (uint32_t i = 0; i < blocks; i++) {
        if (block[i].wanted) parts[said++] = (struct iovec){block[i].bytes, block[i].length};
    }
    say(WORD_ANSWER, parts, said);
    for (uint32_t i = 0; i < blocks; i++) free(block[i].bytes);
}

/* ---- Threads ---- */

static struct worker **workers;
static uint32_t workers_count;
static uint32_t last_callback;
static __thread struct worker *own;

/* The next call for this thread, or the return of the callback that it is in. */
static struct job *next_job(uint32_t callback) {
    for (;;) {
        for (struct job **at = &own->jobs; *at != NULL; at = &(*at)->next) {
            struct job *job = *at;
            if (job->is_return && job->number != callback) continue;
            *at = job->next;
            return job;
        }
        turns_wait(own, TURNS_NEVER);
    }
}

/* Does calls until the callback returns; for ever without one. */
static void serve(uint32_t callback) {
    for (;;) {
        struct job *job = next_job(callback);
        bool is_over = job->is_return;
        if (!is_over) {
            uint32_t outer = own->call;
            own->call = job->number;
            wires_process(job->process);
            call(job->number, job->order, true);
            own->call = outer;
            if (callback == 0) own->busy = false;
        }
        free(job);
        if (is_over) return;
    }
}

static void work(void *worker) {
    own = worker;
    serve(0);
}

static struct worker *new_worker(void) {
    struct worker *worker = calloc(1, sizeof *worker);
    workers = realloc(workers, (workers_count + 1) * sizeof *workers);
    workers[workers_count++] = worker;
    worker->number = workers_count;
    return worker;
}

static struct worker *free_worker(void) {
    /* A library's own thread is no worker. */
    if (own != NULL && !own->busy) return own;
    for (uint32_t i = 0; i < workers_count; i++) {
        if (!workers[i]->busy) return workers[i];
    }
    struct worker *worker = new_worker();
    turns_start(work, worker);
    return worker;
}

static void give(struct worker *worker, struct job *job) {
    struct job **at = &worker->jobs;
    while (*at != NULL) at = &(*at)->next;
    *at = job;
    worker->busy = true;
    turns_wake(worker);
}

/* Calls this again as soon as it is answered, so many times; gives the last result, or the first that is an error. */
uint64_t call_again(uint64_t times, function *called, uint64_t a, uint64_t b, uint64_t c, uint64_t d);
uint64_t call_again(uint64_t times, function *called, uint64_t a, uint64_t b, uint64_t c, uint64_t d) {
    uint64_t result = SA_AIS_OK;
    while (times-- > 0 && (uint32_t)result == SA_AIS_OK) result = called(a, b, c, d, 0, 0, 0, 0);
    return result;
}

/* ---- Callbacks: callback_ARGUMENTS_PLACE ---- */

static void called_back(uint32_t count, uint32_t place, uint64_t *arguments) {
    turns_watched(false);
    uint32_t number = ++last_callback;
    struct iovec parts[] = {PART(own->call), PART(own->number), PART(number), PART(place), {arguments, count * 8}};
    say(WORD_CALLBACK, parts, 5);
    serve(number);
    turns_watched(true);
}

#define CALLBACK(count, place)                                                                                         \
    void callback_##count##_##place(uint64_t a, uint64_t b, uint64_t c, uint64_t d);                                   \
    void callback_##count##_##place(uint64_t a, uint64_t b, uint64_t c, uint64_t d) {                                  \
        called_back(count, place, (uint64_t[]){a, b, c, d});                                                           \
    }
#define CALLBACKS(place) CALLBACK(1, place) CALLBACK(2, place) CALLBACK(3, place) CALLBACK(4, place)
CALLBACKS(0)
CALLBACKS(1)
CALLBACKS(2)
CALLBACKS(3)

#ifdef SA_AIS_OPENSAF
/* The one that is given a structure itself. */
void callback_4_9(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, SaAmfCSIDescriptorT work);
void callback_4_9(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, SaAmfCSIDescriptorT work) {
    called_back(4, 9, (uint64_t[]){invocation, (uintptr_t)component, state, (uintptr_t)&work});
}
#else
void callback_4_9(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, SaAmfCSIDescriptorT *work);
void callback_4_9(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, SaAmfCSIDescriptorT *work) {
    called_back(4, 9, (uint64_t[]){invocation, (uintptr_t)component, state, (uintptr_t)work});
}
#endif

/* ---- What the test orders while everybody waits ---- */

static void obey(enum order order, const uint8_t *at, size_t length) {
    const uint8_t *end = at + length;
    uint32_t number = order == ORDER_TIME ? 0 : TAKE(uint32_t, at);
    switch (order) {
        case ORDER_CONNECTED: wires_connected(number, TAKE(uint32_t, at)); return;
        case ORDER_EVENT: wires_event(number, at, (size_t)(end - at)); return;
        case ORDER_ENDED: wires_ended(number); return;
        case ORDER_TIME: return;
        default: break;
    }
    uint32_t thread = order == ORDER_RETURN ? number : TAKE(uint32_t, at);
    uint32_t process = order == ORDER_RETURN ? 0 : TAKE(uint32_t, at);
    if (order == ORDER_DIRECT) {
        call(number, at, false);
        return;
    }
    struct job *job = malloc(sizeof *job + (size_t)(end - at));
    *job = (struct job){.number = number, .process = process};
    if (order == ORDER_RETURN) {
        job->is_return = true;
        job->number = TAKE(uint32_t, at);
    }
    memcpy(job->order, at, (size_t)(end - at));
    give(thread == 0 ? free_worker() : workers[thread - 1], job);
}

static int64_t next_order(int64_t earliest) {
    static uint8_t *order;
    int64_t alarm_due = wires_alarm();
    int64_t until = alarm_due < earliest ? alarm_due : earliest;
    uint32_t waiting = 0;
    for (uint32_t i = 0; i < workers_count; i++) waiting += workers[i]->busy;
    struct iovec idle[] = {PART(until), PART(waiting)};
    say(WORD_IDLE, idle, 2);
    flush();
    alarm(0);
    int64_t steady;
    uint32_t kind;
    do {
        uint32_t length;
        fetch(&length, sizeof length);
        order = realloc(order, length);
        fetch(order, length);
        const uint8_t *at = order;
        kind = TAKE(uint32_t, at);
        steady = TAKE(int64_t, at);
        int64_t calendar = TAKE(int64_t, at);
        wires_time(steady, calendar);
        obey(kind & ~ORDER_HELD, at, length - (size_t)(at - order));
    } while (kind & ORDER_HELD);
    /* Ends a program whose threads never wait. */
    alarm(PATIENCE_SECONDS);
    return steady;
}

int main(void) {
    /* Long frames go in one piece then; it does no harm if that cannot be had. */
    fcntl(IN, F_SETPIPE_SZ, PIPE_BYTES);
    fcntl(OUT, F_SETPIPE_SZ, PIPE_BYTES);
    uint64_t lookup = (uintptr_t)dlsym;
    struct iovec hello = PART(lookup);
    say(WORD_HELLO, &hello, 1);
    turns_begin(next_order);
    own = new_worker();
    serve(0);
}
