import { History } from 'chorale/sdk/internal';
import type { Application, Component, Unit } from '../model/entities.js';
import { workersOf } from '../model/work-state.js';
import { Operations } from '../protocol.js';
import { isWanted } from '../outages.js';
import type { Replica } from '../replica.js';

const MAX_REASON_LENGTH = 600;
const LOCKED = 'an operator has locked it';
const RECONFIGURED = 'its configuration has changed';
const LOST_QUORUM = 'has lost quorum';
const DEPARTED = 'was drained or shut down';

/** An entry of `chorale amf history`. */
export interface ApplicationEvent {
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
  readonly application: string;
  readonly kind: 'started' | 'stopped' | 'failed' | 'frozen' | 'unfrozen';
  readonly node?: string | undefined;
  readonly reason: string;
  /** A whole line. */
  readonly text: string;
}

interface StoredEvent extends ApplicationEvent {
  /** The model's `lastId` at the event. */
  readonly step: number;
  readonly causeMs?: number | undefined;
}

/** The order of the events of one step. */
const KINDS: readonly ApplicationEvent['kind'][] = ['frozen', 'unfrozen', 'failed', 'stopped', 'started'];

export function shortNameOf({ name }: Pick<Application, 'name'>): string {
  return name.slice('safApp='.length);
}

function publicPartOf({ id, timeMs, application, kind, node, reason, text }: StoredEvent): ApplicationEvent {
  return { id, timeMs, application, kind, node, reason, text };
}

/** Derives the history from the model: where each application has started, failed and stopped, and why. */
export class ApplicationHistory {
  readonly stored: History<StoredEvent>;
  /** By application: the node of each SU that did its work when it was last observed. */
  private readonly working = new Map<string, ReadonlyMap<string, string>>();
  /** By SU: the reason for a stop that the next observation will find. */
  private readonly reasons = new Map<string, string>();

