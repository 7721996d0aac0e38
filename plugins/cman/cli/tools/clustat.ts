import { setTimeout as sleep } from 'node:timers/promises';
import { openCmap } from 'chorale/cmap';
import { packageVersion, socketOf, withService, type DaemonChoice } from 'chorale/sdk/cli';
import { CLUSTER_DOCUMENT_KEY, childrenOf, parseClusterDocument } from 'chorale/sdk/engine';
import { openResourceManager } from '../../../rgmanager/client.js';
import { managerNodesOf } from '../../../rgmanager/socket/view.js';
import { fullNameOf } from '../../../rgmanager/types.js';
import { CmanClient, CmanError, NodeState } from '../../client.js';
import { hexId, textReport, xmlReport, type Report, type Selection } from './clustat-report.js';
import type { Arguments } from './options.js';
import { ToolError, causeLine, integerOf, isDenied, isUnreachable, type Tool, type ToolContext } from './tool.js';

const CLEAR_SCREEN = '\x1b[H\x1b[2J';

export const clustat: Tool = {
  usage: ['[options]', 'Shows the members of the cluster, and the services of the resource manager.'],
  options: {
    i: ['<seconds>', 'repeat at this interval; not with -x'],
    I: ['', 'print only the id of this node'],
    m: ['<member>', 'show only this member; exit with 0 if it is online'],
    s: ['<service>', 'show only this service; exit with 0 if it runs, else with the number of its state'],
    x: ['', 'print XML'],
    Q: ['', 'print nothing; exit with 0 if the node is quorate, else with 1'],
    f: ['', 'do not compare the members with the configuration'],
    l: ['', 'show details of each service'],
    v: ['', 'print the version'],
    h: ['', 'print this help'],
  },
  refuse(help, { out }) {
    out(help);
    return 0;
  },
  async run({ options, help }, context) {
    const { out } = context;
    if ('h' in options || 'v' in options) {
      out('h' in options ? help : `clustat version ${packageVersion()}\n`);
      return 0;
    }
    if ('i' in options && 'x' in options) {
      out("Error: Options '-i' and '-x' are mutually exclusive\n");
      return 1;
    }
    if ('Q' in options) return Number(!(await ask(context, (cman) => cman.isQuorate())));
    if ('I' in options) {
      out(`${hexId((await ask(context, (cman) => cman.node(0))).id)}\n`);
      return 0;
    }
    for (; 'i' in options; await sleep(1000 * Math.max(1, integerOf(options['i'])))) await show(options, context);
    return show(options, context);
  },
};

async function show(options: Arguments['options'], context: ToolContext): Promise<number> {
  const { out, err, columns, daemon } = context;
  const [cluster, isQuorate, nodes] = await ask(context, (cman) =>
    // A node has no members before its first ring.
    Promise.all([cman.cluster(), cman.isQuorate(), cman.nodes().catch(noneIfRefused)]),
  );
  const selection: Selection = {
    member: options['m'],
    service: options['s'] === undefined ? undefined : fullNameOf(options['s']),
    isLong: 'l' in options,
    columns: columns || 80,
  };
  const configured = 'f' in options ? undefined : await configuredNames(daemon).catch(() => undefined);
  const manager = selection.member === undefined ? await managerStatus(context) : undefined;
  if ('i' in options && columns !== undefined) out(CLEAR_SCREEN);
  // Without quorum, another partition may have moved the services. The original spoils its XML with this line.
  if (manager?.quorate === false)
    ('x' in options ? err : out)('Service states unavailable: Operation requires quorum\n');
  const services = manager?.quorate ? manager.services.toSorted((a, b) => (a.name < b.name ? -1 : 1)) : [];
  const managers = services.length > 0 ? managerNodesOf(manager!) : [];
  const members = nodes.map(({ id, name, state, isSelf }) => ({
    id,
    name,
    isOnline: state === NodeState.MEMBER,
    isLocal: isSelf,
    isEstranged: id !== 0 && configured?.includes(name) === false,
    hasManager: state === NodeState.MEMBER && managers.includes(id),
  }));
  const shown = members.filter(({ isOnline, isEstranged }) => isOnline || !isEstranged);
  const report: Report = { cluster, isQuorate, members: shown, services };
  const { text, exitCode } = ('x' in options ? xmlReport : textReport)(report, selection);
  out(text);
  return exitCode;
}

function noneIfRefused(error: unknown): [] {
  if (error instanceof CmanError) return [];
  throw error;
}

function ask<T>({ daemon }: ToolContext, work: (cman: CmanClient) => Promise<T>): Promise<T> {
  return withService(daemon, CmanClient.open, work).catch((error: unknown) => {
    if (!isUnreachable(error)) throw error;
    const reason = isDenied(error) ? 'Permission denied' : 'No such file or directory';
    throw new ToolError(`Could not connect to CMAN: ${reason}`, error);
  });
}

/** Undefined if the resource manager does not answer. A cluster needs none. */
function managerStatus({ daemon, err }: ToolContext) {
  return withService(daemon, openResourceManager, (client) => client.status()).catch((error: unknown) => {
    if (!isUnreachable(error) || isDenied(error)) err(causeLine(error));
    return undefined;
  });
}

/** Undefined without a cluster.conf. */
async function configuredNames(daemon: DaemonChoice): Promise<(string | undefined)[] | undefined> {
  await using cmap = await openCmap({ path: socketOf(daemon) });
  const document = await cmap.get(CLUSTER_DOCUMENT_KEY, 'string');
  if (document === undefined) return undefined;
  const nodes = childrenOf(childrenOf([parseClusterDocument(document)], 'clusternodes'), 'clusternode');
  return nodes.length > 0 ? nodes.map(([, { name }]) => name) : undefined;
}
