/* Makes a call for each line of its input, and prints the results and the callbacks. */
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "tally.h"

static void lost(void *context) { (void)context, puts("disconnected"); }
static void back(void *context) { (void)context, puts("reconnected"); }

static void on_count(int error, const struct tally_count *count, void *context) {
    printf("%s %s %" PRIu64 "\n", (char *)context, chorale_error_name(error), count == NULL ? 0 : count->count);
}

static int obey(struct chorale_client *client, const char *verb, const char *word, uint64_t *result) {
    struct tally_key key = {chorale_text(strcmp(word, "invalid") == 0 ? "\xff" : word)};
    struct tally_count *count = NULL;
    struct tally_filling *filling = NULL;
    int error;
    if (strcmp(verb, "add") == 0) error = tally_add(client, &key, &count);
    else if (strcmp(verb, "watch") == 0) error = tally_watch(client, &key, on_count, "event");
    else if (strcmp(verb, "close") == 0) error = tally_close(client, NULL, NULL);
    else error = tally_fill(client, &(struct tally_size){(uint32_t)atoi(word)}, &filling);
    *result = count == NULL ? 0 : count->count;
    for (size_t i = 0; filling != NULL && i < filling->data.length; i++) *result += ((const char *)filling->data.data)[i] == 7;
    chorale_free(count);
    chorale_free(filling);
    return error;
}

int main(int count, char **arguments) {
    struct chorale_options options = {.timeout_ms = count > 1 ? atoi(arguments[1]) : -1, .disconnected = lost, .reconnected = back};
    struct chorale_client *client;
    setvbuf(stdout, NULL, _IOLBF, 0);
    setvbuf(stdin, NULL, _IONBF, 0);
    int error = tally_connect(&options, &client);
    printf("connect %s %s\n", chorale_error_name(error), chorale_error_text());
    if (error != CHORALE_OK) return 1;
    struct pollfd ready[] = {{.fd = 0, .events = POLLIN}, {.fd = chorale_descriptor(client), .events = POLLIN}};
    while (poll(ready, 2, -1) > 0) {
        char line[100], verb[50] = "", word[50] = "";
        uint64_t result;
        if (ready[1].revents != 0) chorale_dispatch(client);
        if (ready[0].revents == 0) continue;
        if (fgets(line, sizeof line, stdin) == NULL) break;
        sscanf(line, "%49s %49s", verb, word);
        error = obey(client, verb, word, &result);
        printf("%s %s %" PRIu64 " %s\n", verb, chorale_error_name(error), result, error == CHORALE_OK ? "" : chorale_error_text());
    }
    chorale_close(client);
    return 0;
}
