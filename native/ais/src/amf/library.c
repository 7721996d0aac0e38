#include <stdlib.h>
#include <string.h>

#include "amf.h"

#define NAME_VARIABLE "SA_AMF_COMPONENT_NAME"

static const struct notice NOTICES[] = {
    {AMF_CALLBACK, &amf_callback_type, amf_callback_notice},
    {AMF_PROTECTION_GROUP, &amf_protection_group_type, amf_group_changed},
    {0},
};

/* Copies the name at once: another thread may change the environment while this one connects. */
static void created(struct session *session) {
    const char *name = getenv(NAME_VARIABLE);
    if (name != NULL) name_copy(&((struct amf *)session)->component, (struct proto_bytes){name, strlen(name)});
}

const struct library AMF = {
    .service = "amf",
    .max_message = 262144,
    .version = {'B', 1, 1},
    SESSION_TYPE(struct amf),
    .notices = NOTICES,
    .created = created,
};

DEFINE_LIFE_CYCLE(Amf, AMF)
