/* The numbers and the message of core/services/confdb/protocol.ts. */
#pragma once

#include "instance.h"

enum request_id {
    OBJECT_CREATE,
    OBJECT_DESTROY,
    OBJECT_GET,
    CURSOR_START,
    CURSOR_NEXT,
    CURSOR_DESTROY,
    KEY_CREATE,
    KEY_REPLACE,
    KEY_DELETE,
    KEY_GET,
    KEY_ADJUST,
    TRACK_START,
    TRACK_STOP,
    RELOAD
};

enum cursor { CURSOR_FIND, CURSOR_OBJECTS, CURSOR_KEYS };

enum event_id { KEY_CREATED, KEY_REPLACED, KEY_DELETED, OBJECT_CREATED, OBJECT_DESTROYED, RELOAD_STARTED, RELOAD_ENDED, RELOAD_FAILED };

/* The name, the key and the value follow. */
struct message {
    struct response_header header;
    uint64_t object, parent;
    int32_t number;
    uint32_t name_length, key_length, value_length;
};

_Static_assert(sizeof(struct message) == 56, "the layout must not depend on the word size");

struct bytes {
    const void *data;
    size_t length;
};

/* The content of a request, a response or an event. */
struct fields {
    uint32_t id;
    uint64_t object, parent;
    int32_t number;
    struct bytes name, key, value;
};
