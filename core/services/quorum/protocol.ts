/* The numbers of libquorum's requests, responses and events, as in Corosync. */

export const RequestId = { GET_QUORATE: 0, TRACK_START: 1, TRACK_STOP: 2, MODEL_GET_TYPE: 4 } as const;

export const ResponseId = {
  GET_QUORATE: 0,
  TRACK_START: 1,
  TRACK_STOP: 2,
  V0_QUORUM_EVENT: 3,
  GET_TYPE: 4,
  MODEL_GET_TYPE: 5,
  V1_QUORUM_EVENT: 6,
  V1_NODE_LIST_EVENT: 7,
} as const;
