import { satelliteKey, masterKey } from '../../../../core/base/satellite-keys.js';
import { sodiumCipher } from '../../../../core/platform/sodium-cipher.js';
import { ValueType } from '../../../../core/services/cmap/protocol.js';
import { SERVICES_KEY } from '../../../../core/features/satellites/engine/forwarded-services.js';
import type { QuorumState } from '../../../../core/features/satellites/link/entries.js';
import { Satellite, type SatelliteOptions } from '../../../../core/features/satellites/satellite/satellite.js';
import type {
  LinkName,
  ServerOrder,
  ServerReport,
  ServerRules,
} from '../../../../core/features/satellites/server/messages.js';
import { SatelliteServer } from '../../../../core/features/satellites/server/server.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { Scheduler } from '../../../../core/sdk/testing/scheduler.js';
import { VirtualClock } from '../../../../core/sdk/testing/virtual-clock.js';
import { VirtualStreams } from '../../../../core/sdk/testing/virtual-streams.js';

export const PORT = 5405;
export const MASTER = masterKey(sodiumCipher, new Uint8Array(256).fill(0x41));
export const RULES: ServerRules = { master: MASTER, nodeIds: [[1000, 9999]], refused: [], limit: 1000 };
export const TIMES = { tokenMs: 1000, beatMs: 1000, leaseMs: 3000, goneMs: 4500 };
const PULSE_MS = 250;
const NO_SERVICES = { key: SERVICES_KEY, type: ValueType.STRING, value: Uint8Array.of(0) };

export const hostOf = (nodeId: number): string => `10.0.${nodeId >> 8}.${nodeId & 255}`;

export function word(quorate: boolean, members: readonly number[]): QuorumState {
  return { quorate, expected: 3, total: members.length, needed: 2, flags: quorate ? 2 : 0, members };
}

/** A parent's server, and a ring's side that takes whoever comes. */
export interface TestParent {
  readonly server: SatelliteServer;
  readonly reports: ServerReport[];
  serves: boolean;
  order(order: ServerOrder): void;
}

/** What a satellite's programs would see. */
export interface TestSatellite {
  readonly satellite: Satellite;
  readonly keys: Map<string, Uint8Array>;
  readonly quorate: { readonly at: number; readonly quorate: boolean }[];
  readonly log: string[];
}

/** Parents and satellites on a virtual network, without a ring. */
export class World {
  readonly scheduler = new Scheduler();
  readonly streams = new VirtualStreams(this.scheduler);
  private readonly random = new Random(1, 'satellites');

  parent(nodeId: number, rules: Partial<ServerRules> = {}, members: readonly number[] = [1, 2, 3]): TestParent {
    const clock = new VirtualClock(this.scheduler, 1);
    const reports: ServerReport[] = [];
    const server = new SatelliteServer({
      clock,
      cipher: sodiumCipher,
      streams: this.streams.of(hostOf(nodeId)),
      nodeId,
      listen: { host: hostOf(nodeId), port: PORT },
      rules: { ...RULES, ...rules },
      report: (report) => {
        reports.push(report);
        if (report.kind === 'attach') clock.timer(() => attached(report.link)).start(1);
      },
    });
    const attached = (link: LinkName): void => server.order({ kind: 'attached', link });
    const order = (one: ServerOrder): void =>
      server.order(one.kind === 'keys' && one.isFull ? { ...one, news: [NO_SERVICES, ...one.news] } : one);
    const parent: TestParent = { server, reports, serves: true, order };
    const pulse = clock.timer(() => {
      server.order({ kind: 'pulse', serves: parent.serves });
      pulse.start(PULSE_MS);
    });
    pulse.start(0);
    server.open();
    order({ kind: 'keys', isFull: true, news: [] });
    server.order({ kind: 'times', times: TIMES });
    server.order({
      kind: 'status',
      status: { ringId: { representative: 1, seq: 4 }, members, quorum: word(true, members) },
    });
    return parent;
  }

  satellite(nodeId: number, parents: readonly number[], options: Partial<SatelliteOptions> = {}): TestSatellite {
    const clock = new VirtualClock(this.scheduler, 1);
    const keys = new Map<string, Uint8Array>();
    const quorate: { at: number; quorate: boolean }[] = [];
    const log: string[] = [];
    const satellite = new Satellite({
      clock,
      cipher: sodiumCipher,
      streams: this.streams.of(hostOf(nodeId)),
      entropy: this.random.split(`${nodeId}`),
      log: { enabled: () => true, log: (severity, text) => log.push(`${severity} ${text}`) },
      nodeId,
      name: `machine-${nodeId}`,
      key: satelliteKey(sodiumCipher, MASTER, nodeId),
      run: () => 1,
      parents: () => parents.map((parent) => ({ host: hostOf(parent), port: PORT })),
      listener: {
        cluster: (_ringId, _members, _word, now) => {
          if (quorate.at(-1)?.quorate !== now) quorate.push({ at: this.scheduler.now, quorate: now });
        },
        keys: (news, isFull) => {
          if (isFull) keys.clear();
          for (const { key, value } of news) {
            if (value === undefined) keys.delete(key);
            else keys.set(key, value);
          }
        },
        moved: () => undefined,
      },
      ...options,
    });
    satellite.start();
    return { satellite, keys, quorate, log };
  }

  run(milliseconds: number): void {
    this.scheduler.runUntil(this.scheduler.now + milliseconds);
  }
}
