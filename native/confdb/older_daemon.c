/*
 * A daemon of a release up to 0.6.0 has no confdb service, and keeps running after its package is upgraded. "cman_tool version -r"
 * fails unless it can read the configuration modules of the cluster, so this file answers that, as those releases' library did.
 */
#include <string.h>

#include "session.h"

static const char OBJECT[] = "cman_private";
static const char KEY[] = "COROSYNC_DEFAULT_CONFIG_IFACE";
static const char VALUE[] = "xmlconfig:cmanpreconfig";
enum { OBJECT_HANDLE = 1 };

cs_error_t older_daemon_call(struct session *session, const struct fields *request, struct fields *response) {
    bool is_find = request->number == CURSOR_FIND && request->object == OBJECT_PARENT_HANDLE;
    bool is_keys = request->number == CURSOR_KEYS && request->object == OBJECT_HANDLE;
    if (request->id == CURSOR_START && (is_find || is_keys)) {
        session->has_listed_key = false;
        return CS_OK;
    }
    if (request->id != CURSOR_NEXT) return CS_ERR_NOT_SUPPORTED;
    if (is_find && request->name.length == strlen(OBJECT) && memcmp(request->name.data, OBJECT, strlen(OBJECT)) == 0) {
        response->object = OBJECT_HANDLE;
        return CS_OK;
    }
    if (!is_keys) return CS_ERR_NOT_SUPPORTED;
    if (session->has_listed_key) return CS_ERR_ACCESS;
    session->has_listed_key = true;
    *response = (struct fields){.number = CONFDB_VALUETYPE_STRING, .key = {KEY, strlen(KEY)}, .value = {VALUE, sizeof VALUE}};
    return CS_OK;
}
