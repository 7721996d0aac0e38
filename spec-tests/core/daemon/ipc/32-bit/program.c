/* `program write` fills a checkpoint for `program read`. `program outlive` ends when its daemon has. */
#include <assert.h>
#include <poll.h>
#include <saCkpt.h>
#include <saClm.h>
#include <saEvt.h>
#include <saTmr.h>
#include <stdio.h>
#include <string.h>

#define CHECK(call) assert((call) == SA_AIS_OK)

/* The odd length moves the place at which a message wraps around the end of its ring. */
enum { BYTES = 100001, ROUNDS = 40 };
/* Its seconds are negative in 32 bits. */
static const SaTimeT CENTURY = 36500 * SA_TIME_ONE_DAY;

static unsigned char data[BYTES], copy[BYTES];
static int callbacks;

static void await(SaSelectionObjectT pending) { poll(&(struct pollfd){(int)pending, POLLIN, 0}, 1, -1); }

static void checkpoint(SaCkptHandleT ckpt, int writes) {
    SaCkptCheckpointHandleT handle;
    SaCkptSectionIdT section = SA_CKPT_DEFAULT_SECTION_ID;
    SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, BYTES, SA_TIME_END, 1, BYTES, 1};
    CHECK(saCkptCheckpointOpen(ckpt, &(SaNameT){1, "c"}, &attributes, 7, CENTURY, &handle));
    for (int round = writes ? 1 : ROUNDS; round <= ROUNDS; round++) {
        for (int i = 0; i < BYTES; i++) data[i] = (unsigned char)(round + i % 251);
        if (writes) CHECK(saCkptSectionOverwrite(handle, &section, data, BYTES));
        CHECK(saCkptCheckpointRead(handle, &(SaCkptIOVectorElementT){section, copy, BYTES, 0, 0}, 1, NULL));
        assert(memcmp(data, copy, BYTES) == 0);
    }
    if (sizeof(size_t) == 4) assert(saCkptSectionOverwrite(handle, &section, data, (1ULL << 32) + 1) == SA_AIS_ERR_INVALID_PARAM);
    if (!writes) CHECK(saCkptCheckpointUnlink(ckpt, &(SaNameT){1, "c"}));
}

static void membership(void) {
    SaClmHandleT clm;
    SaClmClusterNodeT node;
    CHECK(saClmInitialize(&clm, NULL, &(SaVersionT){'B', 1, 1}));
    CHECK(saClmClusterNodeGet(clm, SA_CLM_LOCAL_NODE_ID, CENTURY, &node));
    assert(node.nodeId == 1 && node.member);
}

static void delivered(SaEvtSubscriptionIdT subscription, SaEvtEventHandleT event, SaSizeT size) {
    CHECK(saEvtEventDataGet(event, copy, &size));
    assert(subscription == 7 && size == 5 && memcmp(copy, "hello", 5) == 0);
    callbacks++;
}

static void events(void) {
    SaEvtHandleT evt;
    SaEvtChannelHandleT channel;
    SaEvtEventHandleT event;
    SaSelectionObjectT pending;
    CHECK(saEvtInitialize(&evt, &(SaEvtCallbacksT){NULL, delivered}, &(SaVersionT){'B', 1, 1}));
    CHECK(saEvtSelectionObjectGet(evt, &pending));
    CHECK(saEvtChannelOpen(evt, &(SaNameT){1, "e"}, 7, CENTURY, &channel));
    CHECK(saEvtEventSubscribe(channel, &(SaEvtEventFilterArrayT){1, &(SaEvtEventFilterT){.filterType = SA_EVT_PASS_ALL_FILTER}}, 7));
    CHECK(saEvtEventAllocate(channel, &event));
    for (int i = 0; i < ROUNDS; i++) CHECK(saEvtEventPublish(event, "hello", 5, &(SaEvtEventIdT){0}));
    for (callbacks = 0; callbacks < ROUNDS;) {
        await(pending);
        CHECK(saEvtDispatch(evt, SA_DISPATCH_ONE));
    }
}

static void expired(SaTmrTimerIdT id, const void *context, SaUint64T count) {
    (void)id, (void)count;
    assert(context == data);
    callbacks++;
}

static void timers(void) {
    SaTmrHandleT tmr;
    SaTmrTimerIdT id;
    SaTimeT now;
    SaSelectionObjectT pending;
    CHECK(saTmrInitialize(&tmr, &(SaTmrCallbacksT){expired}, &(SaVersionT){'A', 1, 1}));
    CHECK(saTmrSelectionObjectGet(tmr, &pending));
    CHECK(saTmrTimerStart(tmr, &(SaTmrTimerAttributesT){SA_TIME_DURATION, CENTURY, 0}, copy, &id, &now));
    CHECK(saTmrTimerStart(tmr, &(SaTmrTimerAttributesT){SA_TIME_DURATION, SA_TIME_ONE_MILLISECOND, 0}, data, &id, &now));
    for (callbacks = 0; callbacks == 0;) {
        await(pending);
        CHECK(saTmrDispatch(tmr, SA_DISPATCH_ALL));
    }
}

int main(int count, char **words) {
    SaCkptHandleT ckpt;
    assert(count == 2);
    CHECK(saCkptInitialize(&ckpt, NULL, &(SaVersionT){'B', 1, 1}));
    printf("%zu bits\n", 8 * sizeof(void *));
    fflush(stdout);
    if (strcmp(words[1], "outlive") == 0) return saCkptDispatch(ckpt, SA_DISPATCH_BLOCKING) != SA_AIS_ERR_LIBRARY;
    checkpoint(ckpt, strcmp(words[1], "write") == 0);
    membership();
    events();
    timers();
}
