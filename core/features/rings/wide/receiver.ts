import type { Backlog } from './backlog.js';
import type { Cohorts } from './cohorts.js';
import { Update, Welcome, type Admission } from './messages.proto.js';
import type { Replica } from './replica.js';
import type { Resend } from './resend.js';
import type { Uplink } from './uplink.js';
import {
  POSITION_BYTES,
  decodeBatch,
  decodePosition,
  encodePositions,
  mix,
  outsidePosition,
  type WidePosition,
} from './wire.js';

export interface ReceiverParts {
  readonly nodeId: number;
  readonly cohorts: Cohorts;
  readonly backlog: Backlog;
  readonly uplink: Uplink;
  readonly replica: Replica;
  readonly resend: Resend;
}

/**
 * A member's end of the way down. A chunk names the position that it continues, and only the members at that position take it. A
 * repeated chunk therefore does nothing, and a gateway may take over at any time.
 */
export class Receiver {
  /** This node's position is one of the wide order. */
  isAdmitted = false;
  admissions = 0;

  constructor(private readonly parts: ReceiverParts) {}

  batch(bytes: Uint8Array): void {
    const { nodeId, cohorts, replica } = this.parts;
    const batch = decodeBatch(bytes.subarray(2 * POSITION_BYTES));
    const moved = cohorts.move(decodePosition(bytes), decodePosition(bytes, POSITION_BYTES));
    if (moved.includes(nodeId)) replica.take(batch);
    if (moved.length > 0) this.parts.backlog.moved();
    if (moved.includes(batch.nodeId)) this.cameBack(batch.nodeId, batch.number);
  }

  /** A member whose own record is replaced must be admitted again. Returns the position that such members have lost. */
  update(bytes: Uint8Array): WidePosition | undefined {
    const { nodeId, cohorts, replica } = this.parts;
    const from = decodePosition(bytes);
    if (cohorts.at(from) === undefined) return undefined;
    const update = Update.decode(bytes.subarray(2 * POSITION_BYTES));
    const replaced = new Set(update.nodes.map((record) => record.nodeId));
    const dropped = cohorts.move(from, outsidePosition(from.frame, mix(from.digest, 0)), (member) =>
      replaced.has(member),
    );
    if (dropped.includes(nodeId)) this.isAdmitted = false;
    if (cohorts.move(from, decodePosition(bytes, POSITION_BYTES)).includes(nodeId)) replica.update(update);
    return dropped.length > 0 ? from : undefined;
  }

  /** The records of this node's cohort. */
  get offer(): Admission {
    const { nodeId, cohorts, replica } = this.parts;
    const { position, nodes } = cohorts.of(nodeId)!;
    return {
      position: encodePositions(position),
      nodes: nodes.flatMap((member) => replica.state.nodes.get(member) ?? []),
    };
  }

  /** Returns the position that the members have left. */
  welcome(bytes: Uint8Array): WidePosition {
    const { nodeId, cohorts, replica, resend, uplink } = this.parts;
    const { nodeIds, state = { nodes: [], gateways: [] }, ...welcome } = Welcome.decode(bytes);
    const from = decodePosition(welcome.from);
    const moved = cohorts.move(from, decodePosition(welcome.to), (member) => nodeIds.includes(member));
    if (moved.includes(nodeId)) {
      this.isAdmitted = true;
      this.admissions++;
      replica.jump(state, moved, [...resend.inKnownOrder, ...uplink.batches]);
    }
    for (const record of state.nodes) if (moved.includes(record.nodeId)) this.cameBack(record.nodeId, record.taken);
    return from;
  }

  private cameBack(sender: number, number: number): void {
    const { nodeId, backlog, uplink } = this.parts;
    backlog.cameBack(sender, number);
    if (sender === nodeId) uplink.cameBack(number);
  }
}
