/*
 * What a program sees of the libraries' binary interface on a running node, for each family that it is compiled for.
 *
 *   scenarios NAME
 *
 * prints each check that failed, and ends with 1 then.
 */
#define _GNU_SOURCE
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>
#include <sys/wait.h>
#include <unistd.h>

#include "saCkpt.h"
#include "saEvt.h"
#include "saLck.h"
#include "saMsg.h"

/* What a forked child hears of its parent's handles. */
#ifdef SA_AIS_OPENSAF
#define IN_CHILD SA_AIS_ERR_BAD_HANDLE
#else
#define IN_CHILD SA_AIS_OK
#endif

static int failed;

#define IS(value, wanted) is(#value, (long long)(value), (long long)(wanted), __LINE__)

static int is(const char *what, long long value, long long wanted, int line) {
    if (value == wanted) return 1;
    printf("%d: %s is %lld, not %lld\n", line, what, value, wanted);
    fflush(stdout);
    failed = 1;
    return 0;
}

static SaNameT name(const char *text) {
    SaNameT name = {.length = (SaUint16T)strlen(text)};
    memcpy(name.value, text, name.length);
    return name;
}

static const SaTimeT PATIENCE = 60 * SA_TIME_ONE_SECOND;
static const SaCkptCheckpointOpenFlagsT ALL =
    SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE;
static const SaCkptCheckpointCreationAttributesT SMALL = {SA_CKPT_WR_ALL_REPLICAS, 1000, 0, 10, 100, 20};

static SaCkptHandleT ckpt(const SaCkptCallbacksT *callbacks) {
    SaCkptHandleT handle = 0;
    SaVersionT version = {'B', 1, 1};
    IS(saCkptInitialize(&handle, callbacks, &version), SA_AIS_OK);
    return handle;
}

static SaCkptCheckpointHandleT opened(SaCkptHandleT handle, const char *text) {
    SaCkptCheckpointHandleT checkpoint = 0;
    SaNameT given = name(text);
    IS(saCkptCheckpointOpen(handle, &given, &SMALL, ALL, PATIENCE, &checkpoint), SA_AIS_OK);
    return checkpoint;
}

/* ABI-07 */
static void status(void) {
    struct {
        SaCkptCheckpointDescriptorT status;
        unsigned char behind[16];
    } buffer;
    memset(&buffer, 0xa5, sizeof buffer);
    SaCkptHandleT handle = ckpt(NULL);
    SaCkptCheckpointHandleT checkpoint = opened(handle, "status");
    SaCkptSectionIdT id = {2, (SaUint8T *)"id"};
    SaCkptSectionCreationAttributesT attributes = {&id, SA_TIME_END};
    IS(saCkptSectionCreate(checkpoint, &attributes, "hello", 5), SA_AIS_OK);
    /* Only {0, NULL} asks for a generated id. */
    id.idLen = 0;
    IS(saCkptSectionCreate(checkpoint, &attributes, "hello", 5), SA_AIS_ERR_INVALID_PARAM);
    id.idLen = 2;
    IS(saCkptCheckpointStatusGet(checkpoint, &buffer.status), SA_AIS_OK);
    IS(buffer.status.numberOfSections, 1);
    IS(buffer.status.memoryUsed, 5);
    IS(buffer.status.checkpointCreationAttributes.checkpointSize, SMALL.checkpointSize);
    for (size_t i = 0; i < sizeof buffer.behind; i++) IS(buffer.behind[i], 0xa5);
    IS(saCkptFinalize(handle), SA_AIS_OK);
}

/* ABI-09 */
static SaInvocationT invocations[2];

static void checkpoint_opened(SaInvocationT invocation, SaCkptCheckpointHandleT checkpoint, SaAisErrorT error) {
    IS(error, SA_AIS_OK);
    IS(checkpoint != 0, 1);
    invocations[invocation]++;
}

static int readable(SaSelectionObjectT object, int milliseconds) {
    struct pollfd polled = {.fd = (int)object, .events = POLLIN};
    int by_poll = poll(&polled, 1, milliseconds);
    fd_set selected;
    FD_ZERO(&selected);
    FD_SET((int)object, &selected);
    struct timeval now = {0, 0};
    IS(select((int)object + 1, &selected, NULL, NULL, &now), by_poll);
    return by_poll;
}

