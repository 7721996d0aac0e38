import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import type { Definition, Definitions } from './definitions.js';
import type { Findings, Values } from './findings.js';
import { NfsRules } from './nfs-rules.js';
import { POLICY_ATTRIBUTES, type ChildRule } from './resource-type.js';
import type { Action, Limit, Resource } from './types.js';

const ACTION_NAMES = ['start', 'stop', 'status', 'recover', 'reconfig', 'migrate'];
/** The attributes that give a server more time for an action. */
const WAITS: Readonly<Record<string, string>> = { start: 'startup_wait', stop: 'shutdown_wait' };
const NO_LEVEL = 101;

/** An element of a tree with its definition. */
export interface Place {
  readonly element: ClusterElement;
  readonly definition: Definition;
  readonly children: readonly Place[];
}

interface Ancestor {
  readonly type: string;
  readonly parameters: Resource['parameters'];
  readonly parent: Ancestor | undefined;
}

/** Builds the resource trees. All are placed before any is built, because a resource's references must be counted first. */
export class Trees {
  /** By resource id. */
  private readonly places = new Map<string, ClusterElement[]>();
  private readonly nfs: NfsRules;
  /** The resources of the tree that is being built, which start before the next one. */
  private earlier: Pick<Resource, 'type' | 'parameters'>[] = [];

  constructor(
    private readonly definitions: Definitions,
    private readonly findings: Findings,
    private readonly statusPollMs: number,
  ) {
    this.nfs = new NfsRules(findings);
  }

  /** Undefined if the tree has an error. */
  place(element: ClusterElement, parent?: Ancestor): Place | undefined {
    const definition = this.definitions.of(element);
    const parameters = definition === undefined ? {} : parametersOf(definition, parent);
    let isValid = definition !== undefined && this.count(idOf(definition, parameters), definition, element);
    const children: Place[] = [];
    for (const inner of element[2].filter(([name]) => name !== 'action')) {
      const child = this.place(inner, { type: element[0], parameters, parent });
      const isForbidden = definition?.type.children?.some(({ type, forbid }) => forbid && type === inner[0]) === true;
      if (isForbidden) this.findings.error(inner, `it cannot be a child of <${element[0]}>: move it`);
      if (child === undefined || isForbidden) isValid = false;
      else children.push(child);
    }
    return isValid ? { element, definition: definition!, children } : undefined;
  }

  build({ element, definition, children }: Place, parent?: Ancestor): Resource {
    const { type, defaults } = definition;
    if (parent === undefined) this.earlier = [];
    const parameters = { ...parametersOf(definition, parent), ...(type.isServer && this.surroundings) };
    this.earlier.push({ type: element[0], parameters });
    const id = idOf(definition, parameters);
    for (const { name, inherit, required } of type.parameters)
      if (required && !(name in parameters))
        this.findings.error(element, `add the attribute ${name}, or a parent that has ${inherit}`);
    if (type.agent.kind !== 'rgmanager') this.nfs.check(element, parameters);
    const own = this.findings.values(element, { ...defaults?.[1], ...definition.element[1], ...element[1] });
    const isShared = this.places.get(id)!.length > 1;
    const subtree = this.subtreeOf(element, own, parent === undefined, isShared);
    const restartLimit = limitOf(own, '__max_restarts', '__restart_expire_time');
    if (subtree === undefined && (own.count('__max_restarts') || own.timeMs('__restart_expire_time')))
      this.findings.warn(
        element,
        'its limit of restarts has no effect without __independent_subtree: set max_restarts on the service',
      );
    const failureLimit = limitOf(own, '__max_failures', '__failure_expire_time');
    const { start, stop } = orderOf(children, type.children ?? []);
    const isPolicy = (name: string): boolean => parent === undefined && POLICY_ATTRIBUTES.includes(name);
    return {
      id,
      type: element[0],
      agent: type.agent,
      parameters,
      reconfigurable: type.parameters
        .filter(({ name, reconfig }) => reconfig || isPolicy(name))
        .map(({ name }) => name),
      actions: this.actionsOf(definition, element),
      // OCF agents wait without end, and rely on being killed.
      enforceTimeouts:
        own.flag('__enforce_timeouts') ?? (type.isServer || ['ocf', 'systemd'].includes(type.agent.kind)),
      isShared,
      ...(own.flag('__keep_processes') === true && { keepsProcesses: true }),
      ...(subtree && { subtree }),
      ...(subtree && restartLimit && { restartLimit }),
      ...(failureLimit && { failureLimit }),
      children: start.map((child) => this.build(child, { type: element[0], parameters, parent })),
      stopOrder: stop,
    };
  }

  /** As under the original agents, a server listens on its service's addresses, so it restarts when they change. */
  private get surroundings(): Resource['parameters'] {
    const addresses = this.earlier.flatMap(({ type, parameters }) =>
      type === 'ip' ? parameters['address']!.split('/')[0]! : [],
    );
    return {
      ...(addresses.length > 0 && { service_addresses: addresses.join(' ') }),
      ...(this.earlier.some(({ parameters }) => 'mountpoint' in parameters) && { service_storage: '1' }),
    };
  }

