/*
 * Programs that have a hard time: runtime.lab.ts says with what. Each prints what it sees, a line for each step, and waits for a
 * line at its standard input where something has to happen to the daemon.
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "saClm.h"
#include "saEvt.h"
#include "saLck.h"

static const SaTimeT PATIENCE = 60 * SA_TIME_ONE_SECOND;

static void say(const char *what, int value) {
    printf("%s %d\n", what, value);
    fflush(stdout);
}

static void await_test(const char *what) {
    char line[16];
    say(what, 0);
    if (fgets(line, sizeof line, stdin) == NULL) say("the test is gone", 0);
}

static SaNameT name(const char *text) {
    SaNameT made = {.length = (SaUint16T)strlen(text)};
    memcpy(made.value, text, made.length);
    return made;
}

static SaLckHandleT lck;
static SaLckResourceHandleT resource;

static SaAisErrorT open_lck(void) {
    SaVersionT version = {'B', 1, 1};
    SaNameT leader = name("leader");
    SaAisErrorT error = saLckInitialize(&lck, NULL, &version);
    return error == SA_AIS_OK ? saLckResourceOpen(lck, &leader, SA_LCK_RESOURCE_CREATE, PATIENCE, &resource) : error;
}

static SaAisErrorT lock(SaLckLockIdT *id, SaTimeT timeout) {
    SaLckLockStatusT status;
    return saLckResourceLock(resource, id, SA_LCK_EX_LOCK_MODE, 0, 0, timeout, &status);
}

/* ---- The daemon dies, and comes back ---- */

static void *wait_for_lock(void *result) {
    SaLckLockIdT id;
    *(SaAisErrorT *)result = lock(&id, SA_TIME_END);
    return NULL;
}

static void *dispatch(void *result) {
    *(SaAisErrorT *)result = saLckDispatch(lck, SA_DISPATCH_BLOCKING);
    return NULL;
}

static int is_readable(SaSelectionObjectT object, int milliseconds) {
    struct pollfd ready = {.fd = (int)object, .events = POLLIN};
    return poll(&ready, 1, milliseconds);
}

static void lost(void) {
    SaVersionT version = {'B', 1, 1};
    SaLckLockIdT id;
    SaEvtHandleT evt;
    SaSelectionObjectT object;
    pthread_t threads[2];
    SaAisErrorT results[2];
    say("open", open_lck());
    say("lock", lock(&id, PATIENCE));
    say("evt", saEvtInitialize(&evt, NULL, &version));
    say("selection object", saEvtSelectionObjectGet(evt, &object));
    pthread_create(&threads[0], NULL, wait_for_lock, &results[0]);
    pthread_create(&threads[1], NULL, dispatch, &results[1]);
    say("readable", is_readable(object, 100));
    await_test("kill the daemon");
    pthread_join(threads[0], NULL);
    pthread_join(threads[1], NULL);
    say("blocked lock", results[0]);
    say("blocked dispatch", results[1]);
    say("readable", is_readable(object, -1));
    say("evt dispatch", saEvtDispatch(evt, SA_DISPATCH_ALL));
    say("unlock", saLckResourceUnlock(id, PATIENCE));
    say("close", saLckResourceClose(resource));
    say("finalize", saLckFinalize(lck));
    say("evt finalize", saEvtFinalize(evt));
    say("open", open_lck());
    await_test("start the daemon");
    SaAisErrorT error;
    while ((error = open_lck()) == SA_AIS_ERR_TRY_AGAIN) usleep(10000);
    say("open", error);
    say("lock", lock(&id, PATIENCE));
    say("finalize", saLckFinalize(lck));
}

/* ---- The daemon stalls ---- */

