import {
  DurableEngine,
  SaError,
  definePlugin,
  local,
  ordered,
  type Availability,
  type Codec,
  type EngineIdentity,
  type OwnerId,
  type Plugin,
  type PluginContext,
} from '../../../../core/sdk/index.js';

export const JOURNAL = { id: 50, name: 'journal' };

const encoder = new TextEncoder();
const decoder = new TextDecoder();

function json<T>(): Codec<T> {
  return {
    encode: (value) => encoder.encode(JSON.stringify(value)),
    decode: (bytes) => JSON.parse(decoder.decode(bytes)) as T,
  };
}

export interface Line {
  readonly text: string;
  /** Makes the line larger. */
  readonly padding?: string;
  /** The line is marked as owned until its client is gone, or for so many milliseconds. */
  readonly holds?: true | number;
}

/** The end of a journal. Its digest depends on all lines, their order and their revisions. */
export interface Tip {
  readonly length: number;
  readonly digest: number;
  readonly revision: number;
}

export const Operations = {
  append: ordered(0, json<Line>(), json<Tip>()),
  read: local(1, json<null>(), json<Tip>()),
  readStale: local(2, json<null>(), json<Tip>()),
  ping: ordered(3, json<null>(), json<number>()),
};

interface StoredLine extends Line {
  readonly revision: number;
  readonly digest: number;
}

interface State {
  readonly lines: StoredLine[];
  /** By the text of a line: its owner, or '' if it has a deadline. */
  readonly held: Map<string, OwnerId>;
}

const record = json<StoredLine | [text: string, owner: OwnerId]>();

export interface JournalOptions extends Pick<EngineIdentity, 'logLimits' | 'generation'> {
  /** The engine has no `stableSnapshot`. */
  readonly unstable?: boolean;
  readonly applied?: (text: string, tip: Tip) => void;
  readonly availabilityChanged?: (availability: Availability) => void;
}

/** A durable list of lines. Any two results can be compared, so a checker needs no search for a linearization. */
export class JournalEngine extends DurableEngine<State> {
  /** How often a snapshot has replaced the state. */
  replacements = 0;

  constructor(
    context: PluginContext,
    private readonly options: JournalOptions,
  ) {
    super(context, { ...JOURNAL, ...options }, { lines: [], held: new Map() });
    if (options.unstable !== true)
      this.stableSnapshot = ({ lines, held }) => this.snapshot({ lines: [...lines], held: new Map(held) });
    this.serve(Operations.append, (line, { revision, owner }) => {
      if (line.text === '') throw new SaError('ERR_INVALID_PARAM', 'a line needs a text');
      let { digest } = this.tip;
      for (const character of `${revision} ${line.text}`)
        digest = Math.imul(digest ^ character.charCodeAt(0), 16777619);
      this.state.lines.push({ ...line, revision, digest });
      if (line.holds !== undefined) this.state.held.set(line.text, line.holds === true ? owner : '');
      if (typeof line.holds === 'number') this.expiries.start(line.text, line.holds, revision);
      options.applied?.(line.text, this.tip);
      return this.tip;
    });
    this.serveRead(Operations.read, () => this.tip);
    this.serveLocal(Operations.readStale, () => this.tip);
    this.serveVolatile(Operations.ping, (_request, _to, node) => node);
  }

  get tip(): Tip {
    const { lines } = this.state;
    return { length: lines.length, digest: lines.at(-1)?.digest ?? 1, revision: lines.at(-1)?.revision ?? 0 };
  }

  get texts(): string[] {
    return this.state.lines.map(({ text }) => text);
  }

  get held(): string[] {
    return [...this.state.held.keys()];
  }

  get seen(): Availability & { readonly mayServe: boolean; readonly generation: number } {
    return { ...this.availability, mayServe: this.mayServe, generation: this.generation };
  }

  note(line: Line): void {
    this.command(Operations.append, line);
  }

  protected stage(): State {
    return { lines: [], held: new Map() };
  }

  protected *snapshot({ lines, held }: State): Iterable<Uint8Array> {
    for (const line of lines) yield record.encode(line);
    for (const entry of held) yield record.encode(entry);
  }

  protected load({ lines, held }: State, bytes: Uint8Array): void {
    const value = record.decode(bytes);
    if (Array.isArray(value)) held.set(...value);
    else lines.push(value);
  }

  protected ownersGone(isGone: (owner: OwnerId) => boolean): void {
    for (const [text, owner] of this.state.held) if (owner !== '' && isGone(owner)) this.state.held.delete(text);
  }

  protected override expired(text: string): void {
    this.state.held.delete(text);
  }

  protected override stateReplaced(): void {
    this.replacements++;
  }

  protected override availabilityChanged(): void {
    this.options.availabilityChanged?.(this.availability);
  }
}

export function journalPlugin(options: JournalOptions = {}): Plugin {
  return definePlugin({
    name: 'journal',
    version: '1.0.0',
    sdk: 1,
    service: JOURNAL,
    create: (context) => new JournalEngine(context, options),
  });
}