  private count(id: string, definition: Definition, element: ClusterElement): boolean {
    const places = this.places.get(id) ?? [];
    this.places.set(id, places);
    const { maxInstances = Infinity } = definition.type;
    if (places.push(element) <= maxInstances) return true;
    const limit = maxInstances === 1 ? 'only once' : `at most ${maxInstances} times`;
    this.findings.error(element, `it is already used ${this.findings.place(places[0]!)}, and may be used ${limit}`);
    return false;
  }

  private subtreeOf(element: ClusterElement, own: Values, isTop: boolean, isShared: boolean): Resource['subtree'] {
    const value = own.choice('__independent_subtree', ['0', '1', '2', 'no', 'yes', 'non-critical']);
    if (value === undefined || value === '0' || value === 'no') return undefined;
    if (isTop) return this.findings.warn(element, '__independent_subtree is ignored at the top of a tree: remove it');
    if (value === '1' || value === 'yes') return 'independent';
    if (!isShared) return 'non-critical';
    this.findings.warn(element, 'a resource with several references cannot be non-critical, and is only independent');
    return 'independent';
  }

  private actionsOf(
    { type, defaults, values, element: defining }: Definition,
    element: ClusterElement,
  ): readonly Action[] {
    const overrides = childrenOf([...new Set([...(defaults ? [defaults] : []), defining, element])], 'action');
    const waited = (action: Action): Action => {
      const seconds = Number(values[WAITS[action.name] ?? '']) || 0;
      return { ...action, timeoutMs: action.timeoutMs + 1000 * Math.max(0, seconds) };
    };
    const own = type.isServer ? type.actions.map(waited) : type.actions;
    return overrides.reduce((actions, override) => this.overridden(actions, override), own);
  }

  private overridden(actions: readonly Action[], element: ClusterElement): readonly Action[] {
    const { findings } = this;
    findings.warnOfUnknown(element, ['name', 'depth', 'interval', 'timeout']);
    const written = element[1]['name']?.trim() ?? '';
    const name = written === 'monitor' ? 'status' : written;
    const values = findings.values(element);
    const depth = element[1]['depth']?.trim() === '*' ? undefined : values.count('depth');
    const [timeoutMs, intervalMs] = [values.timeMs('timeout'), values.timeMs('interval')];
    if (!ACTION_NAMES.includes(name)) {
      findings.warn(element, `it is ignored: the actions are ${ACTION_NAMES.join(', ')}`);
      return actions;
    }
    if (name === 'status' && intervalMs && intervalMs < this.statusPollMs)
      findings.warn(
        element,
        `checks run at most every ${this.statusPollMs / 1000} s: lower status_poll_interval of <rm>`,
      );
    // A deep check without an interval is switched on only by its number.
    const matches = (action: Action): boolean =>
      action.name === name &&
      (depth === undefined ? action.depth === 0 || action.intervalMs > 0 : action.depth === depth);
    const added = actions.some(matches) ? [] : [{ name, depth: depth ?? 0, timeoutMs: 0, intervalMs: 0 }];
    return [...actions, ...added].map((action) =>
      matches(action)
        ? { ...action, timeoutMs: timeoutMs ?? action.timeoutMs, intervalMs: intervalMs ?? action.intervalMs }
        : action,
    );
  }
}

export function limitOf(values: Values, countName: string, timeName: string): Limit | undefined {
  const [count = 0, withinMs = 0] = [values.count(countName), values.timeMs(timeName)];
  return count === 0 ? undefined : { count, withinMs };
}

function parametersOf({ type, values }: Definition, parent: Ancestor | undefined): Resource['parameters'] {
  const parameters = { ...values };
  for (const { name, inherit, orInherit } of type.parameters) {
    if (inherit === undefined || name in parameters) continue;
    const value = inherited(inherit, parent) ?? (orInherit && inherited(orInherit, parent));
    if (value !== undefined) parameters[name] = value;
  }
  return parameters;
}

function idOf({ id, type, element }: Definition, parameters: Resource['parameters']): string {
  return type.identity === undefined ? id : [element[0], ...type.identity.map((name) => parameters[name])].join(':');
}

function inherited(inherit: string, parent: Ancestor | undefined): string | undefined {
  const [name, type] = inherit.split('%').reverse() as [string, string?];
  for (let ancestor = parent; ancestor !== undefined; ancestor = ancestor.parent) {
    if ((type ?? ancestor.type) === ancestor.type && Object.hasOwn(ancestor.parameters, name))
      return ancestor.parameters[name];
  }
  return undefined;
}

/** Children with a level start first and stop last. Within a level, each type has its turn in the order of the rules. */
function orderOf(children: readonly Place[], rules: readonly ChildRule[]): { start: Place[]; stop: number[] } {
  const ranked = children.map((place, position) => {
    const at = rules.findIndex(({ type, start, stop }) => type === place.element[0] && (start > 0 || stop > 0));
    return { place, position, at, start: rules[at]?.start || NO_LEVEL, stop: rules[at]?.stop ?? 0 };
  });
  ranked.sort((one, other) => one.start - other.start || one.at - other.at || one.position - other.position);
  const stop = [...ranked.entries()].sort(
    ([, one], [, other]) => one.stop - other.stop || one.at - other.at || other.position - one.position,
  );
  return { start: ranked.map(({ place }) => place), stop: stop.map(([index]) => index) };
}
