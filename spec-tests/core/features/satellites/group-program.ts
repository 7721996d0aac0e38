import type { CpgClient, CpgMember, CpgMembershipEvent } from '../../../../core/services/cpg/client/client.js';

const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** A message as a program got it, and the members of the group as it knew them then. */
export interface Heard {
  /** `node.pid number`. */
  readonly id: string;
  readonly members: string;
  /** How many changes of the group it had been told of. */
  readonly changes: number;
}

/** A change of its group that a program was told of. */
export type Change = Pick<CpgMembershipEvent, 'joined' | 'left'> & { readonly members: string };

/** A program in a group that numbers what it says, and remembers what it hears. */
export class GroupProgram {
  readonly name: string;
  readonly heard: Heard[] = [];
  readonly changes: Change[] = [];
  /** What it was told that cannot be. */
  readonly nonsense: string[] = [];
  /** How many of its messages the service has taken. */
  said = 0;
  /** It is in the group, as far as it knows. */
  isIn = false;
  /** It was stopped, or its node was. */
  isOver = false;
  /** Its connection ended, and nobody had stopped it. */
  lost: string | undefined;
  members = '';

  constructor(
    readonly nodeId: number,
    readonly pid: number,
    readonly group: string,
    private readonly client: CpgClient,
  ) {
    this.name = `${nodeId}.${pid}`;
    client.listen((event) => {
      if (event.kind === 'membership') this.changed(event);
      if (event.kind === 'message') this.hear(event.sender, decoder.decode(event.data));
    });
    void client.ended.then((reason) => {
      if (!this.isOver) this.lost = reason?.message ?? 'closed';
      this.isIn = false;
    });
    client.join(group).catch(() => undefined);
  }

  say(bytes: number): void {
    if (!this.isIn) return;
    const number = ++this.said;
    const head = `${this.name} ${number} `;
    // Its connection may end: then nobody counts on it.
    this.client.multicast(encoder.encode(head.padEnd(bytes, '.'))).catch(() => undefined);
  }

  leave(): void {
    this.isOver = true;
    this.isIn = false;
    this.client.leave().catch(() => undefined);
  }

  die(): void {
    this.isOver = true;
    this.isIn = false;
    this.client.close();
  }

  private changed({ members, joined, left }: CpgMembershipEvent): void {
    this.members = textOf(members);
    this.changes.push({ joined, left, members: this.members });
    if (joined.some(({ nodeId, pid }) => nodeId === this.nodeId && pid === this.pid)) this.isIn = !this.isOver;
  }

  private hear(sender: CpgMember, text: string): void {
    const [name, number, filling = ''] = text.split(' ');
    const id = `${name} ${number}`;
    if (name !== `${sender.nodeId}.${sender.pid}` || /[^.]/.test(filling))
      this.nonsense.push(`${text.length} bytes: ${id}`);
    this.heard.push({ id, members: this.members, changes: this.changes.length });
  }
}

export function textOf(members: readonly CpgMember[]): string {
  return members.map(({ nodeId, pid }) => `${nodeId}.${pid}`).join(' ');
}
