import type { ConfigurationView } from '../../base/configuration.js';
import { messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import { isThirdPartyId } from '../../base/service-table.js';
import type { HostedService } from '../hosted-service.js';
import { inMemoryReplicaOf } from './in-memory-replica.js';
import type { PluginHost } from '../loading/plugin-host.js';
import type { ServiceEngine } from './service-engine.js';

/** The refusal of a push travels in one message. */
const MAX_LOSSES = 8;
const MAX_LOSS_LENGTH = 200;

/** The configuration that a push or a reload is about to apply. */
export interface NextSettings extends Pick<ConfigurationView, 'get' | 'keys'> {
  /** The file, with the repeated sections that its keys lack. Missing if the node has none. */
  readonly text?: string | undefined;
}

/**
 * A manifest's `losses`: one clause for each piece of work or data that would end, such as "the backup of /srv would stop".
 * Without `next`, the service is about to be unloaded on all nodes. With it, the service stays, and gets that configuration.
 * It must be quick and synchronous, and change nothing.
 */
export type Losses<Engine = ServiceEngine> = (engine: Engine, next: NextSettings | undefined) => readonly string[];

/** @internal The losses if all nodes unload a service. With `returns`, it is loaded again at once, and finds its files. */
export function lossesOfUnload(host: PluginHost, name: string, returns = false): string[] {
  const service = host.service(name);
  if (service === undefined || !mayHaveLosses(service)) return [];
  const auxiliaries = (service.plugin.auxiliaries ?? []).flatMap((one) => host.service(one.service.name) ?? []);
  const doubt = [service, ...auxiliaries].map(doubtAbout).find(Boolean);
  if (doubt !== undefined) return [`service ${name} ${doubt}, so its work and data are unknown`];
  const { plugin, engine } = service;
  return asked(service, () => (plugin.losses ? plugin.losses(engine, undefined) : evidentLosses(service, returns)));
}

/** @internal The losses if this node alone unloads a service. */
export function lossesOfLocalUnload(host: PluginHost, name: string, nodeId: number): string[] {
  const losses = lossesOfUnload(host, name);
  const service = host.service(name);
  if (losses.length === 0 || !host.runsElsewhere(service!.id)) return losses;
  // The ring may still list a member that has just unloaded it.
  if (inMemoryReplicaOf(service!.engine)?.copyStatus(!service!.running).kind === 'latest') return losses;
  const answers = host.checkDeparture({ nodes: [nodeId], kind: 'stop' });
  const { obstacle } = answers.find((answer) => answer.service === name && answer.obstacle !== undefined) ?? {};
  if (obstacle !== undefined && service!.ready) return [`service ${name} cannot go on without this node: ${obstacle}`];
  // The others take over what is handed to them.
  if (service!.engine.prepareUnload !== undefined) return [];
  if (service!.engine.localWork === 'active')
    return [`service ${name} would no longer supervise the work on this node`];
  // A manifest does not tell whose work it names, and a client's locks end with its connection.
  const { clients } = host.status.find((one) => one.service === name)!;
  if (service!.plugin.losses === undefined || clients === 0) return [];
  return [...losses, `service ${name} would disconnect its clients on this node (${clients})`];
}

/**
 * @internal The losses of a service that stays and gets another configuration. One that does not run applies it at its next start.
 * Its engine may know too little, so a removed setting counts too. Other changes pass, because they may be the repair.
 * @param removed lists the settings of plugins that the configuration lacks
 */
export function lossesOfChange(service: HostedService, next: NextSettings, removed: () => string[]): string[] {
  const { name, plugin, engine, ready } = service;
  if (plugin.losses === undefined) return [];
  const ask = () => plugin.losses!(engine, next);
  if (ready) return asked(service, ask);
  const known = asked(service, ask, () => []);
  const [setting] = known.length > 0 ? [] : removed();
  if (setting === undefined) return known;
  return [`service ${name} ${doubtAbout(service)}, so it cannot tell what would end without ${setting}`];
}

/** @internal Whether it is the kind of service that has work or data. */
export function mayHaveLosses({ plugin, engine, durability, id }: HostedService): boolean {
  const hasState = durability !== undefined || inMemoryReplicaOf(engine) !== undefined;
  const isOpaque = isThirdPartyId(id) && (engine.sync !== undefined || engine.drainNode !== undefined);
  return plugin.losses !== undefined || hasState || isOpaque;
}

/** @internal The losses as a refusal shows them. */
export function abridged(losses: readonly string[]): string[] {
  const more = losses.length - MAX_LOSSES;
  return more <= 1 ? [...losses] : [...losses.slice(0, MAX_LOSSES), `and ${more} more`];
}

function doubtAbout({ state, ready, durability }: HostedService): string | undefined {
  if (!ready) return state === 'failed' ? 'has failed' : 'has not started';
  const status = durability?.status;
  return status === undefined || status.state === 'serving' ? undefined : 'does not serve';
}

/** The default for a service whose manifest does not tell. */
function evidentLosses({ name, engine, plugin, durability }: HostedService, returns: boolean): string[] {
  const workloads = engine.drainNode === undefined ? [] : plugin.monitoring?.status?.(engine).workloads;
  const work = workloads?.map((one) => `${one.name} (${one.state}) would stop`) ?? [
    `the work of service ${name} would stop`,
  ];
  if (durability !== undefined)
    return durability.status.isUsed && !returns
      ? [...work, `service ${name} has stored data, which no program could reach any more`]
      : work;
  const replica = inMemoryReplicaOf(engine);
  if (returns && replica?.storesState === true) return work;
  const hasData = replica === undefined ? engine.sync !== undefined : replica.hasData !== false;
  return hasData ? [...work, `service ${name} ${replica?.hasData ? 'has' : 'may have'} data in memory`] : work;
}

function asked(
  service: HostedService,
  ask: () => readonly string[],
  withoutAnswer = (cause: string) => [`service ${service.name} cannot tell what would end: ${cause}`],
): string[] {
  try {
    const losses: unknown = service.watched('losses', ask);
    if (losses instanceof Promise) losses.catch(() => undefined);
    if (!Array.isArray(losses)) throw new Error('it has to return an array of texts, synchronously');
    return losses.map((loss) => String(loss).slice(0, MAX_LOSS_LENGTH));
  } catch (error) {
    // The hook changes nothing, so the engine need not be isolated.
    rethrowViolation(error);
    return withoutAnswer(messageOf(error)).map((text) => text.slice(0, MAX_LOSS_LENGTH));
  }
}
