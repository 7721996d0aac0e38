import { CsError, attempt, messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import { withName } from '../../base/node-list.js';
import type { ClientHub } from '../clients/client-hub.js';
import { inMemoryReplicaOf } from '../contract/in-memory-replica.js';
import type { CodeName } from '../contract/plugin-code.js';
import type { HostedService } from '../hosted-service.js';
import { CodeRecords } from './code-record.js';
import { codeNameOf, type CodeOwner, type CodeSwitch, type Predecessor, type Rejection } from './code-switch.js';
import type { PluginHost } from './plugin-host.js';
import { describePlugin, type LoadRequest, type PluginEnvironment } from './plugin-instance.js';
import { keepingStates, mayHaveState } from './restart-state.js';

/** The time for the old engine's last refusals to reach its clients. */
const LAST_REPLIES_MS = 20;

/** @internal Replaces the engines of users' plugins when their members have chosen other code: see core/replication/code/README.md. */
export class CodeSwitches implements CodeOwner {
  readonly records: CodeRecords;

  constructor(
    private readonly host: PluginHost,
    private readonly hub: ClientHub,
    private readonly node: Pick<PluginEnvironment, 'clock' | 'identity' | 'store'>,
    private readonly log: Logger,
  ) {
    this.records = new CodeRecords(node.store);
  }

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
    if (request !== undefined && service.state === 'failed') return this.load(request);
    if (request === service.code!.offer?.request) return;
    service.code!.makeOffer(request);
    announce(service);
  }

  /** Runs this code without the agreement of the other members. An engine that it replaces must not be serving. */
  load(request: LoadRequest): void {
    const service = this.host.service(request.plugin.service.name);
    if (service === undefined) this.host.load([request]);
    else this.replace(service, request, []);
  }

  /** The code that runs is that of this deployment too. */
  keep(name: string, revision: number): void {
    this.offer(name, undefined);
    this.host.service(name)!.code!.useRevision(revision);
  }

  /** No deployment has the name of this plugin, which has run from files. One may have been removed or taken back. */
  returnToFiles(name: string): void {
    const service = this.host.service(name)!;
    const code = service.code!;
    if (code.files !== undefined) {
      this.records.set(name, {});
      return this.replace(service, code.files, code.predecessor?.localRecords ?? []);
    }
    if (code.offer?.request.code !== undefined) this.offer(name, undefined);
    if (code.supersededBy === undefined) return code.useRevision(0);
    this.records.set(name, {});
    this.load(this.host.requestOf(name));
  }

  refuseClients(name: string, reason: string | undefined): void {
    const service = this.host.service(name)!;
    if (reason !== undefined) this.log.log('warning', `Service ${name} does not serve on this node: ${reason}`);
    if (reason !== undefined && service.code?.supersededBy === 0)
      this.log.log(
        'error',
        `The file plugin-code.${name} in the state directory is unreadable. If service ${name} is not deployed and goes on waiting, ` +
          'delete that file, and restart the daemon',
      );
    if (!service.hasClients) return;
    if (reason === undefined) this.hub.register(service);
    else this.hub.fail(service, new CsError('ERR_TRY_AGAIN', reason));
  }

  announceLater(code: CodeSwitch): void {
    this.later(code, 0, announce);
  }

  switchLater(code: CodeSwitch): void {
    this.later(code, LAST_REPLIES_MS, (service) => {
      const { name, offer, running, replaced, isServing: wasServing } = code;
      // The members wait for this node, so they have to learn that it has withdrawn its offer.
      if (offer === undefined) return announce(service);
      const { request, cause } = offer;
      // An engine that has not served has added nothing to the records of the one before.
      const localRecords = (cause && code.predecessor?.localRecords) ?? this.localSnapshot(service, request);
      if (localRecords === undefined) return this.offer(name, undefined);
      const predecessor = {
        request: this.host.requestOf(name),
        record: this.records.of(name),
        wasServing,
        localRecords,
      };
      if (cause === undefined) this.replace(service, request, localRecords, predecessor);
      else
        this.restore(service, { ...replaced!, localRecords }, { ...running, ...cause, wasServing: false }, predecessor);
    });
  }

  /** Call it when an engine is isolated. */
  failed({ code, failure }: HostedService): void {
    const predecessor = code?.predecessor;
    if (predecessor === undefined) return;
    const rejection = this.rejection(code!.running, predecessor.wasServing, failure!);
    this.later(code!, 0, (service) => this.restore(service, predecessor, rejection));
  }

  /** Undefined if the hook throws, which rejects the `next` code. */
  private localSnapshot(service: HostedService, next: LoadRequest): Uint8Array[] | undefined {
    const code = service.code!;
    try {
      return service.watched('localSnapshot', () => Array.from(code.engine!.localSnapshot(), (one) => one.slice()));
    } catch (error) {
      service.bug('localSnapshot', error);
      const problem = `localSnapshot of the old code: ${messageOf(error)}`;
      this.reject(service, this.rejection(codeNameOf(next), code.isServing, problem));
      return undefined;
    }
  }

  /** Undoes a switch. Only a deployment that had served on this node before it goes on superseding the files. */
  private restore(service: HostedService, earlier: Predecessor, rejection: Rejection, predecessor?: Predecessor): void {
    const { name } = service;
    const { deployed, served } = earlier.record;
    this.records.set(name, { ...earlier.record, deployed: deployed === 0 ? 0 : served?.revision || undefined });
    this.replace(service, earlier.request, earlier.localRecords, predecessor);
    const restored = this.host.service(name);
    if (restored !== undefined && restored.code!.running.id !== rejection.id) this.reject(restored, rejection);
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
      this.reject(service, this.rejection(codeNameOf(request), predecessor?.wasServing === true, problem));
    else {
      this.log.log('notice', `Service ${name} has switched to ${describePlugin(request.plugin)}`);
      if (predecessor !== undefined) service.code!.succeed(predecessor);
    }
    service.runCallback('loadLocal', () => localRecords.forEach((record) => service.code!.engine!.loadLocal(record)));
  }

  private rejection(code: CodeName, wasServing: boolean, problem: string): Rejection {
    return { ...code, node: this.node.identity.nodeId, wasServing, problem };
  }

  private reject({ name, code }: HostedService, rejection: Rejection): void {
    const { version, node, problem } = rejection;
    code!.reject(rejection);
    const cause = `version ${version} has failed on node ${withName(node, this.log)} in ${problem}`;
    this.log.log('error', `Service ${name} keeps its code, because ${cause}`);
  }

  /** Services cannot be exchanged while a message is delivered. */
  private later(code: CodeSwitch, delayMs: number, work: (service: HostedService) => void): void {
    const timer = this.node.clock.timer(() => {
      const service = this.host.service(code.name);
      if (service?.code === code && service.state !== 'stopped') work(service);
    });
    timer.start(delayMs);
  }
}

function announce(service: HostedService): void {
  service.runCallback('an offer of new code', () => service.code!.engine!.offerChanged());
}

/** @param isSwitching all members replace their engines, so none of them will have the state to send */
function hasStateToPass({ engine, running }: HostedService, isSwitching: boolean): boolean {
  const replica = inMemoryReplicaOf(engine);
  if (replica === undefined) return false;
  return running
    ? !isSwitching || replica.hasState === true
    : attempt(() => replica.copyStatus(true).kind) === 'latest';
}