static void selection(void) {
    const SaCkptCallbacksT callbacks = {.saCkptCheckpointOpenCallback = checkpoint_opened};
    SaCkptHandleT handle = ckpt(&callbacks), other = ckpt(&callbacks);
    SaSelectionObjectT object, others;
    IS(saCkptSelectionObjectGet(handle, &object), SA_AIS_OK);
    IS(saCkptSelectionObjectGet(other, &others), SA_AIS_OK);
    IS(readable(object, 0), 0);
    SaNameT given = name("selection");
    IS(saCkptCheckpointOpenAsync(handle, 0, &given, &SMALL, ALL), SA_AIS_OK);
    IS(readable(object, 60000), 1);
    IS(readable(others, 0), 0);
    IS(saCkptDispatch(handle, SA_DISPATCH_ALL), SA_AIS_OK);
    IS(invocations[0], 1);
    IS(readable(object, 0), 0);
    /* The next call takes the callback's event off the connection. */
    IS(saCkptCheckpointOpenAsync(handle, 1, &given, &SMALL, ALL), SA_AIS_OK);
    opened(handle, "another");
    IS(readable(object, 0), 1);
    IS(saCkptDispatch(handle, SA_DISPATCH_ONE), SA_AIS_OK);
    IS(invocations[1], 1);
    IS(readable(object, 0), 0);
    IS(saCkptFinalize(other), SA_AIS_OK);
    IS(saCkptFinalize(handle), SA_AIS_OK);
}

/* ABI-10 */
static void use_in_child(SaCkptHandleT handle) {
#ifdef SA_AIS_OPENSAF
    SaNameT given = name("daemon");
    SaCkptCheckpointHandleT checkpoint;
    IS(saCkptCheckpointOpen(handle, &given, &SMALL, ALL, PATIENCE, &checkpoint), SA_AIS_ERR_BAD_HANDLE);
#else
    opened(handle, "daemon");
    IS(saCkptFinalize(handle), SA_AIS_OK);
#endif
}

/* A process that ends after it has initialized and forked, as with daemon(): its child goes on. */
static void daemonized(void) {
    int go[2], word[2];
    IS(pipe(go) + pipe(word), 0);
    pid_t program = fork();
    if (program == 0) {
        SaCkptHandleT handle = ckpt(NULL);
        if (fork() != 0) _exit(0);
        char said;
        IS(read(go[0], &said, 1), 1);
        use_in_child(handle);
        IS(write(word[1], failed ? "1" : "0", 1), 1);
        _exit(0);
    }
    char said = 0;
    IS(waitpid(program, NULL, 0), program);
    IS(write(go[1], "1", 1), 1);
    IS(read(word[0], &said, 1), 1);
    IS(said, '0');
}

static void finalized_in_child(void) {
    SaCkptHandleT handle = ckpt(NULL);
    SaCkptCheckpointHandleT checkpoint = opened(handle, "child");
    pid_t child = fork();
    if (child == 0) {
        IS(saCkptFinalize(handle), IN_CHILD);
        _exit(failed);
    }
    int how;
    IS(waitpid(child, &how, 0), child);
    IS(how, 0);
    SaCkptCheckpointDescriptorT status;
    IS(saCkptCheckpointStatusGet(checkpoint, &status), SA_AIS_OK);
    IS(saCkptFinalize(handle), SA_AIS_OK);
}

/* ABI-11 */
static SaMsgHandleT msg;
static SaMsgQueueHandleT queues[2];
static int came;
static sem_t called;

static void received(SaMsgQueueHandleT queue) {
    (void)queue;
    came++;
    sem_post(&called);
}

static void *get(void *about) {
    int which = (int)(size_t)about;
    char data[8] = "";
    SaMsgMessageT message = {.size = sizeof data, .data = data};
    SaMsgSenderIdT sender;
    IS(saMsgMessageGet(queues[which], &message, NULL, &sender, PATIENCE), SA_AIS_OK);
    IS(message.size, 1);
    IS(data[0], 'a' + which);
    return NULL;
}

static void *dispatch(void *about) {
    (void)about;
    IS(saMsgDispatch(msg, SA_DISPATCH_BLOCKING), SA_AIS_OK);
    return NULL;
}

static void threads(void) {
    const SaMsgCallbacksT callbacks = {.saMsgMessageReceivedCallback = received};
    const SaMsgQueueCreationAttributesT attributes = {0, {100, 100, 100, 100}, 0};
    SaVersionT version = {'B', 1, 1};
    SaNameT names[2] = {name("a"), name("b")};
    pthread_t gets[2], dispatches;
    IS(saMsgInitialize(&msg, &callbacks, &version), SA_AIS_OK);
    IS(sem_init(&called, 0, 0), 0);
    IS(pthread_create(&dispatches, NULL, dispatch, NULL), 0);
    for (size_t i = 0; i < 2; i++) {
        const SaMsgQueueOpenFlagsT flags = SA_MSG_QUEUE_CREATE | SA_MSG_QUEUE_RECEIVE_CALLBACK;
        IS(saMsgQueueOpen(msg, &names[i], &attributes, flags, PATIENCE, &queues[i]), SA_AIS_OK);
        IS(pthread_create(&gets[i], NULL, get, (void *)i), 0);
    }
    for (size_t i = 2; i-- > 0;) {
        SaMsgMessageT message = {.size = 1, .data = i == 0 ? "a" : "b"};
        IS(saMsgMessageSend(msg, &names[i], &message, PATIENCE), SA_AIS_OK);
    }
    for (size_t i = 0; i < 2; i++) pthread_join(gets[i], NULL);
    /* A thread that has not begun to dispatch would find the handle finalized. A message that stays queued causes a callback. */
    IS(saMsgMessageSend(msg, &names[0], &(SaMsgMessageT){.size = 1, .data = "c"}, PATIENCE), SA_AIS_OK);
    IS(sem_wait(&called), 0);
    IS(saMsgFinalize(msg), SA_AIS_OK);
    pthread_join(dispatches, NULL);
    IS(came <= 3, 1);
}

