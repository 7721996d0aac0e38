import type { ClusterElement } from 'chorale/sdk';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../../../core/totem/srp/parameters.js';
import { DEVICE_TIMEOUT_MS } from '../../../core/host/authority/quorum-device.js';
import type { QuorumKeys } from '../../../core/replication/durable/journal-cluster.js';
import { QUICK_RING } from '../../../system/sim/cluster-run.js';
import { nodesOf, type Setting } from './history.js';

/** The name of the cluster's only resource. */
export const RESOURCE = 'a';

export function ringParametersOf({ hasLeases, variant, size }: Setting): RingParameters {
  // The rotations of an idle token would take most of the CPU time.
  const idle = { seqnoUnchangedConst: 2 };
  if (variant !== 'init' && variant !== 'whole')
    return { ...QUICK_RING, ...idle, mergeMs: 500, ...(hasLeases && { hostTimeoutMs: 800 }) };
  const tokenMs = 3000 + 650 * Math.max(0, size - 2);
  const timeouts = { tokenMs, consensusMs: 1.2 * tokenMs, ...(hasLeases && { hostTimeoutMs: 500 }) };
  return { ...DEFAULT_RING_PARAMETERS, ...idle, ...timeouts };
}

/** The time after which a ring without leases has replaced a silent node. */
export function detectionMsOf(setting: Setting): number {
  const { tokenMs, consensusMs } = ringParametersOf(setting);
  return tokenMs + consensusMs;
}

/** With `weighted`, the last node is quorate with any other one, or alone in a cluster of two. */
export function votesOf({ rule, size }: Setting): Map<number, number> {
  const heavy = rule === 'weighted' ? Math.max(2, size - 2) : 1;
  return new Map(nodesOf({ size }).map((node) => [node, node === size ? heavy : 1]));
}

export function quorumKeysOf({ rule, size }: Setting): QuorumKeys {
  if (rule === 'two_node') return { two_node: 1 };
  if (rule === 'tie') return { auto_tie_breaker: 1 };
  if (rule === 'last_man') return { last_man_standing: 1, last_man_standing_window: 5000, wait_for_all: 1 };
  if (rule !== 'ffsplit' && rule !== 'lms') return {};
  return {
    'device.model': 'net',
    'device.net.algorithm': rule,
    'device.votes': rule === 'lms' ? size - 1 : 1,
    'device.timeout': DEVICE_TIMEOUT_MS,
    'device.sync_timeout': 3 * DEVICE_TIMEOUT_MS,
  };
}

export function amfFileOf(setting: Setting): string {
  const components = { [RESOURCE]: { agent: 'ocf:test:Address', parameters: { name: RESOURCE } } };
  const app = { nodes: nodesOf(setting).map(String), retry: true, fenceOnStopFailure: true, components };
  return JSON.stringify({ applications: { app } });
}

/** The cluster.conf. Its `cman` applies only to `cman_pair`, and with a quorum disk, which has one vote less than the nodes. */
export function documentOf(setting: Setting): ClusterElement {
  const hasWatchdog = setting.method === 'watchdog';
  const hasDevices = !hasWatchdog && setting.method !== 'none';
  const nodes = nodesOf(setting).map((node) =>
    element('clusternode', { name: `n${node}`, nodeid: `${node}` }, methodsOf(setting, node)),
  );
  const devices = switchesOf(setting).map((name) => element('fencedevice', { name, agent: 'fence_switch', ip: name }));
  const script = element('script', { name: RESOURCE, file: `/etc/init.d/${RESOURCE}` });
  return element('cluster', { name: 'test', config_version: '1' }, [
    element(
      'cman',
      setting.rule === 'cman_pair'
        ? { two_node: '1', expected_votes: '1' }
        : { expected_votes: `${2 * setting.size - 1}` },
    ),
    element('fence_daemon', {
      ...(hasWatchdog && { watchdog_timeout: '5' }),
      ...(setting.variant === 'clean_start' && { clean_start: '1' }),
    }),
    element('clusternodes', {}, nodes),
    element('fencedevices', {}, hasDevices ? devices : []),
    element('rm', {}, [element('service', { name: RESOURCE, fence_on_stop_failure: '1' }, [script])]),
  ]);
}

export function switchesOf({ method }: Pick<Setting, 'method'>): string[] {
  return method === 'dual' ? ['switch', 'second'] : ['switch'];
}

function methodsOf({ method }: Setting, node: number): ClusterElement[] {
  if (method === 'watchdog' || method === 'none') return [];
  const devices = (action: string) =>
    switchesOf({ method }).map((name) => element('device', { name, port: `${node}`, action }));
  const actions = { reboot: ['reboot'], dual: ['off', 'on'], off: ['off'], fabric: ['off'] }[method];
  const fence = element('fence', {}, [element('method', { name: '1' }, actions.flatMap(devices))]);
  return method === 'fabric' ? [fence, element('unfence', {}, devices('on'))] : [fence];
}

function element(name: string, attributes: Record<string, string>, children: ClusterElement[] = []): ClusterElement {
  return [name, attributes, children];
}
