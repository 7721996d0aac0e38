/* What the program and the test say to each other: frames of {u32 length of all behind it, u32 kind, ...}, little endian. */
#ifndef FRAMES_H
#define FRAMES_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/* From the test. Each has the time behind its kind, i64 steady and i64 calendar, in nanoseconds. */
enum order {
    /* u32 call, u32 thread (0: one that is free), u32 process that it stands for, then a function's call, see puppet.c. */
    ORDER_CALL,
    /* The same at once, for functions that neither wait nor belong to a library. */
    ORDER_DIRECT,
    /* u32 thread, u32 callback: the program's callback returns. */
    ORDER_RETURN,
    /* u32 connection, u32 SaAisErrorT. */
    ORDER_CONNECTED,
    /* u32 connection, the event. */
    ORDER_EVENT,
    /* u32 connection: the service is gone. */
    ORDER_ENDED,
    /* Time has passed. */
    ORDER_TIME,
    /* With any of them: nobody runs before the next order, and nothing is said. */
    ORDER_HELD = 0x100
};

/* To the test. */
enum word {
    /* u64 address of dlsym, which finds everything else. */
    WORD_HELLO,
    /* u32 call, u64 what it returned, then the memory that it was given to write to. */
    WORD_ANSWER,
    /* u32 call that it runs in, u32 thread, u32 callback, u32 which, u64 arguments. */
    WORD_CALLBACK,
    /* u32 connection, u32 process, the service's name. */
    WORD_CONNECT,
    /* u32 connection, the request. */
    WORD_SEND,
    /* u32 connection. */
    WORD_CLOSE,
    /* i64 until when nothing happens by itself, u32 calls that wait. The last one until the next order. */
    WORD_IDLE
};

/* Parts are copied. */
void say(enum word word, const struct iovec *parts, size_t count);

#define PART(value) {.iov_base = &(value), .iov_len = sizeof(value)}

#endif
