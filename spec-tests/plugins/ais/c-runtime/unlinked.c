/* A follower of a checkpoint that it then unlinks, for unlinked.lab.ts. */
#include <saCkpt.h>
#include <stdio.h>

static int resets;

static void changed(SaCkptCheckpointHandleT checkpoint, SaCkptIOVectorElementT *vector, SaUint32T count) {
    (void)checkpoint;
    (void)vector;
    resets += count == 0;
}

int main(void) {
    SaNameT name = {1, "C"};
    SaCkptHandleT ckpt;
    SaCkptCheckpointHandleT checkpoint;
    SaCkptCheckpointDescriptorT status;
    SaCkptCallbacksT_2 callbacks = {.saCkptCheckpointTrackCallback = changed};
    if (saCkptInitialize_2(&ckpt, &callbacks, &(SaVersionT){'B', 1, 1}) != SA_AIS_OK) return 1;
    if (saCkptCheckpointOpen(ckpt, &name, NULL, SA_CKPT_CHECKPOINT_READ, SA_TIME_END, &checkpoint) != SA_AIS_OK) return 2;
    if (saCkptCheckpointTrack(checkpoint) != SA_AIS_OK || saCkptCheckpointUnlink(ckpt, &name) != SA_AIS_OK) return 3;
    if (saCkptCheckpointStatusGet(checkpoint, &status) != SA_AIS_OK) return 4;
    if (saCkptDispatch(ckpt, SA_DISPATCH_ALL) != SA_AIS_OK) return 5;
    printf("resets %d\n", resets);
    printf("one is missing %d\n", saCkptCheckpointTrack(checkpoint) == SA_AIS_ERR_NOT_EXIST);
    printf("all are tracked %d\n", saCkptTrack(ckpt) == SA_AIS_OK);
    return 0;
}
