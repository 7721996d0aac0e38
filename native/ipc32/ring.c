#define _GNU_SOURCE
#include "ring.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

_Static_assert(offsetof(struct ring_header, semaphore) == 8208 && sizeof(struct ring_header) == 8248, "the daemon's layout");
_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the daemon runs only on little-endian hosts");

#define ONE_WAITER (UINT64_C(1) << 32)
/* A chunk has its length, one of these states, and the message. */
#define COMPLETE UINT32_C(0xa1a1a1a1)
#define DEAD UINT32_C(0xd0d0d0d0)
enum { CHUNK_HEADER_WORDS = 2, CHUNK_ROOM_BYTES = 12 };

void *map_shared(const char *path, const char *suffix, size_t bytes) {
    char name[PATH_BYTES + 16];
    snprintf(name, sizeof name, "%.*s%s", PATH_BYTES, path, suffix);
    int file = open(name, O_RDWR | O_CLOEXEC);
    if (file < 0) return NULL;
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    close(file);
    return memory == MAP_FAILED ? NULL : memory;
}

int ring_open(struct ring *ring, const char *path) {
    ring->header = map_shared(path, "-header", sizeof *ring->header);
    if (ring->header == NULL) return -errno;
    ring->header->references++;
    ring->words = ring->header->words;
    ring->data = map_shared(path, "-data", 4 * ring->words);
    return ring->data == NULL ? -errno : 0;
}

void ring_close(struct ring *ring) {
    if (ring->header == NULL) return;
    ring->header->references--;
    munmap(ring->header, sizeof *ring->header);
    if (ring->data != NULL) munmap(ring->data, 4 * ring->words);
}

static uint32_t next_chunk(const struct ring *ring, uint32_t at, size_t length) {
    return (at + CHUNK_HEADER_WORDS + (length + 3) / 4) % ring->words;
}

/* The number of these bytes that lie before the ring's end. */
static size_t before_end(const struct ring *ring, size_t offset, size_t length) {
    size_t left = 4 * ring->words - offset;
    return length < left ? length : left;
}

ssize_t ring_write(struct ring *ring, const struct iovec *parts, size_t count, size_t length) {
    uint32_t at = ring->header->write, reader = ring->header->read, words = ring->words;
    if (at >= words || reader >= words) return -EBADMSG;
    uint32_t room = at == reader ? words : (reader + words - at) % words - 1;
    if (4 * room < length + CHUNK_ROOM_BYTES) return -EAGAIN;
    size_t offset = 4 * next_chunk(ring, at, 0);
    for (const struct iovec *part = parts; part < parts + count; part++) {
        if (part->iov_len == 0) continue;
        size_t first = before_end(ring, offset, part->iov_len);
        memcpy((char *)ring->data + offset, part->iov_base, first);
        memcpy(ring->data, (char *)part->iov_base + first, part->iov_len - first);
        offset = (offset + part->iov_len) % (4 * words);
    }
    ring->data[at] = length;
    ring->data[(at + 1) % words] = COMPLETE;
    ring->header->write = next_chunk(ring, at, length);
    /* The daemon waits on its socket, so the semaphore has no waiter to wake. */
    ring->header->semaphore++;
    return (ssize_t)length;
}

ssize_t ring_read(struct ring *ring, void *message, size_t size) {
    uint64_t units = ring->header->semaphore;
    do {
        if ((uint32_t)units == 0) return -EAGAIN;
    } while (!atomic_compare_exchange_weak(&ring->header->semaphore, &units, units - 1));
    uint32_t at = ring->header->read, words = ring->words;
    if (at >= words) return -EBADMSG;
    size_t length = ring->data[at], offset = 4 * next_chunk(ring, at, 0);
    if (ring->data[(at + 1) % words] != COMPLETE || length > 4 * words - CHUNK_ROOM_BYTES) return -EBADMSG;
    if (length <= size) {
        size_t first = before_end(ring, offset, length);
        memcpy(message, (char *)ring->data + offset, first);
        memcpy((char *)message + first, ring->data, length - first);
    }
    ring->data[at] = 0;
    ring->data[(at + 1) % words] = DEAD;
    ring->header->read = next_chunk(ring, at, length);
    return length <= size ? (ssize_t)length : -ENOBUFS;
}

void ring_wait(struct ring *ring, int ms) {
    /* This system call takes two longs, whatever the size of time_t. */
    long timeout[] = {ms / 1000, ms % 1000 * 1000000L};
    ring->header->semaphore += ONE_WAITER;
    syscall(SYS_futex, &ring->header->semaphore, FUTEX_WAIT, 0, timeout, NULL, 0);
    ring->header->semaphore -= ONE_WAITER;
}
