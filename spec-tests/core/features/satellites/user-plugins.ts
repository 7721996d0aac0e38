import {
  AisHandle,
  AisLibrary,
  B_01_01,
  Nothing,
  ReplicatedEngine,
  definePlugin,
  jsonCodec,
  local,
  ordered,
  responseMessage,
  type Branch,
  type LibraryBindings,
  type Operation,
  type Plugin,
  type PluginContext,
  type ServiceEngine,
} from 'chorale/sdk';
import { SessionEngine, change, type PartHost } from 'chorale/sdk/sessions';

/* Plugins as users write them. */

function pluginOf(id: number, name: string, create: NonNullable<Plugin['create']>): Plugin {
  return definePlugin({ name, version: '1.0.0', sdk: 1, service: { id, name }, create });
}

export class Handle extends AisHandle<object> {
  perform<Q, R>(operation: Operation<Q, R>, request: Q): Promise<R> {
    return this.call(operation, request);
  }
}

export function openHandle(service: string, bindings: LibraryBindings): Promise<Handle> {
  const library = new AisLibrary<object, Handle>(
    { service, versions: [B_01_01], create: (session) => new Handle(session) },
    bindings,
  );
  return library.initialize({}, B_01_01);
}

const [text, texts] = [jsonCodec<string>(), jsonCodec<string[]>()];
const tagRequest = jsonCodec<{ tag?: string; ttlMs?: number }>();

/** The handlers trust that a request has a tag. */
export const Tags = {
  add: ordered(0, tagRequest, texts),
  addInSteps: ordered(1, tagRequest, texts),
  remove: ordered(2, text, Nothing),
  list: local(3, Nothing, texts),
  addOwner: ordered(4, Nothing, texts),
};

export interface TagsOptions {
  readonly requireQuorum?: boolean;
  /** Whether the hook has a bug on this node now. */
  readonly fails?: (hook: string, nodeId: number) => boolean;
}

class TagsEngine extends ReplicatedEngine<Set<string>> {
  constructor(
    context: PluginContext,
    private readonly options: TagsOptions,
  ) {
    super(context, { id: 60, name: 'tags', requireQuorum: options.requireQuorum ?? false, safe: false }, new Set());
    const add = (tag: string | undefined): string[] => {
      this.enter('add');
      return [...this.state.add(tag!.trim())].sort();
    };
    this.serve(Tags.add, ({ tag, ttlMs }, { sequence }) => {
      if (ttlMs !== undefined) this.expiries.start(tag!, ttlMs, sequence);
      return add(tag);
    });
    this.serveInSteps(Tags.addInSteps, function* ({ tag }) {
      for (let step = 0; step < 20; step++) yield;
      return add(tag);
    });
    this.serve(Tags.remove, (tag) => {
      this.state.delete(tag);
      return {};
    });
    this.serve(Tags.addOwner, (_, { owner }) => add(owner));
    this.serveLocal(Tags.list, () => [...this.state].sort());
  }

  protected snapshot(state: Set<string>): Uint8Array[] {
    if (state.size > 0) this.enter('snapshot');
    return [...state].map((tag) => text.encode(tag));
  }

  protected stage(): Set<string> {
    return new Set();
  }

  protected load(stage: Set<string>, record: Uint8Array): void {
    this.enter('load');
    stage.add(text.decode(record));
  }

  protected merge(branches: readonly Branch<Set<string>>[]): Set<string> {
    return new Set(branches.flatMap(({ state }) => [...state]));
  }

  protected ownersGone(): void {
    // Clients own nothing here.
  }

  protected override expired(tag: string): void {
    this.state.delete(tag);
    if (tag === 'poison') throw new Error('a bug in expired');
  }

  private enter(hook: string): void {
    if (this.options.fails?.(hook, this.nodeId)) throw new Error(`a bug in ${hook}`);
  }
}

export function tagsPlugin(options: TagsOptions = {}): Plugin {
  return pluginOf(60, 'tags', (context) => new TagsEngine(context, options));
}

const number = jsonCodec<number>();
export const NEXT_SERIAL = change(8, Nothing, number);

export function serialPlugin(): Plugin {
  type State = { last: number };
  const part = (host: PartHost<State>) => {
    host.serveChange(NEXT_SERIAL, () => ++host.state.last);
    return {
      id: 1,
      stage: (): State => ({ last: 0 }),
      snapshot: ({ last }: State) => [number.encode(last)],
      load: (stage: State, record: Uint8Array) => void (stage.last = number.decode(record)),
    };
  };
  return pluginOf(58, 'serial', (context) => new SessionEngine(context, { id: 58, name: 'serial' }, [part]));
}

export const Probe = { WHERE: 0, LONG_RESPONSE: 1, LONG_EVENT: 2 } as const;

/** A low-level engine. WHERE responds with the ids of the engine's node and of the client's satellite. */
export function probePlugin(id = 61, name = 'probe', traits: Partial<ServiceEngine> = {}): Plugin {
  const long = () => [responseMessage(0), new Uint8Array(2 << 20)];
  return pluginOf(id, name, ({ nodeId }) => ({
    id,
    name,
    priority: 10,
    version: 0,
    messages: [],
    requests: [
      (client) => client.respond([responseMessage(0, new TextEncoder().encode(`${nodeId} ${client.satellite}`))]),
      (client) => client.respond(long()),
      (client) => client.event(long()),
    ],
    ...traits,
  }));
}
