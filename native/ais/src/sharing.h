/*
 * After a fork, several processes have the connection of an openais handle, and the library cannot know which of them goes on with it.
 * The invariant: only one of them receives, and until the program has made a call, it takes no event away from the others.
 */
#pragma once

#include "library.h"

struct sharing;

enum share {
    /* The program's last call since the fork was made in this process. */
    SHARE_CLAIMED,
    /* This process receives on behalf of all. */
    SHARE_UNCLAIMED,
    SHARE_ELSEWHERE,
    /* This process has closed the library's descriptors, and their numbers may have other uses now. */
    SHARE_CLOSED
};

/* Returns NULL without the resources. */
struct sharing *sharing_create(size_t max_message);
void sharing_free(struct sharing *sharing);
/* For a process with a watcher. Returns false if its exit would not wake the child: see exit_notice.h. */
bool sharing_before_fork(struct sharing *sharing);
/* The descriptor of exit_notice.h. */
int sharing_exit_notice(const struct sharing *sharing);
void sharing_in_child(struct sharing *sharing);

/*
 * Keeps the other processes from receiving until sharing_leave. This process takes over from one that has exited, has executed another
 * program or has finalized the handle, and then sets `has_taken_over`.
 */
enum share sharing_enter(struct sharing *sharing, bool *has_taken_over);
void sharing_leave(struct sharing *sharing);

/* False for SHARE_CLOSED. */
bool sharing_is_open(const struct sharing *sharing);
/* Whether another process receives. */
bool sharing_is_elsewhere(const struct sharing *sharing);
bool sharing_is_claimed(const struct sharing *sharing);
void sharing_claim(struct sharing *sharing);

/* For SHARE_UNCLAIMED: handles renewals, and keeps the other events. Returns whether the program has to dispatch. */
bool sharing_screen(struct sharing *sharing, struct session *session);
/* After sharing_claim: handles the last renewal and the kept events. */
void sharing_replay(struct sharing *sharing, struct session *session);
