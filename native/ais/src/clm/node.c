#include <arpa/inet.h>
#include <string.h>

#include "clm.h"

static void set_address(SaClmNodeAddressT *address, uint32_t family, struct proto_bytes bytes) {
    memset(address, 0, sizeof *address);
    address->family = (SaClmNodeAddressFamilyT)family;
    size_t expected = family == SA_CLM_AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
    if (family == 0 || bytes.length != expected) return;
#if AIS_OPENAIS
    /* openais stores the address as text, and its programs print it. */
    char *text = (char *)address->value;
    inet_ntop(family == SA_CLM_AF_INET ? AF_INET : AF_INET6, bytes.data, text, sizeof address->value);
    address->length = (SaUint16T)strlen(text);
#else
    memcpy(address->value, bytes.data, bytes.length);
    address->length = (SaUint16T)bytes.length;
#endif
}

void clm_node(SaClmClusterNodeT *node, const struct clm_member *member, bool is_member) {
    static const struct clm_announcement unknown;
    const struct clm_announcement *about = member->about == NULL ? &unknown : member->about;
    memset(node, 0, sizeof *node);
    node->nodeId = member->node;
    set_address(&node->nodeAddress, about->family, about->address);
    name_copy(&node->nodeName, about->name);
    node->member = is_member ? SA_TRUE : SA_FALSE;
    node->bootTimestamp = about->boot;
    node->initialViewNumber = member->initial_view;
}

static SaAisErrorT arrived(void *node, const void *reply) {
    clm_node(node, reply, true);
    return SA_AIS_OK;
}

SaAisErrorT saClmClusterNodeGet(SaClmHandleT clmHandle, SaClmNodeIdT nodeId, SaTimeT timeout,
                                SaClmClusterNodeT *clusterNode) {
    if (clusterNode == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct session *session, session_enter(&CLM, clmHandle));
    struct clm_node_request request = {nodeId};
    /* OpenSAF treats 0 as its default timeout, and returns a different error for a node that is not a member. */
    if (!AIS_OPENAIS && timeout == 0) timeout = 10 * SA_TIME_ONE_SECOND;
    SaAisErrorT error = session_call(session, &CLM_NODE_GET, &request, lenient_nonzero_timeout(timeout), arrived, clusterNode);
    if (!AIS_OPENAIS && error == SA_AIS_ERR_INVALID_PARAM && timeout > 0) error = SA_AIS_ERR_NOT_EXIST;
    return error;
}

struct node_callback {
    struct callback callback;
    SaClmClusterNodeT node;
};

static void answered(struct callback *callback, const void *reply) {
    if (reply != NULL) clm_node(&((struct node_callback *)callback)->node, reply, true);
}

static void run(struct callback *callback) {
    const struct node_callback *got = (struct node_callback *)callback;
    const struct clm *clm = (struct clm *)callback->session;
    clm->callbacks.saClmClusterNodeGetCallback(callback->invocation, &got->node, callback->error);
}

SaAisErrorT saClmClusterNodeGetAsync(SaClmHandleT clmHandle, SaInvocationT invocation, SaClmNodeIdT nodeId) {
    ENTER(struct clm *clm, session_enter(&CLM, clmHandle));
    if (clm->callbacks.saClmClusterNodeGetCallback == NULL) return SA_AIS_ERR_INIT;
    struct node_callback got = {.callback = {.answered = answered, .run = run, .invocation = invocation}};
    struct clm_node_request request = {nodeId};
    return session_start(&clm->session, &CLM_NODE_GET, &request, callback_copy(&clm->session, &got, sizeof got));
}
