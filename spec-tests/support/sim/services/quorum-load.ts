import { CsError, CsErrorCode } from '../../../../core/base/errors.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { cfgPlugin } from '../../../../core/services/cfg/index.js';
import { cmapPlugin, Icmap, StatisticsMap, ValueType } from '../../../../core/services/cmap/index.js';
import { evsPlugin } from '../../../../core/services/evs/index.js';
import { monPlugin } from '../../../../core/services/mon/index.js';
import { QuorumClient, type QuorumChange } from '../../../../core/services/quorum/client/client.js';
import { quorumPlugin, type QuorumEngine } from '../../../../core/services/quorum/index.js';
import { votequorumPlugin } from '../../../../core/services/votequorum/index.js';
import type { RingParameters } from '../../../../core/totem/srp/parameters.js';
import { wdPlugin } from '../../../../core/services/wd/index.js';
import { loadPlugin } from '../../../support/load-generator.js';
import { oneQuorateSide } from '../checker/quorum-property.js';
import type { Property } from '../checker/violation.js';
import { stoppedClock } from '../../../../core/sdk/testing/core-services.js';
import { simulatedMachine, simulatedPower, WATCHED_KEYS } from './machine.js';
import type { ServiceLife, ServiceLog, ServiceUsers, SimService } from './service-load.js';

interface Notification {
  readonly at: number;
  readonly process: number;
  readonly nodeId: number;
  readonly ring: string;
  readonly quorate: boolean;
  readonly members: readonly number[];
  /** Quorum was lost before the services synchronized, so this is not a joint decision of the members. */
  readonly interim: boolean;
}

/**
 * Votequorum, with the services that it depends on or that run in every cluster: cmap, cfg, pload, mon, wd and evs. One client per
 * node tracks quorum.
 */
export const quorumService: SimService = {
  name: 'quorum',
  plugins: (nodeId, nodeIds) => corePlugins(nodeId, nodeIds),
  capabilities: () => {
    const machine = simulatedMachine();
    const power = simulatedPower((what) => {
      // The host reports a service's exception, which fails the run.
      throw new Error(`the watchdog ${what}, whose resources are healthy`);
    });
    return { machine: () => machine, power: () => power };
  },
  begin: (log, _nodeIds, parameters) => {
    const notifications: Notification[] = [];
    const properties = [...quorumProperties(notifications, log), oneQuorateSide(detectionMs(parameters))];
    return { users: (life) => new QuorumTracker(life, log, notifications), properties };
  },
};

function corePlugins(nodeId: number, nodeIds: readonly number[]): Plugin[] {
  const map = new Icmap();
  for (const [position, id] of nodeIds.entries()) {
    map.setNumber(`nodelist.node.${position}.nodeid`, ValueType.U32, id);
    if (id === nodeId) map.setNumber('nodelist.local_node_pos', ValueType.U32, position);
  }
  map.setString('quorum.provider', 'corosync_votequorum');
  for (const [key, value] of WATCHED_KEYS) map.setString(key, value);
  const statistics = new StatisticsMap(stoppedClock, () => undefined);
  const actions = {
    shutdown: () => undefined,
    reload: (progress: { finished(error: number): void }) => progress.finished(CsErrorCode.OK),
    reopenLogs: () => CsErrorCode.OK,
  };
  return [
    cmapPlugin({ map, statistics, entries: [], addressOf: String, shutdown: () => undefined }),
    cfgPlugin(actions, { addressesOf: () => undefined, ownLinks: [], linksOf: () => undefined, unknownNode: 1 }),
    quorumPlugin(true),
    votequorumPlugin(),
    loadPlugin(),
    monPlugin(),
    wdPlugin(),
    evsPlugin(),
  ];
}

/** A simulated node's clock may run up to 10% slow. */
const MIN_CLOCK_RATE = 0.9;
/** Allows for frames in flight and for timer latency. */
const SLACK_MS = 100;

/** The failure detection time: a node may consider itself in a ring that has excluded it for the token and consensus timeouts. */
function detectionMs({ tokenMs, consensusMs }: RingParameters): number {
  return (tokenMs + consensusMs) / MIN_CLOCK_RATE + SLACK_MS;
}

class QuorumTracker implements ServiceUsers {
  pending = 0;
  private client: QuorumClient | undefined;

