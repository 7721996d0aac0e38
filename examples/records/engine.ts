import { LATER, ReplicatedEngine, definePlugin } from 'chorale/sdk';
import type { Activation, DirectMessage, Plugin, PluginContext, ReplyTo } from 'chorale/sdk';
import { Entry, Key, Purpose, Records, type Parcel, type Update } from './records.proto.js';

/** The only replicated state: the node that has claimed each key last. */
type Directory = Map<string, number>;

class RecordsEngine extends ReplicatedEngine<Directory> {
  /** This node's newest copy of each record. */
  readonly #entries = new Map<string, Entry>();
  /** Whether this node may change a record, the calls that wait for it, and the nodes that have claimed it from here. */
  readonly #turns = new Map<string, { isHere: boolean; calls: [Update, ReplyTo][]; next: number[] }>();
  /** The epoch in which each node has last sent all of its copies. */
  readonly #recovered = new Map<number, number>();
  readonly #send: DirectMessage<Parcel>;
  #epoch = 0;

  constructor(context: PluginContext, send: DirectMessage<Parcel>) {
    super(context, Records.service, new Map());
    this.#send = send;
    this.serveLocal(Records.Add, (update, to) => {
      const { key } = update;
      const turn = this.#turnOf(key);
      if (turn.calls.push([update, to]) === 1 && !turn.isHere) this.command(Records.Claim, { key, node: this.nodeId });
      this.#proceed(key);
      return LATER;
    });
    this.serve(Records.Claim, ({ key, node }) => {
      const last = this.state.get(key);
      this.state.set(key, node);
      if (last === undefined && node === this.nodeId) this.#turnOf(key).isHere = true;
      if (last === this.nodeId && node !== last) this.#turnOf(key).next.push(node);
      this.#proceed(key);
      return {};
    });
    this.serveDirect(send, ({ purpose, epoch, entries }, sender) => {
      for (const entry of entries) this.#keep(entry);
      if (purpose === Purpose.MOVE && epoch === this.#epoch) this.#turnOf(entries[0]!.key).isHere = true;
      if (purpose === Purpose.RECOVERY) this.#recovered.set(sender, epoch);
      for (const key of purpose === Purpose.RECOVERY ? this.#turns.keys() : [entries[0]!.key]) this.#proceed(key);
    });
  }

  #turnOf(key: string) {
    if (!this.#turns.has(key)) this.#turns.set(key, { isHere: false, calls: [], next: [] });
    return this.#turns.get(key)!;
  }

  #keep(entry: Entry): void {
    const own = this.#entries.get(entry.key);
    if (!own || (entry.epoch - own.epoch || entry.updates - own.updates) > 0) this.#entries.set(entry.key, entry);
  }

  #proceed(key: string): void {
    const [turn, epoch, nodes] = [this.#turns.get(key), this.#epoch, [...this.participants.keys()]];
    if (!turn?.isHere || nodes.some((node) => this.#recovered.get(node) !== epoch)) return;
    const entry = this.#entries.get(key) ?? { key, value: 0, epoch, updates: 0, serials: new Map<string, number>() };
    const backup = nodes.find((node) => node > this.nodeId) ?? nodes[0]!;
    for (const [{ amount, client, serial }, to] of turn.calls.splice(0)) {
      const isNew = serial > (entry.serials.get(client) ?? 0);
      if (isNew) entry.serials.set(client, serial);
      const value = entry.value + (isNew ? amount : 0);
      this.#entries.set(key, Object.assign(entry, { value, epoch, updates: entry.updates + 1 }));
      this.sendTo(backup, this.#send, { purpose: Purpose.BACKUP, epoch, entries: [entry] }, (outcome) => {
        // A recovery may have chosen another copy meanwhile. The client repeats the call after ERR_TIMEOUT.
        if (outcome === 'handled' && epoch === this.#epoch) this.reply(to, Records.Add, { value });
        else this.refuse(to, 'ERR_TIMEOUT', 'the nodes have changed during the update');
      });
    }
    turn.isHere = turn.next.length === 0;
    if (!turn.isHere) this.sendTo(turn.next.shift()!, this.#send, { purpose: Purpose.MOVE, epoch, entries: [entry] });
  }

  /** All claims end, and no record changes until its node has the copies of all nodes. */
  #recover(epoch: number): void {
    for (const { calls } of this.#turns.values()) for (const [, to] of calls) this.refuse(to, 'ERR_TRY_AGAIN');
    this.#turns.clear();
    this.state.clear();
    this.#epoch = epoch;
    const parcel = { purpose: Purpose.RECOVERY, epoch, entries: [...this.#entries.values()] };
    for (const node of this.participants.keys()) this.sendTo(node, this.#send, parcel);
  }

  // The factor leaves room for the engines that stop within one ring.
  protected override activated = ({ ringId }: Activation) => this.#recover(ringId.seq * 1000);
  protected override nodeStopped = () => this.#recover(this.#epoch + 1);
  // The copies pass to this node's next engine at an upgrade or a rollback.
  protected override localSnapshot = () => Array.from(this.#entries.values(), (entry) => Entry.encode(entry));
  protected override loadLocal = (record: Uint8Array) => this.#keep(Entry.decode(record));

  protected ownersGone(): void {}
  protected stage = (): Directory => new Map();
  protected merge = (): Directory => new Map();
  protected snapshot = (state: Directory) => Array.from(state, ([key, node]) => Key.encode({ key, node }));
  protected load(stage: Directory, record: Uint8Array): void {
    const { key, node } = Key.decode(record);
    stage.set(key, node);
  }
}

/** @param send has the format of the messages between the nodes */
export function records(version: string, send: DirectMessage<Parcel>): Plugin {
  const create = (context: PluginContext): RecordsEngine => new RecordsEngine(context, send);
  return definePlugin({ name: 'records', version, sdk: 1, service: Records.service, create });
}

export default records('1.0.0', Records.Send);
