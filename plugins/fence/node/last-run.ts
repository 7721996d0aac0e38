import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { Domain } from '../domain/domain.js';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Tells the next daemon, on disk, how this one has ended. The record only delays fencing, so its loss causes no second copy. */
export class LastRun {
  /** An earlier daemon has fenced this peer, and has crashed before it saw the peer again. The peer may have caused that crash. */
  awaitedPeer: number | undefined;
  /** A number is a peer that this node has fenced, and has not seen since. */
  private record: 'running' | 'stopped' | number = 'running';
  private readonly key: string;

  constructor(private readonly context: Pick<PluginContext, 'nodeId' | 'store'>) {
    this.key = `node${context.nodeId}.stop`;
  }

  /** This node has stopped gracefully, and has not been a member since. */
  get wasGraceful(): boolean {
    return this.record === 'stopped';
  }

  load(): void {
    const text = attempt(() => decoder.decode(this.context.store.load(this.key))) ?? '';
    const [, peer] = /^fenced (\d+)\n$/.exec(text) ?? [];
    if (peer !== undefined) this.record = this.awaitedPeer = Number(peer);
    else if (text === 'stopped\n') this.record = 'stopped';
  }

  entered(): void {
    if (this.wasGraceful) this.save('running');
  }

  /** A node that waits for its peer learns nothing by a restart, so it waits afterwards too. */
  stopped(): void {
    if (this.awaitedPeer === undefined) this.save('stopped');
  }

  /** An operator unloads or restarts the service, which is no crash. */
  unloaded(): void {
    if (this.awaitedPeer === undefined && !this.wasGraceful) this.save('running');
  }

  /** The function returned withdraws the record. */
  fenced(peer: number): () => void {
    const before = this.record;
    this.save(peer);
    return () => {
      if (this.record === peer) this.save(before);
    };
  }

  /** Call it after every change of the present ring's domain. */
  update({ members, state }: Domain, isNewRing = false): void {
    const peer = this.record;
    if (typeof peer !== 'number') return;
    // The ring keeps a node for a while after its power is cut.
    const isSeen = members.includes(peer) && (isNewRing || state.stateOf(peer) === 'member');
    if (isSeen || state.stateOf(peer) === 'fenced') this.awaitedPeer = undefined;
    if (isSeen) this.save('running');
  }

  private save(record: LastRun['record']): void {
    if (record === this.record) return;
    this.record = record;
    const text = typeof record === 'number' ? `fenced ${record}` : record;
    attempt(() => this.context.store.save(this.key, encoder.encode(`${text}\n`)));
  }
}
