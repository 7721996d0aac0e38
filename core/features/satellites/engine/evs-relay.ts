import { sameBytes } from '../../../base/bytes.js';
import { MessageView } from '../../../base/message-view.js';
import type { Configuration } from '../../../base/ring.js';
import { EVS_GROUP, Reason, type Address } from '../../../services/cpg/protocol.js';
import { NO_MARK, type DeliveredMessage } from '../../../services/cpg/outside.js';
import type { Group } from '../../../services/cpg/processes.js';
import type { EvsEngine } from '../../../services/evs/engine.js';

/** A message of the group from this node id is a `Configuration` in JSON. Any other is a ring message of EVS. */
export const CONFIGURATION_SENDER = 0;

/** Connects a ring node's EVS with the process group of the satellites that use it. README.md explains why. */
export class EvsRelay {
  /** While a satellite is in it. */
  private group: Group | undefined;
  private regular: Configuration | undefined;
  private transitional: Configuration | undefined;

  /** @param record adds a message to the satellites' log */
  constructor(
    private readonly evs: EvsEngine,
    private readonly record: (message: DeliveredMessage) => void,
  ) {}

  start(): void {
    this.evs.ring.needsOwnFrames = () => this.group !== undefined;
    this.evs.relay = (message, sender) => {
      if (this.group === undefined) return;
      this.announce(this.transitional);
      this.add(sender, message.subarray(0, message.length));
    };
  }

  stop(): void {
    this.evs.relay = this.evs.ring.needsOwnFrames = undefined;
  }

  /**
   * A transitional configuration has no frame of its own, so a satellite that has read the last frame would skip it. It therefore
   * precedes each event up to the regular one, and satellites ignore the repetitions.
   */
  configurationChanged(configuration: Configuration): void {
    if (configuration.kind === 'regular') {
      this.announce(this.transitional);
      this.announce((this.regular = configuration));
      this.transitional = undefined;
    } else this.transitional = configuration;
  }

  groupChanged(group: Group, joined: readonly Address[]): void {
    if (!sameBytes(EVS_GROUP, group.name)) return;
    this.group = group.processes.length > 0 ? group : undefined;
    if (joined.some(({ reason }) => reason === Reason.JOIN)) this.announce(this.regular);
  }

  /** Call it before a message of any group is recorded. */
  delivered({ group, nodeId, data }: DeliveredMessage): void {
    if (group !== this.group) return;
    this.announce(this.transitional);
    this.evs.deliverLocally(MessageView.over(data), nodeId);
  }

  private announce(configuration: Configuration | undefined): void {
    if (configuration === undefined) return;
    const { kind, ringId, members, left, joined } = configuration;
    this.add(CONFIGURATION_SENDER, new TextEncoder().encode(JSON.stringify({ kind, ringId, members, left, joined })));
  }

  private add(nodeId: number, data: Uint8Array): void {
    if (this.group !== undefined) this.record({ group: this.group, nodeId, pid: 0, mark: NO_MARK, data });
  }
}
