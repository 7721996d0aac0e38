#include <arpa/inet.h>
#include <string.h>

#include "arguments.h"
#include "clm.h"
#include "messages/clm_operations.h"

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

static void arrived(void *about, const void *reply) { clm_node(about, reply, true); }

SaAisErrorT saClmClusterNodeGet(SaClmHandleT clmHandle, SaClmNodeIdT nodeId, SaTimeT timeout,
                                SaClmClusterNodeT *clusterNode) {
    struct session *session;
    if (clusterNode == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = session_enter(&CLM, clmHandle, &session);
    if (error != SA_AIS_OK) return error;
    struct clm_node_request request = {nodeId};
    /* OpenSAF treats 0 as its default timeout, and returns a different error for a node that is not a member. */
    if (!AIS_OPENAIS && timeout == 0) timeout = 10 * SA_TIME_ONE_SECOND;
    error = session_call(session, &CLM_NODE_GET, &request, timeout, arrived, clusterNode);
    if (!AIS_OPENAIS && error == SA_AIS_ERR_INVALID_PARAM && timeout > 0) error = SA_AIS_ERR_NOT_EXIST;
    return session_leave(session, error);
}

struct node_callback {
    struct callback callback;
    SaInvocationT invocation;
    SaClmClusterNodeT node;
    SaAisErrorT error;
};

static void answered(struct callback *callback, SaAisErrorT error, const void *reply) {
    struct node_callback *got = (struct node_callback *)callback;
    got->error = error;
    if (reply != NULL) clm_node(&got->node, reply, true);
}

static void run(struct callback *callback) {
    const struct node_callback *got = (struct node_callback *)callback;
    const struct clm *clm = (struct clm *)callback->session;
    clm->callbacks.saClmClusterNodeGetCallback(got->invocation, &got->node, got->error);
}

SaAisErrorT saClmClusterNodeGetAsync(SaClmHandleT clmHandle, SaInvocationT invocation, SaClmNodeIdT nodeId) {
    struct clm *clm;
    SaAisErrorT error = session_enter(&CLM, clmHandle, &clm);
    if (error != SA_AIS_OK) return error;
    if (clm->callbacks.saClmClusterNodeGetCallback == NULL) return session_leave(clm, SA_AIS_ERR_INIT);
    struct node_callback *got = callback_create(&clm->session, sizeof *got, run);
    if (got != NULL) {
        got->callback.answered = answered;
        got->invocation = invocation;
    }
    struct clm_node_request request = {nodeId};
    return session_leave(clm, session_start(&clm->session, &CLM_NODE_GET, &request, got));
}
