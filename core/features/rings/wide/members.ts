import type { Logger } from '../../../base/logger.js';
import { withName } from '../../../base/node-list.js';
import type { RingId } from '../../../base/ring.js';
import { NO_ROLES, elect, type Roles } from './election.js';
import type { Hello, NodeRun, Report } from './messages.proto.js';

/** The members of the own ring that take part in wide groups, their latest reports, and the roles that follow from them. */
export class Members {
  ringId: RingId = { representative: 0, seq: 0 };
  /** All members of the ring, also those without wide groups. */
  all: readonly number[] = [];
  /** In ascending order of node ids. */
  hellos = new Map<number, Hello>();
  readonly reports = new Map<number, Report>();
  roles: Roles = NO_ROLES;
  /** Members whose `rings` section differs from this node's. */
  excluded: { readonly nodeId: number; readonly reason: string }[] = [];
  private joining: readonly number[] = [];
  private collected = new Map<number, Hello>();

  constructor(
    private readonly ring: string,
    private readonly log: Logger,
  ) {}

  get runs(): NodeRun[] {
    return [...this.hellos].map(([nodeId, { run }]) => ({ nodeId, run }));
  }

  /** A synchronization begins. */
  begin(ringId: RingId, members: readonly number[]): void {
    this.joining = members;
    this.ringId = ringId;
    this.roles = NO_ROLES;
    this.collected = new Map();
  }

  hello(hello: Hello, sender: number): void {
    if (hello.report?.ringSeq === this.ringId.seq) this.collected.set(sender, hello);
  }

  /** The synchronization is complete. */
  activate(): void {
    this.all = this.joining;
    this.hellos = new Map();
    this.reports.clear();
    this.excluded = [];
    for (const [nodeId, hello] of [...this.collected].sort(([a], [b]) => a - b)) {
      if (hello.ring === this.ring) {
        this.hellos.set(nodeId, hello);
        this.reports.set(nodeId, hello.report!);
      } else {
        const reason = `its rings.name is "${hello.ring}"`;
        this.excluded.push({ nodeId, reason });
        this.log.log(
          'warning',
          `Node ${withName(nodeId, this.log)} takes no part in this node's wide groups: ${reason}; use one rings section on a ring`,
        );
      }
    }
    this.roles = elect(this.reports);
  }

  /** Returns false for a report that was queued on an earlier ring. */
  report(report: Report, sender: number): boolean {
    if (report.ringSeq !== this.ringId.seq) return false;
    this.reports.set(sender, report);
    this.roles = elect(this.reports);
    return true;
  }
}
