import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { CORE_SERVICE_NAMES } from '../../../../base/core-services.js';
import { messageOf } from '../../../../base/errors.js';
import { withName } from '../../../../base/node-list.js';
import { printable } from '../../../../base/printable.js';
import { SERVICE_IDS } from '../../../../base/service-table.js';
import type { ControlCaller } from '../../../../daemon/control-service.js';
import { CONTROL_SERVICE, RINGS_SERVICE } from '../../../../client/protocol/control.js';
import {
  CHUNK_BYTES,
  DEPLOYMENTS,
  MAX_BUNDLE_BYTES,
  describeBundle,
  type Change,
  type ChangeResult,
  type DeploymentReply,
  type DeploymentRequest,
} from '../../../../client/protocol/deployment.js';
import { SERVICE_BY_NAME } from '../../../../client/protocol/sessions.js';
import type { Progress } from '../../deployment/coordinator.js';
import { notDeployed } from '../../deployment/state.js';
import type { Deployments } from './deployments.js';

/** A waiting command gets a reply this often, so that it notices a daemon that hangs. */
const REPLY_MS = 500;
const POLL_MS = 20;
/** `list` waits this long for a state that is certain to be current. */
const LIST_MS = 3000;
/** Of a definition without its functions, as JSON. */
const MAX_OUTLINE_LENGTH = 64 * 1024;
const RESERVED_NAMES: readonly string[] = [
  ...CORE_SERVICE_NAMES,
  ...Object.keys(SERVICE_IDS),
  ...[CONTROL_SERVICE, RINGS_SERVICE, SERVICE_BY_NAME, 'wide', 'backbone'],
];

type ChangeRequest = Extract<DeploymentRequest, { kind: Change['kind'] }>;

interface Connection {
  readonly chunks: Uint8Array[];
  readonly progress: Progress;
  outcome?: Promise<ChangeResult>;
}

/** Answers `chorale service deploy`, `rollback`, `remove` and `list`. The control service admits only root and the daemon's user. */
export class Requests {
  private readonly connections = new WeakMap<AbortSignal, Connection>();

  constructor(private readonly deployments: Deployments) {}

  async answer(request: DeploymentRequest, caller: ControlCaller): Promise<DeploymentReply> {
    if (request.kind === 'list') return this.list();
    const { daemon, mode } = this.deployments;
    if (!daemon.config.system.manageConfig && !mode.isDevelopment) {
      throw new Error(
        'this node accepts no deployments, since they run code on all nodes: add "system { manage_config: yes }" to the file ' +
          'of every ring node and restart them, or load the service from a file',
      );
    }
    const connection = this.connections.get(caller.closed) ?? {
      chunks: [],
      progress: { waiting: '', end: () => undefined },
    };
    this.connections.set(caller.closed, connection);
    if ((request.kind === 'progress') !== (connection.outcome !== undefined))
      throw new Error('a connection makes one change, and then asks for its progress');
    if (request.kind === 'upload') {
      // A recording cannot store a Buffer.
      const chunk = new Uint8Array(Buffer.from(request.base64, 'base64'));
      if (chunk.length > CHUNK_BYTES || connection.chunks.length >= MAX_BUNDLE_BYTES / CHUNK_BYTES)
        throw new Error(`a bundle may have ${MAX_BUNDLE_BYTES} bytes, in chunks of ${CHUNK_BYTES}`);
      connection.chunks.push(chunk);
      return {};
    }
    if (request.kind !== 'progress') connection.outcome = this.logged(request, connection, caller);
    const result = await Promise.race([connection.outcome, sleep(REPLY_MS, undefined, { ref: false })]);
    return result === undefined ? { waiting: connection.progress.waiting } : { result };
  }

