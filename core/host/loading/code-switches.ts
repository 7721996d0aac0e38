import type { Clock } from '../../base/clock.js';
import { CsError, attempt, messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import type { ClientHub } from '../clients/client-hub.js';
import { inMemoryReplicaOf } from '../contract/in-memory-replica.js';
import type { HostedService } from '../hosted-service.js';
import { codeNameOf, type CodeOwner, type CodeSwitch, type Predecessor } from './code-switch.js';
import type { PluginHost } from './plugin-host.js';
import { describePlugin, type LoadRequest } from './plugin-instance.js';
import { keepingStates, mayHaveState } from './restart-state.js';

/** The time for the old engine's last refusals to reach its clients. */
const LAST_REPLIES_MS = 20;

/** @internal Replaces the engines of users' plugins when their members have chosen other code: see core/replication/code/README.md. */
export class CodeSwitches implements CodeOwner {
  constructor(
    private readonly host: PluginHost,
    private readonly hub: ClientHub,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  /** Throws if this plugin cannot take the place of the service that has its name, if there is one. */
  check(request: LoadRequest): void {
    const { host } = this;
    const { id, name } = request.plugin.service;
    const present = host.service(name);
    if (present !== undefined && present.code?.engine === undefined)
      throw new Error(`the service ${name} that runs here is no plugin with a replicated state: choose another name`);
    if (present !== undefined && present.id !== id)
      throw new Error(`service ${name} has the id ${present.id}, and the new code has ${id}: keep the id`);
    const next = host.rehearse(present ? [name] : [], [request]).find((service) => service.name === name);
    if (next !== undefined && next.code?.engine === undefined)
      throw new Error(
        'a low-level engine cannot pass its state to other code: load it from files, and restart it on each node',
      );
    if (present === undefined) return;
    if (next !== undefined && (next.durability === undefined) !== (present.durability === undefined))
      throw new Error(`the state of service ${name} cannot move between memory and disk: choose another name`);
    const dependent = host.restartedWith(name).find((one) => !inMemoryReplicaOf(one.engine) && mayHaveState(one));
    if (dependent !== undefined)
      throw new Error(`service ${dependent.name} requires it, and would lose its state: unload that first`);
  }

  /** Offers this code to the other members, or withdraws the offer. A failed engine cannot agree on anything, and is replaced at once. */
  offer(name: string, request: LoadRequest | undefined): void {
    const service = this.host.service(name)!;
    const code = service.code!;
    if (request !== undefined && service.state === 'failed') return this.replace(service, request, []);
    if (request === code.offer) return;
    code.makeOffer(request);
    service.runCallback('an offer of new code', () => code.engine!.offerChanged());
  }

  /** The code that runs is that of this deployment too. */
  keep(name: string, revision: number): void {
    this.offer(name, undefined);
    this.host.service(name)!.code!.useRevision(revision);
  }

  /** No deployment has the name of this plugin, which runs from files. One may have been removed or taken back. */
  returnToFiles(name: string): void {
    const service = this.host.service(name)!;
    const code = service.code!;
    if (code.offer?.code !== undefined) this.offer(name, undefined);
    if (code.supersededBy === undefined) return code.useRevision(0);
    code.supersedeFiles(0);
    this.replace(service, this.host.requestOf(name), []);
  }

  refuseClients(name: string, reason: string | undefined): void {
    const service = this.host.service(name)!;
    if (reason !== undefined) this.log.log('warning', `Service ${name} does not serve on this node: ${reason}`);
    if (!service.hasClients) return;
    if (reason === undefined) this.hub.register(service);
    else this.hub.fail(service, new CsError('ERR_TRY_AGAIN', reason));
  }

  switchLater(code: CodeSwitch): void {
    this.later(code, LAST_REPLIES_MS, (service) => {
      const { offer, engine } = code;
      // The members wait for this node, so they have to learn that it has withdrawn its offer.
      if (offer === undefined) return service.runCallback('an offer of new code', () => engine!.offerChanged());
      let localRecords: Uint8Array[];
      try {
        localRecords = service.watched('localSnapshot', () =>
          Array.from(engine!.localSnapshot(), (one) => one.slice()),
        );
      } catch (error) {
        service.bug('localSnapshot', error);
        code.noteRejection({
          ...codeNameOf(offer),
          wasServing: code.isServing,
          problem: `localSnapshot of the old code: ${messageOf(error)}`,
        });
        return this.offer(code.name, undefined);
      }
      this.replace(service, offer, localRecords, {
        request: this.host.requestOf(code.name),
        supersededBy: code.supersededBy,
        wasServing: code.isServing,
        localRecords,
      });
    });
  }

  /** Call it when an engine is isolated. */
  failed({ code, failure }: HostedService): void {
    const predecessor = code?.predecessor;
    if (predecessor === undefined) return;
    this.later(code!, 0, (service) => {
      if (predecessor.request.code === undefined) code!.supersedeFiles(predecessor.supersededBy ?? 0);
      this.replace(service, predecessor.request, predecessor.localRecords);
      this.reject(this.host.service(service.name)!, {
        ...code!.running,
        wasServing: predecessor.wasServing,
        problem: failure!,
      });
    });
  }

  private replace(
    { name, durability }: HostedService,
    request: LoadRequest,
    localRecords: readonly Uint8Array[],
    predecessor?: Predecessor,
  ): void {
    const { host } = this;
    const kept = host.restartedWith(name).filter((one) => hasStateToPass(one, one.name === name && one.running));
    let problem: string | undefined;
    try {
      const names = kept.map((one) => one.name);
      keepingStates(host, names, () => host.exchange([name], [request], 'is switching to other code; connect again'));
    } catch (error) {
      rethrowViolation(error);
      problem = messageOf(error);
    }
    const service = host.service(name);
    if (service === undefined) return this.log.log('error', `Service ${name} has no engine on this node: ${problem!}`);
    if (durability !== undefined) service.durability?.failures.inherit(durability.failures);
    if (problem !== undefined)
      this.reject(service, { ...codeNameOf(request), wasServing: predecessor?.wasServing === true, problem });
    else {
      this.log.log('notice', `Service ${name} has switched to ${describePlugin(request.plugin)}`);
      service.code!.succeed(predecessor);
    }
    service.runCallback('loadLocal', () => localRecords.forEach((record) => service.code!.engine!.loadLocal(record)));
  }

  /** The old code takes the revision of the new one, so that a node on which that has not failed cannot outvote the others. */
  private reject({ name, code }: HostedService, rejected: NonNullable<CodeSwitch['rejected']>): void {
    code!.noteRejection(rejected);
    code!.useRevision(Math.max(code!.revision, rejected.revision));
    const text = `Service ${name} keeps its code, because version ${rejected.version} has failed in ${rejected.problem}`;
    this.log.log('error', text);
  }

  /** Services cannot be exchanged while a message is delivered. */
  private later(code: CodeSwitch, delayMs: number, work: (service: HostedService) => void): void {
    const timer = this.clock.timer(() => {
      const service = this.host.service(code.name);
      if (service?.code === code && service.state !== 'stopped') work(service);
    });
    timer.start(delayMs);
  }
}

/** @param isSwitching all members replace their engines, so none of them will have the state to send */
function hasStateToPass({ engine, running }: HostedService, isSwitching: boolean): boolean {
  const replica = inMemoryReplicaOf(engine);
  if (replica === undefined) return false;
  return running
    ? !isSwitching || replica.hasState === true
    : attempt(() => replica.copyStatus(true).kind) === 'latest';
}
