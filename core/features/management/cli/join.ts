import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../base/errors.js';
import { ControlClient } from '../../../client/control-client.js';
import { ConfigText } from '../../../daemon/config/config-text.js';
import type { ClusterConfig } from '../../../daemon/config/model.js';
import { parseToken, type JoinToken } from '../protocol/join-channel.js';
import type { CommandContext, StandardInput } from '../../../client/command/command-io.js';
import { failed, followService, timeoutOf, usage } from '../../../client/command/context.js';
import { done } from '../../../client/command/options.js';
import { addressesFor, localAddressOf } from './addresses.js';
import { readLine } from '../../../client/command/input.js';
import { POLL_MS, isRunning } from './local-daemon.js';
import { LocalNode, type HostOptions } from './local-node.js';
import { readNodeRows, type NodeRow } from './node-rows.js';
import { manageWithProgress } from './progress.js';
import { SponsorLink, endpointOf } from './sponsor-link.js';

/** Longer than the node takes to give up: it may wait for another join, and then for each step of the change. */
const ANSWER_MS = 150_000;
const CANCEL_MS = 30_000;
/** After this time without an answer the command says what it waits for. */
const PROGRESS_MS = 3000;
const INTERRUPTED = 'the join was interrupted';

export interface JoinOptions extends HostOptions {
  readonly token: string;
  readonly wait: number;
}

export async function join(target: string, options: JoinOptions, context: CommandContext): Promise<void> {
  const { host, port } = endpointOf(target);
  const token = await tokenOf(options.token, context.io.stdin);
  if (options.wait > 60) throw usage('--wait is at most 60: the cluster then undoes the join');
  const node = new LocalNode(options, context);
  const given = await Promise.all((options.link ?? []).map(localAddressOf));
  await node.check('join');
  const link = await SponsorLink.open(host, port, token, timeoutOf(node.daemon));
  const interrupted = context.io.untilInterrupted();
  const within = (ms: number): AbortSignal => {
    const either = new AbortController();
    setTimeout(() => either.abort('the node has not answered'), ms).unref();
    interrupted.addEventListener('abort', () => either.abort(INTERRUPTED));
    if (interrupted.aborted) either.abort(INTERRUPTED);
    return either.signal;
  };
  try {
    const { clusterName, addresses: theirs } = await link.next('offer', within(timeoutOf(node.daemon)));
    const addresses = await addressesFor(theirs, given);
    const links = addresses.filter(Boolean);
    node.say(`Joining the cluster ${clusterName} as ${node.name} (${links.join(', ')}).`);
    link.send({ kind: 'request', name: node.name, addresses });
    const progress = setTimeout(
      () => node.say('Waiting for the cluster, which may be busy with another join.'),
      PROGRESS_MS,
    );
    const {
      nodeId,
      text,
      key,
      files = [],
    } = await link.next('accepted', within(ANSWER_MS)).finally(() => clearTimeout(progress));
    const until = within(options.wait * 1000);
    const file = new ConfigText(Buffer.from(text, 'base64'), node.file);
    try {
      for (const shared of files) node.writeShared(shared);
      const config = await node.write(file, key === undefined ? undefined : Buffer.from(key, 'base64'), nodeId);
      await node.start(config);
      await untilOnRing(node, config, options.start, until);
    } catch (error) {
      await cancel(link, node, nodeId, interrupted.aborted ? INTERRUPTED : messageOf(error));
    }
    await untilCounting(node, interrupted).catch((error: unknown) => {
      if (!interrupted.aborted) return cancel(link, node, nodeId, messageOf(error));
      throw failed(
        'the command was interrupted, and the join goes on: the node counts when "chorale status --check" passes. ' +
          `To undo it, run "chorale node remove ${node.name}"`,
      );
    });
    const nodes = (await readNodeRows(node.daemon)).filter(({ votes }) => votes > 0).length;
    const joined = `${node.name} has joined the cluster ${clusterName} as node ${nodeId}. The cluster has ${nodes} nodes.`;
    done(context.io, options, [joined, ...hintsFor(file, nodes)].join('\n'), {
      cluster: clusterName,
      nodeId,
      name: node.name,
      links,
      nodes,
    });
  } finally {
    link.close();
  }
}