static void stopped(void) {
    SaVersionT version = {'B', 1, 1};
    SaLckLockIdT id;
    SaClmHandleT clm;
    SaClmClusterNodeT node;
    say("open", open_lck());
    say("clm", saClmInitialize(&clm, NULL, &version));
    await_test("stop the daemon");
    say("lock", lock(&id, 50 * SA_TIME_ONE_MILLISECOND));
    say("node", saClmClusterNodeGet(clm, SA_CLM_LOCAL_NODE_ID, 0, &node));
    say("dispatch", saClmDispatch(clm, SA_DISPATCH_ALL));
    await_test("continue the daemon");
    say("node", saClmClusterNodeGet(clm, SA_CLM_LOCAL_NODE_ID, PATIENCE, &node));
    /* Free: what had timed out was taken back. */
    say("lock", lock(&id, PATIENCE));
    say("finalize", saLckFinalize(lck));
    say("clm finalize", saClmFinalize(clm));
}

/* ---- A signal comes each millisecond ---- */

static void ignore(int number) { (void)number; }

static void interrupted(void) {
    struct sigaction action = {.sa_handler = ignore};
    struct itimerval often = {{0, 1000}, {0, 1000}};
    SaLckLockIdT id, other;
    SaAisErrorT worst = SA_AIS_OK;
    sigaction(SIGALRM, &action, NULL);
    setitimer(ITIMER_REAL, &often, NULL);
    say("open", open_lck());
    for (int i = 0; i < 50; i++) {
        SaAisErrorT error = lock(&id, PATIENCE);
        if (error == SA_AIS_OK) error = saLckResourceUnlock(id, PATIENCE);
        if (error != SA_AIS_OK) worst = error;
    }
    say("locks", worst);
    say("lock", lock(&id, PATIENCE));
    struct timespec before, after;
    clock_gettime(CLOCK_MONOTONIC, &before);
    say("lock again", lock(&other, 100 * SA_TIME_ONE_MILLISECOND));
    clock_gettime(CLOCK_MONOTONIC, &after);
    long waited = (after.tv_sec - before.tv_sec) * 1000 + (after.tv_nsec - before.tv_nsec) / 1000000;
    say("in time", waited >= 99);
    say("finalize", saLckFinalize(lck));
}

/* ---- Hundreds of requests wait, and the one that lets them go on comes last ---- */

enum { CROWD = 150 };
static SaLckLockIdT crowd[CROWD];
static int granted;

static void lock_granted(SaInvocationT invocation, SaLckLockStatusT status, SaAisErrorT error) {
    if (status == SA_LCK_LOCK_GRANTED && error == SA_AIS_OK && invocation == (SaInvocationT)granted) granted++;
    saLckResourceUnlock(crowd[invocation], PATIENCE);
}

static void crowded(void) {
    SaVersionT version = {'B', 1, 1};
    SaLckCallbacksT callbacks = {.saLckLockGrantCallback = lock_granted};
    SaNameT leader = name("leader");
    SaLckLockIdT id;
    SaAisErrorT worst = SA_AIS_OK;
    SaSelectionObjectT object;
    say("lck", saLckInitialize(&lck, &callbacks, &version));
    say("open", saLckResourceOpen(lck, &leader, SA_LCK_RESOURCE_CREATE, PATIENCE, &resource));
    say("selection object", saLckSelectionObjectGet(lck, &object));
    say("lock", lock(&id, PATIENCE));
    for (SaInvocationT i = 0; i < CROWD; i++) {
        SaAisErrorT error = saLckResourceLockAsync(resource, i, &crowd[i], SA_LCK_EX_LOCK_MODE, 0, 0);
        if (error != SA_AIS_OK) worst = error;
    }
    say("asked", worst);
    say("readable", is_readable(object, 0));
    saLckDispatch(lck, SA_DISPATCH_ALL);
    say("granted", granted);
    say("unlock", saLckResourceUnlock(id, PATIENCE));
    while (granted < CROWD && is_readable(object, 10000) == 1) saLckDispatch(lck, SA_DISPATCH_ALL);
    say("granted", granted);
    say("finalize", saLckFinalize(lck));
}

