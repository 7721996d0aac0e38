#include <string.h>

#include "amf.h"

/* openais has other names for two callbacks, and passes the CSI's descriptor by pointer. */
#if AIS_OPENAIS
#define saAmfProxiedComponentInstantiateCallback saAmfExternalComponentInstantiateCallback
#define saAmfProxiedComponentCleanupCallback saAmfExternalComponentCleanupCallback
#define DESCRIPTOR(work) (work)
#else
#define DESCRIPTOR(work) (*(work))
#endif

/* See CallbackKind in plugins/amf/protocol.ts. */
enum asked_kind {
    ASKED_HEALTHCHECK = 1,
    ASKED_TERMINATE,
    ASKED_CSI_SET,
    ASKED_CSI_REMOVE,
    ASKED_PROXIED_INSTANTIATE,
    ASKED_PROXIED_CLEANUP
};

struct asked {
    struct callback callback;
    enum asked_kind kind;
    SaNameT component;
    SaAmfHealthcheckKeyT key;
    SaAmfHAStateT ha;
    SaAmfCSIDescriptorT work;
    /* Holds the strings of the CSI's attributes. */
    struct proto_memory memory;
};

static void freed(struct callback *callback) { proto_free(&((struct asked *)callback)->memory); }

/* The callbacks that take only the component's name. */
static SaAmfComponentTerminateCallbackT plain_callback(const SaAmfCallbacksT *callbacks, enum asked_kind kind) {
    if (kind == ASKED_TERMINATE) return callbacks->saAmfComponentTerminateCallback;
    if (kind == ASKED_PROXIED_INSTANTIATE) return callbacks->saAmfProxiedComponentInstantiateCallback;
    return kind == ASKED_PROXIED_CLEANUP ? callbacks->saAmfProxiedComponentCleanupCallback : NULL;
}

static bool has_callback(const SaAmfCallbacksT *callbacks, enum asked_kind kind) {
    if (kind == ASKED_HEALTHCHECK) return callbacks->saAmfHealthcheckCallback != NULL;
    if (kind == ASKED_CSI_REMOVE) return callbacks->saAmfCSIRemoveCallback != NULL;
    if (kind == ASKED_CSI_SET) return callbacks->saAmfCSISetCallback != NULL;
    return plain_callback(callbacks, kind) != NULL;
}

/*
 * An openais program may lack a callback, and the library then responds for it. A CSI is removed only after CSISet has ended the work
 * on it, so removal succeeds. Any other request fails at once, and AMF cleans the component up.
 */
static bool needs_program(struct callback *callback) {
    enum asked_kind kind = ((struct asked *)callback)->kind;
    if (has_callback(&((struct amf *)callback->session)->callbacks, kind)) return true;
    struct amf_answer answer = {callback->invocation, kind == ASKED_CSI_REMOVE};
    session_call_background(callback->session, amf_response_to(callback->invocation), &answer);
    return false;
}

static void run(struct callback *callback) {
    struct asked *asked = (struct asked *)callback;
    const SaAmfCallbacksT *callbacks = &((struct amf *)callback->session)->callbacks;
    SaInvocationT invocation = asked->callback.invocation;
    const SaNameT *component = &asked->component;
    SaAmfCSIDescriptorT *work = &asked->work;
    enum asked_kind kind = asked->kind;
    if (kind == ASKED_HEALTHCHECK) callbacks->saAmfHealthcheckCallback(invocation, component, &asked->key);
    else if (kind == ASKED_CSI_REMOVE) callbacks->saAmfCSIRemoveCallback(invocation, component, &work->csiName, work->csiFlags);
    else if (kind == ASKED_CSI_SET) callbacks->saAmfCSISetCallback(invocation, component, asked->ha, DESCRIPTOR(work));
    else plain_callback(callbacks, kind)(invocation, component);
}

static bool set_attributes(struct asked *asked, const struct amf_callback *notice) {
    size_t count = notice->attributes.count;
    SaAmfCSIAttributeT *attributes = proto_alloc(&asked->memory, (count + 1) * sizeof *attributes);
    if (attributes == NULL) return false;
    for (size_t i = 0; i < count; i++) {
        const struct amf_attribute *attribute = &notice->attributes.items[i];
        attributes[i].attrName = proto_copy(&asked->memory, attribute->name);
        attributes[i].attrValue = proto_copy(&asked->memory, attribute->value);
        if (attributes[i].attrName == NULL || attributes[i].attrValue == NULL) return false;
    }
    asked->work.csiAttr = (SaAmfCSIAttributeListT){attributes, (SaUint32T)count};
    return true;
}

static void describe_work(struct asked *asked, const struct amf_callback *notice) {
    SaAmfCSIStateDescriptorT *state = &asked->work.csiStateDescriptor;
    asked->ha = (SaAmfHAStateT)notice->ha;
    asked->work.csiFlags = notice->flags;
    name_copy(&asked->work.csiName, notice->work);
    if (asked->ha == SA_AMF_HA_ACTIVE) {
        state->activeDescriptor.transitionDescriptor = (SaAmfCSITransitionDescriptorT)notice->transition;
        name_copy(&state->activeDescriptor.activeCompName, notice->active);
    } else if (asked->ha == SA_AMF_HA_STANDBY) {
        state->standbyDescriptor.standbyRank = notice->rank;
        name_copy(&state->standbyDescriptor.activeCompName, notice->active);
    }
}

/* If memory runs out the callback is never answered, which AMF treats as a component failure. */
void amf_callback_notice(struct session *session, const void *message) {
    const struct amf_callback *notice = message;
    struct asked *asked = callback_create(session, sizeof *asked, run);
    if (asked == NULL) return;
    asked->callback.freed = freed;
    asked->kind = (enum asked_kind)notice->kind;
    asked->callback.valid = needs_program;
    asked->callback.invocation = notice->invocation;
    name_copy(&asked->component, notice->component);
    if (notice->key.length > 0 && notice->key.length <= SA_AMF_HEALTHCHECK_KEY_MAX) {
        memcpy(asked->key.key, notice->key.data, notice->key.length);
        asked->key.keyLen = (SaUint16T)notice->key.length;
    }
    describe_work(asked, notice);
    if (set_attributes(asked, notice)) session_queue(asked);
    else callback_drop(asked);
}
