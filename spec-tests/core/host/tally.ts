import { oneStep, type Steps, type Turns } from '../../../core/base/turns.js';
import { definePlugin, type Plugin, type PluginContext } from '../../../core/host/contract/plugin.js';
import { turnsOf } from '../../../core/host/turns/scheduler.js';
import { Nothing, jsonCodec, local, ordered } from '../../../core/client/protocol/operations.js';
import { ReplicatedEngine } from '../../../core/replication/replicated-engine.js';
import type { Branch } from '../../../core/replication/state-transfer.js';

const Count = jsonCodec<{ count: number }>();

export const Tally = {
  /** Takes `count` steps. */
  mix: ordered(0, Count, Nothing, { safe: true }),
  /** Starts `count` deadlines that pass together. */
  expire: ordered(1, Count, Nothing),
  look: local(2, Nothing, Nothing),
  /** Replies with `count` digits. */
  digits: local(3, Count, jsonCodec<string>()),
};

interface State {
  /** It depends on the order of all steps. */
  hash: number;
  expired: number;
}

const StateCodec = jsonCodec<State>();

/** An engine with long handlers, which notes what the host lets happen between their steps. */
export class TallyEngine extends ReplicatedEngine<State> {
  readonly defersMessages: boolean;
  /** The calls that came within a handler. */
  readonly interruptions = new Set<string>();
  /** The most steps and requests between two expiries of a timer without delay. */
  longestTurn = 0;
  /** Called from a timer that a long handler starts. */
  midway: (() => void) | undefined;
  private inTurn = 0;
  private isMixing = false;
  private readonly turns: Turns;
  private readonly turnEnd = this.clock.timer(() => (this.inTurn = 0));

  constructor(
    context: PluginContext,
    private readonly durable: boolean,
  ) {
    super(context, { id: 51, name: 'tally', durable, requireQuorum: false, safe: false }, { hash: 0, expired: 0 });
    this.defersMessages = !durable;
    this.turns = turnsOf(context);
    this.serve(Tally.mix, ({ count }) => {
      this.check('a message');
      this.step(count);
      if (count === 0) return {};
      this.turns.inOrder(this.mix(count));
      this.turns.inOrder(oneStep(() => this.step(1)));
      return {};
    });
    this.serve(Tally.expire, ({ count }, { sequence }) => {
      for (let key = 0; key < count; key++) this.expiries.start(`${key}`, 100, sequence);
      return {};
    });
    this.serveLocal(Tally.digits, ({ count }) => ''.padEnd(count, '0123456789'));
    this.serveLocal(Tally.look, () => {
      if (!durable) this.check('a request');
      this.count();
      return {};
    });
  }

  dump(): State {
    return this.state;
  }

  configurationChanged(): void {
    if (!this.durable) this.check('a configuration');
  }

  override syncInit(...ring: Parameters<ReplicatedEngine<State>['syncInit']>): void {
    if (!this.durable) this.check('a synchronization');
    super.syncInit(...ring);
  }

  protected stage(): State {
    return { hash: 0, expired: 0 };
  }

  protected snapshot(state: State): Uint8Array[] {
    this.check('a snapshot');
    return [StateCodec.encode(state)];
  }

  protected load(stage: State, record: Uint8Array): void {
    Object.assign(stage, StateCodec.decode(record));
  }

  protected merge([first]: readonly Branch<State>[]): State {
    return first!.state;
  }

  protected ownersGone(): void {
    this.check('an exit');
  }

  protected override expired(): void {
    this.state.expired++;
  }

  private *mix(count: number): Steps {
    this.isMixing = true;
    if (this.midway !== undefined) this.clock.timer(this.midway).start(0);
    for (let at = 0; at < count; at++) {
      this.step(at);
      yield;
    }
    const { ring } = this;
    if (!this.durable) this.step(Number(ring.synchronizingAtDelivery) + 2 * Number(ring.servicesOf!(3) !== undefined));
    this.turns.inOrder(oneStep(() => this.step(2)));
    this.isMixing = false;
  }

  private step(value: number): void {
    this.state.hash = (Math.imul(this.state.hash, 31) + value + 1) | 0;
    this.count();
  }

  private count(): void {
    this.longestTurn = Math.max(this.longestTurn, ++this.inTurn);
    if (!this.turnEnd.running) this.turnEnd.start(0);
  }

  private check(what: string): void {
    if (this.isMixing) this.interruptions.add(what);
  }
}

export function tallyPlugin(durable: boolean): Plugin {
  const service = { id: 51, name: 'tally' };
  return definePlugin({
    name: 'tally',
    version: '1',
    sdk: 1,
    service,
    create: (context) => new TallyEngine(context, durable),
  });
}
