import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { CpgClient as Client, type CpgClient, type CpgEvent } from '../../../../core/services/cpg/client/client.js';

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** A program in a group, and the story that its events tell, one line for each. */
export class Member {
  readonly story: string[] = [];
  /** Why its connection ended; missing while it is there. */
  ended: string | undefined;

  constructor(
    readonly name: string,
    readonly client: CpgClient,
  ) {
    void this.read();
  }

  /** A program on a ring node. */
  static async on(cluster: SimulatedCluster, nodeId: number, pid: number): Promise<Member> {
    const program = cluster.program(nodeId);
    const client = new Client(await program.connect('cpg'), { clock: program.clock, pid });
    return new Member(`${nodeId}.${pid}`, client);
  }

  /** Sends a text, and does not wait. */
  say(text: string): void {
    this.client.multicast(encoder.encode(text)).catch(() => undefined);
  }

  /** The messages alone. */
  get heard(): string[] {
    return this.story.filter((line) => line.startsWith('"'));
  }

  get changes(): string[] {
    return this.story.filter((line) => !line.startsWith('"'));
  }

  private async read(): Promise<void> {
    try {
      for await (const event of this.client.events()) {
        const line = lineOf(event);
        if (line !== undefined) this.story.push(line);
      }
      this.ended = 'closed';
    } catch (error) {
      this.ended = (error as Error).message;
    }
  }
}

function lineOf(event: CpgEvent): string | undefined {
  switch (event.kind) {
    case 'message':
      return `"${decoder.decode(event.data)}" of ${event.sender.nodeId}.${event.sender.pid}`;
    case 'membership': {
      const joined = event.joined.map(({ nodeId, pid, reason }) => `+${nodeId}.${pid} (${reason})`);
      const left = event.left.map(({ nodeId, pid, reason }) => `-${nodeId}.${pid} (${reason})`);
      return `${[...joined, ...left].join(' ')}: ${event.members.map(({ nodeId, pid }) => `${nodeId}.${pid}`).join(' ')}`;
    }
    default:
      return undefined;
  }
}
