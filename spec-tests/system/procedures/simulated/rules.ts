import { sum } from '../../../../core/base/sum.js';
import { ConfigText } from '../../../../core/daemon/config/config-text.js';
import { initialConfig } from '../../../../core/features/management/cli/initial-config.js';
import { simulatedAddress } from '../../../../core/sdk/testing/core-services.js';
import { DEVICE_TIMEOUT_MS } from '../../../core/host/authority/quorum-device.js';
import { range } from '../../../support/effort.js';
import type { Setting } from './cluster.js';

export interface Rule {
  readonly name: string;
  readonly sizes: readonly number[];
  /** Default: votequorum. */
  readonly provider?: 'none' | 'cman';
  /** Lines of the `quorum` section. */
  readonly lines?: (size: number) => string[];
  readonly device?: 'ffsplit' | 'lms' | 'disk';
  /** The votes of node 1. */
  readonly firstVotes?: number;
  /** By the manual: whether these hosts serve without a majority of the votes, after the other listed ones have stopped or failed. */
  readonly minorityServes?: (staying: readonly number[], listed: readonly number[], haveFailed: boolean) => boolean;
}

const section = (name: string, ...lines: string[]): string => [`${name} {`, ...lines, '}'].join('\n');
const isHalf = (some: readonly number[], all: readonly number[]): boolean => 2 * some.length === all.length;
const isLowerHalf = (some: readonly number[], all: readonly number[]): boolean =>
  isHalf(some, all) && some.includes(all[0]!);

function device(algorithm: string, ...lines: string[]): string[] {
  const timeouts = [`timeout: ${DEVICE_TIMEOUT_MS}`, `sync_timeout: ${3 * DEVICE_TIMEOUT_MS}`];
  const net = section('net', 'host: 10.0.0.100', `algorithm: ${algorithm}`);
  return [section('device', 'model: net', ...lines, ...timeouts, net)];
}

const INIT = new ConfigText(Buffer.from(initialConfig('procedures', 'n1', [simulatedAddress(1)])), 'the file of init');
const ALL = range(1, 5);
const SEVERAL = range(2, 4);
const LAST_MAN = ['last_man_standing: 1', 'wait_for_all: 1'];

export const RULES: readonly Rule[] = [
  { name: 'plain votes', sizes: ALL },
  { name: 'weighted votes', sizes: ALL, firstVotes: 2 },
  { name: 'wait_for_all', sizes: ALL, lines: () => ['wait_for_all: 1'] },
  { name: 'two_node', sizes: [2], lines: () => ['two_node: 1'], minorityServes: isHalf },
  {
    name: 'auto_tie_breaker',
    sizes: ALL,
    // As in Corosync, an odd cluster has no tie breaker without wait_for_all.
    lines: (size) => ['auto_tie_breaker: 1', `wait_for_all: ${size % 2}`],
    minorityServes: isLowerHalf,
  },
  { name: 'last_man_standing', sizes: ALL, lines: () => LAST_MAN },
  { name: 'allow_downscale', sizes: ALL, lines: () => ['allow_downscale: 1'] },
  {
    name: 'ffsplit',
    sizes: SEVERAL,
    device: 'ffsplit',
    lines: () => device('ffsplit', 'votes: 1'),
    minorityServes: isHalf,
  },
  {
    name: 'lms',
    sizes: SEVERAL,
    device: 'lms',
    lines: () => device('lms'),
    minorityServes: (staying, listed, haveFailed) => !haveFailed || isLowerHalf(staying, listed),
  },
  {
    name: 'no provider',
    sizes: ALL,
    provider: 'none',
    minorityServes: (staying, listed, haveFailed) =>
      listed.length === 2 && (!haveFailed || isLowerHalf(staying, listed)),
  },
  { name: 'cman', sizes: ALL, provider: 'cman' },
  {
    name: 'a quorum disk',
    sizes: SEVERAL,
    provider: 'cman',
    device: 'disk',
    lines: (size) => [`expected_votes: ${2 * size - 1}`],
    minorityServes: (staying, listed, haveFailed) => !haveFailed || isHalf(staying, listed),
  },
];

export const votesOf = ({ firstVotes = 1 }: Rule, hosts: readonly number[]): number =>
  sum(hosts.map((host) => (host === 1 ? firstVotes : 1)));

export function serves(rule: Rule, staying: readonly number[], listed: readonly number[], haveFailed = false): boolean {
  if (2 * votesOf(rule, staying) > votesOf(rule, listed)) return true;
  return staying.length > 0 && rule.minorityServes?.(staying, listed, haveFailed) === true;
}

export const fenceMethodOf = (host: number): string =>
  section('node', `name: n${host}`, section('method', 'name: power', section('device', 'name: pdu', `port: ${host}`)));

/** The corosync.conf of the first hosts. Its timeouts are the defaults, or the least that a quorum disk accepts. */
export function configurationOf({ rule, size, hasFencing, isAsInit }: Setting): string {
  const hosts = range(1, size);
  const listed = (host: number): string =>
    section(
      'node',
      `name: n${host}`,
      `nodeid: ${host}`,
      `ring0_addr: ${simulatedAddress(host)}`,
      `quorum_votes: ${votesOf(rule, [host])}`,
    );
  const fencing = section('fencing', section('device', 'name: pdu', 'agent: fence_pdu'), ...hosts.map(fenceMethodOf));
  const tokenMs = rule.device === 'disk' ? 10_000 : 3000;
  const isManaged = rule.provider === undefined;
  return [
    section(
      'totem',
      'version: 2',
      'cluster_name: procedures',
      'transport: udpu',
      'secauth: off',
      'config_version: 1',
      `token: ${tokenMs}`,
      ...(isAsInit ? [`host_timeout: ${INIT.get('totem.host_timeout')}`] : []),
    ),
    section('nodelist', ...hosts.map(listed)),
    section('quorum', ...(isManaged ? ['provider: corosync_votequorum'] : []), ...(rule.lines?.(size) ?? [])),
    ...(isManaged ? [section('system', 'manage_config: yes')] : []),
    ...(rule.provider === 'cman' ? [section('service', 'name: chorale/cman')] : []),
    ...(hasFencing ? [section('service', 'name: chorale/fence'), fencing] : []),
    '',
  ].join('\n');
}
