/*
 * The C callers of bench/calls: blocking calls, one at a time in each process, on objects of its own.
 *
 *   callers WORK BYTES PROCESSES WARM_UP_SECONDS SECONDS
 *
 * Prints their `Timing` as JSON. The program also runs on openais's libraries, if LD_LIBRARY_PATH names them.
 */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <saAis.h>
#include <saCkpt.h>
#include <saClm.h>
#include <saEvt.h>
#include <saLck.h>
#include <saMsg.h>

#define MINUTE 60000000000LL
/* openais answers TRY_AGAIN when its queue is full. */
#define CALL(call)                                                 \
    do {                                                           \
        SaAisErrorT error_;                                        \
        while ((error_ = (call)) == SA_AIS_ERR_TRY_AGAIN) usleep(50); \
        if (error_ != SA_AIS_OK) {                                 \
            fprintf(stderr, "%s: error %d\n", #call, error_);      \
            exit(1);                                               \
        }                                                          \
    } while (0)

enum { SAMPLES = 1 << 16 };
struct result { long count; double times[SAMPLES]; };

static SaNameT name;
static size_t size;
static char *data;
static SaCkptCheckpointHandleT checkpoint;
static SaLckResourceHandleT resource;
static SaMsgHandleT msg;
static SaMsgQueueHandleT queue;
static SaEvtHandleT evt;
static SaEvtEventHandleT event;
static SaClmHandleT clm;
static struct pollfd selection = {.events = POLLIN};
static long delivered;

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static SaCkptSectionIdT section_id = {1, (SaUint8T *)"a"};

static void create_section(SaCkptSectionIdT *id) {
    SaCkptSectionCreationAttributesT attributes = {id, SA_TIME_END};
    CALL(saCkptSectionCreate(checkpoint, &attributes, data, size));
}

static void open_checkpoint(void) {
    SaVersionT version = {'B', 1, 1};
    SaCkptHandleT ckpt;
    SaCkptCallbacksT callbacks = {0};
    SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, 4 * size, 0, 4, size, 16};
    CALL(saCkptInitialize(&ckpt, &callbacks, &version));
    CALL(saCkptCheckpointOpen(ckpt, &name, &attributes, SA_CKPT_CHECKPOINT_READ | SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE,
                              MINUTE, &checkpoint));
    create_section(&section_id);
}

static void write_once(void) {
    SaCkptIOVectorElementT element = {section_id, data, size, 0, 0};
    SaUint32T failed;
    CALL(saCkptCheckpointWrite(checkpoint, &element, 1, &failed));
}

static void read_once(void) {
    SaCkptIOVectorElementT element = {section_id, data, size, 0, 0};
    SaUint32T failed;
    CALL(saCkptCheckpointRead(checkpoint, &element, 1, &failed));
    if (element.readSize != size) exit(1);
}

static void section_once(void) {
    SaCkptSectionIdT id = {1, (SaUint8T *)"b"};
    create_section(&id);
    CALL(saCkptSectionDelete(checkpoint, &id));
}

static void open_resource(void) {
    SaVersionT version = {'B', 1, 1};
    SaLckHandleT lck;
    SaLckCallbacksT callbacks = {0};
    CALL(saLckInitialize(&lck, &callbacks, &version));
    CALL(saLckResourceOpen(lck, &name, SA_LCK_RESOURCE_CREATE, MINUTE, &resource));
}

static void lock_once(void) {
    SaLckLockIdT id;
    SaLckLockStatusT status;
    CALL(saLckResourceLock(resource, &id, SA_LCK_EX_LOCK_MODE, 0, 0, MINUTE, &status));
    if (status != SA_LCK_LOCK_GRANTED) exit(1);
    CALL(saLckResourceUnlock(id, MINUTE));
}

static void open_queue(void) {
    SaVersionT version = {'B', 1, 1};
    SaMsgCallbacksT callbacks = {0};
    SaMsgQueueCreationAttributesT attributes = {0, {4 * size, 4 * size, 4 * size, 4 * size}, 0};
    CALL(saMsgInitialize(&msg, &callbacks, &version));
    CALL(saMsgQueueOpen(msg, &name, &attributes, SA_MSG_QUEUE_CREATE, MINUTE, &queue));
}

static void message_once(void) {
    SaNameT sender_name = {0};
    SaMsgMessageT sent = {.size = size, .data = data, .senderName = &sender_name};
    SaMsgMessageT got = sent;
    SaMsgSenderIdT sender;
    SaTimeT time;
    CALL(saMsgMessageSend(msg, &name, &sent, MINUTE));
    CALL(saMsgMessageGet(queue, &got, &time, &sender, MINUTE));
    if (got.size != size) exit(1);
}

static void on_event(SaEvtSubscriptionIdT id, SaEvtEventHandleT handle, SaSizeT length) {
    (void)id;
    CALL(saEvtEventDataGet(handle, data, &length));
    CALL(saEvtEventFree(handle));
    delivered++;
}

