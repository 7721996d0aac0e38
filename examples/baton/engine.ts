import { CsError, LATER, ReplicatedEngine, SaError, speaksFor } from 'chorale/sdk';
import type { Branch, OwnerId, PluginContext, ReplyTo } from 'chorale/sdk';
import { Operations, SERVICE, wanted } from './protocol.js';

interface State {
  line: ReplyTo[];
}

export class BatonEngine extends ReplicatedEngine<State> {
  constructor(context: PluginContext) {
    super(context, SERVICE, { line: [] });

    // Runs on every node, in the same order. It returns the reply, or throws an SaError.
    this.serve(Operations.take, (name, { owner, call }) => {
      const { line } = this.state;
      if (line.some((one) => one.owner === owner)) throw new SaError('ERR_EXIST', 'already holding or waiting');
      line.push({ owner, call });
      if (line.length === 1) return {};
      // Takes effect only on the holder's node.
      this.notify(line[0]!.owner, wanted, name);
      return LATER;
    });
    this.serve(Operations.pass, (_nothing, { owner }) => {
      if (this.state.line[0]?.owner !== owner) throw new SaError('ERR_NOT_EXIST', 'not holding the baton');
      this.keep((one) => one.owner !== owner);
      return {};
    });
  }

  dump(): unknown {
    return this.state.line.map(({ owner }) => owner);
  }

  // Called on every node when a client disconnects or a node leaves.
  protected override ownersGone(isGone: (owner: OwnerId) => boolean): void {
    this.keep(({ owner }) => !isGone(owner));
  }

  // Called on a node that has lost quorum. The other nodes will pass the baton on, so its holder must know.
  protected override onQuorumLost(): void {
    const [holder] = this.state.line;
    if (holder !== undefined)
      this.clientOf(holder.owner)?.end?.(new CsError('ERR_LIBRARY', 'the node has lost quorum'));
  }

  // State transfer: one member sends a snapshot, and joining nodes load it into an empty stage.
  protected override stage(): State {
    return { line: [] };
  }

  protected override *snapshot({ line }: State): Iterable<Uint8Array> {
    for (const { owner, call } of line) yield new TextEncoder().encode(`${owner} ${call}`);
  }

  protected override load(stage: State, record: Uint8Array): void {
    const [owner = '', call] = new TextDecoder().decode(record).split(' ');
    stage.line.push({ owner, call: Number(call) });
  }

  // Partitions merge: the preferred partition's holder keeps the baton, and all others queue.
  protected override merge(branches: readonly Branch<State>[]): State {
    const lines = branches.map((branch) => branch.state.line.filter(({ owner }) => speaksFor(branch, owner, branches)));
    return { line: lines.flat() };
  }

  private keep(stays: (one: ReplyTo) => boolean): void {
    const [holder] = this.state.line;
    this.state.line = this.state.line.filter(stays);
    const [next] = this.state.line;
    if (next !== undefined && next !== holder) this.reply(next, Operations.take, {});
  }
}