  constructor(
    private readonly life: ServiceLife,
    private readonly log: ServiceLog,
    private readonly notifications: Notification[],
  ) {}

  /** Starts tracking once the node accepts clients; afterwards, queries the quorum state. */
  act(): void {
    if (this.client === undefined) this.connect();
    else this.follow(this.client.quorate());
  }

  private connect(): void {
    const { node, clock } = this.life;
    try {
      this.client = new QuorumClient(node.connect('quorum'), { clock });
    } catch (error) {
      if (error instanceof CsError) return;
      throw error;
    }
    this.client.listen((event) => {
      if (event.kind === 'quorum') this.notified(event);
    });
    this.follow(this.client.trackStart());
  }

  private notified({ quorate, ringId, members }: QuorumChange): void {
    const { log, notifications } = this;
    const { index, nodeId } = this.life.process;
    const ring = log.ringName(ringId);
    log.saw(index, `quorum ${quorate} in ring ${ring} of ${members.join(' ')}`);
    log.quorumReported(index, quorate);
    const { report } = this.life.node.host.service('quorum')!.engine as QuorumEngine;
    notifications.push({
      at: log.now,
      process: index,
      nodeId,
      ring,
      quorate,
      members,
      interim: report.interim === true,
    });
  }

  private follow(work: Promise<unknown>): void {
    this.pending++;
    work.then(
      () => this.pending--,
      (error: Error) => {
        this.pending--;
        if (!this.log.isAlive(this.life.process.index) || this.life.node.state === 'left') return;
        this.log.problem(
          'quorum: clients are served',
          `a client of node ${this.life.process.nodeId}: ${error.message}`,
        );
      },
    );
  }
}

/** The properties of votequorum with one vote per node. */
function quorumProperties(notifications: readonly Notification[], log: ServiceLog): Property[] {
  return [
    {
      name: 'quorum: no minority is quorate',
      check: ({ history }, report) => {
        const majority = majorityOf(new Set(history.processes.map(({ nodeId }) => nodeId)).size);
        for (const { at, nodeId, ring, quorate, members } of notifications) {
          if (!quorate || members.length >= majority) continue;
          const text = `node ${nodeId} is quorate in ring ${ring} of ${members.join(' ')}; a majority is ${majority}`;
          if (!report(at, text)) return;
        }
      },
    },
    {
      name: 'quorum: members of a ring agree on quorum',
      check: (_, report) => {
        const decided = new Map<string, Notification>();
        for (const notification of notifications) {
          // The member list is empty before the first decision.
          if (notification.members.length === 0 || notification.interim) continue;
          const key = `${notification.ring} of ${notification.members.join(' ')}`;
          const first = decided.get(key);
          decided.set(key, first ?? notification);
          if (first === undefined || first.quorate === notification.quorate) continue;
          const text = `in ring ${key} node ${first.nodeId} is ${name(first)}, node ${notification.nodeId} ${name(notification)}`;
          if (!report(notification.at, text)) return;
        }
      },
    },
    {
      name: 'quorum: a majority is quorate in the end',
      check: ({ history, ending }, report) => {
        if (ending === undefined) return;
        const majority = majorityOf(new Set(history.processes.map(({ nodeId }) => nodeId)).size);
        for (const nodes of ending.components) {
          for (const notification of lastNotifications(notifications, log).filter(({ nodeId }) =>
            nodes.includes(nodeId),
          )) {
            if (notification.quorate === nodes.length >= majority) continue;
            const text = `node ${notification.nodeId} is ${name(notification)} in the end, in a partition of ${nodes.length}; a majority is ${majority}`;
            if (!report(log.now, text)) return;
          }
        }
      },
    },
  ];
}

/** The last notification of each client that survived to the end. */
function lastNotifications(notifications: readonly Notification[], log: ServiceLog): Notification[] {
  const last = new Map<number, Notification>();
  for (const notification of notifications)
    if (log.isAlive(notification.process)) last.set(notification.process, notification);
  return [...last.values()];
}

function name({ quorate }: Notification): string {
  return quorate ? 'quorate' : 'not quorate';
}

function majorityOf(nodes: number): number {
  return Math.floor(nodes / 2) + 1;
}
