/** `cman_pair` is the `two_node` of a cluster.conf, which has no `wait_for_all`. `no_provider` needs the variant `whole`. */
export const RULES = [
  'majority',
  'weighted',
  'two_node',
  'cman_pair',
  'tie',
  'last_man',
  'ffsplit',
  'lms',
  'disk',
  'no_provider',
] as const;
/** `reboot` and `off` are the actions of a power switch. `dual` switches two supplies off, and then on. `none` needs the variant `whole`. */
export const METHODS = ['reboot', 'dual', 'off', 'fabric', 'watchdog', 'none'] as const;
export const MANAGERS = ['amf', 'rgmanager'] as const;
/** These need the variant `whole`. spec-tests/system/whole/operator.ts describes them. */
export const PRODUCT_ACTIONS = ['reload', 'push', 'deploy', 'add', 'remove', 'loss'] as const;
/** steps.ts describes them. */
export const ACTIONS = [
  ...['start', 'stop', 'drain', 'resume', 'upgrade', 'wipe', 'ack', 'unfence', 'heal', 'thaw'],
  ...['kill', 'power', 'hang', 'cut', 'split', 'blind', 'break', 'jam', 'outage', 'fence'],
  ...PRODUCT_ACTIONS,
] as const;

/**
 * - `init`: the timeouts and leases that `chorale init` gives a cluster, in place of shorter ones.
 * - `clean_start`: no startup fencing. It can cost a second copy, so only written histories have it.
 * - `voter`: node 1 runs no manager.
 * - `whole`: whole daemons with clients, and the timeouts of `init`. See spec-tests/system/whole.
 */
export const VARIANTS = ['init', 'clean_start', 'voter', 'whole'] as const;

/** The kinds of configuration file of the variant `whole`. */
export const FILES = ['init', 'cman', 'pcs', 'openais'] as const;

export type Action = (typeof ACTIONS)[number];
export type ProductAction = (typeof PRODUCT_ACTIONS)[number];

interface ReleasedNodes {
  readonly commit: string;
  readonly nodes: readonly number[];
}

export interface Setting {
  readonly rule: (typeof RULES)[number];
  readonly size: number;
  readonly method: (typeof METHODS)[number];
  readonly manager: (typeof MANAGERS)[number];
  /** The time that the resource needs to stop. */
  readonly stopMs: number;
  readonly seed: number;
  readonly hasLeases: boolean;
  readonly variant?: (typeof VARIANTS)[number] | undefined;
  /** By default `init` with AMF, and `cman` with the resource manager. */
  readonly file?: (typeof FILES)[number] | undefined;
  /** A host's network comes up after its daemon, which therefore forms a ring of its own first. */
  readonly startsAlone?: boolean | undefined;
  /** These nodes run the plugins of a release until their upgrade. */
  readonly released?: ReleasedNodes | undefined;
}

export interface Step {
  readonly action: Action;
  readonly node: number;
  /** Milliseconds until the next step. `settle` waits until the cluster is at rest, and checks that the work has returned. */
  readonly wait: number | 'settle';
}

export interface History {
  readonly setting: Setting;
  readonly steps: readonly Step[];
}

export const SYNTAX =
  'RULE NODES METHOD MANAGER STOP_MS SEED [leases] [VARIANT] [file=FILE] [alone] [COMMIT=NODE+NODE]: ACTION NODE WAIT_MS|settle, ...';

export function isProductAction(action: Action): action is ProductAction {
  return PRODUCT_ACTIONS.includes(action as ProductAction);
}

export function nodesOf({ size }: Pick<Setting, 'size'>): number[] {
  return Array.from({ length: size }, (_, at) => at + 1);
}

export function formatSetting({
  rule,
  size,
  method,
  manager,
  stopMs,
  seed,
  hasLeases,
  variant,
  file,
  startsAlone,
  released,
}: Setting): string {
  const words: (string | number)[] = [rule, size, method, manager, stopMs, seed];
  if (hasLeases) words.push('leases');
  if (variant) words.push(variant);
  if (file) words.push(`file=${file}`);
  if (startsAlone) words.push('alone');
  if (released) words.push(`${released.commit}=${released.nodes.join('+')}`);
  return words.join(' ');
}

export function formatHistory({ setting, steps }: History): string {
  return `${formatSetting(setting)}: ${steps.map(({ action, node, wait }) => `${action} ${node} ${wait}`).join(', ')}`;
}

export function parseHistory(text: string): History {
  const parts =
    /^(\w+) (\d) (\w+) (\w+) (\d+) (\d+)( leases)?(?: (\w+))?(?: file=(\w+))?( alone)?(?: (\w+)=([\d+]+))?:(.*)$/.exec(
      text,
    );
  if (parts === null) throw new Error(`"${text}" is not a history: write "${SYNTAX}"`);
  const [, rule, size, method, manager, stopMs, seed, leases, variant, file, alone, commit, released, steps] = parts;
  const nodeOf = (word: string): number => oneOf(nodesOf({ size: Number(size) }), word);
  const stepOf = (step: string): Step => {
    const [, action, node, wait] = /^(\w+) (\d) (\d+|settle)$/.exec(step.trim()) ?? [];
    if (action === undefined) throw new Error(`"${step}" is not a step: write "${SYNTAX}"`);
    return { action: oneOf(ACTIONS, action), node: nodeOf(node), wait: wait === 'settle' ? wait : Number(wait) };
  };
  return {
    setting: {
      rule: oneOf(RULES, rule),
      size: Number(size),
      method: oneOf(METHODS, method),
      manager: oneOf(MANAGERS, manager),
      stopMs: Number(stopMs),
      seed: Number(seed),
      hasLeases: leases !== undefined,
      variant: variant === undefined ? undefined : oneOf(VARIANTS, variant),
      file: file === undefined ? undefined : oneOf(FILES, file),
      startsAlone: alone !== undefined || undefined,
      released: commit === undefined ? undefined : { commit, nodes: released.split('+').map(nodeOf) },
    },
    steps: steps.trim() === '' ? [] : steps.split(',').map(stepOf),
  };
}

function oneOf<T extends string | number>(choices: readonly T[], word: string): T {
  const choice = choices.find((one) => `${one}` === word);
  if (choice === undefined) throw new Error(`"${word}" is unknown: use one of ${choices.join(', ')}`);
  return choice;
}
