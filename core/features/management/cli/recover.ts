import { setTimeout as delay } from 'node:timers/promises';
import { messageOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import type { RecoveryPlan } from '../../../base/recovery-plan.js';
import { ENDED } from '../../../base/witness.js';
import { openCmap } from '../../../services/cmap/client/index.js';
import { openVotequorum } from '../../../services/votequorum/client/index.js';
import { nodeIdOf, readNodes } from '../../../services/cmap/cli/cluster-nodes.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { CommandError, failed, withControl, withService, type DaemonChoice } from '../../../client/command/context.js';
import { CommandExit } from '../../../client/command/exit-codes.js';
import { done, type JsonOption } from '../../../client/command/options.js';
import { connectTo, probePeer } from '../../../platform/peer-probe.js';
import type { DurableServiceView, LinkView } from '../../../client/protocol/control.proto.js';
import { waitingNodes, warningsOf } from '../../../client/protocol/node-warnings.js';
import { quorumPluginOf, type NodeView, type Overview, type QuorumView } from '../../../client/protocol/overview.js';
import { confirm } from '../../../client/command/input.js';
import { refusalOf } from '../../../client/protocol/refusals.js';
import { POLL_MS } from './local-daemon.js';

/** For each step. Longer than the daemon takes to give up a change. */
const TIMEOUT_S = 90;
const PROBE_TIMEOUT_MS = 3000;

export interface RecoverOptions extends JsonOption {
  readonly yes?: true;
  readonly force?: true;
}

/** It changes nothing, because the operator has not confirmed the recovery yet. */
export type RecoveryPlanner = (lost: readonly number[], context: CommandContext) => Promise<RecoveryPlan>;
export type FindPlanner = (service: string) => Promise<RecoveryPlanner | undefined>;

const namesOf = (nodes: readonly NodeView[]): string =>
  printable(nodes.map(({ nodeId, name }) => name ?? `node ${nodeId}`).join(', '));
const absentOf = ({ nodes }: Overview): NodeView[] => nodes.filter(({ member }) => !member);
const stoppedOf = ({ durable }: Overview) => durable!.services.filter(({ state }) => state !== 'serving');
const awaitsAbsentNode = ({ code }: DurableServiceView): boolean => code === 'durable-awaits-absent-node';

/** Each step follows from the daemon's present state, so the command can be repeated after a failure. */
export async function recover(
  names: string[],
  options: RecoverOptions,
  context: CommandContext,
  findPlanner: FindPlanner,
): Promise<void> {
  const { io, daemon } = context;
  const ids = await Promise.all(names.map((name) => nodeIdOf(daemon(), name)));
  const survivors = new Survivors(ids, { timeout: TIMEOUT_S, ...daemon() });
  const before = await survivors.overview();
  const absent = absentOf(before);
  const members = namesOf(before.nodes.filter(({ member }) => member));
  const isManaged = before.status.services.some(({ service }) => service === 'management');
  if (before.quorum.quorate && stoppedOf(before).length === 0 && (await survivors.areMajority())) {
    if (absent.length > 0) throw failed('the cluster has a majority and serves: use "chorale node remove" instead');
    return done(io, options, 'The cluster needs no recovery.', { survivors: ids, removed: [] });
  }
  if (!before.quorum.quorate) await checkForcible(before.quorum, daemon());
  const silent = await refuseListeners(before);
  io.err(consequences(before, members, isManaged));
  if (silent.length > 0)
    io.err(
      `- There is no answer from ${namesOf(silent)}. A network fault looks the same, and would end in a split brain.`,
    );
  const plan = async (): Promise<RecoveryPlan[]> =>
    refuseDangers(await plansOf(before, context, findPlanner), options, context);
  let plans = await plan();
  if (!options.yes) {
    await confirm(io, 'Are they off for good?');
    await refuseListeners(before);
    // A port may have been switched meanwhile.
    plans = await plan();
  }
  try {
    await survivors.overview();
    for (const plan of plans) await plan.apply();
    await survivors.forceQuorum();
    for (const plan of plans) await plan.apply();
    if (isManaged) await survivors.removeOthers();
    await survivors.acceptLosses();
  } catch (error) {
    const text = `${messageOf(error)}\nThe recovery is incomplete: correct that, and repeat the command`;
    throw new CommandError(CommandExit.FAILED, text, undefined, refusalOf(error));
  }
  const next = isManaged
    ? 'Add hosts with "chorale node token". The old hosts have the key until you run "chorale key rotate".'
    : 'Quorum is forced only until the next reload or restart: delete the other nodes from the configuration of each survivor, and run "chorale cfg reload".';
  const warnings = warningsOf(await survivors.overview()).map((text) => `! ${text}`);
  const removed = isManaged ? absent.map(({ nodeId }) => nodeId) : [];
  const text = [
    `The cluster goes on with ${members}.`,
    next,
    ...survivors.notes.map((note) => `Note: ${note}`),
    ...warnings,
  ].join('\n');
  done(io, options, text, { survivors: ids, removed });
}

/** A service that cannot be asked is a danger rather than an error, so that `--force` still recovers the others. */
async function plansOf(overview: Overview, context: CommandContext, findPlanner: FindPlanner): Promise<RecoveryPlan[]> {
  const lost = absentOf(overview).map(({ nodeId }) => nodeId);
  const plans: RecoveryPlan[] = [];
  for (const { service } of overview.status.services) {
    const planner = await findPlanner(service);
    try {
      if (planner !== undefined) plans.push(await planner(lost, context));
    } catch (error) {
      const danger = `Service ${service} cannot be asked whether the lost nodes are off (${messageOf(error)}). See "chorale status".`;
      plans.push({ dangers: [danger], apply: () => Promise.resolve() });
    }
  }
  return plans;
}

function refuseDangers(plans: RecoveryPlan[], { force }: RecoverOptions, { io }: CommandContext): RecoveryPlan[] {
  const dangers = plans.flatMap((plan) => plan.dangers);
  for (const danger of dangers) io.err(`- ${printable(danger)}`);
  if (dangers.length === 0 || force) return plans;
  throw failed(
    'a lost node may still have power, so nothing was changed: switch it off and repeat the command, or disconnect its power and add --force',
  );
}

/** As in Corosync, the votes of a device and tracked votes stay expected. */
async function checkForcible(quorum: QuorumView, daemon: DaemonChoice): Promise<void> {
  const plugin = quorumPluginOf(quorum);
  if (plugin !== undefined)
    throw failed(`${plugin} decides quorum: lower its expected votes first (see "chorale ${plugin} --help")`);
  const remedy = 'from the file of each survivor, restart them, and repeat the command';
  if (quorum.qdeviceMissing || quorum.qdevice?.castsVote === false)
    throw failed(`the quorum device does not vote for the survivors: repair it, or delete quorum.device ${remedy}`);
  if (await withService(daemon, openCmap, (cmap) => cmap.get('runtime.votequorum.ev_tracking_barrier')))
    throw failed(`the expected votes cannot be lowered: delete expected_votes_tracking and allow_downscale ${remedy}`);
}

function consequences(overview: Overview, members: string, isManaged: boolean): string {
  const others = namesOf(absentOf(overview)) || 'its former nodes';
  const states = overview.durable!.services.map(({ service, revision }) => `${service} has log index ${revision}`);
  return [
    `The cluster will go on with ${members}, and ${isManaged ? 'remove' : 'without'} ${others}.`,
    `- Changes that only those nodes have are lost for good, even acknowledged ones.${states.length > 0 ? ` Here, ${states.join(', ')}.` : ''}`,
    '- Their locks and their work pass to the survivors, and finished jobs may run again.',
    '- If they still run, or start again with their old files, two clusters change the same data. Power them off first.',
  ].join('\n');
}

class Survivors {
  /** On the changes of the file. */
  readonly notes: string[] = [];

  constructor(
    private readonly ids: readonly number[],
    private readonly daemon: DaemonChoice & { readonly timeout: number },
  ) {}

  /** Rejects unless the survivors are exactly the ring. Every step asks again, because a node may return at any time. */
  async overview(): Promise<Overview> {
    const overview = await this.settled();
    const { nodes, status, parent, durable } = overview;
    if (parent !== undefined || durable === undefined) throw failed('this needs a ring node: run it there');
    const missing = this.ids.filter((id) => !status.members.includes(id));
    if (missing.length > 0)
      throw failed(`node ${missing.join(', ')} is not on this ring: start it, or do not name it as a survivor`);
    refuseRunning(nodes.filter((node) => !this.ids.includes(node.nodeId) && (node.member || isHeard(node, overview))));
    return overview;
  }

  /** By the nodelist, because quorum may have been forced. */
  async areMajority(): Promise<boolean> {
    const nodes = [...(await readNodes(this.daemon)).values()];
    return nodes.reduce((lead, { nodeId, votes }) => lead + (this.ids.includes(nodeId) ? votes : -votes), 0) > 0;
  }

  forceQuorum(): Promise<void> {
    return this.until(async () => {
      const { quorate, totalVotes } = (await this.overview()).quorum;
      if (quorate) return undefined;
      await withService(this.daemon, openVotequorum, (votes) => votes.setExpectedVotes(totalVotes));
      return 'the survivors have not become quorate: see "chorale quorum status"';
    });
  }

  /** One change removes all, so that quorum is not lost in between. */
  async removeOthers(): Promise<void> {
    const overview = await this.overview();
    const gone = absentOf(overview).map((node) => node.nodeId);
    const [nodeId] = gone;
    if (nodeId === undefined) return;
    const request = { kind: 'remove', nodeId, gone } as const;
    const { notes = [] } = await withControl(this.daemon, (control) => control.manage(request));
    this.notes.push(...notes);
    await this.forceQuorum();
    await this.removeOthers();
  }

  /** It leaves a choice between the states of different clusters to the operator. */
  acceptLosses(): Promise<void> {
    return this.until(async () => {
      const stopped = stoppedOf(await this.overview());
      for (const { service } of stopped.filter(awaitsAbsentNode)) {
        // The service may have resumed by itself, which the next round shows.
        await withControl(this.daemon, (control) => control.acceptLoss(service)).catch(() => undefined);
      }
      return stopped[0] && `service ${stopped[0].service} does not serve: ${stopped[0].text}`;
    });
  }

  /** Waits for a ring, and for the links to the nodes that have just failed to time out. */
  private async settled(): Promise<Overview> {
    let overview!: Overview;
    await this.until(async () => {
      overview = await withControl(this.daemon, (control) => control.overview());
      const isRecent = overview.nowMs - (overview.lastChange?.timeMs ?? 0) < overview.tokenTimeoutMs;
      if (isRecent && absentOf(overview).some((node) => isHeard(node, overview)))
        return 'a node that has left still answers';
      return overview.status.state === 'operational' ? undefined : 'the ring does not form: run "chorale doctor"';
    });
    return overview;
  }

  /** Repeats `step` until it returns no obstacle. */
  private async until(step: () => Promise<string | undefined>): Promise<void> {
    const deadline = performance.now() + this.daemon.timeout * 1000;
    for (let obstacle = await step(); obstacle !== undefined; obstacle = await step()) {
      if (performance.now() > deadline) throw failed(obstacle);
      await delay(POLL_MS);
    }
  }
}

/** Whether a node outside the ring shows signs of life. The link to a daemon that has ended stays up for a while. */
function isHeard({ nodeId, departure }: NodeView, overview: Overview): boolean {
  const isLinked = overview.links.some(({ hosts }) =>
    hosts.some((host) => host.nodeId === nodeId && (host.up || host.heard)),
  );
  return departure !== ENDED && (isLinked || waitingNodes(overview).some((node) => node.nodeId === nodeId));
}

function refuseRunning(nodes: readonly NodeView[]): void {
  if (nodes.length === 0) return;
  throw failed(`${namesOf(nodes)} may still run: see "chorale doctor". Name all survivors, and power the others off`);
}

/**
 * A daemon whose UDP packets are dropped, or that is suspended, still accepts connections on the ring's TCP port. Resolves to the
 * nodes that have not answered at all: only the operator can know that those are off.
 */
export async function refuseListeners(overview: Overview): Promise<NodeView[]> {
  const absent = absentOf(overview);
  const results = await Promise.all(absent.map((node) => probeNode(node, overview.links)));
  refuseRunning(absent.filter((_, at) => results[at] === 'listening'));
  return absent.filter((_, at) => results[at] === 'silent');
}

/** The most telling result of all links. Rejects if no probe has left this host. */
async function probeNode(node: NodeView, links: readonly LinkView[]): Promise<'listening' | 'refused' | 'silent'> {
  const routes = links.flatMap(({ address: localAddress, port }, at) => {
    const address = node.addresses[at];
    return address ? { localAddress, address, port } : [];
  });
  const probes = await Promise.all(routes.map((route) => probePeer(connectTo(route), PROBE_TIMEOUT_MS)));
  for (const probe of probes) if (probe.kind === 'listening') probe.socket.destroy();
  for (const kind of ['listening', 'refused', 'silent'] as const)
    if (probes.some((probe) => probe.kind === kind)) return kind;
  const [first] = probes;
  const cause =
    first?.kind === 'local-error'
      ? `${first.cause.message}. Repair this host's network first`
      : 'its name does not resolve. Put its last address into /etc/hosts, and run "chorale reload"';
  throw failed(`cannot tell whether ${namesOf([node])} runs: ${cause}`);
}
