import type { Clock, OwnerId, Timer } from 'chorale/sdk/engine';
import type { LocalCommands } from '../local-commands.js';
import type { Callback } from '../messages.proto.js';
import type { Component } from '../model/entities.js';
import { proxyOf } from '../model/proxies.js';
import type { Call, Order } from '../model/records.js';
import { CallbackKind } from '../protocol.js';
import { CsiFlags, HaState } from '../states.js';
import type { Backoff } from './backoff.js';

/** A callback that a program on this node has to answer. */
interface PendingCallback {
  readonly id: number;
  readonly owner: OwnerId;
  /** The program has acknowledged it. */
  readonly accepted: boolean;
  /** The timeout of the next response, in milliseconds. */
  readonly limit: number;
  readonly callback: () => Partial<Callback>;
}

interface Asked {
  readonly owner: OwnerId;
  readonly timer: Timer;
  accepted: boolean;
}

/** Sends each callback once to the programs on this node, and reports timeouts. */
export class Callbacks {
  /** By component and invocation. */
  private readonly asked = new Map<string, Map<number, Asked>>();

  constructor(
    private readonly clock: Clock,
    private readonly backoff: Backoff,
    private readonly isLocal: (owner: OwnerId) => boolean,
    private readonly notify: (owner: OwnerId, callback: Partial<Callback>) => void,
    private readonly late: (invocation: number) => void,
    /** Whether the programs' calls to other services have to wait, so that a late response is not their fault. */
    private readonly areCallsDelayed: () => boolean,
    private readonly commands: LocalCommands,
  ) {}

  /** `hasCommand`: a command is carrying out the component's order. */
  update(component: Component, hasCommand: boolean): void {
    const questions = this.pendingFor(component, hasCommand);
    const before = this.asked.get(component.name);
    if (before === undefined && questions.length === 0) return;
    const open = new Map(questions.map((question) => [question.id, this.ask(question, before?.get(question.id))]));
    for (const [id, { timer }] of before ?? []) if (!open.has(id)) timer.stop();
    if (open.size > 0) this.asked.set(component.name, open);
    else this.asked.delete(component.name);
  }

  clear(): void {
    for (const open of this.asked.values()) for (const { timer } of open.values()) timer.stop();
    this.asked.clear();
  }

  private pendingFor(component: Component, hasCommand: boolean): PendingCallback[] {
    const { state } = component;
    const { order } = state;
    const questions: PendingCallback[] = [];
    if (order !== undefined && !hasCommand && component.isAsked(order.kind)) {
      const owner = state.owner ?? (component.isProxied ? proxyOf(component)?.state.owner : undefined);
      const isHere = owner !== undefined && this.isLocal(owner);
      if (isHere && (order.kind !== 'instantiate' || this.backoff.admits(component, order.id)))
        questions.push(pendingOrder(component, order, owner));
    }
    if (state.calls.length === 0 || state.owner === undefined || !this.isLocal(state.owner)) return questions;
    const [first] = state.calls as [Call];
    const isStart = component.isStartedByWork && first.ha === HaState.ACTIVE && !component.isActive;
    if (isStart && !this.backoff.admits(component, first.id)) return questions;
    for (const call of state.calls) questions.push(pendingCall(component, call, state.owner, this.commands));
    return questions;
  }

  private ask({ id, owner, accepted, limit, callback }: PendingCallback, known: Asked | undefined): Asked {
    if (known?.owner === owner) {
      if (accepted !== known.accepted) known.timer.start(limit);
      known.accepted = accepted;
      return known;
    }
    // A proxy that takes over gets the callback again.
    known?.timer.stop();
    let wasDelayed = false;
    const timer = this.clock.timer(() => {
      const isDelayed = this.areCallsDelayed();
      if (isDelayed || wasDelayed) timer.start(limit);
      else this.late(id);
      wasDelayed = isDelayed;
    });
    timer.start(limit);
    this.notify(owner, { invocation: id, ...callback() });
    return { owner, timer, accepted };
  }
}

function pendingOrder(component: Component, { id, kind, ...order }: Order, owner: OwnerId): PendingCallback {
  const accepted = order.accepted !== undefined;
  const { name, configuration } = component;
  const { instantiateTimeout, terminateTimeout, cleanupTimeout, terminateCallbackTimeout } = configuration;
  const kinds = {
    instantiate: { kind: CallbackKind.PROXIED_INSTANTIATE, limit: instantiateTimeout },
    terminate: { kind: CallbackKind.TERMINATE, limit: accepted ? terminateTimeout : terminateCallbackTimeout },
    cleanup: { kind: CallbackKind.PROXIED_CLEANUP, limit: cleanupTimeout },
  };
  const { limit, kind: what } = kinds[kind];
  return { id, owner, accepted, limit, callback: () => ({ kind: what, component: name }) };
}

function pendingCall(component: Component, call: Call, owner: OwnerId, commands: LocalCommands): PendingCallback {
  const { setTimeout, removeTimeout, quiescingTimeout } = component.configuration;
  const accepted = call.accepted !== undefined;
  const limit = accepted ? quiescingTimeout : call.ha === 0 ? removeTimeout : setTimeout;
  return { id: call.id, owner, accepted, limit, callback: () => workCallback(component, call, commands) };
}

function workCallback(
  component: Component,
  { flags, ha, works, transition, active, rank }: Call,
  commands: LocalCommands,
): Partial<Callback> {
  // TARGET_ALL names no CSI.
  const work = flags === CsiFlags.TARGET_ALL ? '' : works[0]!;
  const csi = component.cluster.works.get(work)?.works.find(({ name }) => name === work);
  const attributes = csi === undefined ? [] : commands.attributesOf(component, csi);
  return {
    kind: ha === 0 ? CallbackKind.CSI_REMOVE : CallbackKind.CSI_SET,
    component: component.name,
    ha,
    flags,
    work,
    attributes: attributes.flatMap(({ name, values }) => values.map((value) => ({ name, value }))),
    transition: transition ?? 0,
    active: active ?? '',
    rank: rank ?? 0,
  };
}
