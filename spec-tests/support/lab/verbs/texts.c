#include "card.h"

const char *ibv_wc_status_str(enum ibv_wc_status status) {
  static const char *const texts[] = {
      [IBV_WC_SUCCESS] = "success",
      [IBV_WC_LOC_LEN_ERR] = "local length error",
      [IBV_WC_LOC_QP_OP_ERR] = "local QP operation error",
      [IBV_WC_LOC_PROT_ERR] = "local protection error",
      [IBV_WC_WR_FLUSH_ERR] = "Work Request Flushed Error",
      [IBV_WC_REM_INV_REQ_ERR] = "remote invalid request error",
      [IBV_WC_REM_OP_ERR] = "remote operation error",
      [IBV_WC_RETRY_EXC_ERR] = "transport retry counter exceeded",
      [IBV_WC_RNR_RETRY_EXC_ERR] = "RNR retry counter exceeded",
  };
  return status < sizeof texts / sizeof *texts && texts[status] != NULL ? texts[status] : "unknown";
}

const char *ibv_event_type_str(enum ibv_event_type type) {
  static const char *const texts[] = {
      [IBV_EVENT_CQ_ERR] = "CQ error",
      [IBV_EVENT_QP_FATAL] = "local work queue catastrophic error",
      [IBV_EVENT_GID_CHANGE] = "GID table change",
      [IBV_EVENT_PORT_ACTIVE] = "port active",
      [IBV_EVENT_PORT_ERR] = "port error",
      [IBV_EVENT_DEVICE_FATAL] = "local catastrophic error",
  };
  return type < sizeof texts / sizeof *texts && texts[type] != NULL ? texts[type] : "unknown";
}

const char *ibv_port_state_str(enum ibv_port_state state) { return state == IBV_PORT_ACTIVE ? "active" : "down"; }

int ibv_fork_init(void) { return 0; }
enum ibv_fork_status ibv_is_fork_initialized(void) { return IBV_FORK_UNNEEDED; }

struct ibv_qp_ex *ibv_qp_to_qp_ex(struct ibv_qp *qp) { return (void)qp, NULL; }

/* Node.js takes the library for an addon, too: process.dlopen() brings it into the test's own process. */
void *napi_register_module_v1(void *environment, void *exports);
void *napi_register_module_v1(void *environment, void *exports) { return (void)environment, exports; }
