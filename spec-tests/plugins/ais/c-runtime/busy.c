/* Programs that hold a lock or follow a checkpoint, for busy.long.ts. */
#include <poll.h>
#include <saCkpt.h>
#include <saLck.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CHECK(call) \
    do { \
        SaAisErrorT checked = (call); \
        if (checked != SA_AIS_OK) exit(fprintf(stderr, "%s: error %d\n", #call, checked) > 0); \
    } while (0)

/* `how` is "polls", "blocks", or "ignores", which makes no call until it gets a line. It never finalizes. */
static void hold(const SaNameT *name, const char *how) {
    SaLckHandleT lck;
    SaLckResourceHandleT resource;
    SaLckLockIdT lock;
    SaLckLockStatusT status;
    SaSelectionObjectT object;
    SaAisErrorT error = SA_AIS_OK;
    CHECK(saLckInitialize(&lck, NULL, &(SaVersionT){'B', 1, 1}));
    CHECK(saLckSelectionObjectGet(lck, &object));
    CHECK(saLckResourceOpen(lck, name, SA_LCK_RESOURCE_CREATE, SA_TIME_END, &resource));
    CHECK(saLckResourceLock(resource, &lock, SA_LCK_EX_LOCK_MODE, 0, 0, SA_TIME_END, &status));
    printf("status %d\n", status);
    if (strcmp(how, "ignores") == 0) {
        getchar();
        error = saLckResourceUnlock(lock, SA_TIME_END);
    } else if (strcmp(how, "blocks") == 0) {
        error = saLckDispatch(lck, SA_DISPATCH_BLOCKING);
    } else {
        while (error == SA_AIS_OK && poll(&(struct pollfd){(int)object, POLLIN, 0}, 1, -1) > 0)
            error = saLckDispatch(lck, SA_DISPATCH_ONE);
    }
    printf("result %d\n", error);
    getchar();
}

static int has_last;

static void changed(SaCkptCheckpointHandleT checkpoint, SaCkptIOVectorElementT *vector, SaUint32T count) {
    (void)checkpoint;
    for (SaUint32T i = 0; i < count; i++) has_last |= vector[i].sectionId.id[0] == 'z';
    usleep(1000);
}

/* When it gets a line, it catches up as the manual says, and tells whether it has seen the section "z". */
static void follow(const SaNameT *name) {
    SaCkptHandleT ckpt;
    SaCkptCheckpointHandleT checkpoint;
    SaCkptCheckpointDescriptorT status;
    SaSelectionObjectT object;
    SaCkptCallbacksT_2 callbacks = {.saCkptCheckpointTrackCallback = changed};
    CHECK(saCkptInitialize_2(&ckpt, &callbacks, &(SaVersionT){'B', 1, 1}));
    CHECK(saCkptSelectionObjectGet(ckpt, &object));
    CHECK(saCkptCheckpointOpen(ckpt, name, NULL, SA_CKPT_CHECKPOINT_READ, SA_TIME_END, &checkpoint));
    CHECK(saCkptTrack(ckpt));
    puts("tracks");
    getchar();
    CHECK(saCkptCheckpointStatusGet(checkpoint, &status));
    CHECK(saCkptDispatch(ckpt, SA_DISPATCH_ALL));
    printf("has the last: %d, readable: %d\n", has_last, poll(&(struct pollfd){(int)object, POLLIN, 0}, 1, 5000));
}

int main(int count, char **words) {
    SaNameT name = {0};
    if (count != 3) return 2;
    setvbuf(stdout, NULL, _IOLBF, 0);
    name.length = snprintf((char *)name.value, sizeof name.value, "%s", words[2]);
    if (strcmp(words[1], "follows") == 0) follow(&name);
    else hold(&name, words[1]);
    return 0;
}