  constructor(
    private readonly replica: Replica,
    private readonly timeMs: () => number,
    private readonly isTimeAgreed: () => boolean,
  ) {
    const { nodeId, clock, log, store } = replica.context;
    this.stored = new History({
      nodeId,
      clock,
      log,
      store,
      idOf: ({ id }) => id,
      // The retries on a broken standby must not displace the application's moves.
      workloadOf: ({ application, kind }) => (kind === 'failed' ? `${application} ${kind}` : application),
      breakTie: (a, b) => a.step - b.step || KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind) || (a.id < b.id ? -1 : 1),
      send: (history) => replica.command(Operations.reported, { reports: [], history }),
    });
  }

  /** The oldest first. A stop during a partition is recorded by its node, and again by the others when they learn of it. */
  get events(): ApplicationEvent[] {
    const stopped = new Set<string>();
    const events = this.stored.events.map(publicPartOf);
    return events.filter(({ application, node, kind }) => {
      const key = JSON.stringify([application, node]);
      if (kind === 'started') stopped.delete(key);
      if (kind !== 'stopped') return true;
      const isFirst = !stopped.has(key);
      stopped.add(key);
      return isFirst;
    });
  }

  /** This node's state has lost a merge. The others have recorded what it has missed. */
  stateReplaced(): void {
    this.working.clear();
    this.reasons.clear();
  }

  explain({ name, group }: Unit, reason: string): void {
    if (this.working.get(group.application.name)?.has(name)) this.reasons.set(name, reason);
  }

  failed({ unit, configuration }: Component, what: string, cause: string): void {
    const node = unit.node.configuration.name;
    // The model takes the lost connections of a node for exits. Its text is part of the state that 0.7.0 shares.
    const reason = `${configuration.name} ${what} on ${node}: ${this.isPresent(unit) ? cause : 'the node has left the cluster'}`;
    this.explain(unit, reason);
    this.add(unit.group.application, 'failed', node, ':', reason);
  }

  freezeChanged(application: Application, on: boolean, host: string): void {
    const kind = on ? 'frozen' : 'unfrozen';
    this.add(application, kind, undefined, ':', `an operator on ${host} has ${kind} it`);
  }

  /** Call it at each fixed point of the model, for the applications that may have changed. */
  observe(application: Application): void {
    const before = this.working.get(application.name);
    const now = new Map(
      application.instances.flatMap(workersOf).map(({ name, node }) => [name, node.configuration.name]),
    );
    this.working.set(application.name, now);
    if (before === undefined) return;
    const stopped = [...before].filter(([name]) => !now.has(name));
    const units = new Map(
      application.groups.flatMap((group) => (stopped.length > 0 ? group.units : [])).map((one) => [one.name, one]),
    );
    for (const [name, node] of stopped) {
      const reason = this.reasons.get(name) ?? this.whyStopped(units.get(name));
      this.reasons.delete(name);
      if (reason !== undefined) this.add(application, 'stopped', node, ` stops on ${node}, because`, reason);
    }
    const started = new Set([...now].flatMap(([name, host]) => (before.has(name) ? [] : host)));
    if (started.size === 0) return;
    const shortName = shortNameOf(application);
    const last = this.stored.latest((one) => one.application === shortName && one.kind !== 'failed');
    for (const node of started) {
      const reason = this.whyStarted(last, node, before.size > stopped.length);
      this.add(
        application,
        'started',
        node,
        ` runs on ${node}, because`,
        reason,
        last && this.stored.logicalTimeOf(last),
      );
    }
  }

  private whyStarted(last: StoredEvent | undefined, node: string, hasOtherParts: boolean): string {
    if (last === undefined) return 'it was added, or the cluster has started';
    const failure = this.stored.latest(
      (one) => one.application === last.application && one.kind === 'failed' && one.node !== node,
    );
    const returns = last.kind === 'stopped' && last.node === node;
    if (returns && failure !== undefined && this.stored.logicalTimeOf(failure) > this.stored.logicalTimeOf(last))
      return failure.reason;
    if (returns && last.reason === `${node} ${LOST_QUORUM}`) return `${node} has quorum again`;
    if (returns && last.reason === `${node} ${DEPARTED}`) return `${node} is back after a drain or a shutdown`;
    if (last.kind === 'stopped') return last.reason === LOCKED ? 'an operator has unlocked it' : last.reason;
    if (last.kind === 'unfrozen') return last.reason;
    if (last.kind === 'frozen') return 'it has kept running there while it was frozen';
    return hasOtherParts ? 'that node is ready for its part' : 'the cluster has started again';
  }

  /** Undefined if this node cannot know whether it has stopped. */
  private whyStopped(unit: Unit | undefined): string | undefined {
    if (unit === undefined) return RECONFIGURED;
    const { node, group, state } = unit;
    const { name } = node.configuration;
    if (state.leaves || group.instances.some((one) => one.state.leaves)) return RECONFIGURED;
    const isPresent = this.isPresent(unit);
    if (!this.replica.context.quorum.quorate) return isPresent ? `${name} ${LOST_QUORUM}` : undefined;
    if (node.departs) return `${name} ${DEPARTED}`;
    const fenced = [...this.replica.state().leftovers.nodes].filter(([, { isFenced }]) => isFenced);
    if (fenced.some(([id]) => node.isOn(id, this.replica.conf.nodelist.get(id) ?? ''))) return `${name} was fenced`;
    if (!isPresent && group.application.isFrozen) return undefined;
    if (!isPresent) return `${name} has left the cluster`;
    if (unit.isNodeDisabled || node.state.reboots) return `a recovery has escalated to all of ${name}`;
    if (unit.components.some((one) => one.state.unclean)) return `${name} has lost quorum, or its daemon has restarted`;
    if (!group.instances.every(isWanted)) return LOCKED;
    if (unit.isLockedByOperator) return `an operator has locked it on ${name}`;
    if (group.state.swap !== undefined) return `an operator has moved it from ${name}`;
    if (group.instances.some((one) => one.state.unsponsored)) return 'an SI that it depends on has stopped';
    return `the rules of its placement have taken it from ${name}`;
  }

  private isPresent({ node }: Unit): boolean {
    return [...this.replica.hosts()].some((member) => node.isOn(...member));
  }

  private add(
    of: Application,
    kind: ApplicationEvent['kind'],
    node: string | undefined,
    phrase: string,
    cause: string,
    causeMs?: number,
  ): void {
    const { replica } = this;
    const [application, reason] = [shortNameOf(of), cause.slice(0, MAX_REASON_LENGTH)];
    const step = replica.state().lastId;
    const id = [replica.ringId(), step, application, kind, node].join(' ');
    const text = `${application}${phrase} ${reason}`;
    this.stored.add(
      { id, timeMs: this.timeMs(), application, kind, node, reason, text, step, causeMs },
      this.isTimeAgreed(),
    );
    // The node of a failure logs that itself.
    if (kind !== 'failed' && of.groups[0]?.isIndependent) replica.context.log.log('notice', text);
  }
}
