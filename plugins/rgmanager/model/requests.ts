import { fullNameOf, type ManagerRequest, type RequestResult, type ResultCode } from '../types.js';
import type { Cluster } from './cluster.js';
import { Placement, type Obstacle } from './placement.js';
import { setReason } from './reasons.js';
import { nodesIn, type Caller, type ServiceRecord } from './state.js';
import { beginMigration, beginStop, idleStateOf } from './transitions.js';

/** Begins an operator's request, or refuses it. */
export function applyRequest(cluster: Cluster, caller: Caller, request: ManagerRequest): void {
  const { state, listener } = cluster;
  const { action, by = 'a program', nodeId = 0 } = request;
  if (action === 'lock' || action === 'unlock') {
    state.isLocked = action === 'lock';
    listener.event('lock', 'notice', `Services were ${action}ed by ${by}`);
    return listener.answer(caller, { code: 'success', text: `services are ${action}ed` });
  }
  const name = fullNameOf(request.service ?? '');
  const record = state.services[name];
  if (record === undefined) return listener.answer(caller, { code: 'noService', text: `there is no ${name}` });
  const handler = new ServiceRequest(cluster, record, { caller, action, from: record.owner }, nodeId, by);
  const refusal = handler[action]();
  if (refusal !== undefined)
    listener.answer(caller, { ...refusal, ...(record.owner !== 0 && { owner: record.owner }) });
}

type Refusal = Pick<RequestResult, 'code' | 'text'> | undefined;

/** Each action returns its result if that is known at once and nothing has changed. */
class ServiceRequest {
  private readonly placement: Placement;

  constructor(
    private readonly cluster: Cluster,
    private readonly record: ServiceRecord,
    private readonly waiter: NonNullable<ServiceRecord['waiter']>,
    private readonly target: number,
    private readonly by: string,
  ) {
    this.placement = new Placement(cluster);
  }

  enable(): Refusal {
    const { cluster, record, target, placement } = this;
    const refusal = this.unavailable() ?? this.ownerLost();
    if (refusal !== undefined) return refusal;
    if (record.owner !== 0 && record.state !== 'stopping')
      return this.result('alreadyRunning', `already runs on ${cluster.nameOf(record.owner)}`);
    // As in rgmanager, the node is a preference: the service starts elsewhere if its domain or an exclusive service forbids it.
    const onTarget = target === 0 ? undefined : placement.obstacleOn(record, target);
    const obstacle = onTarget?.code === 'nodeDown' ? onTarget : placement.dependencyObstacle(record);
    const cannot = this.busy() ?? this.locked() ?? (obstacle?.isBrief === true ? undefined : this.because(obstacle));
    if (cannot !== undefined) return cannot;
    if (record.unverified !== undefined || !record.policy.initOnAdd) record.needsProbe = true;
    delete record.unverified;
    cluster.clearFlag(record, 'disabled');
    const plan = { target, excluded: [] };
    delete record.held;
    Object.assign(record, { isNew: false, plan });
    setReason(record, `it was enabled by ${this.by}`);
    return this.wait();
  }

  disable(): Refusal {
    const { cluster, record } = this;
    if (cluster.has(record, 'frozen')) return this.unavailable();
    const failedOn = cluster.flag(record, 'failed');
    const uncleared = nodesIn(record.copies).filter((nodeId) => ['failed', 'unknown'].includes(record.copies[nodeId]!));
    if (cluster.isPresent(failedOn) && failedOn !== record.owner) uncleared.push(failedOn);
    for (const nodeId of uncleared) record.copies[nodeId] = 'mixed';
    if (uncleared.length > 0) record.isForced = true;
    cluster.clearFlag(record, 'failed');
    cluster.setFlag(record, 'disabled', 1);
    return this.end(`it was disabled by ${this.by}`);
  }

  stop(): Refusal {
    const { record } = this;
    const refusal = this.unavailable() ?? this.ownerLost();
    if (refusal !== undefined) return refusal;
    if (record.state === 'disabled') return this.result('success', 'is disabled');
    record.held = 'stopped';
    return this.end(`it was stopped by ${this.by}`);
  }

  restart(): Refusal {
    const { cluster, record } = this;
    const refusal = this.notRunning() ?? this.locked();
    if (refusal !== undefined) return refusal;
    beginStop(cluster, record, `it was restarted by ${this.by}`, { target: record.owner, excluded: [] });
    return this.wait();
  }

  relocate(): Refusal {
    const { cluster, record, target } = this;
    const { owner } = record;
    if (owner === 0 && record.state === 'stopped')
      return (target === 0 ? undefined : this.because(this.placement.obstacleOn(record, target))) ?? this.enable();
    const refusal = this.notRunning() ?? this.immovable();
    if (refusal !== undefined) return refusal;
    beginStop(cluster, record, `it was relocated by ${this.by}`, { target, excluded: [owner], fallback: owner });
    return this.wait();
  }

