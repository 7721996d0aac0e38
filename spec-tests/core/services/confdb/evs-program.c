/* Uses every function of libevs, on a ring of node 1 alone. */
#include <corosync/evs.h>
#include <poll.h>
#include <semaphore.h>

#include "check.h"

enum { FLOOD = 5000 };

static evs_handle_t evs;
static struct evs_group groups[60];
static char data[1 << 20], last[5];
static size_t last_length;
static unsigned configurations, numbered;
static sem_t flooded;

static void delivered(hdb_handle_t handle, unsigned sender, const void *message, size_t length) {
    CHECK(handle == evs && sender == 1);
    memcpy(last, message, 4);
    last_length = length;
    if (length != 1000) return;
    CHECK(*(const unsigned *)message == numbered);
    if (++numbered == FLOOD) sem_post(&flooded);
}

static void configured(hdb_handle_t handle, const unsigned *members, size_t count, const unsigned *left, size_t left_count,
                       const unsigned *joined, size_t joined_count, const struct evs_ring_id *ring) {
    CHECK(count == 1 && members[0] == 1 && left_count == 0 && ring->nodeid == 1 && ring->seq > 0);
    configurations++;
}

static evs_error_t send_to(int group, void *bytes, size_t length) {
    evs_error_t error;
    struct iovec part = {bytes, length};
    while ((error = evs_mcast_groups(evs, EVS_TYPE_AGREED, &groups[group], 1, &part, 1)) == EVS_ERR_TRY_AGAIN) poll(NULL, 0, 1);
    return error;
}

static int next_is(const char *text) { return evs_dispatch(evs, EVS_DISPATCH_ONE) == EVS_OK && strcmp(last, text) == 0; }

static void *dispatch(void *unused) {
    OK(evs_dispatch(evs, EVS_DISPATCH_BLOCKING));
    return NULL;
}

static void use_groups(void) {
    for (int i = 0; i < 60; i++) groups[i].key[31] = i;
    OK(evs_join(evs, groups, 2));
    OK(evs_join(evs, groups, 1));
    OK(evs_mcast_joined(evs, EVS_TYPE_SAFE, (struct iovec[]){{"bo", 2}, {"th", 2}}, 2));
    CHECK(next_is("both"));
    CHECK(evs_leave(evs, groups, 3) == EVS_ERR_NOT_EXIST);
    OK(send_to(1, "left", 4));
    OK(send_to(0, "kept", 4));
    CHECK(next_is("kept"));
    CHECK(evs_join(evs, groups, 51) == EVS_ERR_TOO_MANY_GROUPS);
    CHECK(evs_join(evs, groups, 50) == CS_OK && evs_join(evs, groups + 50, 10) == CS_OK);
    CHECK(send_to(59, data, sizeof data - 4095) == CS_ERR_TOO_BIG);
    OK(send_to(59, data, sizeof data - 4096));
    CHECK(next_is("") && last_length == sizeof data - 4096);
}

int main(void) {
    unsigned own, members[4];
    size_t count = 4;
    void *context;
    struct pollfd events = {.events = POLLIN};
    OK(evs_initialize(&evs, &(evs_callbacks_t){delivered, configured}));
    CHECK(evs_context_set(evs, data) == CS_OK && evs_context_get(evs, &context) == CS_OK && context == data);
    CHECK(evs_fd_get(evs, &events.fd) == CS_OK && poll(&events, 1, -1) == 1);
    CHECK(evs_dispatch(evs, EVS_DISPATCH_ALL) == CS_OK && configurations == 1);
    CHECK(evs_membership_get(evs, &own, members, &count) == CS_OK && own == 1 && count == 1 && members[0] == 1);
    use_groups();

    pthread_t thread;
    sem_init(&flooded, 0, 0);
    pthread_create(&thread, NULL, dispatch, NULL);
    for (unsigned i = 0; i < FLOOD; i++) OK(send_to(0, memcpy(data, &i, sizeof i), 1000));
    sem_wait(&flooded);
    OK(evs_finalize(evs));
    pthread_join(thread, NULL);
    CHECK(evs_join(evs, groups, 1) == EVS_ERR_BAD_HANDLE);

    OK(evs_initialize(&evs, NULL));
    OK(evs_dispatch(evs, EVS_DISPATCH_ONE));
    OK(evs_finalize(evs));
    return 0;
}
