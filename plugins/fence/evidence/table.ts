import { plugsOf, addressOf } from '../agents/plugs.js';
import type { ConfiguredNode, DeviceUse } from '../configuration/types.js';

/**
 * - `on`, `off`: the device's last answer while the node ran.
 * - `switched off`: `off` after an earlier `on`.
 * - `presumed`: no answer yet, for a line that was configured before this node kept evidence.
 * - `unknown`: no answer yet, for any other line.
 */
const STATES = ['on', 'off', 'switched off', 'presumed', 'unknown'] as const;

export interface PortEvidence {
  readonly state: (typeof STATES)[number];
  /** Of two nodes' entries, the higher version counts. That of an answer is its time. */
  readonly version: number;
  /** With `unknown`: the error of `status`. */
  readonly error?: string;
}

export type Entries = readonly (readonly [key: string, evidence: PortEvidence])[];

/** After a damaged file. Any other node knows better. */
export const LOST: PortEvidence = { state: 'unknown', version: 0 };
export const PRESUMED: PortEvidence = { state: 'presumed', version: 1 };
/** It outranks the presumption of a node with a new disk. */
export const UNKNOWN: PortEvidence = { state: 'unknown', version: 2 };

/** It changes with the node, the agent, the device's address or the plug, but not with a password, an action or a timeout. */
export function keyOf({ nodeId, name }: ConfiguredNode, use: DeviceUse): string {
  return `${nodeId} ${name} ${plugsOf(use).join()} ${addressOf(use)}`;
}

export function isOff({ state }: PortEvidence): boolean {
  return state === 'off' || state === 'switched off';
}

/** The evidence for the configured lines that switch a node off, by `keyOf`. */
export class EvidenceTable {
  /** Called when a fencing has added evidence. */
  learned: () => void = () => undefined;
  private ports = new Map<string, PortEvidence>();

  get entries(): Entries {
    return [...this.ports];
  }

  get(key: string): PortEvidence {
    return this.ports.get(key) ?? UNKNOWN;
  }

  /** Keeps only these lines. Those without an entry in `known` get `initial`. */
  configure(keys: readonly string[], initial: PortEvidence, known = this.entries): void {
    const earlier = new Map(known);
    this.ports = new Map(keys.map((key) => [key, earlier.get(key) ?? initial]));
  }

  merge(entries: Entries): void {
    for (const [key, evidence] of entries) if (evidence.version > this.get(key).version) this.set(key, evidence);
  }

  answered(key: string, answer: 'on' | 'off', timeMs = 0): void {
    const { state, version } = this.get(key);
    const wasOn = state === 'on' || state === 'switched off';
    this.set(key, {
      state: answer === 'off' && wasOn ? 'switched off' : answer,
      version: Math.max(timeMs, version + 1, UNKNOWN.version + 1),
    });
  }

  /** An error ends a presumption, but says nothing against an earlier answer. */
  failed(key: string, error: string): void {
    if (this.get(key).version <= UNKNOWN.version) this.set(key, { ...UNKNOWN, error });
  }

  private set(key: string, evidence: PortEvidence): void {
    if (this.ports.has(key)) this.ports.set(key, evidence);
  }
}

/** Throws for any other text than the JSON of `Entries`. */
export function parseEntries(text: string): Entries {
  const entries = JSON.parse(text) as Entries;
  const isValid = entries.every(
    ([key, { state, version }]) => typeof key === 'string' && STATES.includes(state) && Number.isSafeInteger(version),
  );
  if (!isValid) throw new Error('an entry is not valid');
  return entries;
}
