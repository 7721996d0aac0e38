/*
 * The C client of bench/c-clients.ts.
 *
 *   c-client write|message BYTES SECONDS LINES
 *
 * In LINES threads, repeatedly writes a checkpoint section, or sends a message to its own queue and gets it. Prints the number of
 * operations, the elapsed microseconds, the first thread's 5th percentile latency, and the total CPU time.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "saCkpt.h"
#include "saMsg.h"

enum { MAX_THREADS = 256, MAX_SAMPLES = 1 << 16 };

static SaCkptCheckpointHandleT checkpoint;
static SaMsgHandleT msg;
static SaMsgQueueHandleT queue;
static SaNameT name = {.length = 8, .value = "c-client"};
static size_t size;
static void *data;
static double until;
/* Latencies of the first thread. */
static double times[MAX_SAMPLES];
static size_t done[MAX_THREADS];

static double now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

/* Microseconds. */
static double cpu_time(void) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return 1e6 * (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

static void expect(const char *what, SaAisErrorT error) {
    if (error == SA_AIS_OK) return;
    fprintf(stderr, "%s: error %d\n", what, error);
    exit(1);
}

static void open_checkpoint(void) {
    SaVersionT version = {'B', 1, 1};
    SaCkptHandleT ckpt;
    const SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, size, 0, 1, size, 0};
    const SaCkptCheckpointOpenFlagsT flags = SA_CKPT_CHECKPOINT_WRITE | SA_CKPT_CHECKPOINT_CREATE;
    expect("saCkptInitialize", saCkptInitialize(&ckpt, NULL, &version));
    expect("saCkptCheckpointOpen",
           saCkptCheckpointOpen(ckpt, &name, &attributes, flags, SA_TIME_ONE_MINUTE, &checkpoint));
}

static void write_section(void) {
    const SaCkptIOVectorElementT element = {.sectionId = SA_CKPT_DEFAULT_SECTION_ID, .dataBuffer = data, .dataSize = size};
    expect("saCkptCheckpointWrite", saCkptCheckpointWrite(checkpoint, &element, 1, NULL));
}

static void open_queue(void) {
    SaVersionT version = {'B', 1, 1};
    const SaSizeT room = MAX_THREADS * size;
    const SaMsgQueueCreationAttributesT attributes = {0, {room, room, room, room}, 0};
    expect("saMsgInitialize", saMsgInitialize(&msg, NULL, &version));
    expect("saMsgQueueOpen", saMsgQueueOpen(msg, &name, &attributes, SA_MSG_QUEUE_CREATE, SA_TIME_ONE_MINUTE, &queue));
}

static void send_and_get(void) {
    const SaMsgMessageT sent = {.size = size, .data = data};
    SaMsgMessageT got = {0};
    SaMsgSenderIdT sender;
    expect("saMsgMessageSend", saMsgMessageSend(msg, &name, &sent, SA_TIME_ONE_MINUTE));
    expect("saMsgMessageGet", saMsgMessageGet(queue, &got, NULL, &sender, SA_TIME_ONE_MINUTE));
    free(got.data);
}

static void (*once)(void);

static void *line(void *about) {
    size_t *count = about;
    for (double began = now(); began < until; (*count)++) {
        once();
        double ended = now();
        if (count == done && *count < MAX_SAMPLES) times[*count] = ended - began;
        began = ended;
    }
    return NULL;
}

static int later(const void *a, const void *b) {
    double difference = *(const double *)a - *(const double *)b;
    return (difference > 0) - (difference < 0);
}

int main(int count, char **words) {
    if (count != 5) return 2;
    int is_write = strcmp(words[1], "write") == 0;
    int lines = atoi(words[4]);
    size = (size_t)atoi(words[2]);
    data = calloc(1, size);
    if (data == NULL || lines < 1 || lines > MAX_THREADS) return 2;
    once = is_write ? write_section : send_and_get;
    if (is_write) open_checkpoint();
    else open_queue();
    pthread_t threads[MAX_THREADS];
    double used = cpu_time();
    double began = now();
    until = began + atof(words[3]);
    for (int i = 0; i < lines; i++) pthread_create(&threads[i], NULL, line, &done[i]);
    size_t all = 0;
    for (int i = 0; i < lines; i++) {
        pthread_join(threads[i], NULL);
        all += done[i];
    }
    double microseconds = 1e6 * (now() - began);
    size_t known = done[0] < MAX_SAMPLES ? done[0] : MAX_SAMPLES;
    qsort(times, known, sizeof *times, later);
    printf("%zu %.0f %.0f %.0f\n", all, microseconds, 1e6 * times[known / 20], cpu_time() - used);
    return 0;
}
