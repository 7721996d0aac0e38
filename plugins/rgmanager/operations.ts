import { Nothing, SERVICE_IDS, local, notice } from 'chorale/sdk/library';
import { Json, Request, Text } from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.rgmanager, name: 'rgmanager' } as const;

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
