import { childrenOf, type ClusterElement } from 'chorale/sdk/engine';
import { actionOf, switchesOff } from '../agents/arguments.js';
import type {
  ConfiguredNode,
  Device,
  DeviceUse,
  FenceConfiguration,
  FenceSettings,
  Method,
  Parameters,
} from './types.js';

const MIN_RETRY_MS = 3000;

type Report = (problem: string) => void;

/** Reads the fencing elements of a cluster.conf. */
export function configurationOf(root: ClusterElement): FenceConfiguration {
  const problems: string[] = [];
  const report: Report = (problem) => void problems.push(problem);
  const devices = new Map<string, Device>();
  for (const [, attributes] of childrenOf(childrenOf([root], 'fencedevices'), 'fencedevice')) {
    const { name = '', agent = '' } = attributes;
    if (name === '' || agent === '') report(`fence device "${name}" needs a name and an agent`);
    else if (devices.has(name)) report(`fence device "${name}" is defined twice: rename one`);
    else devices.set(name, { name, agent, parameters: parametersOf(attributes) });
  }
  const nodes = childrenOf(childrenOf([root], 'clusternodes'), 'clusternode').map((node) =>
    nodeOf(node, devices, report),
  );
  const [[, daemon] = ['', {}]] = childrenOf([root], 'fence_daemon');
  return { ...settingsOf(daemon, report), nodes, devices: [...devices.values()], problems };
}

function nodeOf(element: ClusterElement, devices: ReadonlyMap<string, Device>, report: Report): ConfiguredNode {
  const { name = '', nodeid } = element[1];
  const methods = childrenOf(childrenOf([element], 'fence'), 'method').flatMap((method, at): Method[] => {
    const { name: methodName = `${at + 1}` } = method[1];
    const where = `method "${methodName}" of node ${name}`;
    const uses = usesOf([method], devices, (problem) => report(`${where} ${problem}`));
    // Configuration tools write empty methods.
    if (uses === undefined || uses.length === 0) return [];
    if (uses.some(switchesOff)) return [{ name: methodName, uses }];
    report(`${where} switches nothing off: give one of its devices the action off or reboot`);
    return [];
  });
  const node = { nodeId: Number(nodeid), name, methods };
  const unfence = unfenceOf(element, devices);
  if (typeof unfence !== 'string') return { ...node, unfence };
  const unfenceProblem = `unfencing of node ${name} ${unfence}`;
  report(unfenceProblem);
  return { ...node, unfence: [], unfenceProblem };
}

/** A node's unfence devices, or the error. */
function unfenceOf(node: ClusterElement, devices: ReadonlyMap<string, Device>): DeviceUse[] | string {
  let error = '';
  const uses = usesOf(childrenOf([node], 'unfence'), devices, (problem) => (error = problem));
  const wrong = uses?.find((use) => actionOf(use) !== '' && switchesOff(use));
  if (wrong === undefined) return uses ?? error;
  return `has the action "${actionOf(wrong)}" for device ${wrong.device.name}: write "on", and no action in the device's definition`;
}

/** Undefined if one is invalid: the rest of a method, such as one of two power supplies, would report a success without fencing. */
function usesOf(
  parents: readonly ClusterElement[],
  devices: ReadonlyMap<string, Device>,
  report: Report,
): DeviceUse[] | undefined {
  const uses: DeviceUse[] = [];
  for (const [, attributes] of childrenOf(parents, 'device')) {
    const { name = '' } = attributes;
    const device = devices.get(name);
    if (device === undefined) return void report(`uses the fence device "${name}", which is not defined`);
    const parameters = parametersOf(attributes);
    const [broken] = [...parameters, ...device.parameters].find(([, value]) => /[\r\n]/.test(value)) ?? [];
    if (broken !== undefined) return void report(`has a line break in the parameter ${broken}: remove it`);
    uses.push({ device, parameters });
  }
  return uses;
}

function parametersOf(attributes: Readonly<Record<string, string>>): Parameters {
  return Object.entries(attributes).filter(([name]) => name !== 'name');
}

function settingsOf(attributes: Readonly<Record<string, string>>, report: Report): FenceSettings {
  const read = <T>(name: string, defaultValue: T, expected: string, parse: (text: string) => T | undefined): T => {
    const text = attributes[name];
    if (text === undefined) return defaultValue;
    const value = parse(text.trim());
    if (value === undefined) report(`the fencing setting ${name} is "${text}": give ${expected}`);
    return value ?? defaultValue;
  };
  const flag = (name: string): boolean => read(name, false, '0 or 1', flagOf);
  const time = (name: string, defaultValue: number): number =>
    read(name, defaultValue, 'a number of seconds', millisecondsOf);
  const delay = <T>(name: string, defaultValue: T): number | T =>
    read<number | T>(name, defaultValue, 'a number of seconds, or -1 for no end', (text) =>
      text === '-1' ? Infinity : millisecondsOf(text),
    );
  const path = <T>(name: string, defaultValue: T): string | T =>
    read<string | T>(name, defaultValue, 'an absolute path', (text) => (text.startsWith('/') ? text : undefined));
  const postJoinDelayMs = delay('post_join_delay', undefined);
  return {
    cleanStart: flag('clean_start'),
    skipUndefined: flag('skip_undefined'),
    postJoinDelayMs: postJoinDelayMs ?? 6000,
    startupWaitMs: delay('startup_wait', postJoinDelayMs ?? 75_000),
    quorumLossDelayMs: read<number | undefined>('quorum_loss_delay', undefined, 'a number of seconds', millisecondsOf),
    postFailDelayMs: delay('post_fail_delay', undefined),
    twoNodeDelayMs: time('two_node_delay', 5000),
    retryMs: Math.max(MIN_RETRY_MS, time('override_time', 3000)),
    agentTimeoutMs: read(
      'agent_timeout',
      120_000,
      'a positive number of seconds',
      (text) => millisecondsOf(text) || undefined,
    ),
    monitorIntervalMs: time('monitor_interval', 600_000),
    watchdogSeconds: read('watchdog_timeout', 0, 'whole seconds from 2 to 999, or 0', (text) =>
      /^(?!0*1$)\d{1,3}$/.test(text) ? Number(text) : undefined,
    ),
    watchdogDevice: path('watchdog_device', '/dev/watchdog'),
    overridePath: path('override_path', undefined),
  };
}

function flagOf(text: string): boolean | undefined {
  if (/^(1|yes|true|on)$/i.test(text)) return true;
  return /^(0|no|false|off)$/i.test(text) ? false : undefined;
}

/** At most six digits, so that the time fits a timer. */
function millisecondsOf(text: string): number | undefined {
  return /^\d{1,6}(\.\d+)?$/.test(text) ? 1000 * Number(text) : undefined;
}