static void open_channel(void) {
    SaVersionT version = {'B', 1, 1};
    SaEvtCallbacksT callbacks = {.saEvtEventDeliverCallback = on_event};
    SaEvtChannelHandleT channel;
    SaSelectionObjectT object;
    SaEvtEventFilterT filter = {.filterType = SA_EVT_PASS_ALL_FILTER};
    SaEvtEventFilterArrayT filters = {.filtersNumber = 1, .filters = &filter};
    SaEvtEventPatternT pattern = {.allocatedSize = 1, .patternSize = 1, .pattern = (SaUint8T *)"a"};
    SaEvtEventPatternArrayT patterns = {.allocatedNumber = 1, .patternsNumber = 1, .patterns = &pattern};
    CALL(saEvtInitialize(&evt, &callbacks, &version));
    CALL(saEvtSelectionObjectGet(evt, &object));
    selection.fd = (int)object;
    CALL(saEvtChannelOpen(evt, &name, SA_EVT_CHANNEL_PUBLISHER | SA_EVT_CHANNEL_SUBSCRIBER | SA_EVT_CHANNEL_CREATE, MINUTE, &channel));
    CALL(saEvtEventSubscribe(channel, &filters, 1));
    CALL(saEvtEventAllocate(channel, &event));
    CALL(saEvtEventAttributesSet(event, &patterns, SA_EVT_LOWEST_PRIORITY, 0, &name));
}

static void event_once(void) {
    SaEvtEventIdT id;
    long wanted = delivered + 1;
    CALL(saEvtEventPublish(event, data, size, &id));
    while (delivered < wanted) {
        if (poll(&selection, 1, 10000) != 1) exit(1);
        CALL(saEvtDispatch(evt, SA_DISPATCH_ALL));
    }
}

static void open_membership(void) {
    SaVersionT version = {'B', 1, 1};
    SaClmCallbacksT callbacks = {0};
    CALL(saClmInitialize(&clm, &callbacks, &version));
}

static void node_once(void) {
    SaClmClusterNodeT node;
    CALL(saClmClusterNodeGet(clm, SA_CLM_LOCAL_NODE_ID, MINUTE, &node));
}

static const struct work { const char *name; void (*open)(void), (*once)(void); } works[] = {
    {"write", open_checkpoint, write_once}, {"read", open_checkpoint, read_once}, {"section", open_checkpoint, section_once},
    {"lock", open_resource, lock_once},     {"message", open_queue, message_once}, {"event", open_channel, event_once},
    {"node", open_membership, node_once},
};

static int ascending(const void *a, const void *b) {
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static void measure(const struct work *work, pthread_barrier_t *opened, double warm_up, double seconds, struct result *result) {
    name.length = sprintf((char *)name.value, "bench-%d", getpid());
    work->open();
    pthread_barrier_wait(opened);
    double start = now() + warm_up;
    while (now() < start) work->once();
    for (double began = now(), ended; result->count == 0 || began < start + seconds; began = ended) {
        work->once();
        result->times[result->count++ % SAMPLES] = (ended = now()) - began;
    }
}

static void print(const struct result *results, int processes) {
    double *times = malloc(processes * sizeof results->times), sum = 0;
    long known = 0;
    for (const struct result *one = results; one < results + processes; one++)
        for (long i = 0; i < one->count && i < SAMPLES; i++) sum += times[known++] = one->times[i];
    qsort(times, known, sizeof *times, ascending);
    printf("{\"mean\":%.1f,\"p50\":%.1f,\"p99\":%.1f}\n", 1e6 * sum / known, 1e6 * times[known / 2], 1e6 * times[known * 99 / 100]);
}

static void *shared(size_t bytes) { return mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0); }

int main(int count, char **words) {
    const struct work *work = NULL;
    for (size_t i = 0; count == 6 && i < sizeof works / sizeof *works; i++)
        if (strcmp(words[1], works[i].name) == 0) work = &works[i];
    if (work == NULL) return fprintf(stderr, "usage: callers WORK BYTES PROCESSES WARM_UP_SECONDS SECONDS\n"), 2;
    size = atoi(words[2]);
    data = calloc(1, size + 1);
    int processes = atoi(words[3]), failed = 0, status;
    double warm_up = atof(words[4]), seconds = atof(words[5]);
    struct result *results = shared(processes * sizeof *results);
    pthread_barrier_t *opened = shared(sizeof *opened);
    pthread_barrierattr_t attributes;
    pthread_barrierattr_init(&attributes);
    pthread_barrierattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    pthread_barrier_init(opened, &attributes, processes);
    for (int i = 0; i < processes; i++)
        if (fork() == 0) {
            alarm(warm_up + seconds + 30);
            measure(work, opened, warm_up, seconds, &results[i]);
            _exit(0);
        }
    while (wait(&status) > 0) failed += status != 0;
    if (failed == 0) print(results, processes);
    return failed != 0;
}
