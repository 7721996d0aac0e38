/* A component of AMF that prints the work it is given: its name, the state and the attributes (ABI-08). */
#include <stdio.h>
#include <stdlib.h>

#include "saAmf.h"

/* The two families give the descriptor in different ways. */
#ifdef SA_AIS_OPENSAF
#define GIVEN SaAmfCSIDescriptorT given
#define WORK (&given)
#else
#define GIVEN SaAmfCSIDescriptorT *given
#define WORK given
#endif

static SaAmfHandleT handle;

static void expect(const char *what, SaAisErrorT error) {
    if (error == SA_AIS_OK) return;
    printf("%s: error %d\n", what, error);
    exit(1);
}

static void work_set(SaInvocationT invocation, const SaNameT *component, SaAmfHAStateT state, GIVEN) {
    const SaAmfCSIDescriptorT *work = WORK;
    (void)component;
    printf("%.*s, state %d:", work->csiName.length, (const char *)work->csiName.value, state);
    for (SaUint32T i = 0; i < work->csiAttr.number; i++)
        printf(" %s=%s", (const char *)work->csiAttr.attr[i].attrName, (const char *)work->csiAttr.attr[i].attrValue);
    puts("");
    fflush(stdout);
    expect("saAmfResponse", saAmfResponse(handle, invocation, SA_AIS_OK));
}

static void work_removed(SaInvocationT invocation, const SaNameT *component, const SaNameT *work, SaAmfCSIFlagsT flags) {
    (void)component, (void)work, (void)flags;
    saAmfResponse(handle, invocation, SA_AIS_OK);
}

static void terminate(SaInvocationT invocation, const SaNameT *component) {
    (void)component;
    saAmfResponse(handle, invocation, SA_AIS_OK);
    exit(0);
}

int main(void) {
    const SaAmfCallbacksT callbacks = {
        .saAmfComponentTerminateCallback = terminate,
        .saAmfCSISetCallback = work_set,
        .saAmfCSIRemoveCallback = work_removed,
    };
    SaVersionT version = {'B', 1, 1};
    SaNameT name;
    expect("saAmfInitialize", saAmfInitialize(&handle, &callbacks, &version));
    expect("saAmfComponentNameGet", saAmfComponentNameGet(handle, &name));
    expect("saAmfComponentRegister", saAmfComponentRegister(handle, &name, NULL));
    expect("saAmfDispatch", saAmfDispatch(handle, SA_DISPATCH_BLOCKING));
    return 0;
}
