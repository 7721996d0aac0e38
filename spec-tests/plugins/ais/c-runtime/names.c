/* Prints by which name the C libraries look for the lock service. */
#include <stdio.h>

#include "daemon.h"

int main(void) {
    char name[MAX_DAEMON_NAME];
    char path[MAX_DAEMON_NAME];
    puts(daemon_path(path) && daemon_service_name(path, "lck", name) ? name : "none");
    return 0;
}
