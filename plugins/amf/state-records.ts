import type { ApplicationConfiguration } from './configuration/types.js';
import type { AmfState } from './replicated-state.js';

const STATES_PER_RECORD = 64;
const CONFIGURATIONS = ['configuration', 'next'] as const;

type Whole = ReturnType<AmfState['toJSON']>;
type Part =
  | readonly [(typeof CONFIGURATIONS)[number], ApplicationConfiguration]
  | readonly ['states', (readonly [name: string, state: object])[]]
  /** The last record. Its configurations have no applications. */
  | readonly ['rest', Omit<Whole, 'states'>];

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const plainJson = (part: Part): Uint8Array => encoder.encode(JSON.stringify(part));

/** The state as short records, which are written and read over many turns of the event loop. */
export function* recordsOf(state: AmfState, encode = plainJson): Iterable<Uint8Array> {
  const rest = state.withoutStates();
  for (const key of CONFIGURATIONS) {
    for (const application of rest[key]?.applications ?? []) yield encode([key, application]);
    rest[key] &&= { ...rest[key], applications: [] };
  }
  const all = state.model?.cluster.all() ?? [];
  for (let at = 0; at < all.length; at += STATES_PER_RECORD)
    yield encode(['states', all.slice(at, at + STATES_PER_RECORD).map((one) => [one.name, one.state])]);
  yield encode(['rest', rest]);
}

/** Reads those records, or the single one that 0.7.0 sends until all hellos have arrived. */
export class RecordReader {
  private readonly applications = {
    configuration: [] as ApplicationConfiguration[],
    next: [] as ApplicationConfiguration[],
  };
  private states: Record<string, object> = {};

  /** Returns the state after its last record. */
  add(record: Uint8Array): Whole | undefined {
    const part = JSON.parse(decoder.decode(record)) as Part | Whole;
    if ('serving' in part) return part;
    if (part[0] === 'rest') return this.finish({ ...part[1], states: this.states });
    if (part[0] === 'states') for (const [name, state] of part[1]) this.states[name] = state;
    else this.applications[part[0]].push(part[1]);
    return undefined;
  }

  private finish(whole: Whole): Whole {
    for (const key of CONFIGURATIONS) whole[key] &&= { ...whole[key], applications: this.applications[key].splice(0) };
    this.states = {};
    return whole;
  }
}
