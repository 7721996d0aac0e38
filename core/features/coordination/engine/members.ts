import type { Configuration } from '../../../base/ring.js';
import { NEXT_MEMBERS } from '../protocol/members.js';
import type { Member, MemberList } from '../protocol/members.proto.js';
import { LATER } from '../../../replication/replicated-engine.js';
import type { LocalPart, OpenCall, PartHost } from '../../../replication/sessions/part.js';

/** A node as the configuration lists it; undefined if it does not. */
export type NodeLookup = (nodeId: number) => { readonly name?: string; readonly address: string } | undefined;

/** Tells clients the members of this node's ring. */
export class MembersPart implements LocalPart {
  private nodeIds: readonly number[] = [];
  private readonly waiting = new Set<OpenCall<MemberList>>();

  constructor(
    host: PartHost<unknown>,
    private readonly lookUp: NodeLookup,
  ) {
    // The members do not depend on the log, so the query must not wait for missing entries.
    host.serveUrgentQuery!(NEXT_MEMBERS, ({ members }, call) => {
      const known = members.map(({ nodeId }) => nodeId);
      if (known.join() !== this.nodeIds.join()) return this.list();
      this.waiting.add(call);
      call.onCancel = () => this.waiting.delete(call);
      return LATER;
    });
  }

  configurationChanged({ kind, members }: Configuration): void {
    if (kind !== 'regular' || members.join() === this.nodeIds.join()) return;
    this.nodeIds = [...members];
    const list = this.list();
    for (const call of this.waiting) call.reply(list);
    this.waiting.clear();
  }

  private list(): MemberList {
    return { members: this.nodeIds.map((nodeId) => this.member(nodeId)) };
  }

  private member(nodeId: number): Member {
    const { name, address = '' } = this.lookUp(nodeId) ?? {};
    return { nodeId, name: name ?? (address || `node-${nodeId}`), address };
  }
}
