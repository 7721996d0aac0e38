#include "amf.h"

/* ---- Registration ---- */

SaAisErrorT saAmfComponentNameGet(SaAmfHandleT amfHandle, SaNameT *compName) {
    if (compName == NULL) return SA_AIS_ERR_INVALID_PARAM;
    ENTER(struct amf *amf, session_enter(&AMF, amfHandle));
    if (amf->component.length == 0) return SA_AIS_ERR_NOT_EXIST;
    *compName = amf->component;
    return SA_AIS_OK;
}

/* openais requires no callbacks; callbacks.c answers for a missing one. */
static bool has_callbacks(const SaAmfCallbacksT *callbacks, bool is_proxy) {
#if AIS_OPENAIS
    (void)callbacks;
    (void)is_proxy;
    return true;
#else
    bool has_own = callbacks->saAmfCSISetCallback != NULL && callbacks->saAmfCSIRemoveCallback != NULL &&
                   callbacks->saAmfComponentTerminateCallback != NULL;
    bool has_proxied = callbacks->saAmfProxiedComponentInstantiateCallback != NULL &&
                       callbacks->saAmfProxiedComponentCleanupCallback != NULL;
    return has_own && (has_proxied || !is_proxy);
#endif
}

static SaAisErrorT registration(SaAmfHandleT handle, const SaNameT *name, const SaNameT *proxy, bool is_wanted) {
    /* openais programs use the CSI's name in every callback, and do not know TARGET_ALL. */
    struct amf_registration request = {.named_work = AIS_OPENAIS};
    TRY(name_bytes(name, &request.component));
    if (proxy != NULL) TRY(name_bytes(proxy, &request.proxy));
    ENTER(struct amf *amf, session_enter(&AMF, handle));
    bool is_valid = !is_wanted || has_callbacks(&amf->callbacks, request.proxy.length > 0);
    if (!is_valid) return SA_AIS_ERR_INIT;
    request.process = (struct proto_bytes){amf->component.value, amf->component.length};
    const struct operation *operation = is_wanted ? &AMF_REGISTER : &AMF_UNREGISTER;
    return object_call(amf, operation, &request);
}

SaAisErrorT saAmfComponentRegister(SaAmfHandleT amfHandle, const SaNameT *compName, const SaNameT *proxyCompName) {
    return registration(amfHandle, compName, proxyCompName, true);
}

SaAisErrorT saAmfComponentUnregister(SaAmfHandleT amfHandle, const SaNameT *compName, const SaNameT *proxyCompName) {
    return registration(amfHandle, compName, proxyCompName, false);
}

/* ---- Monitoring ---- */

/* SA_AMF_APPLICATION_RESTART belongs to later versions. */
static bool is_recovery(SaAmfRecommendedRecoveryT recovery) {
    return recovery >= SA_AMF_NO_RECOMMENDATION && recovery <= SA_AMF_CLUSTER_RESET;
}

static bool are_errors(SaAmfPmErrorsT errors) { return errors > 0 && errors <= SA_AMF_PM_ALL_ERRORS; }

SaAisErrorT saAmfPmStart(SaAmfHandleT amfHandle, const SaNameT *compName, SaUint64T processId,
                         SaInt32T descendentsTreeDepth, SaAmfPmErrorsT pmErrors,
                         SaAmfRecommendedRecoveryT recommendedRecovery) {
    bool is_valid = processId > 0 && processId <= INT32_MAX && descendentsTreeDepth >= -1;
    if (!is_valid || !are_errors(pmErrors) || !is_recovery(recommendedRecovery)) return SA_AIS_ERR_INVALID_PARAM;
    struct amf_monitor request = {.pid = (int64_t)processId, .depth = descendentsTreeDepth, .errors = pmErrors,
                                  .recovery = recommendedRecovery};
    TRY(name_bytes(compName, &request.component));
    return library_call(&AMF, amfHandle, &AMF_PM_START, &request);
}

SaAisErrorT saAmfPmStop(SaAmfHandleT amfHandle, const SaNameT *compName, SaAmfPmStopQualifierT stopQualifier,
                        SaInt64T processId, SaAmfPmErrorsT pmErrors) {
    bool is_valid = stopQualifier >= SA_AMF_PM_PROC && stopQualifier <= SA_AMF_PM_ALL_PROCESSES;
    if (!is_valid || !are_errors(pmErrors)) return SA_AIS_ERR_INVALID_PARAM;
    struct amf_monitor request = {.pid = processId, .errors = pmErrors, .qualifier = stopQualifier};
    TRY(name_bytes(compName, &request.component));
    return library_call(&AMF, amfHandle, &AMF_PM_STOP, &request);
}

static SaAisErrorT health_check(const SaNameT *name, const SaAmfHealthcheckKeyT *key,
                                struct amf_health_check *request) {
    if (key == NULL || key->keyLen == 0 || key->keyLen > SA_AMF_HEALTHCHECK_KEY_MAX) return SA_AIS_ERR_INVALID_PARAM;
    request->key = (struct proto_bytes){key->key, key->keyLen};
    return name_bytes(name, &request->component);
}

