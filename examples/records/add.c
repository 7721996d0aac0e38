/* Does the same as add.ts. */
#include <stdio.h>
#include "records.h"

int main(void) {
    char id[37], key[256];
    struct chorale_client *client;
    struct records_total *total;
    FILE *random = fopen("/proc/sys/kernel/random/uuid", "r");
    if (random == NULL || fgets(id, sizeof id, random) == NULL) return perror("no id for the client"), 1;
    setvbuf(stdout, NULL, _IOLBF, 0);
    int error = records_connect(&(struct chorale_options){.timeout_ms = -1}, &client);
    for (uint64_t serial = 1; error == CHORALE_OK && scanf("%255s", key) == 1; serial++) {
        struct records_update update = {.key = chorale_text(key), .amount = 1, .client = chorale_text(id), .serial = serial};
        if ((error = records_add(client, &update, &total)) != CHORALE_OK) break;
        printf("%s %lld\n", key, (long long)total->value);
        chorale_free(total);
    }
    if (error != CHORALE_OK) fprintf(stderr, "%s: %s\n", chorale_error_name(error), chorale_error_text());
    chorale_close(client);
    return error != CHORALE_OK;
}
