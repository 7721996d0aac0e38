import { isRunning, isUnitOf, startInBackground, startUnit, type DaemonChoice } from 'chorale/sdk/cli';
import type { Arguments } from './options.js';
import { ToolError } from './tool.js';

/** The variables through which the daemon takes the options of `cman_tool join`. */
const VARIABLES: Readonly<Record<string, string>> = {
  c: 'CMAN_CLUSTER_NAME',
  n: 'CMAN_NODENAME',
  N: 'CMAN_NODEID',
  v: 'CMAN_VOTES',
  e: 'CMAN_EXPECTEDVOTES',
  2: 'CMAN_2NODE',
  m: 'CMAN_MCAST_ADDR',
  p: 'CMAN_IP_PORT',
  k: 'CMAN_KEYFILE',
  X: 'CMAN_NOCONFIG',
};

/** Starts the daemon: in its unit, unless the caller has settings that the unit would not get. */
export async function join(options: Arguments['options'], daemon: DaemonChoice): Promise<void> {
  if ('2' in options && Number(options['e']) !== 1)
    throw new Error(`expected_votes value (${options['e'] ?? 0}) invalid in two node mode`);
  if (await isRunning(daemon)) throw new Error('Node is already active');
  const given = Object.entries(VARIABLES).filter(([letter]) => letter in options);
  const hasSettings =
    given.length > 0 ||
    ['C', 'A', 'P'].some((letter) => letter in options) ||
    Object.keys(process.env).some((name) => name.startsWith('COROSYNC_'));
  const variables = {
    ...Object.fromEntries(given.map(([letter, name]) => [name, options[letter] || 'true'])),
    COROSYNC_DEFAULT_CONFIG_IFACE: [
      ...('X' in options ? [] : [options['C'] ?? 'xmlconfig']),
      'cmanpreconfig',
      ...('A' in options ? [] : ['openaisserviceenablestable']),
    ].join(':'),
  };
  try {
    if (isUnitOf(daemon) && !hasSettings) await startUnit();
    else await startInBackground('P' in options ? ['-p'] : [], variables);
  } catch (error) {
    throw new ToolError("cman_tool: corosync daemon didn't start", error);
  }
}
