import type { ClusterConfig } from '../config/model.js';
import type { openNodeTransport } from '../node-transport.js';
import type { PartDefinition } from './part.js';

/** A kind of daemon. Code outside a role asks the role, and never tests the configuration for it. */
export interface Role {
  readonly parts: readonly PartDefinition[];
  readonly openTransport: typeof openNodeTransport;
  /** Other nodes wait for this one, so it gets real-time priority. */
  readonly isLatencyCritical: boolean;
  /** The instance name selects an entry of the nodelist. */
  readonly isInNodelist: boolean;
  /** For `choraled -t`. */
  describe(config: ClusterConfig): string;
  /** The status line for systemd. Undefined keeps the previous one. */
  statusLine(config: ClusterConfig, ring: string, members: string, synchronized: boolean): string | undefined;
}