SaAisErrorT saAmfHealthcheckStart(SaAmfHandleT amfHandle, const SaNameT *compName,
                                  const SaAmfHealthcheckKeyT *healthcheckKey,
                                  SaAmfHealthcheckInvocationT invocationType,
                                  SaAmfRecommendedRecoveryT recommendedRecovery) {
    struct amf_health_check request = {.invocation = invocationType, .recovery = recommendedRecovery};
    bool is_invoked = invocationType == SA_AMF_HEALTHCHECK_AMF_INVOKED;
    bool is_type = is_invoked || invocationType == SA_AMF_HEALTHCHECK_COMPONENT_INVOKED;
    if (!is_type || !is_recovery(recommendedRecovery)) return SA_AIS_ERR_INVALID_PARAM;
    TRY(health_check(compName, healthcheckKey, &request));
    ENTER(struct amf *amf, session_enter(&AMF, amfHandle));
    if (is_invoked && amf->callbacks.saAmfHealthcheckCallback == NULL) return SA_AIS_ERR_INIT;
    return object_call(amf, &AMF_HEALTHCHECK_START, &request);
}

/* Whether a component may respond with this code. */
static bool is_result(SaAisErrorT result) { return result == SA_AIS_OK || result == SA_AIS_ERR_FAILED_OPERATION; }

SaAisErrorT saAmfHealthcheckConfirm(SaAmfHandleT amfHandle, const SaNameT *compName,
                                    const SaAmfHealthcheckKeyT *healthcheckKey, SaAisErrorT healthcheckResult) {
    struct amf_health_check request = {.ok = healthcheckResult == SA_AIS_OK};
    if (!is_result(healthcheckResult)) return SA_AIS_ERR_INVALID_PARAM;
    TRY(health_check(compName, healthcheckKey, &request));
    return library_call(&AMF, amfHandle, &AMF_HEALTHCHECK_CONFIRM, &request);
}

SaAisErrorT saAmfHealthcheckStop(SaAmfHandleT amfHandle, const SaNameT *compName,
                                 const SaAmfHealthcheckKeyT *healthcheckKey) {
    struct amf_health_check request = {0};
    TRY(health_check(compName, healthcheckKey, &request));
    return library_call(&AMF, amfHandle, &AMF_HEALTHCHECK_STOP, &request);
}

/* ---- Errors ---- */

SaAisErrorT saAmfComponentErrorReport(SaAmfHandleT amfHandle, const SaNameT *erroneousComponent,
                                      SaTimeT errorDetectionTime, SaAmfRecommendedRecoveryT recommendedRecovery,
                                      SaNtfIdentifierT ntfIdentifier) {
    /* Both are only informational; AMF acts at once. */
    (void)errorDetectionTime;
    (void)ntfIdentifier;
    struct amf_error_report request = {.recovery = recommendedRecovery};
    if (!is_recovery(recommendedRecovery)) return SA_AIS_ERR_INVALID_PARAM;
    TRY(name_bytes(erroneousComponent, &request.component));
    return library_call(&AMF, amfHandle, &AMF_ERROR_REPORT, &request);
}

SaAisErrorT saAmfComponentErrorClear(SaAmfHandleT amfHandle, const SaNameT *compName, SaNtfIdentifierT ntfIdentifier) {
    (void)ntfIdentifier;
    struct amf_component_name request;
    TRY(name_bytes(compName, &request.component));
    return library_call(&AMF, amfHandle, &AMF_ERROR_CLEAR, &request);
}

/* ---- Answers ---- */

const struct operation *amf_response_to(SaInvocationT invocation) {
    /* Invocations from this value on are health checks, which the local node creates and handles. */
    const SaInvocationT first_of_node = UINT64_C(1) << 48;
    return invocation < first_of_node ? &AMF_RESPOND : &AMF_HEALTHCHECK_ANSWER;
}

SaAisErrorT saAmfResponse(SaAmfHandleT amfHandle, SaInvocationT invocation, SaAisErrorT error) {
    struct amf_answer request = {invocation, error == SA_AIS_OK};
    if (invocation == 0 || !is_result(error)) return SA_AIS_ERR_INVALID_PARAM;
    return library_call(&AMF, amfHandle, amf_response_to(invocation), &request);
}

SaAisErrorT saAmfCSIQuiescingComplete(SaAmfHandleT amfHandle, SaInvocationT invocation, SaAisErrorT error) {
    struct amf_answer request = {invocation, error == SA_AIS_OK};
    if (invocation == 0 || !is_result(error)) return SA_AIS_ERR_INVALID_PARAM;
    return library_call(&AMF, amfHandle, &AMF_QUIESCING_COMPLETE, &request);
}

static SaAisErrorT state_arrived(void *about, const void *reply) {
    *(SaAmfHAStateT *)about = (SaAmfHAStateT)((const struct amf_state_reply *)reply)->ha;
    return SA_AIS_OK;
}

SaAisErrorT saAmfHAStateGet(SaAmfHandleT amfHandle, const SaNameT *compName, const SaNameT *csiName,
                            SaAmfHAStateT *haState) {
    struct amf_state_request request;
    if (haState == NULL) return SA_AIS_ERR_INVALID_PARAM;
    TRY(name_bytes(compName, &request.component));
    TRY(name_bytes(csiName, &request.work));
    ENTER(struct session *session, session_enter(&AMF, amfHandle));
    return session_call(session, &AMF_HA_STATE_GET, &request, SA_TIME_END, state_arrived, haState);
}
