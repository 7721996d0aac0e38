import {
  LATER,
  authorityOf,
  jsonInSteps,
  type OrderedContext,
  type OwnerId,
  type PluginContext,
  type ReplyTo,
  type Steps,
  type Turns,
} from 'chorale/sdk/engine';
import { SaError, type Operation } from 'chorale/sdk/library';
import type { ClusterConfiguration } from './configuration/types.js';
import type { Inspection } from './inspection.js';
import type { Loader } from './loader.js';
import type { LocalCommands } from './local-commands.js';
import type { Editable, Move } from './messages.proto.js';
import { entityOf, whyUnstable } from './model/administration.js';
import { displacerOf } from './model/apart.js';
import { Instance, Unit } from './model/entities.js';
import { assertUnfrozen } from './model/freeze.js';
import type { AmfModel } from './model/index.js';
import type { NodeDuty } from './node/duty.js';
import { Operations } from './protocol.js';
import { isSameJson } from './reconfiguration.js';
import type { AmfState } from './replicated-state.js';
import { AdminOperation, HaState } from './states.js';
import type { Candidates } from './storage/candidates.js';
import type { Storage } from './storage/storage.js';

/** They change an administrative state. */
const STORED: readonly number[] = [
  ...[AdminOperation.LOCK, AdminOperation.UNLOCK, AdminOperation.SHUTDOWN],
  ...[AdminOperation.LOCK_INSTANTIATION, AdminOperation.UNLOCK_INSTANTIATION],
];

/** Whether a request changes the stored definition. */
export function changesDefinition(id: number, request: unknown): boolean {
  if (id === Operations.administer.id) return STORED.includes((request as { operation: number }).operation);
  return id === Operations.configure.id || id === Operations.freeze.id;
}

interface Dependencies {
  readonly context: PluginContext;
  readonly turns: Turns;
  readonly duty: NodeDuty;
  readonly loader: Loader;
  readonly commands: LocalCommands;
  readonly storage: Storage;
  readonly inspection: Inspection;
  readonly followers: Set<OwnerId>;
  state(): AmfState;
  /** Throws an SaError while AMF has no configuration. */
  model(): AmfModel;
  tree(): Steps<object>;
  candidates(): Candidates;
  isMember(node: number): boolean;
  /** The ring id as of the last synchronization. */
  ring(): string;
  settle(): void;
  /** Answers when the last change is stored, or with the reason why it is not. */
  replyWhenStored(to: ReplyTo): void;
  reply<R>(to: ReplyTo, operation: Operation<unknown, R>, reply: R): void;
  serve<Q, R>(operation: Operation<Q, R>, handle: (request: Q, context: OrderedContext) => R | typeof LATER): void;
  serveLocal<Q, R>(operation: Operation<Q, R>, handle: (request: Q, to: ReplyTo) => R | typeof LATER): void;
}

/** Serves the commands of `chorale amf`. */
export function serveOperators(dependencies: Dependencies): void {
  const { serve, reply, settle, model, loader, inspection } = dependencies;
  serveQueries(dependencies);
  serve(Operations.administer, ({ operation, name }, context) => {
    const hasLeftovers = operation === AdminOperation.REPAIRED && repairLeftovers(name, dependencies);
    if (!hasLeftovers || model().administration.isDisabled(name)) model().administer(operation as AdminOperation, name);
    if (STORED.includes(operation)) {
      dependencies.state().definition.administered(dependencies.ring(), model().cluster, name);
      dependencies.replyWhenStored(context);
    } else reply(context, Operations.administer, {});
    settle();
    return LATER;
  });
  serve(Operations.configure, (source, context) => {
    loader.delivered(source, context);
    return LATER;
  });
  serve(Operations.move, (request, context) => {
    move(model(), request);
    reply(context, Operations.move, {});
    settle();
    return LATER;
  });
  serve(Operations.inspect, (request, context) => {
    inspection.delivered(request, context);
    return LATER;
  });
}

function serveQueries(dependencies: Dependencies): void {
  const { serveLocal, loader } = dependencies;
  serveLocal(Operations.preview, (source, to) => {
    loader.preview(source, to);
    return LATER;
  });
  serveLocal(Operations.tree, (_nothing, to) => {
    dependencies.turns.inOrder(sendTree(to, dependencies));
    return LATER;
  });
  serveLocal(Operations.progress, ({ operation, name }) => ({
    done: dependencies.model().administration.isDone(operation as AdminOperation, name),
  }));
  serveLocal(Operations.follow, (_nothing, { owner }) => {
    dependencies.followers.add(owner);
    return {};
  });
  serveLocal(Operations.editable, () => editable(dependencies));
  serveLocal(Operations.changes, () => {
    const { storage, context } = dependencies;
    const { changes, version } = dependencies.state().definition;
    const isCurrent = context.quorum.quorate && storage.isCurrent && storage.outdatedCause === undefined;
    const doubt = 'AMF does not have its latest configuration: see "chorale status"';
    return { json: JSON.stringify(changes), version, ...(!isCurrent && { doubt }) };
  });
  serveLocal(Operations.trials, () => {
    if (!dependencies.storage.isCurrent)
      throw new SaError('ERR_TRY_AGAIN', 'AMF does not have its latest configuration: see "chorale status"');
    return { trials: [...dependencies.state().definition.trials], isBeingStored: dependencies.storage.isSaving };
  });
  serveLocal(Operations.settled, ({ application }) => ({ done: isSettled(dependencies.state(), application) }));
}