function hintsFor(file: ConfigText, nodes: number): string[] {
  const hasDevice = file.get('quorum.device.model') !== undefined;
  const isTwoNode = Number(file.get('quorum.two_node')) > 0;
  const hints: string[] = [];
  if (hasDevice) hints.push('The cluster has a quorum device: make sure that corosync-qdevice runs on this host.');
  else if (nodes === 2 && !isTwoNode)
    hints.push('Two nodes need each other for quorum: add a third, or a quorum device, to tolerate a failure.');
  if (nodes > 2 && isTwoNode)
    hints.push('quorum.two_node is deleted: set it again if the cluster returns to two nodes.');
  if (file.hasSection('fencing'))
    hints.push(
      "If the cluster has a fence device, add this node's plug to it: see docs/guides/operators/maintenance.md",
    );
  return hints;
}

/** The error never repeats the text, which may be a valid token with a typing error. */
async function tokenOf(option: string, stdin: StandardInput): Promise<JoinToken> {
  const token = parseToken(option === '-' ? await readLine(stdin) : option);
  if (token !== undefined) return token;
  throw usage('that is not a token: copy all of it, 8 hexadecimal digits, a dot and 32 more');
}

async function untilOnRing(
  node: LocalNode,
  { localNode, totem }: ClusterConfig,
  isStarted: boolean,
  until: AbortSignal,
): Promise<void> {
  node.say('Waiting for the node to get on the ring.');
  let rows: NodeRow[] = [];
  while (!until.aborted) {
    rows = await readNodeRows(node.daemon).catch(() => []);
    if (rows.length === 0 && isStarted && !(await isRunning(node.daemon))) break;
    if (rows.some(({ nodeId, state }) => nodeId !== localNode.nodeId && state === 'up')) return;
    await delay(POLL_MS);
  }
  if (rows.length === 0) {
    const isSlow = await isRunning(node.daemon);
    throw failed(`${isSlow ? 'the daemon has not answered in time' : 'the daemon is not running'}: see its log`);
  }
  const ports = (totem.links ?? [totem.interface]).map(({ mcastPort }) => mcastPort).join(' and ');
  throw failed(`the node did not get on the ring: open UDP port ${ports} between all hosts, in both directions`);
}

/** Resolves when the node has its vote and the state of every service. The daemon gives up when nothing progresses. */
async function untilCounting({ daemon, say }: LocalNode, interrupted: AbortSignal): Promise<void> {
  const work = (control: ControlClient) => {
    interrupted.throwIfAborted();
    interrupted.addEventListener('abort', () => control.close());
    return manageWithProgress(control, { kind: 'ready' }, daemon, say);
  };
  await followService(daemon, (where) => ControlClient.connect(where), work).catch((error: unknown) => {
    throw failed(
      `the node has not caught up with the cluster: ${messageOf(error)}\nSee the log and the disk of this host.`,
    );
  });
}

/** Undoes the join on both sides, unless the node has got its vote. */
async function cancel(link: SponsorLink, node: LocalNode, nodeId: number, cause: string): Promise<never> {
  link.send({ kind: 'cancel' });
  const answer = await link.next('cancelled', AbortSignal.timeout(CANCEL_MS)).catch(() => undefined);
  const own = (await readNodeRows(node.daemon).catch(() => [])).find((row) => row.nodeId === nodeId);
  if (own?.state === 'up' || (answer?.hasJoined && own !== undefined)) {
    throw failed(
      `${cause}\nThe node has its vote, but may not have the state yet: stop no other node before "chorale status --check" passes, or run "chorale node remove ${node.name}".`,
    );
  }
  if (answer?.hasJoined) {
    throw failed(
      `${cause}\nThe node had already joined: start its daemon again, or run "chorale node remove ${node.name}" on another node.`,
    );
  }
  await node.undo();
  const cluster =
    answer === undefined
      ? 'The join is undone here. The cluster removes the node within a minute; check that with "chorale node list".'
      : 'The join is undone, here and in the cluster.';
  throw failed(`${cause}\n${cluster} Another attempt needs a new token from "chorale node token".`);
}
