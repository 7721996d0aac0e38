import { SEVERITIES, bySeverity, type Condition, type ConditionSeverity } from '../../base/conditions.js';

/** A condition that no other explains, and those that follow from it. */
export interface Fault {
  /** The highest of its conditions. */
  readonly severity: ConditionSeverity;
  readonly cause: Condition;
  /** The most severe first. */
  readonly consequences: readonly Condition[];
}

/** In `Condition.follows`, the first code stands for all of them. */
const NO_QUORUM = ['quorum-lost', 'quorum-awaits-all-nodes', 'quorum-lost-in-plugin'];
const NO_RING = ['interface-down', 'ring-not-forming', 'satellite-without-parent'];
const NO_DISK = ['state-directory-unwritable'];

/** `Condition.follows` for the daemon's own conditions. */
const FOLLOWS: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(NO_QUORUM.map((code) => [code, NO_RING])),
  'node-not-serving': NO_RING,
  'node-absent': ['quorum-lost', ...NO_RING],
  'node-left': ['node-flapping', 'node-absent', 'quorum-lost'],
  'ring-interrupted': ['node-slow', 'path-lossy'],
  'token-slow': ['node-slow'],
  'frames-retransmitted': ['ring-messages-missing', 'path-lossy'],
  'path-relayed': ['path-broken'],
  'service-not-ready': ['quorum-lost', 'node-absent'],
  'service-catching-up': ['fence-stuck', 'fence-pending', 'fence-awaits-boot'],
  'durable-unavailable': ['quorum-lost', ...NO_DISK],
  'durable-awaits-absent-node': ['quorum-lost', 'node-absent'],
  'memory-state-unavailable': ['quorum-lost', 'node-absent'],
  'durable-refuses-changes': NO_DISK,
  'durable-disk-failing': NO_DISK,
  'state-directory-low': NO_DISK,
};

/** Groups conditions by their causes. Each is in exactly one fault, and the most severe fault comes first. */
export function faultsOf(conditions: readonly Condition[]): Fault[] {
  const byRoot = new Map<Condition, Condition[]>();
  for (const one of conditions) {
    const root = rootOf(one, conditions);
    byRoot.set(root, [...(byRoot.get(root) ?? []), one]);
  }
  return bySeverity(
    [...byRoot].map(([cause, all]) => ({
      severity: SEVERITIES.find((wanted) => all.some(({ severity }) => severity === wanted))!,
      cause,
      consequences: bySeverity(all.filter((one) => one !== cause)),
    })),
  );
}

/** The consequences that a brief view shows: one of each code, and up to three that are critical. */
export function briefConsequences({ consequences }: Fault): Condition[] {
  return consequences.filter(
    ({ code, severity }, at) =>
      consequences.slice(0, at).filter((one) => one.code === code).length < (severity === 'critical' ? 3 : 1),
  );
}

/** A plugin's conditions may name each other as their causes. Those then stand alone. */
function rootOf(condition: Condition, all: readonly Condition[]): Condition {
  const chain = [condition];
  for (let cause = causeOf(condition, all); cause !== undefined; cause = causeOf(cause, all)) {
    if (chain.includes(cause)) return condition;
    chain.push(cause);
  }
  return chain.at(-1)!;
}

function causeOf(condition: Condition, all: readonly Condition[]): Condition | undefined {
  const { code: own, follows } = condition;
  for (const entry of follows?.split('\n') ?? (Object.hasOwn(FOLLOWS, own) ? FOLLOWS[own]! : [])) {
    const [code = '', ...words] = entry.split(' ');
    const codes = code === NO_QUORUM[0] ? NO_QUORUM : [code];
    const cause = all.find((one) => codes.includes(one.code) && hasWords(one.text, words.join(' ')));
    if (cause !== undefined && cause !== condition) return cause;
  }
  return undefined;
}

function hasWords(text: string, words: string): boolean {
  const spaced = (one: string): string => ` ${one.replace(/[.,:;](?= |$)/g, '')} `;
  return words === '' || spaced(text).includes(spaced(words));
}