  migrate(): Refusal {
    const { cluster, record } = this;
    if (!record.policy.canMigrate) return this.result('invalid', 'cannot migrate: relocate it');
    const refusal = this.notRunning() ?? this.immovable();
    if (refusal !== undefined) return refusal;
    const target = this.target || this.otherNode()!;
    beginMigration(cluster, record, target, `it is migrated to ${cluster.nameOf(target)} by ${this.by}`);
    return this.wait();
  }

  convalesce(): Refusal {
    const { cluster, record } = this;
    const refusal = this.notRunning() ?? this.locked();
    if (refusal !== undefined) return refusal;
    cluster.assign(record, record.owner, 'convalesce');
    return this.wait();
  }

  freeze(): Refusal {
    return this.setFrozen(true);
  }

  unfreeze(): Refusal {
    return this.setFrozen(false);
  }

  private setFrozen(isFrozen: boolean): Refusal {
    const { cluster, record } = this;
    const { action } = this.waiter;
    const isSteady = ['stopped', 'started', 'disabled'].includes(record.state);
    // Unfreezing is always possible, or a frozen service that has failed could never be disabled.
    if (isFrozen && (!isSteady || record.waiter !== undefined))
      return this.result('tryAgain', `is ${record.state}: ${action} it when it is started, stopped or disabled`);
    // An operator may have started it by hand meanwhile.
    if (!isFrozen && record.owner === 0 && cluster.has(record, 'frozen')) record.needsProbe = true;
    cluster.setFlag(record, 'frozen', Number(isFrozen));
    const participle = isFrozen ? 'frozen' : 'unfrozen';
    cluster.listener.changed({ ...record, reason: `it was ${participle} by ${this.by}` }, 'notice');
    cluster.answer({ ...record, waiter: this.waiter }, 'success', `${record.policy.name} is ${participle}`);
    return undefined;
  }

  /** A stop takes over from any request that is under way. */
  private end(reason: string): Refusal {
    const { cluster, record } = this;
    cluster.answer(record, 'failure', `the request for ${record.policy.name} was cancelled: ${reason}`);
    delete record.plan;
    if (record.owner !== 0) beginStop(cluster, record, reason);
    else cluster.enter(record, idleStateOf(cluster, record), reason);
    return this.wait();
  }

  private wait(): undefined {
    this.record.waiter = this.waiter;
  }

  private unavailable(): Refusal {
    const { cluster, record } = this;
    if (cluster.has(record, 'frozen')) return this.result('frozen', 'is frozen: unfreeze it first');
    if (cluster.has(record, 'failed')) {
      const node = cluster.nameOf(cluster.flag(record, 'failed'));
      return this.result('aborted', `has failed to stop on ${node}: make sure that it has stopped, then disable it`);
    }
    return record.isRemoved === true ? this.result('noService', 'is no longer configured') : undefined;
  }

  private ownerLost(): Refusal {
    const { cluster, record } = this;
    if (record.owner === 0 || cluster.isPresent(record.owner)) return undefined;
    return this.result('fencing', `must wait: ${cluster.nameOf(record.owner)} may still run it, and is not fenced`);
  }

  private busy(): Refusal {
    const { waiter, state, owner, tasks, update } = this.record;
    const isWorking = owner !== 0 && (state !== 'started' || owner in tasks || update !== undefined);
    return waiter === undefined && !isWorking ? undefined : this.result('tryAgain', `is busy (${state}): try again`);
  }

  private locked(): Refusal {
    return this.cluster.state.isLocked ? this.result('tryAgain', 'cannot start: unlock the services first') : undefined;
  }

  private notRunning(): Refusal {
    const { state, owner } = this.record;
    const refusal = this.unavailable() ?? this.ownerLost() ?? this.busy();
    return refusal ?? (owner === 0 ? this.result('invalid', `is ${state}: enable it`) : undefined);
  }

  /** A running service is not stopped unless it could start elsewhere. */
  private immovable(): Refusal {
    const { cluster, record, target, placement } = this;
    if (target === record.owner) return this.result('alreadyRunning', `already runs on ${cluster.nameOf(target)}`);
    if (target === 0 && this.otherNode() === undefined)
      return this.result('originalOwner', `stays where it is: ${placement.noNodeObstacle(record, record.owner).text}`);
    const onTarget = target === 0 ? undefined : placement.obstacleOn(record, target);
    const obstacle = onTarget ?? placement.obstacle(record);
    // A relocation can wait for a probe, but a migration begins at once.
    return this.because(obstacle?.isBrief === true && this.waiter.action === 'relocate' ? undefined : obstacle);
  }

  private otherNode(): number | undefined {
    return this.placement.candidates(this.record).find((nodeId) => nodeId !== this.record.owner);
  }

  private because(obstacle: Obstacle | undefined): Refusal {
    return obstacle && this.result(obstacle.code, `cannot ${this.record.owner ? 'move' : 'start'}: ${obstacle.text}`);
  }

  private result(code: ResultCode, text: string): Refusal {
    return { code, text: `${this.record.policy.name} ${text}` };
  }
}