  private async list(): Promise<DeploymentReply> {
    for (const end = performance.now() + LIST_MS; ; await sleep(POLL_MS)) {
      const { engine, hosted } = this.deployments;
      if (engine === undefined || engine.isCurrent) return { deployments: engine?.views ?? [] };
      if (engine.doubt === undefined && engine.current.services.size === 0) return { deployments: [] };
      if (performance.now() < end && engine.standing.reason !== 'no-quorum') continue;
      throw new Error(`this node does not know the current deployments: ${hosted!.failure ?? engine.standing.text}`);
    }
  }

  private logged(request: ChangeRequest, connection: Connection, caller: ControlCaller): Promise<ChangeResult> {
    const { daemon } = this.deployments;
    const subject =
      request.kind === 'deploy' ? `the bundle ${request.hash.slice(0, 12)}` : `service ${request.service}`;
    const call = `${request.kind === 'rollback' ? 'roll back' : request.kind} ${subject}`;
    const say = (text: string): void =>
      daemon.log.log(
        'notice',
        printable(`On node ${withName(daemon.node.nodeId, daemon.log)}, uid ${caller.uid} (pid ${caller.pid}) ${text}`),
      );
    say(`asks to ${call}`);
    const outcome = this.change(request, connection, caller.closed);
    outcome.then(
      ({ service, release }) =>
        say(release ? `has deployed ${describeBundle(release)} of service ${service}` : `has removed ${subject}`),
      (error: unknown) => say(`has failed to ${call}: ${messageOf(error)}`),
    );
    return outcome;
  }

  private async change(
    request: ChangeRequest,
    { chunks, progress }: Connection,
    closed: AbortSignal,
  ): Promise<ChangeResult> {
    const { deployments } = this;
    let change: Change;
    try {
      change = request.kind === 'deploy' ? await this.prepare(request.hash, chunks, progress) : request;
      if (change.kind !== 'deploy' && deployments.hosted === undefined) throw new Error(notDeployed(change.service));
      closed.throwIfAborted();
      deployments.load();
    } catch (error) {
      throw new Error(`nothing was changed: ${messageOf(error)}`, { cause: error });
    }
    const { hosted } = deployments;
    const id = randomId();
    let outcome: ChangeResult | Error | undefined;
    progress.end = (end) => (outcome = end);
    deployments.command({ kind: 'submit', id, change }, progress);
    while (outcome === undefined && !closed.aborted) {
      if (hosted === undefined || hosted.state === 'failed' || hosted.state === 'stopped')
        throw new Error(
          `service ${DEPLOYMENTS} has stopped on this node: see "chorale status" and "chorale service list"`,
        );
      await sleep(POLL_MS);
    }
    if (outcome === undefined) deployments.command({ kind: 'cancel', id });
    if (outcome === undefined || outcome instanceof Error) throw outcome ?? new Error('the command has ended early');
    return outcome;
  }

  /** Refuses what it can before the cluster stores anything. */
  private async prepare(hash: string, chunks: readonly Uint8Array[], progress: Progress): Promise<Change> {
    const { deployments } = this;
    for (const member of deployments.daemon.node.members) {
      const refusal = deployments.refusalOf(member);
      if (refusal !== undefined)
        throw new Error(
          `node ${withName(member, deployments.daemon.log)} cannot run deployed services, because ${refusal}`,
        );
    }
    progress.waiting = 'this node to try the bundle';
    const id = randomId();
    const outline = await deployments.outlineOf(id, hash, chunks).catch((error: unknown) => {
      throw new Error(`the bundle does not load: ${messageOf(error)}`, { cause: error });
    });
    if (RESERVED_NAMES.includes(outline.name) && !deployments.host().isDeployed(outline.name))
      throw new Error(`Chorale has a service "${outline.name}": choose another name`);
    if (JSON.stringify(outline).length > MAX_OUTLINE_LENGTH)
      throw new Error(`the names of the handlers exceed ${MAX_OUTLINE_LENGTH} characters: use fewer`);
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    return { kind: 'deploy', release: { id, hash, bytes, timeMs: Date.now(), outline }, chunks };
  }
}

function randomId(): number {
  return randomInt(1, 2 ** 48);
}