/* ---- Threads that dispatch are cancelled: where they wait for events, for another thread that does, and in a callback ---- */

static pthread_barrier_t in_callback;

static void stay(SaInvocationT invocation, SaLckLockStatusT status, SaAisErrorT error) {
    (void)invocation, (void)status, (void)error;
    pthread_barrier_wait(&in_callback);
    for (;;) pause();
}

static void cancelled(void) {
    SaVersionT version = {'B', 1, 1};
    SaLckCallbacksT callbacks = {.saLckLockGrantCallback = stay};
    SaNameT leader = name("cancelled");
    SaLckLockIdT id;
    pthread_t threads[3];
    SaAisErrorT results[3];
    pthread_barrier_init(&in_callback, NULL, 2);
    say("lck", saLckInitialize(&lck, &callbacks, &version));
    say("open", saLckResourceOpen(lck, &leader, SA_LCK_RESOURCE_CREATE, PATIENCE, &resource));
    for (int i = 0; i < 3; i++) pthread_create(&threads[i], NULL, dispatch, &results[i]);
    for (int i = 0; i < 2; i++) {
        usleep(20000);
        pthread_cancel(threads[i]);
        pthread_join(threads[i], NULL);
        say("lock", lock(&id, PATIENCE));
        say("unlock", saLckResourceUnlock(id, PATIENCE));
    }
    say("lock async", saLckResourceLockAsync(resource, 0, &id, SA_LCK_EX_LOCK_MODE, 0, 0));
    pthread_barrier_wait(&in_callback);
    pthread_cancel(threads[2]);
    pthread_join(threads[2], NULL);
    say("unlock", saLckResourceUnlock(id, PATIENCE));
    say("finalize", saLckFinalize(lck));
}

/* ---- Selection objects: readable while a callback waits, not before and not after, for every way to ask ---- */

static void track(const SaClmClusterNotificationBufferT *buffer, SaUint32T members, SaAisErrorT error) {
    (void)buffer;
    (void)members;
    say("callback", error);
}

/* A bit for each that says so: poll, select, epoll. */
static int ways(SaSelectionObjectT object, int epoll) {
    fd_set set;
    struct timeval none = {0, 0};
    struct epoll_event event;
    FD_ZERO(&set);
    FD_SET((int)object, &set);
    return is_readable(object, 0) | select((int)object + 1, &set, NULL, NULL, &none) << 1 |
           epoll_wait(epoll, &event, 1, 0) << 2;
}

static void selected(void) {
    SaVersionT version = {'B', 1, 1};
    SaClmCallbacksT callbacks = {.saClmClusterTrackCallback = track};
    SaClmHandleT clm;
    SaClmClusterNodeT node;
    SaSelectionObjectT object;
    struct epoll_event event = {.events = EPOLLIN};
    int epoll = epoll_create1(0);
    say("clm", saClmInitialize(&clm, &callbacks, &version));
    say("selection object", saClmSelectionObjectGet(clm, &object));
    epoll_ctl(epoll, EPOLL_CTL_ADD, (int)object, &event);
    say("ways", ways(object, epoll));
    say("track", saClmClusterTrack(clm, SA_TRACK_CURRENT, NULL));
    /* It has taken the callback's view off the connection. */
    say("ways", ways(object, epoll));
    say("node", saClmClusterNodeGet(clm, SA_CLM_LOCAL_NODE_ID, PATIENCE, &node));
    say("ways", ways(object, epoll));
    say("dispatch", saClmDispatch(clm, SA_DISPATCH_ONE));
    say("ways", ways(object, epoll));
    say("finalize", saClmFinalize(clm));
}

/* ---- A program forks after it has got its selection object, and each process in turn goes on ---- */

static void resource_opened(SaInvocationT invocation, SaLckResourceHandleT opened, SaAisErrorT error) {
    (void)invocation;
    resource = opened;
    say("callback", error);
}