/* ABI-12 */
static void versions(void) {
    const unsigned char majors[] = {1, 3};
    for (size_t i = 0; i < sizeof majors; i++) {
        SaVersionT version = {'B', majors[i], 1};
        SaMsgHandleT msg_handle;
        IS(saMsgInitialize(&msg_handle, NULL, &version), SA_AIS_OK);
        IS(version.majorVersion, 3);
        IS(saMsgFinalize(msg_handle), SA_AIS_OK);
        version = (SaVersionT){'B', majors[i], 1};
        SaLckHandleT lck_handle;
        IS(saLckInitialize(&lck_handle, NULL, &version), SA_AIS_OK);
        IS(version.majorVersion, 3);
        IS(saLckFinalize(lck_handle), SA_AIS_OK);
    }
}

/* The node has the settings of libraries.lab.ts. */
static void limits(void) {
    SaLimitValueT value;
    SaMsgHandleT msg_handle;
    IS(saMsgInitialize(&msg_handle, NULL, &(SaVersionT){'B', 3, 1}), SA_AIS_OK);
    const SaUint64T of_msg[] = {0, 5ULL << 30, 5ULL << 30, 77, 1024, 1024, 512 * 1024, 512 * 1024};
    for (SaMsgLimitIdT id = SA_MSG_MAX_PRIORITY_AREA_SIZE_ID; id <= SA_MSG_MAX_REPLY_SIZE_ID; id++) {
        IS(saMsgLimitGet(msg_handle, id, &value), SA_AIS_OK);
        IS(value.uint64Value, of_msg[id]);
    }
    SaLckHandleT lck_handle;
    IS(saLckInitialize(&lck_handle, NULL, &(SaVersionT){'B', 3, 1}), SA_AIS_OK);
    IS(saLckLimitGet(lck_handle, SA_LCK_MAX_NUM_LOCKS_ID, &value), SA_AIS_OK);
    IS(value.uint64Value, 88);
#ifdef SA_AIS_OPENSAF
    SaEvtHandleT evt_handle;
    IS(saEvtInitialize(&evt_handle, NULL, &(SaVersionT){'B', 3, 1}), SA_AIS_OK);
    const SaUint64T of_evt[] = {0, 99, 65536, 4096, 64, SA_TIME_END};
    for (SaEvtLimitIdT id = SA_EVT_MAX_NUM_CHANNELS_ID; id <= SA_EVT_MAX_RETENTION_DURATION_ID; id++) {
        IS(saEvtLimitGet(evt_handle, id, &value), SA_AIS_OK);
        IS(value.uint64Value, of_evt[id]);
    }
    IS(saEvtLimitGet(evt_handle, 6, &value), SA_AIS_ERR_INVALID_PARAM);
    IS(saEvtLimitGet(evt_handle, SA_EVT_MAX_EVT_SIZE_ID, NULL), SA_AIS_ERR_INVALID_PARAM);
    IS(saEvtFinalize(evt_handle), SA_AIS_OK);
    IS(saEvtLimitGet(evt_handle, SA_EVT_MAX_EVT_SIZE_ID, &value), SA_AIS_ERR_BAD_HANDLE);
#endif
}

/* ABI-13 */
static void alone(void) {
    SaVersionT version = {'B', 1, 1};
    SaCkptHandleT handle;
    IS(saCkptInitialize(&handle, NULL, &version), SA_AIS_ERR_TRY_AGAIN);
}

int main(int count, char **words) {
    static const struct {
        const char *name;
        void (*run)(void);
    } scenarios[] = {
        {"status", status},   {"selection", selection}, {"daemonized", daemonized}, {"finalized-in-child", finalized_in_child},
        {"threads", threads}, {"versions", versions},   {"alone", alone},           {"limits", limits},
    };
    for (size_t i = 0; count == 2 && i < sizeof scenarios / sizeof *scenarios; i++) {
        if (strcmp(words[1], scenarios[i].name) != 0) continue;
        scenarios[i].run();
        return failed;
    }
    return 2;
}
