/*
 * Works with a program in TypeScript on another node (shared.lab.ts): tells it by a queue that it waits for a lock, reads the
 * checkpoint once it has that, writes its own word there, and says so on a channel. Ends with the line of what failed, or 0.
 */
#include <string.h>

#include "saCkpt.h"
#include "saEvt.h"
#include "saLck.h"
#include "saMsg.h"

#define TRY(call)                              \
    do {                                       \
        if ((call) != SA_AIS_OK) return __LINE__; \
    } while (0)

static const SaTimeT PATIENCE = 60 * SA_TIME_ONE_SECOND;

static SaNameT name(const char *text) {
    SaNameT made = {.length = (SaUint16T)strlen(text)};
    memcpy(made.value, text, made.length);
    return made;
}

int main(void) {
    static char theirs[] = "from TypeScript", ours[] = "from C", ready[] = "ready";
    SaVersionT version = {'B', 1, 1};
    SaLckHandleT lck;
    SaMsgHandleT msg;
    SaCkptHandleT ckpt;
    SaEvtHandleT evt;
    TRY(saLckInitialize(&lck, NULL, &version));
    version = (SaVersionT){'B', 1, 1};
    TRY(saMsgInitialize(&msg, NULL, &version));
    version = (SaVersionT){'B', 1, 1};
    TRY(saCkptInitialize(&ckpt, NULL, &version));
    TRY(saEvtInitialize(&evt, NULL, &version));

    SaNameT queue = name("queue"), lock = name("lock"), checkpoint = name("checkpoint"), channel = name("channel");
    SaMsgMessageT message = {.size = strlen(ready), .data = ready};
    TRY(saMsgMessageSend(msg, &queue, &message, PATIENCE));

    SaLckResourceHandleT resource;
    SaLckLockIdT id;
    SaLckLockStatusT status;
    TRY(saLckResourceOpen(lck, &lock, 0, PATIENCE, &resource));
    TRY(saLckResourceLock(resource, &id, SA_LCK_EX_LOCK_MODE, 0, 0, PATIENCE, &status));
    if (status != SA_LCK_LOCK_GRANTED) return __LINE__;

    SaCkptCheckpointHandleT shared;
    SaUint32T wrong;
    char read[32] = "";
    SaCkptIOVectorElementT element = {.dataBuffer = read, .dataSize = sizeof read - 1};
    TRY(saCkptCheckpointOpen(ckpt, &checkpoint, NULL, SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE, PATIENCE, &shared));
    TRY(saCkptCheckpointRead(shared, &element, 1, &wrong));
    if (strcmp(read, theirs) != 0) return __LINE__;
    TRY(saCkptSectionOverwrite(shared, &(SaCkptSectionIdT)SA_CKPT_DEFAULT_SECTION_ID, ours, strlen(ours)));

    SaEvtChannelHandleT open;
    SaEvtEventHandleT event;
    SaEvtEventIdT published;
    SaUint8T word[] = "written";
    SaEvtEventPatternT pattern = {.patternSize = strlen((char *)word), .pattern = word};
    SaEvtEventPatternArrayT patterns = {.patternsNumber = 1, .patterns = &pattern};
    TRY(saEvtChannelOpen(evt, &channel, SA_EVT_CHANNEL_PUBLISHER, PATIENCE, &open));
    TRY(saEvtEventAllocate(open, &event));
    TRY(saEvtEventAttributesSet(event, &patterns, SA_EVT_HIGHEST_PRIORITY, 0, &channel));
    TRY(saEvtEventPublish(event, ours, strlen(ours), &published));
    TRY(saLckResourceUnlock(id, PATIENCE));
    return 0;
}
