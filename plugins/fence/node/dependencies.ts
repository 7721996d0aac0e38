import type { Clock, Logger, QuorumView, RingContact } from 'chorale/sdk/engine';
import type { Agents } from '../agents/agents.js';
import type { Inventory } from '../agents/inventory.js';
import type { FenceConfiguration } from '../configuration/types.js';
import type { OperationServer } from '../server.js';

/** The dependencies that the parts of a `LocalNode` share. */
export interface Dependencies extends Pick<OperationServer, 'command'> {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  readonly quorum: QuorumView;
  readonly contact: RingContact;
  readonly agents: Agents;
  readonly inventory: Inventory;
  configuration(): FenceConfiguration;
  /** Updates all parts. */
  changed(): void;
}
