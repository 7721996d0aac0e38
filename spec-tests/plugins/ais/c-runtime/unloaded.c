/* Unloads libSaLck while a handle has its thread, and then needs that thread: see holder.lab.ts. */
#include <dlfcn.h>
#include <poll.h>
#include <stdio.h>

#include "saLck.h"

#define CALL(name) ((__typeof__(name) *)dlsym(library, #name))

int main(void) {
    void *library = dlopen("libSaLck.so.3", RTLD_NOW);
    SaLckHandleT lck;
    SaSelectionObjectT object;
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (library == NULL || CALL(saLckInitialize)(&lck, NULL, &(SaVersionT){'B', 1, 1}) != SA_AIS_OK) return 1;
    if (CALL(saLckSelectionObjectGet)(lck, &object) != SA_AIS_OK || dlclose(library) != 0) return 1;
    puts("waits");
    if (poll(&(struct pollfd){.fd = (int)object, .events = POLLIN}, 1, 60000) == 1) puts("done");
    return 0;
}
