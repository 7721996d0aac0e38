import { LATER, ReplicatedEngine, SaError, definePlugin, type Plugin, type PluginContext } from 'chorale/sdk';
import { Count, Tally } from './tally.proto.js';

type State = Map<string, number>;

class TallyEngine extends ReplicatedEngine<State> {
  readonly #watchers = new Map<string, string>();

  constructor(context: PluginContext, durable: boolean) {
    super(context, { ...Tally.service, durable }, new Map());
    this.serve(Tally.Add, ({ keyName }) => {
      if (keyName === '') throw new SaError('ERR_INVALID_PARAM', 'a key needs a name');
      this.state.set(keyName, this.#count(keyName).count + 1);
      for (const [owner, key] of this.#watchers) if (key === keyName) this.notify(owner, Tally.Watch, this.#count(key));
      return this.#count(keyName);
    });
    this.serveLocal(Tally.Get, ({ keyName }) => this.#count(keyName));
    this.serveLocal(Tally.Watch, ({ keyName }, { owner }) => {
      this.#watchers.set(owner, keyName);
      this.notify(owner, Tally.Watch, this.#count(keyName));
      return {};
    });
    this.serve(Tally.Close, () => LATER);
    this.serveLocal(Tally.Fill, ({ bytes }) => ({ data: new Uint8Array(bytes).fill(7) }));
  }

  /** The compiler checks this method: each line behind a directive must be refused. */
  mistakes(): void {
    const to = { owner: '', call: 0 };
    // @ts-expect-error the reply has no count
    this.serve(Tally.Add, () => ({ keyName: '' }));
    // @ts-expect-error the count may be missing
    this.serveLocal(Tally.Get, ({ keyName }) => ({ keyName, count: this.state.get(keyName) }));
    // @ts-expect-error there is no reply
    this.serve(Tally.Add, () => undefined);
    // @ts-expect-error the reply has no count
    this.serveInSteps(Tally.Add, function* () {
      yield;
      return { keyName: '' };
    });
    // @ts-expect-error the reply has no count
    this.reply(to, Tally.Add, { keyName: '' });
    // @ts-expect-error the event has no count
    this.notify('', Tally.Watch, { keyName: '' });
    // @ts-expect-error the request has no name
    this.command(Tally.Add, {});
    // @ts-expect-error the rpc has no stream
    this.notify('', Tally.Get, this.#count(''));
    // @ts-expect-error the rpc is local
    this.serve(Tally.Get, () => this.#count(''));
    // @ts-expect-error the rpc is ordered
    this.serveLocal(Tally.Add, () => this.#count(''));
    this.serve({ ...Tally.Add, validate: ({ keyName }) => void keyName.length }, () => this.#count(''));
  }

  #count(keyName: string): Count {
    return { keyName, count: this.state.get(keyName) ?? 0 };
  }

  protected override clientGone(owner: string): void {
    this.#watchers.delete(owner);
  }
  protected ownersGone(): void {}
  protected stage(): State {
    return new Map();
  }
  protected snapshot(state: State): Uint8Array[] {
    return [...state].map(([keyName, count]) => Count.encode({ keyName, count }));
  }
  protected load(stage: State, record: Uint8Array): void {
    const { keyName, count } = Count.decode(record);
    stage.set(keyName, count);
  }
  protected merge(branches: readonly { state: State }[]): State {
    return branches[0]!.state;
  }
}

export function tally(durable: boolean): Plugin {
  const create = (context: PluginContext): TallyEngine => new TallyEngine(context, durable);
  return definePlugin({ name: 'tally', version: '1.0.0', sdk: 1, service: Tally.service, create });
}

export default tally(true);
