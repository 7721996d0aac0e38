/* Holders of a lock on a node that renews leases: see holder.lab.ts. The program prints "done", or the first failed step. */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "saCkpt.h"
#include "saLck.h"

#define IS(found, wanted) is(found, wanted, __LINE__)
#define OK(call) IS(call, SA_AIS_OK)

/* The node renews a lease several times within QUIET_MS. */
enum { QUIET_MS = 1000, PATIENCE_MS = 60000 };

static SaNameT name;
static SaLckHandleT lck;
static SaLckResourceHandleT resource;
static SaLckLockIdT lock;
static SaSelectionObjectT object;
static int waiters;

static void is(int found, int wanted, int line) {
    if (found == wanted) return;
    printf("line %d: %d instead of %d\n", line, found, wanted);
    exit(1);
}

static void waiter(SaLckWaiterSignalT signal, SaLckLockIdT id, SaLckLockModeT held, SaLckLockModeT requested) {
    (void)signal, (void)id, (void)held, (void)requested;
    waiters++;
}

static void hold(void) {
    SaLckLockStatusT status;
    OK(saLckInitialize(&lck, &(SaLckCallbacksT){.saLckLockWaiterCallback = waiter}, &(SaVersionT){'B', 1, 1}));
    OK(saLckResourceOpen(lck, &name, SA_LCK_RESOURCE_CREATE, SA_TIME_END, &resource));
    OK(saLckResourceLock(resource, &lock, SA_LCK_EX_LOCK_MODE, 0, 0, SA_TIME_END, &status));
}

static int is_readable(int milliseconds) { return poll(&(struct pollfd){.fd = (int)object, .events = POLLIN}, 1, milliseconds); }

/* It makes no call between the fork and its poll. */
static void await_waiter(void) {
    IS(is_readable(QUIET_MS), 0);
    puts("waits");
    IS(is_readable(PATIENCE_MS), 1);
    OK(saLckDispatch(lck, SA_DISPATCH_ONE));
    IS(waiters, 1);
    IS(is_readable(0), 0);
    OK(saLckResourceUnlock(lock, SA_TIME_END));
    puts("done");
    exit(0);
}

static pid_t parent;

/* It runs before the library's handler, whose wait for the parent can be too short on a loaded machine. */
static void outlive_parent(void) {
    while (getppid() == parent) usleep(1000);
}

static void daemonize(void) {
    parent = getpid();
    if (fork() != 0) _exit(0);
}

/* unshare and setns refuse a process that has several threads. */
static int thread_count(void) {
    struct stat tasks;
    IS(stat("/proc/self/task", &tasks), 0);
    return (int)tasks.st_nlink - 2;
}

static SaAisErrorT reopen_and_write(void) {
    SaCkptCheckpointCreationAttributesT attributes = {SA_CKPT_WR_ALL_REPLICAS, 1, SA_TIME_END, 1, 1, 1};
    SaCkptHandleT ckpt;
    SaCkptCheckpointHandleT checkpoint;
    SaAisErrorT error;
    while ((error = saCkptInitialize(&ckpt, NULL, &(SaVersionT){'B', 1, 1})) != SA_AIS_OK) usleep(10000);
    OK(saCkptCheckpointOpen(ckpt, &name, &attributes, 7, SA_TIME_END, &checkpoint));
    error = saCkptSectionOverwrite(checkpoint, &(SaCkptSectionIdT)SA_CKPT_DEFAULT_SECTION_ID, "1", 1);
    OK(saCkptFinalize(ckpt));
    return error;
}

static void outlive_daemon(void) {
    OK(reopen_and_write());
    puts("waits");
    getchar();
    IS(reopen_and_write(), SA_AIS_ERR_LIBRARY);
    hold();
    OK(reopen_and_write());
    puts("done");
}

/* The child's own files take the numbers of the library's descriptors. */
static void reuse_descriptors(void) {
    int ends[2];
    char bytes[16];
    for (int descriptor = 3; descriptor < 64; descriptor++) close(descriptor);
    IS(pipe(ends), 0);
    for (int descriptor = 5; descriptor < 64; descriptor++) dup2(ends[0], descriptor);
    IS((int)write(ends[1], "123456789", 9), 9);
    usleep(1000 * QUIET_MS / 4);
    IS((int)read(ends[0], bytes, sizeof bytes), 9);
}

/* A handle without a lease needs no thread. The daemon's death is its only event. */
static void idle_as_daemon(void) {
    OK(saLckInitialize(&lck, NULL, &(SaVersionT){'B', 1, 1}));
    OK(saLckSelectionObjectGet(lck, &object));
    daemonize();
    IS(thread_count(), 1);
    IS(is_readable(QUIET_MS), 0);
    puts("waits");
    IS(is_readable(PATIENCE_MS), 1);
    puts("done");
}

/* No thread is left that could take the renewals, so the child has to dispatch once. */
static void lose_parent_later(void) {
    int ends[2];
    IS(pipe(ends), 0);
    if (fork() != 0) _exit(read(ends[0], &(char){0}, 1) != 1);
    IS((int)write(ends[1], "", 1), 1);
    IS(is_readable(PATIENCE_MS), 1);
    OK(saLckDispatch(lck, SA_DISPATCH_ONE));
    await_waiter();
}

static void run_child(const char *part) {
    SaLimitValueT limit;
    IS(thread_count(), 1);
    if (strcmp(part, "executes") == 0) execl("/bin/true", "true", NULL);
    else if (strcmp(part, "stays") == 0) getchar();
    else if (strcmp(part, "finalizes") == 0) OK(saLckFinalize(lck));
    else if (strcmp(part, "calls") == 0) OK(saLckLimitGet(lck, SA_LCK_MAX_NUM_LOCKS_ID, &limit));
    else if (strcmp(part, "closes") == 0) reuse_descriptors();
    else await_waiter();
}

int main(int count, char **words) {
    const char *part = words[count - 1];
    setvbuf(stdout, NULL, _IOLBF, 0);
    name.length = (SaUint16T)sprintf((char *)name.value, "%s", part);
    pthread_atfork(NULL, NULL, outlive_parent);
    if (strcmp(part, "idles") == 0) return idle_as_daemon(), 0;
    hold();
    if (strcmp(part, "outlives") == 0) return outlive_daemon(), 0;
    OK(saLckSelectionObjectGet(lck, &object));
    if (strcmp(part, "daemonizes") == 0) return daemonize(), daemonize(), await_waiter(), 0;
    if (strcmp(part, "is orphaned") == 0) return lose_parent_later(), 0;
    if (fork() == 0) return run_child(part), 0;
    if (strcmp(part, "stays") != 0) wait(NULL);
    if (strcmp(part, "polls") != 0) await_waiter();
    return 0;
}
