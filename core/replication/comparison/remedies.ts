import { withName, type NodeNames } from '../../base/node-list.js';

/** The texts that tell the operator how to end a difference between the copies of a service's state. */
export class Remedies {
  private readonly command: string;

  constructor(
    service: string,
    private readonly nodeId: number,
    private readonly names: NodeNames,
  ) {
    this.command = `chorale plugin repair ${service}`;
  }

  /** For a node that takes the state of the members that serve, or of `source`. */
  take(source?: number): string {
    return `run on node ${withName(this.nodeId, this.names)}: ${this.command}${source === undefined ? '' : ` --from ${source}`}`;
  }

  /** For members that differ, none of which serves. */
  get choose(): string {
    return `choose the node that is right, and run on the others: ${this.command} --from NODE`;
  }

  /** For a node with which no member can compare the other state. */
  get keep(): string {
    return `bring back the other state, or if it is gone for good, run on node ${withName(this.nodeId, this.names)}: ${this.command} --keep`;
  }

  /** The refusal of `--keep` beside a member that differs. */
  get keepRefused(): string {
    return `to keep this state, run on the other nodes: ${this.command} --from ${this.nodeId}`;
  }

  /** The cause that the clients of a node get while it refuses them. */
  refusal(cause: string, remedy: string): string {
    return `node ${withName(this.nodeId, this.names)} has diverged, since ${cause}; ${remedy}`;
  }
}
