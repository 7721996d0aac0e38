/* A client of chorale/ipc: sends one request, and prints the response and the first event. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>

#include <qb/qbipcc.h>

/* The limit of 1,000,000 bytes, with room for the headers. */
enum { MAX_MESSAGE = 1024 * 1024, CS_OK = 1 };

/* Responses and events have the same header. */
static struct {
    struct qb_ipc_response_header header;
    char body[MAX_MESSAGE];
} received;

static int fail(const char *what, int error) {
    fprintf(stderr, "%s: %s\n", what, strerror(error));
    return 1;
}

static void print(FILE *stream, const char *label) {
    fprintf(stream, "%s: %.*s\n", label, (int)(received.header.size - sizeof received.header), received.body);
}

static int talk(qb_ipcc_connection_t *connection, char *text) {
    struct qb_ipc_request_header header = {.id = 0, .size = (int32_t)(sizeof header + strlen(text))};
    const struct iovec parts[] = {{&header, sizeof header}, {text, strlen(text)}};
    ssize_t result = qb_ipcc_sendv_recv(connection, parts, 2, &received, sizeof received, -1);
    if (result < 0) return fail("no response", (int)-result);
    if (received.header.error != CS_OK) return print(stderr, "refused"), 1;
    print(stdout, "response");

    /* A program would add this descriptor to its own loop. */
    struct pollfd events = {.events = POLLIN};
    qb_ipcc_fd_get(connection, &events.fd);
    if (poll(&events, 1, -1) < 0) return fail("poll", errno);
    result = qb_ipcc_event_recv(connection, &received, sizeof received, 0);
    if (result < 0) return fail("no event", (int)-result);
    print(stdout, "event");
    return 0;
}

int main(int argc, char **argv) {
    if (argc != 3) return fprintf(stderr, "usage: %s /PATH/OF/SOCKET TEXT\n", argv[0]), 2;
    qb_ipcc_connection_t *connection = qb_ipcc_connect(argv[1], MAX_MESSAGE);
    if (connection == NULL) return fail("cannot connect", errno);
    const int status = talk(connection, argv[2]);
    qb_ipcc_disconnect(connection);
    return status;
}