/** The application has its latest configuration, and is not being moved. Others may still be changing. */
function isSettled({ model, next }: AmfState, name: string): boolean {
  const application = model?.cluster.applications.find((one) => one.name === name);
  if (application?.groups.some(({ state }) => state.swap !== undefined)) return false;
  const of = (configuration?: ClusterConfiguration): unknown =>
    configuration?.applications.find((one) => `safApp=${one.name}` === name);
  return next === undefined || isSameJson(of(next), of(model?.cluster.configuration));
}

function* sendTree(to: ReplyTo, { reply, tree }: Dependencies): Steps {
  reply(to, Operations.tree, { json: yield* jsonInSteps(yield* tree()), canEdit: true, hasHistory: true });
}

function editable(dependencies: Dependencies): Editable {
  const { storage, context } = dependencies;
  const { definition, configuration } = dependencies.state();
  const hasQuorum = context.quorum.quorate;
  if (!dependencies.isMember(context.nodeId)) throw new SaError('ERR_TRY_AGAIN', 'AMF is starting');
  if (storage.missingText !== undefined) throw new SaError('ERR_BAD_OPERATION', `on this node, ${storage.missingText}`);
  if (hasQuorum ? !storage.isCurrent : definition.source === undefined) {
    const cause = hasQuorum ? 'AMF is loading its stored configuration' : 'this node has no quorum';
    throw new SaError('ERR_TRY_AGAIN', `${cause}: see "chorale status"`);
  }
  // A state from 0.7.0 may lack the text.
  if (configuration !== undefined && definition.source === undefined) {
    const remedy = 'run "chorale amf load FILE" once with the file in use';
    throw new SaError('ERR_BAD_OPERATION', `the configuration was loaded without its text: ${remedy}`);
  }
  const { file = '', text: shared = '', digest = '', isOutline } = definition.source ?? {};
  const text = isOutline ? dependencies.commands.textOf(digest) : shared;
  if (text === undefined) throw new SaError('ERR_TRY_AGAIN', 'AMF is loading its stored configuration');
  const { caveat } = authorityOf(context);
  const { nodes, unfenced } = dependencies.candidates();
  return {
    file,
    text,
    version: definition.version,
    candidates: [...nodes],
    unfenced: [...unfenced],
    hasQuorum,
    ...(caveat !== undefined && { caveat }),
    canTry: true,
    ...(storage.outdatedCause !== undefined && { outdated: storage.outdatedCause }),
  };
}

/** A swap with any SU in service, which need not be the standby. */
function move(model: AmfModel, request: Move): void {
  const [instance, unit] = [request.instance, request.unit].map((name) => entityOf(model.cluster, name));
  const refuse = (why: string): SaError => new SaError('ERR_BAD_OPERATION', why);
  if (!(instance instanceof Instance) || !(unit instanceof Unit) || unit.group !== instance.group)
    throw refuse(`${request.unit} is not an SU that protects ${request.instance}`);
  const { group } = instance;
  assertUnfrozen([group]);
  if (group.configuration.model !== '2n') throw refuse(`${group.name} is not a 2N group: use "swap" or "lock"`);
  if (!model.isStable(group)) throw new SaError('ERR_TRY_AGAIN', whyUnstable(group.name, [group]));
  const [active] = instance.holders(HaState.ACTIVE);
  if (active === undefined) throw refuse(`${instance.name} does not run: see "chorale amf"`);
  if (!unit.isInService) throw refuse(`${unit.name} is out of service: see "chorale amf"`);
  if (active === unit) return;
  const other = displacerOf(unit);
  if (other !== undefined)
    throw refuse(`${group.application.name} is kept apart from ${other.name}, which runs there: move that first`);
  group.state.swap = { active: unit.name, standby: active.name };
  model.reconsider();
}

/** Returns whether the cluster knows of failed leftovers in this entity. */
function repairLeftovers(entity: string, { model, duty, context, state, isMember }: Dependencies): boolean {
  const { cluster } = model();
  const node = cluster.nodes.find(({ name }) => name === entity);
  const isIn = (id: number, host: string) => (component: string) =>
    entity === cluster.name || (node?.isOn(id, host) ?? `,${component}`.endsWith(`,${entity}`));
  duty.resources.repaired(isIn(context.nodeId, context.machine.name));
  const present = [...state().leftovers.nodes].filter(([id]) => isMember(id));
  return present.some(([id, { host, failed }]) => failed.some(isIn(id, host)));
}
