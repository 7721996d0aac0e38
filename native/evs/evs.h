/* Messages to sets of groups, and the ring's configurations, in one order: the EVS interface of Corosync 1. See evs_overview(3). */
#ifndef CHORALE_EVS_H
#define CHORALE_EVS_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include <corosync/corotypes.h>
#include <corosync/hdb.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Corosync 1's corotypes.h has these names, and later ones do not. */
#ifndef EVS_OK
#define evs_error_t cs_error_t
#define EVS_DISPATCH_ONE CS_DISPATCH_ONE
#define EVS_DISPATCH_ALL CS_DISPATCH_ALL
#define EVS_DISPATCH_BLOCKING CS_DISPATCH_BLOCKING
#define EVS_OK CS_OK
#define EVS_ERR_LIBRARY CS_ERR_LIBRARY
#define EVS_ERR_TIMEOUT CS_ERR_TIMEOUT
#define EVS_ERR_TRY_AGAIN CS_ERR_TRY_AGAIN
#define EVS_ERR_INVALID_PARAM CS_ERR_INVALID_PARAM
#define EVS_ERR_NO_MEMORY CS_ERR_NO_MEMORY
#define EVS_ERR_BAD_HANDLE CS_ERR_BAD_HANDLE
#define EVS_ERR_ACCESS CS_ERR_ACCESS
#define EVS_ERR_NOT_EXIST CS_ERR_NOT_EXIST
#define EVS_ERR_EXIST CS_ERR_EXIST
#define EVS_ERR_NOT_SUPPORTED CS_ERR_NOT_SUPPORTED
#define EVS_ERR_SECURITY CS_ERR_SECURITY
#define EVS_ERR_TOO_MANY_GROUPS CS_ERR_TOO_MANY_GROUPS
#endif

typedef uint64_t evs_handle_t;

/* The first three all give agreed order. */
typedef enum { EVS_TYPE_UNORDERED, EVS_TYPE_FIFO, EVS_TYPE_AGREED, EVS_TYPE_SAFE } evs_guarantee_t;

/* All 32 bytes are compared. */
struct evs_group {
    char key[32];
};

struct evs_ring_id {
    unsigned int nodeid;
    unsigned long long seq;
};

typedef void (*evs_deliver_fn_t)(hdb_handle_t handle, unsigned int sender, const void *data, size_t length);

typedef void (*evs_confchg_fn_t)(hdb_handle_t handle, const unsigned int *members, size_t member_count, const unsigned int *left,
                                 size_t left_count, const unsigned int *joined, size_t joined_count, const struct evs_ring_id *ring);

typedef struct {
    evs_deliver_fn_t evs_deliver_fn;
    evs_confchg_fn_t evs_confchg_fn;
} evs_callbacks_t;

/* The first event is the current configuration. */
cs_error_t evs_initialize(evs_handle_t *handle, evs_callbacks_t *callbacks);
cs_error_t evs_finalize(evs_handle_t handle);
cs_error_t evs_fd_get(evs_handle_t handle, int *descriptor);
/* CS_DISPATCH_ONE waits for an event. */
cs_error_t evs_dispatch(evs_handle_t handle, cs_dispatch_flags_t flags);
cs_error_t evs_context_get(evs_handle_t handle, void **context);
cs_error_t evs_context_set(evs_handle_t handle, void *context);

/* A call or a message has at most 50 groups. A group that is joined twice must be left twice. */
cs_error_t evs_join(evs_handle_t handle, const struct evs_group *groups, size_t count);
cs_error_t evs_leave(evs_handle_t handle, const struct evs_group *groups, size_t count);

/* CS_ERR_TRY_AGAIN: the send queue is full, and nothing was sent. */
cs_error_t evs_mcast_joined(evs_handle_t handle, evs_guarantee_t guarantee, const struct iovec *parts, unsigned int part_count);
cs_error_t evs_mcast_groups(evs_handle_t handle, evs_guarantee_t guarantee, const struct evs_group *groups, size_t count,
                            const struct iovec *parts, unsigned int part_count);

/* The count goes in as the capacity of the list, and comes out as the number of members in it. */
cs_error_t evs_membership_get(evs_handle_t handle, unsigned int *own_id, unsigned int *members, size_t *count);

#ifdef __cplusplus
}
#endif

#endif