static void poll_once(SaSelectionObjectT object) {
    SaNameT forked = name("forked");
    SaLckLockIdT id, other;
    saLckResourceOpenAsync(lck, 0, &forked, SA_LCK_RESOURCE_CREATE);
    is_readable(object, 60000);
    saLckDispatch(lck, SA_DISPATCH_ONE);
    lock(&id, PATIENCE);
    /* The request and its withdrawal get replies without a callback. */
    say("lock again", lock(&other, SA_TIME_ONE_MILLISECOND));
    say("readable", is_readable(object, 200));
    say("close", saLckResourceClose(resource));
}

static void forked(void) {
    SaLckCallbacksT callbacks = {.saLckResourceOpenCallback = resource_opened};
    SaSelectionObjectT object;
    saLckInitialize(&lck, &callbacks, &(SaVersionT){'B', 1, 1});
    saLckSelectionObjectGet(lck, &object);
    if (fork() == 0) _exit(saLckFinalize(lck));
    wait(NULL);
    poll_once(object);
    if (fork() == 0) poll_once(object);
    else wait(NULL);
    say("finalize", saLckFinalize(lck));
}

/* ---- Forked workers use their parent's handles at once ---- */

enum { WORKERS = 4, ROUNDS = 40 };

/* Each worker in turn holds the lock, while the others wait for it on the same connection. Returns the number of failures. */
static int work(SaClmHandleT membership, SaLckResourceHandleT resource, int worker, volatile int *holder) {
    int failures = 0;
    for (int round = 0; round < ROUNDS; round++) {
        SaLckLockIdT lock;
        SaLckLockStatusT status;
        SaClmClusterNodeT node;
        failures += saLckResourceLock(resource, &lock, SA_LCK_EX_LOCK_MODE, 0, 0, PATIENCE, &status) != SA_AIS_OK;
        *holder = worker;
        failures += saClmClusterNodeGet(membership, 1, 10, &node) != SA_AIS_OK || *holder != worker;
        failures += saLckResourceUnlock(lock, 10) != SA_AIS_OK;
        failures += saClmClusterNodeGet(membership, 100 + worker, 10, &node) != SA_AIS_ERR_INVALID_PARAM;
    }
    return failures;
}

static void *dispatch_membership(void *membership) {
    saClmDispatch(*(SaClmHandleT *)membership, SA_DISPATCH_BLOCKING);
    return NULL;
}

static void workers(void) {
    SaClmHandleT membership;
    SaLckResourceHandleT resource;
    SaNameT shared = name("workers");
    pthread_t dispatcher;
    int *holder = mmap(NULL, sizeof *holder, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    saClmInitialize(&membership, NULL, &(SaVersionT){'B', 1, 1});
    saLckInitialize(&lck, NULL, &(SaVersionT){'B', 1, 1});
    say("open", saLckResourceOpen(lck, &shared, SA_LCK_RESOURCE_CREATE, 10, &resource));
    pthread_create(&dispatcher, NULL, dispatch_membership, &membership);
    for (int worker = 0; worker < WORKERS; worker++) {
        if (fork() != 0) continue;
        alarm(30);
        _exit(work(membership, resource, worker, holder) > 0);
    }
    for (int status; wait(&status) > 0;) say("worker", status);
    say("finalize", saClmFinalize(membership));
    pthread_join(dispatcher, NULL);
}

int main(int count, char **words) {
    static const struct {
        const char *name;
        void (*run)(void);
    } programs[] = {{"lost", lost}, {"stopped", stopped}, {"interrupted", interrupted}, {"crowded", crowded},
                  {"cancelled", cancelled}, {"selected", selected}, {"forked", forked}, {"workers", workers}};
    for (size_t i = 0; count == 2 && i < sizeof programs / sizeof programs[0]; i++) {
        if (strcmp(words[1], programs[i].name) == 0) programs[i].run();
    }
    return 0;
}
