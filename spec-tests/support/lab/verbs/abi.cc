#include "../../../../native/src/verbs/verbs_abi.h"

#include <infiniband/verbs.h>

/** Checks the declarations of verbs_abi.h against the installed libibverbs. */
namespace chorale::verbs {

#define SAME_SIZE(ours, theirs) static_assert(sizeof(ours) == sizeof(theirs), "size of " #theirs)
#define SAME_PLACE(ours, field, theirs, member) \
  static_assert(offsetof(ours, field) == offsetof(theirs, member), #theirs "." #member)

SAME_SIZE(Gid, ibv_gid);
SAME_SIZE(GidEntry, ibv_gid_entry);
SAME_PLACE(GidEntry, type, ibv_gid_entry, gid_type);
static_assert(sizeof(DeviceAttributes) >= sizeof(ibv_device_attr), "room for ibv_device_attr");
SAME_PLACE(DeviceAttributes, queuePairRequests, ibv_device_attr, max_qp_wr);
SAME_PLACE(DeviceAttributes, completionQueueEntries, ibv_device_attr, max_cqe);
// Later versions of rdma-core append fields, which the exported ibv_query_port does not write.
static_assert(sizeof(PortAttributes) <= sizeof(ibv_port_attr), "a prefix of ibv_port_attr");
SAME_PLACE(PortAttributes, capabilities2, ibv_port_attr, port_cap_flags2);
SAME_PLACE(PortAttributes, activeMtu, ibv_port_attr, active_mtu);
SAME_PLACE(PortAttributes, lid, ibv_port_attr, lid);
SAME_PLACE(PortAttributes, linkLayer, ibv_port_attr, link_layer);
SAME_PLACE(PortAttributes, pkeys, ibv_port_attr, pkey_tbl_len);
SAME_SIZE(AddressAttributes, ibv_ah_attr);
SAME_PLACE(AddressAttributes, gidIndex, ibv_ah_attr, grh.sgid_index);
SAME_PLACE(AddressAttributes, hopLimit, ibv_ah_attr, grh.hop_limit);
SAME_PLACE(AddressAttributes, lid, ibv_ah_attr, dlid);
SAME_PLACE(AddressAttributes, isGlobal, ibv_ah_attr, is_global);
SAME_PLACE(AddressAttributes, port, ibv_ah_attr, port_num);
SAME_PLACE(MemoryRegion, localKey, ibv_mr, lkey);
SAME_PLACE(CompletionChannel, fd, ibv_comp_channel, fd);
SAME_SIZE(QueueSizes, ibv_qp_cap);
SAME_SIZE(QueuePairOptions, ibv_qp_init_attr);
SAME_PLACE(QueuePairOptions, sizes, ibv_qp_init_attr, cap);
SAME_PLACE(QueuePairOptions, signalAll, ibv_qp_init_attr, sq_sig_all);
SAME_SIZE(QueuePairAttributes, ibv_qp_attr);
SAME_PLACE(QueuePairAttributes, qkey, ibv_qp_attr, qkey);
SAME_PLACE(QueuePairAttributes, pkeyIndex, ibv_qp_attr, pkey_index);
SAME_PLACE(QueuePairAttributes, port, ibv_qp_attr, port_num);
SAME_PLACE(QueuePair, number, ibv_qp, qp_num);
SAME_SIZE(Element, ibv_sge);
SAME_SIZE(ReceiveRequest, ibv_recv_wr);
SAME_SIZE(SendRequest, ibv_send_wr);
SAME_PLACE(SendRequest, immediate, ibv_send_wr, imm_data);
SAME_PLACE(SendRequest, to.address, ibv_send_wr, wr.ud.ah);
SAME_PLACE(SendRequest, to.qkey, ibv_send_wr, wr.ud.remote_qkey);
SAME_SIZE(Completion, ibv_wc);
SAME_PLACE(Completion, immediate, ibv_wc, imm_data);
SAME_PLACE(Completion, source, ibv_wc, src_qp);
SAME_PLACE(Completion, flags, ibv_wc, wc_flags);
SAME_SIZE(AsyncEvent, ibv_async_event);
SAME_PLACE(AsyncEvent, type, ibv_async_event, event_type);
SAME_SIZE(Operations, ibv_context_ops);
SAME_PLACE(Operations, pollQueue, ibv_context_ops, poll_cq);
SAME_PLACE(Operations, requestNotice, ibv_context_ops, req_notify_cq);
SAME_PLACE(Operations, postSend, ibv_context_ops, post_send);
SAME_PLACE(Operations, postReceive, ibv_context_ops, post_recv);
SAME_PLACE(Context, operations, ibv_context, ops);
SAME_PLACE(Context, asyncFd, ibv_context, async_fd);

static_assert(kDeviceFatal == static_cast<int>(IBV_EVENT_DEVICE_FATAL));
static_assert(kGidChanged == static_cast<int>(IBV_EVENT_GID_CHANGE));
static_assert(kDatagrams == static_cast<int>(IBV_QPT_UD));
static_assert(kReadyToSend == static_cast<int>(IBV_QPS_RTS));
static_assert(kSendWithImmediate == static_cast<int>(IBV_WR_SEND_WITH_IMM));
static_assert(kInline == static_cast<unsigned>(IBV_SEND_INLINE));
static_assert(kHasImmediate == static_cast<unsigned>(IBV_WC_WITH_IMM));

}  // namespace chorale::verbs
