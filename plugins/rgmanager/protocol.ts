import { Nothing, SERVICE_IDS, local, notice, ordered } from 'chorale/sdk/library';
import { Json, OnRing, Release, Request, Saved, Text } from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.rgmanager, name: 'rgmanager' } as const;

/** A node acts on a decision only if every member has the messages that led to it, and so knows whom to fence. */
const safe = { safe: true };

/** Operations that only nodes send. */
export const NodeOperations = {
  /** Introduction. */
  introduce: ordered(0, OnRing, Nothing, safe),
  /** Report[]. */
  report: ordered(1, Json, Nothing, safe),
  release: ordered(2, Release, Nothing, safe),
  /** ManagerRequest with an `id`. */
  request: ordered(3, OnRing, Nothing, safe),
  saved: ordered(4, Saved, Nothing, safe),
  /** The nodes that are not ready yet are no longer awaited. */
  settled: ordered(5, Nothing, Nothing, safe),
  /** The name of a service that no node could start, and whose pause has ended. Under the rule `retries`. */
  retry: ordered(6, OnRing, Nothing, safe),
  /** CarrierReport[], and the messages of History. Under the rule `commonPolicy`. */
  carrier: ordered(7, OnRing, Nothing, safe),
  pastEvents: ordered(8, Json, Nothing),
} as const;

export const Operations = {
  /** RequestResult, when the request has been carried out or refused. */
  request: local(16, Request, Json),
  /** ManagerStatus. */
  status: local(17, Nothing, Json),
  /** ManagerEvent[]. */
  history: local(18, Nothing, Json),
  follow: local(19, Nothing, Nothing),
  /** Explanation of the named service. */
  explain: local(20, Text, Json),
  /** Preview of a cluster document. */
  preview: local(21, Text, Json),
} as const;

/** A ManagerEvent, to followers. */
export const event = notice(1, Json);
