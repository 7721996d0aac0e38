/* The active process counts seconds in a checkpoint. The standby continues the count when it takes over. */
#include <poll.h>
#include <saAmf.h>
#include <saCkpt.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

/* Repeats a call while the service is busy. AMF restarts a component that exits. */
#define CHECK(call) \
    do { \
        SaAisErrorT error; \
        while ((error = (call)) == SA_AIS_ERR_TRY_AGAIN) usleep(100000); \
        if (error != SA_AIS_OK) fprintf(stderr, "%s: error %d\n", #call, error), exit(1); \
    } while (0)

static SaAmfHandleT amf;
static SaCkptCheckpointHandleT checkpoint;
static SaCkptSectionIdT section = SA_CKPT_DEFAULT_SECTION_ID;
static unsigned count;
static int is_active;

static void assigned(SaInvocationT invocation, const SaNameT *self, SaAmfHAStateT state, SaAmfCSIDescriptorT csi) {
    (void)self, (void)csi;
    is_active = state == SA_AMF_HA_ACTIVE;
    if (is_active) {
        /* A new checkpoint is empty, and leaves the count at 0. */
        SaCkptIOVectorElementT element = {section, &count, sizeof count, 0, 0};
        CHECK(saCkptCheckpointRead(checkpoint, &element, 1, NULL));
        printf("process %d is active at %u\n", getpid(), count);
    }
    if (state == SA_AMF_HA_STANDBY) printf("process %d stands by\n", getpid());
    /* Respond only when the state is in effect: the next owner starts then. */
    CHECK(saAmfResponse(amf, invocation, SA_AIS_OK));
    if (state == SA_AMF_HA_QUIESCING) CHECK(saAmfCSIQuiescingComplete(amf, invocation, SA_AIS_OK));
}

static void removed(SaInvocationT invocation, const SaNameT *self, const SaNameT *csi, SaAmfCSIFlagsT flags) {
    (void)self, (void)csi, (void)flags;
    is_active = 0;
    CHECK(saAmfResponse(amf, invocation, SA_AIS_OK));
}

static void checked(SaInvocationT invocation, const SaNameT *self, SaAmfHealthcheckKeyT *key) {
    (void)self, (void)key;
    /* It fails if the check has ended meanwhile. */
    saAmfResponse(amf, invocation, SA_AIS_OK);
}

static void terminated(SaInvocationT invocation, const SaNameT *self) {
    (void)self;
    saAmfResponse(amf, invocation, SA_AIS_OK);
    exit(0);
}

int main(void) {
    setvbuf(stdout, NULL, _IOLBF, 0); /* Each line goes to the daemon's log at once. */

    /* One section of 4 bytes on all nodes, which is kept when no process has it open. */
    SaCkptHandleT ckpt;
    SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, 4, SA_TIME_END, 1, 4, 1};
    SaCkptCheckpointOpenFlagsT flags = SA_CKPT_CHECKPOINT_CREATE | SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE;
    CHECK(saCkptInitialize(&ckpt, NULL, &(SaVersionT){'B', 1, 1}));
    CHECK(saCkptCheckpointOpen(ckpt, &(SaNameT){7, "counter"}, &attributes, flags, SA_TIME_END, &checkpoint));

    SaAmfCallbacksT callbacks = {.saAmfCSISetCallback = assigned,
                                 .saAmfCSIRemoveCallback = removed,
                                 .saAmfHealthcheckCallback = checked,
                                 .saAmfComponentTerminateCallback = terminated};
    SaNameT self;
    SaSelectionObjectT pending;
    CHECK(saAmfInitialize(&amf, &callbacks, &(SaVersionT){'B', 1, 1}));
    CHECK(saAmfSelectionObjectGet(amf, &pending));
    CHECK(saAmfComponentNameGet(amf, &self));
    CHECK(saAmfComponentRegister(amf, &self, NULL));
    CHECK(saAmfHealthcheckStart(amf, &self, &(SaAmfHealthcheckKeyT){"alive", 5}, SA_AMF_HEALTHCHECK_AMF_INVOKED,
                                SA_AMF_COMPONENT_FAILOVER));

    /* The dispatch loop waits for AMF's callbacks, and for the program's own work. */
    int timer = timerfd_create(CLOCK_MONOTONIC, 0);
    if (timerfd_settime(timer, 0, &(struct itimerspec){{1, 0}, {1, 0}}, NULL) != 0) return 1;
    for (;;) {
        struct pollfd ready[] = {{(int)pending, POLLIN, 0}, {timer, POLLIN, 0}};
        SaUint64T ticks;
        poll(ready, 2, -1);
        if (ready[0].revents) CHECK(saAmfDispatch(amf, SA_DISPATCH_ALL));
        if (ready[1].revents && read(timer, &ticks, sizeof ticks) > 0 && is_active) {
            count++;
            CHECK(saCkptSectionOverwrite(checkpoint, &section, &count, sizeof count));
            printf("count %u\n", count);
        }
    }
}
