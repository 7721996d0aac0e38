/* One of libqb's ring buffers in the layout of a 64-bit daemon (core/client/protocol/libqb/layout.ts). Errors are negative errno values. */
#pragma once

#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#pragma GCC visibility push(hidden)

enum { PATH_BYTES = 4096 };

struct ring_header {
    _Atomic uint32_t write;
    _Atomic uint32_t read;
    uint32_t words;
    char paths[2][PATH_BYTES];
    _Atomic int32_t references;
    /* The value in the low half, and the number of waiters in the high half. A 32-bit sem_t has another format. */
    _Alignas(8) _Atomic uint64_t semaphore;
    uint8_t unused[24];
    _Atomic int32_t flow_control;
};

struct ring {
    struct ring_header *header;
    uint32_t *data;
    uint32_t words;
};

/* Maps the file PATH + SUFFIX. Returns NULL, and sets errno, if that fails. */
void *map_shared(const char *path, const char *suffix, size_t bytes);

/* The ring must be zeroed before, and closed even if this fails. */
int ring_open(struct ring *ring, const char *path);
void ring_close(struct ring *ring);

/* `length` is that of all parts. -EAGAIN: there is no room. */
ssize_t ring_write(struct ring *ring, const struct iovec *parts, size_t count, size_t length);

/* -EAGAIN: there is no message. -ENOBUFS: it was longer than `size`, and is dropped. */
ssize_t ring_read(struct ring *ring, void *message, size_t size);

/* Sleeps until there is a message, for at most this time. */
void ring_wait(struct ring *ring, int ms);

#pragma GCC visibility pop
