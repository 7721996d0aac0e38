/* The session server of main.ts in C, for OpenSAF's family of the libraries. */
#define _GNU_SOURCE
#include <poll.h>
#include <saAmf.h>
#include <saCkpt.h>
#include <saMsg.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { MAX_ID = 32, MAX_VALUE = 1000, BATCH = 256 };

static const SaNameT NAME = {8, "sessions"};
static SaAmfHandleT amf;
static SaCkptHandleT ckpt;
static SaMsgHandleT msg;
static SaCkptCheckpointHandleT checkpoint;
static SaMsgQueueHandleT queue;

/* The copy of the checkpoint: a tree of entries, each an id and a value with their terminating zeros. */
static void *sessions;
static size_t count;

/* AMF restarts a component that exits. */
#define CHECK(call) \
    do { \
        SaAisErrorT checked = (call); \
        if (checked != SA_AIS_OK) exit(fprintf(stderr, "%s: error %d\n", #call, checked) > 0); \
    } while (0)

static int compare(const void *one, const void *other) { return strcmp(one, other); }

static char *find(const char *id) {
    char **found = tfind(id, &sessions, compare);
    return found == NULL ? NULL : *found;
}

/* Sets a session of the copy from a read, or deletes it. */
static void update(const SaCkptIOVectorElementT *read, int exists) {
    const char *id = (const char *)read->sectionId.id;
    char *entry = find(id);
    if (entry != NULL) {
        tdelete(id, &sessions, compare);
        free(entry);
        count--;
    }
    if (!exists) return;
    if (asprintf(&entry, "%s%c%.*s", id, 0, (int)read->readSize, (char *)read->dataBuffer) < 0) exit(1);
    if (tsearch(entry, &sessions, compare) == NULL) exit(1);
    count++;
}

/* The sessions that are to be read. One call for many is much quicker than one for each. */
static SaCkptIOVectorElementT stale[BATCH];
static SaUint32T stale_count;

static void read_stale(void) {
    while (stale_count > 0) {
        SaUint32T index;
        SaAisErrorT error = saCkptCheckpointRead(checkpoint, stale, stale_count, &index);
        if (error == SA_AIS_ERR_NOT_EXIST) {
            update(&stale[index], 0);
            stale[index] = stale[--stale_count];
            continue;
        }
        CHECK(error);
        while (stale_count > 0) update(&stale[--stale_count], 1);
    }
}

static void load(SaCkptSectionIdT section) {
    static char ids[BATCH][MAX_ID + 1], values[BATCH][MAX_VALUE];
    SaUint32T at = stale_count++;
    snprintf(ids[at], sizeof ids[at], "%.*s", section.idLen, (char *)section.id);
    stale[at] = (SaCkptIOVectorElementT){{section.idLen, (SaUint8T *)ids[at]}, values[at], MAX_VALUE, 0, 0};
    if (stale_count == BATCH) read_stale();
}

static void follow(void) {
    CHECK(saCkptDispatch(ckpt, SA_DISPATCH_ALL));
    read_stale();
}

static void changed(SaCkptCheckpointHandleT handle, SaCkptIOVectorElementT *vector, SaUint32T elements) {
    (void)handle;
    if (elements == 0) {
        tdestroy(sessions, free);
        sessions = NULL;
        count = 0;
    }
    for (SaUint32T i = 0; i < elements; i++) load(vector[i].sectionId);
}

static void load_all(void) {
    struct timespec began, ended;
    SaCkptSectionIterationHandleT iteration;
    SaCkptSectionDescriptorT section;
    SaAisErrorT error;
    clock_gettime(CLOCK_MONOTONIC, &began);
    /* Tracking comes first, so that no change falls between the two. */
    CHECK(saCkptTrack(ckpt));
    CHECK(saCkptSectionIterationInitialize(checkpoint, SA_CKPT_SECTIONS_ANY, 0, &iteration));
    while ((error = saCkptSectionIterationNext(iteration, &section)) != SA_AIS_ERR_NO_SECTIONS) {
        CHECK(error);
        load(section.sectionId);
        saCkptSectionIdFree(checkpoint, section.sectionId.id);
    }
    CHECK(saCkptSectionIterationFinalize(iteration));
    read_stale();
    clock_gettime(CLOCK_MONOTONIC, &ended);
    long ms = (ended.tv_sec - began.tv_sec) * 1000 + (ended.tv_nsec - began.tv_nsec) / 1000000;
    printf("has loaded %zu sessions in %ld ms\n", count, ms);
}

static const char *put(char *id, const char *value) {
    SaCkptSectionIdT section = {strlen(id), (SaUint8T *)id};
    SaCkptSectionCreationAttributesT attributes = {&section, SA_TIME_END};
    SaAisErrorT error = find(id) ? saCkptSectionOverwrite(checkpoint, &section, value, strlen(value))
                                 : saCkptSectionCreate(checkpoint, &attributes, value, strlen(value));
    if (error != SA_AIS_OK) return "refused";
    /* A handle is not told of its own changes. */
    load(section);
    read_stale();
    return "stored";
}

static const char *answer(char *request) {
    static char status[80];
    char *verb = strsep(&request, " "), *id = strsep(&request, " "), *value = strsep(&request, " ");
    snprintf(status, sizeof status, "process %d has %zu sessions", getpid(), count);
    if (strcmp(verb, "status") == 0) return status;
    if (strcmp(verb, "get") == 0 && id) return find(id) ? find(id) + strlen(id) + 1 : "no such session";
    return strcmp(verb, "put") == 0 && value && *id ? put(id, value) : "expected: status, get ID, or put ID VALUE";
}

static void received(SaMsgQueueHandleT handle) {
    SaMsgMessageT message = {0};
    SaMsgSenderIdT sender;
    SaTimeT sent;
    if (saMsgMessageGet(handle, &message, &sent, &sender, SA_TIME_ONE_SECOND) != SA_AIS_OK) return;
    char *request = strndup(message.size == 0 ? "" : message.data, message.size);
    if (request == NULL) exit(1);
    const char *text = answer(request);
    SaMsgMessageT reply = {.size = strlen(text), .data = (void *)text};
    /* It fails if the client has stopped waiting. */
    saMsgMessageReply(msg, &reply, &sender, SA_TIME_END);
    free(request);
    saMsgMessageDataFree(msg, message.data);
}

static void activate(void) {
    SaMsgQueueCreationAttributesT attributes = {SA_MSG_QUEUE_PERSISTENT, {1000000, 1000000, 1000000, 1000000}, 0};
    SaMsgQueueOpenFlagsT flags = SA_MSG_QUEUE_CREATE | SA_MSG_QUEUE_RECEIVE_CALLBACK;
    SaCkptCheckpointDescriptorT status;
    SaAisErrorT error;
    /* The queue is busy until the cluster has noticed that its previous reader is gone. */
    while ((error = saMsgQueueOpen(msg, &NAME, &attributes, flags, SA_TIME_END, &queue)) == SA_AIS_ERR_BUSY)
        usleep(10000);
    CHECK(error);
    /* After this call, a callback is pending for every write that has returned. */
    CHECK(saCkptCheckpointStatusGet(checkpoint, &status));
    follow();
    puts("is active");
}

static void release(void) {
    if (queue != 0) CHECK(saMsgQueueClose(queue));
    queue = 0;
}

static void assigned(SaInvocationT invocation, const SaNameT *name, SaAmfHAStateT state, SaAmfCSIDescriptorT work) {
    (void)name, (void)work;
    if (state != SA_AMF_HA_ACTIVE) release();
    else if (queue == 0) activate();
    if (state == SA_AMF_HA_STANDBY) puts("stands by");
    saAmfResponse(amf, invocation, SA_AIS_OK);
    if (state == SA_AMF_HA_QUIESCING) saAmfCSIQuiescingComplete(amf, invocation, SA_AIS_OK);
}

static void removed(SaInvocationT invocation, const SaNameT *name, const SaNameT *work, SaAmfCSIFlagsT flags) {
    (void)name, (void)work, (void)flags;
    release();
    saAmfResponse(amf, invocation, SA_AIS_OK);
}

static void terminated(SaInvocationT invocation, const SaNameT *name) {
    (void)name;
    saAmfResponse(amf, invocation, SA_AIS_OK);
    exit(0);
}

int main(void) {
    SaAmfCallbacksT amf_callbacks = {.saAmfComponentTerminateCallback = terminated,
                                     .saAmfCSISetCallback = assigned,
                                     .saAmfCSIRemoveCallback = removed};
    SaCkptCallbacksT_2 ckpt_callbacks = {.saCkptCheckpointTrackCallback = changed};
    SaMsgCallbacksT msg_callbacks = {.saMsgMessageReceivedCallback = received};
    SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, 200000000, SA_TIME_END, 200000, MAX_VALUE, MAX_ID};
    SaCkptCheckpointOpenFlagsT flags = SA_CKPT_CHECKPOINT_CREATE | SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE;
    SaSelectionObjectT objects[3];
    SaNameT name;
    setvbuf(stdout, NULL, _IOLBF, 0);
    CHECK(saCkptInitialize_2(&ckpt, &ckpt_callbacks, &(SaVersionT){'B', 2, 3}));
    CHECK(saCkptCheckpointOpen(ckpt, &NAME, &attributes, flags, SA_TIME_END, &checkpoint));
    load_all();
    CHECK(saMsgInitialize(&msg, &msg_callbacks, &(SaVersionT){'B', 1, 1}));
    CHECK(saAmfInitialize(&amf, &amf_callbacks, &(SaVersionT){'B', 1, 1}));
    CHECK(saAmfComponentNameGet(amf, &name));
    CHECK(saAmfComponentRegister(amf, &name, NULL));
    CHECK(saAmfSelectionObjectGet(amf, &objects[0]));
    CHECK(saCkptSelectionObjectGet(ckpt, &objects[1]));
    CHECK(saMsgSelectionObjectGet(msg, &objects[2]));
    for (;;) {
        struct pollfd ready[] = {{objects[0], POLLIN, 0}, {objects[1], POLLIN, 0}, {objects[2], POLLIN, 0}};
        poll(ready, 3, -1);
        if (ready[0].revents) CHECK(saAmfDispatch(amf, SA_DISPATCH_ONE));
        if (ready[1].revents) follow();
        if (ready[2].revents) CHECK(saMsgDispatch(msg, SA_DISPATCH_ONE));
    }
}
