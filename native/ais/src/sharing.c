#define _GNU_SOURCE
#include "sharing.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exit_notice.h"
#include "runtime.h"
#include "siblings.h"

/* The room for replies without a callback, beside that for one event of any size. */
enum { SILENT_BYTES = 65536 };

struct kept_event {
    /* A result of wire_receive. */
    ssize_t length;
    max_align_t bytes[];
};

/* The memory that the processes share. */
struct shared {
    _Atomic pid_t receiver;
    atomic_bool is_claimed;
    uint64_t claims;
    /* The events that wait for the next claim, and whether one of them may lead to a callback or an error. */
    bool is_due;
    size_t kept_bytes;
    max_align_t kept[];
};

/*
 * The kernel releases a record lock when its process exits, executes a program or closes the file. So the lock of byte 0 is the mutex
 * of the processes, and that of the byte at a pid shows that this process still has the handle.
 */
struct sharing {
    struct shared *shared;
    size_t size;
    int file;
    struct stat identity;
    struct exit_notice notice;
    pid_t self;
    /* The count at this process's last claim. */
    uint64_t claims;
};

static void lock_byte(const struct sharing *sharing, pid_t at, short type) {
    struct flock range = {.l_type = type, .l_start = at, .l_len = 1};
    while (fcntl(sharing->file, F_SETLKW, &range) < 0 && errno == EINTR) continue;
}

bool sharing_is_open(const struct sharing *sharing) {
    struct stat now;
    return fstat(sharing->file, &now) == 0 && now.st_ino == sharing->identity.st_ino && now.st_dev == sharing->identity.st_dev;
}

static void become_receiver(struct sharing *sharing, bool is_claimed) {
    lock_byte(sharing, sharing->self, F_RDLCK);
    if (sharing->shared->receiver != sharing->self || sharing->notice.writer < 0) exit_notice_arm(&sharing->notice);
    sharing->shared->receiver = sharing->self;
    sharing->shared->is_claimed = is_claimed;
}

struct sharing *sharing_create(size_t max_message) {
    struct sharing *sharing = malloc(sizeof *sharing);
    if (sharing == NULL) return NULL;
    int file = memfd_create("chorale-ais", MFD_CLOEXEC);
    size_t size = sizeof(struct shared) + SILENT_BYTES + sizeof(struct kept_event) + max_message;
    *sharing = (struct sharing){.shared = MAP_FAILED, .size = size, .file = file, .self = getpid()};
    if (ftruncate(file, (off_t)sharing->size) == 0 && fstat(file, &sharing->identity) == 0)
        sharing->shared = mmap(NULL, sharing->size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (sharing->shared != MAP_FAILED) {
        if (exit_notice_open(&sharing->notice)) return sharing;
        munmap(sharing->shared, sharing->size);
    }
    if (file >= 0) close(file);
    free(sharing);
    return NULL;
}

void sharing_free(struct sharing *sharing) {
    if (sharing_is_open(sharing)) {
        close(sharing->file);
        exit_notice_close(&sharing->notice);
    }
    munmap(sharing->shared, sharing->size);
    free(sharing);
}

bool sharing_is_elsewhere(const struct sharing *sharing) {
    struct flock range = {.l_type = F_WRLCK, .l_start = sharing->shared->receiver, .l_len = 1};
    return !sharing_is_open(sharing) || fcntl(sharing->file, F_GETLK, &range) < 0 || range.l_type != F_UNLCK;
}

bool sharing_before_fork(struct sharing *sharing) {
    lock_byte(sharing, 0, F_WRLCK);
    bool is_elsewhere = sharing_is_elsewhere(sharing);
    if (!is_elsewhere) become_receiver(sharing, false);
    sharing_leave(sharing);
    return is_elsewhere || sharing->notice.writer >= 0;
}

int sharing_exit_notice(const struct sharing *sharing) { return sharing->notice.epoll; }

void sharing_in_child(struct sharing *sharing) {
    sharing->self = getpid();
    if (sharing_is_open(sharing)) exit_notice_close_writer(&sharing->notice);
}

enum share sharing_enter(struct sharing *sharing, bool *has_taken_over) {
    if (!sharing_is_open(sharing)) return SHARE_CLOSED;
    if (sharing_is_elsewhere(sharing)) return SHARE_ELSEWHERE;
    lock_byte(sharing, 0, F_WRLCK);
    if (sharing->shared->receiver != sharing->self) {
        /* Another process may have been quicker. */
        if (sharing_is_elsewhere(sharing)) return SHARE_ELSEWHERE;
        become_receiver(sharing, false);
        *has_taken_over = true;
    }
    return sharing->shared->is_claimed ? SHARE_CLAIMED : SHARE_UNCLAIMED;
}

void sharing_leave(struct sharing *sharing) { lock_byte(sharing, 0, F_UNLCK); }

bool sharing_is_claimed(const struct sharing *sharing) {
    return sharing->shared->is_claimed && sharing->shared->receiver == sharing->self;
}

void sharing_claim(struct sharing *sharing) {
    lock_byte(sharing, 0, F_WRLCK);
    become_receiver(sharing, true);
    sharing->claims = ++sharing->shared->claims;
    sharing_leave(sharing);
}

static struct kept_event *kept_at(struct shared *shared, size_t at) { return (void *)((char *)shared->kept + at); }

static size_t size_of(const struct kept_event *event) {
    size_t length = event->length > 0 ? (size_t)event->length : 0;
    return sizeof *event + (length + sizeof(max_align_t) - 1) / sizeof(max_align_t) * sizeof(max_align_t);
}

bool sharing_screen(struct sharing *sharing, struct session *session) {
    struct shared *shared = sharing->shared;
    /* A process does not know the calls that another has made since their fork. */
    bool knows_calls = sharing->claims == shared->claims;
    while (!shared->is_due) {
        struct kept_event *event = kept_at(shared, shared->kept_bytes);
        ssize_t length = event->length = siblings_receive(session, event->bytes, 0);
        if (length == 0) break;
        if (event_is_renewal(session, event->bytes, length)) {
            session_take_event(session, event->bytes, length);
            continue;
        }
        shared->kept_bytes += size_of(event);
        bool is_silent = knows_calls && event_is_silent_reply(session, event->bytes, length);
        shared->is_due = !is_silent || shared->kept_bytes > SILENT_BYTES;
    }
    siblings_take_renewal(session);
    return shared->is_due;
}

void sharing_replay(struct sharing *sharing, struct session *session) {
    struct shared *shared = sharing->shared;
    siblings_take_renewal(session);
    for (size_t at = 0; at < shared->kept_bytes; at += size_of(kept_at(shared, at)))
        session_take_event(session, kept_at(shared, at)->bytes, kept_at(shared, at)->length);
    shared->kept_bytes = 0;
    shared->is_due = false;
}
