#include "amf.h"
#include "arguments.h"
#include "messages/amf_operations.h"

/* Makes a call whose reply is only an error code. */
static SaAisErrorT call_service(SaAmfHandleT handle, const struct operation *operation, const void *request) {
    struct session *session;
    SaAisErrorT error = session_enter(&AMF, handle, &session);
    if (error != SA_AIS_OK) return error;
    return session_leave(session, session_call(session, operation, request, SA_TIME_END, NULL, NULL));
}

/* ---- Registration ---- */

SaAisErrorT saAmfComponentNameGet(SaAmfHandleT amfHandle, SaNameT *compName) {
    struct amf *amf;
    if (compName == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = session_enter(&AMF, amfHandle, &amf);
    if (error != SA_AIS_OK) return error;
    if (amf->component.length == 0) return session_leave(amf, SA_AIS_ERR_NOT_EXIST);
    *compName = amf->component;
    return session_leave(amf, SA_AIS_OK);
}

/* openais requires no callbacks; answer_for_program handles a missing one. */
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
    struct amf *amf;
    SaAisErrorT error = name_bytes(name, &request.component);
    if (error == SA_AIS_OK && proxy != NULL) error = name_bytes(proxy, &request.proxy);
    if (error == SA_AIS_OK) error = session_enter(&AMF, handle, &amf);
    if (error != SA_AIS_OK) return error;
    bool is_valid = !is_wanted || has_callbacks(&amf->callbacks, request.proxy.length > 0);
    if (!is_valid) return session_leave(amf, SA_AIS_ERR_INIT);
    request.process = (struct proto_bytes){amf->component.value, amf->component.length};
    const struct operation *operation = is_wanted ? &AMF_REGISTER : &AMF_UNREGISTER;
    return session_leave(amf, session_call(&amf->session, operation, &request, SA_TIME_END, NULL, NULL));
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
    SaAisErrorT error = name_bytes(compName, &request.component);
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_PM_START, &request) : error;
}

SaAisErrorT saAmfPmStop(SaAmfHandleT amfHandle, const SaNameT *compName, SaAmfPmStopQualifierT stopQualifier,
                        SaInt64T processId, SaAmfPmErrorsT pmErrors) {
    bool is_valid = stopQualifier >= SA_AMF_PM_PROC && stopQualifier <= SA_AMF_PM_ALL_PROCESSES;
    if (!is_valid || !are_errors(pmErrors)) return SA_AIS_ERR_INVALID_PARAM;
    struct amf_monitor request = {.pid = processId, .errors = pmErrors, .qualifier = stopQualifier};
    SaAisErrorT error = name_bytes(compName, &request.component);
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_PM_STOP, &request) : error;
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
    struct amf *amf;
    bool is_invoked = invocationType == SA_AMF_HEALTHCHECK_AMF_INVOKED;
    bool is_type = is_invoked || invocationType == SA_AMF_HEALTHCHECK_COMPONENT_INVOKED;
    if (!is_type || !is_recovery(recommendedRecovery)) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = health_check(compName, healthcheckKey, &request);
    if (error == SA_AIS_OK) error = session_enter(&AMF, amfHandle, &amf);
    if (error != SA_AIS_OK) return error;
    if (is_invoked && amf->callbacks.saAmfHealthcheckCallback == NULL) return session_leave(amf, SA_AIS_ERR_INIT);
    error = session_call(&amf->session, &AMF_HEALTHCHECK_START, &request, SA_TIME_END, NULL, NULL);
    return session_leave(amf, error);
}

/* Whether a component may respond with this code. */
static bool is_result(SaAisErrorT result) { return result == SA_AIS_OK || result == SA_AIS_ERR_FAILED_OPERATION; }

SaAisErrorT saAmfHealthcheckConfirm(SaAmfHandleT amfHandle, const SaNameT *compName,
                                    const SaAmfHealthcheckKeyT *healthcheckKey, SaAisErrorT healthcheckResult) {
    struct amf_health_check request = {.ok = healthcheckResult == SA_AIS_OK};
    SaAisErrorT error = is_result(healthcheckResult) ? health_check(compName, healthcheckKey, &request)
                                                     : SA_AIS_ERR_INVALID_PARAM;
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_HEALTHCHECK_CONFIRM, &request) : error;
}

SaAisErrorT saAmfHealthcheckStop(SaAmfHandleT amfHandle, const SaNameT *compName,
                                 const SaAmfHealthcheckKeyT *healthcheckKey) {
    struct amf_health_check request = {0};
    SaAisErrorT error = health_check(compName, healthcheckKey, &request);
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_HEALTHCHECK_STOP, &request) : error;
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
    SaAisErrorT error = name_bytes(erroneousComponent, &request.component);
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_ERROR_REPORT, &request) : error;
}

SaAisErrorT saAmfComponentErrorClear(SaAmfHandleT amfHandle, const SaNameT *compName, SaNtfIdentifierT ntfIdentifier) {
    (void)ntfIdentifier;
    struct amf_component_name request;
    SaAisErrorT error = name_bytes(compName, &request.component);
    return error == SA_AIS_OK ? call_service(amfHandle, &AMF_ERROR_CLEAR, &request) : error;
}

/* ---- Answers ---- */

SaAisErrorT saAmfResponse(SaAmfHandleT amfHandle, SaInvocationT invocation, SaAisErrorT error) {
    /* Invocations from this value on are health checks, which the local node creates and handles. */
    const SaInvocationT first_of_node = UINT64_C(1) << 48;
    struct amf_answer request = {invocation, error == SA_AIS_OK};
    if (invocation == 0 || !is_result(error)) return SA_AIS_ERR_INVALID_PARAM;
    return call_service(amfHandle, invocation < first_of_node ? &AMF_RESPOND : &AMF_HEALTHCHECK_ANSWER, &request);
}

SaAisErrorT saAmfCSIQuiescingComplete(SaAmfHandleT amfHandle, SaInvocationT invocation, SaAisErrorT error) {
    struct amf_answer request = {invocation, error == SA_AIS_OK};
    if (invocation == 0 || !is_result(error)) return SA_AIS_ERR_INVALID_PARAM;
    return call_service(amfHandle, &AMF_QUIESCING_COMPLETE, &request);
}

static void state_arrived(void *about, const void *reply) {
    *(SaAmfHAStateT *)about = (SaAmfHAStateT)((const struct amf_state_reply *)reply)->ha;
}

SaAisErrorT saAmfHAStateGet(SaAmfHandleT amfHandle, const SaNameT *compName, const SaNameT *csiName,
                            SaAmfHAStateT *haState) {
    struct amf_state_request request;
    struct session *session;
    if (haState == NULL) return SA_AIS_ERR_INVALID_PARAM;
    SaAisErrorT error = name_bytes(compName, &request.component);
    if (error == SA_AIS_OK) error = name_bytes(csiName, &request.work);
    if (error == SA_AIS_OK) error = session_enter(&AMF, amfHandle, &session);
    if (error != SA_AIS_OK) return error;
    error = session_call(session, &AMF_HA_STATE_GET, &request, SA_TIME_END, state_arrived, haState);
    return session_leave(session, error);
}
