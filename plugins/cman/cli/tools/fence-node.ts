import { followService, messageOf, userName, withService } from 'chorale/sdk/cli';
import { openFence, type FenceNodeStatus, type FenceStatus } from '../../../fence/client.js';
import { findNode } from '../../../fence/fenced/view.js';
import { CmanClient } from '../../client.js';
import { ToolError, linesOf, versionLine, type Tool, type ToolContext } from './tool.js';

/** The node has no devices for the action. */
const UNDEFINED = 2;

export const fenceNode: Tool = {
  usage: ['[options] <node>', 'Fences a node with its configured devices. It exits with 2 if the node has none.'],
  options: {
    U: ['', 'unfence it instead; the default is this node'],
    v: ['', 'show the result of each device'],
    V: ['', 'print the version'],
    h: ['', 'print this help'],
  },
  async run({ options, words: [given, extra], help }, context) {
    const { daemon, out, err } = context;
    if ('V' in options || 'h' in options) {
      out('V' in options ? versionLine('fence_node') : help);
      return 0;
    }
    const action = 'U' in options ? 'unfence' : 'fence';
    if (extra !== undefined) throw new Error(`unknown option ${extra}`);
    if (given === undefined && action === 'fence') throw new Error('no node name specified');
    const own = await withService(daemon, CmanClient.open, (cman) => cman.node(0)).catch((error: unknown) => {
      throw new ToolError('fence_node: cannot connect to cman', error);
    });
    const name = given ?? own.name;
    const report = (details: readonly string[]): void =>
      err('v' in options ? linesOf(details.map((detail) => `${action} ${name} ${detail}`)) : '');
    const isDefined = await (action === 'fence' ? fence : unfence)(name, report, context).catch((error: unknown) => {
      throw new ToolError(`${action} ${name} failed`, error);
    });
    if (!isDefined) report([`dev 0.0 agent none result: error no ${action === 'fence' ? 'method' : 'device'}`]);
    err(`${action} ${name} ${isDefined ? 'success' : 'undefined'}\n`);
    return isDefined ? 0 : UNDEFINED;
  },
};

type Report = (details: readonly string[]) => void;

/** Resolves to false if nothing can fence the node. */
function fence(name: string, report: Report, { daemon }: ToolContext): Promise<boolean> {
  return followService(daemon, openFence, async (client) => {
    const status = await client.status();
    const node = findNode(status.nodes, name);
    if (node === undefined || (node.methods.length === 0 && node.watchdogMs === 0)) return false;
    await client.fence(node.nodeId, { by: `${userName()} (fence_node)` }).catch((error: unknown) => {
      const tried = node.methods.filter((method) => messageOf(error).includes(`method ${method.name}: `));
      report(failureLines(tried, status));
      throw error;
    });
    const { text } =
      (await client.history()).findLast((one) => one.nodeId === node.nodeId && one.kind === 'fenced') ?? {};
    const at = node.methods.findIndex((method) => text === `method ${method.name}`);
    if (at >= 0)
      report([
        ...failureLines(node.methods.slice(0, at), status),
        ...successLines(at, node.methods[at]!.devices, status),
      ]);
    return true;
  });
}

/** Resolves to false if the node has no `<unfence>` devices. */
function unfence(name: string, report: Report, { daemon }: ToolContext): Promise<boolean> {
  return followService(daemon, openFence, async (client) => {
    const status = await client.status();
    const node = findNode(status.nodes, name);
    if (node?.unfenceDevices === undefined) return false;
    await client.unfence(node.nodeId);
    report(successLines(0, node.unfenceDevices, status));
    return true;
  });
}

/** The service reports the failure of a method, so the line names its first device. */
function failureLines(methods: FenceNodeStatus['methods'], status: FenceStatus): string[] {
  return methods.map(({ devices }, at) => `dev ${at}.0 agent ${agentOf(devices[0], status)} result: error from agent`);
}

function successLines(method: number, devices: readonly string[], status: FenceStatus): string[] {
  return devices.map((device, at) => `dev ${method}.${at} agent ${agentOf(device, status)} result: success`);
}

function agentOf(device: string | undefined, { devices }: FenceStatus): string {
  return devices.find(({ name }) => name === device)?.agent ?? 'none';
}
