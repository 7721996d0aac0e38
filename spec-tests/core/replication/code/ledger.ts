import {
  AisHandle,
  AisLibrary,
  B_01_01,
  DurableEngine,
  ReplicatedEngine,
  definePlugin,
  jsonCodec,
  local,
  ordered,
  type Branch,
  type LibraryBindings,
  type Operation,
  type Plugin,
  type PluginContext,
} from 'chorale/sdk';
import { SessionClient, SessionEngine, change, read, type PartHost } from 'chorale/sdk/sessions';
import { ModuleOrigin } from '../../../../core/host/loading/module-origin.js';

export const KINDS = ['memory', 'durable', 'session'] as const;
export type Kind = (typeof KINDS)[number];

/** A call, and the version that has applied it. Two versions thus never apply a call alike. */
export type Entry = readonly [id: string, version: number];

export interface LedgerOptions {
  /** The nodes on which the other options apply. Default: all. */
  readonly onlyOn?: readonly number[];
  /** The hook that throws. */
  readonly fails?: 'load' | 'activated';
  /** `load` refuses the records that versions below this one have written. */
  readonly oldestFormat?: number;
  /** The same for the versions above this one. */
  readonly newestFormat?: number;
  /** Makes a snapshot too large for the ring's synchronization. */
  readonly padding?: number;
}

export const SERVICE = { id: 60, name: 'ledger' };
export const ADD = ordered(0, jsonCodec<string>(), jsonCodec<number>());
export const LIST = local(1, jsonCodec<null>(), jsonCodec<Entry[]>());
/** Only from version 2 on. */
export const ADD_NEW = ordered(2, jsonCodec<string>(), jsonCodec<number>());
/** Adds its entry after 5 s. */
export const DEFER = ordered(3, jsonCodec<string>(), jsonCodec<null>());
/** Returns the number of its calls on this node. */
export const COUNT = local(4, jsonCodec<null>(), jsonCodec<number>());
const SESSION_ADD = change(8, ADD.request, ADD.reply);
const SESSION_LIST = read(9, LIST.request, LIST.reply);
const entry = jsonCodec<readonly [...Entry, format: number, padding: string]>();

function partOf(version: number, { fails, padding = 0, oldestFormat = 0, newestFormat = Infinity }: LedgerOptions) {
  return {
    stage: (): Entry[] => [],
    snapshot: (state: Entry[]) => state.map((one) => entry.encode([...one, version, ' '.repeat(padding)])),
    load: (stage: Entry[], record: Uint8Array): void => {
      const [id, by, format] = entry.decode(record);
      if (fails === 'load' || format < oldestFormat || format > newestFormat) throw new Error('an unknown format');
      stage.push([id, by]);
    },
    add: (state: Entry[], id: string): number => (state.push([id, version]), version),
  };
}

function engineOf(context: PluginContext, kind: Kind, version: number, options: LedgerOptions) {
  const part = partOf(version, options);
  if (kind === 'session') {
    const create = (host: PartHost<Entry[]>) => {
      host.serveChange(SESSION_ADD, (id) => part.add(host.state, id));
      host.serveRead(SESSION_LIST, () => host.state);
      return { id: 1, stage: part.stage, snapshot: part.snapshot, load: part.load };
    };
    return new SessionEngine(context, SERVICE, [create]);
  }
  const Base = (kind === 'durable' ? DurableEngine : ReplicatedEngine) as typeof ReplicatedEngine<Entry[]>;
  class Ledger extends Base {
    #calls = 0;

    constructor() {
      super(context, SERVICE, []);
      for (const add of version > 1 ? [ADD, ADD_NEW] : [ADD]) this.serve(add, (id) => part.add(this.state, id));
      this.serve(DEFER, (id, { sequence }) => (this.expiries.start(id, 5000, sequence), null));
      this.serveLocal(LIST, () => this.state);
      this.serveLocal(COUNT, () => ++this.#calls);
    }

    protected stage = part.stage;
    protected snapshot = part.snapshot;
    protected load = part.load;
    protected ownersGone(): void {}

    protected merge(branches: readonly Branch<Entry[]>[]): Entry[] {
      return [...new Map(branches.flatMap(({ state }) => state))];
    }

    protected override expired(id: string): void {
      part.add(this.state, id);
    }

    protected override activated(): void {
      if (options.fails === 'activated') throw new Error('a wrong assumption');
    }

    protected override localSnapshot(): Uint8Array[] {
      return [Uint8Array.of(this.#calls)];
    }

    protected override loadLocal([calls]: Uint8Array): void {
      this.#calls = calls!;
    }
  }
  return new Ledger();
}

/** The plugin, as a daemon imports it from files. */
export function ledger(kind: Kind, version: number, options: LedgerOptions = {}): Plugin {
  const create = (context: PluginContext) =>
    engineOf(context, kind, version, options.onlyOn?.includes(context.nodeId) === false ? {} : options);
  const plugin = definePlugin({ name: 'ledger', version: `${version}.0.0`, sdk: 1, service: SERVICE, create });
  new ModuleOrigin('/ledger.js', `files${version}`).exports(plugin);
  return plugin;
}

class Handle extends AisHandle<object> {
  send<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    return this.call(operation, request, { timeout: 20_000_000_000n });
  }
}

/** Keeps one connection, and opens another after an error. */
export class LedgerClient {
  private handle: Handle | undefined;
  private session: Promise<SessionClient> | undefined;
  /** The last call has got as far as its request. */
  hasSent = false;

  constructor(
    private readonly kind: Kind,
    private readonly program: LibraryBindings,
  ) {}

  add(id: string): Promise<number> {
    return this.kind === 'session' ? this.ask((client) => client.call(SESSION_ADD, id)) : this.send(ADD, id);
  }

  list(): Promise<Entry[]> {
    return this.kind === 'session' ? this.ask((client) => client.call(SESSION_LIST, null)) : this.send(LIST, null);
  }

  async close(): Promise<void> {
    await this.handle?.finalize();
  }

  async send<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    const library = new AisLibrary<object, Handle>(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Handle(session) },
      this.program,
    );
    this.hasSent = false;
    this.handle ??= await library.initialize({}, B_01_01);
    this.hasSent = true;
    return this.handle.send(operation, request).catch((error: unknown) => {
      void this.handle?.finalize().catch(() => undefined);
      this.handle = undefined;
      throw error;
    });
  }

  private async ask<R>(call: (client: SessionClient) => Promise<R>): Promise<R> {
    const open = async (client: SessionClient): Promise<SessionClient> => (await client.open(), client);
    this.hasSent = false;
    try {
      const client = await (this.session ??= open(new SessionClient(SERVICE.name, this.program)));
      this.hasSent = true;
      return await call(client);
    } catch (error) {
      this.session = undefined;
      throw error;
    }
  }
}
