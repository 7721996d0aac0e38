import { fieldLines, printable, tableLines, type Style } from 'chorale/sdk/cli';
import { nodeNameOf, placeText, stateText } from '../service-text.js';
import type { Explanation, ManagerEvent, ManagerStatus, Preview, ServiceStatus } from '../types.js';

const timeText = (timeMs: number): string => (timeMs > 0 ? new Date(timeMs).toLocaleString('sv-SE') : '-');
const marked = (mark: string, texts: readonly string[]): string[] => texts.map((text) => `${mark} ${printable(text)}`);

/** Joins the blocks that are not empty, with a blank line between them. */
function joined(...blocks: (readonly string[])[]): string {
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : [lines.join('\n')])).join('\n\n');
}

function painted(service: ServiceStatus, text: string, style: Style): string {
  if (service.state === 'failed') return style.red(text);
  if (service.state === 'disabled') return style.dim(text);
  return stateText(service) === 'started' ? style.green(text) : style.yellow(text);
}

export function statusText(status: ManagerStatus, style: Style): string {
  const nameOf = (id: number): string => printable(nodeNameOf(status, id));
  const nodes = status.nodes.map(({ nodeId, name, state }) => {
    const paint = state === 'ready' ? style.green : state === 'lost' ? style.red : style.yellow;
    return [printable(name), `${nodeId}`, paint(state) + (nodeId === status.nodeId ? ', this node' : '')];
  });
  const services = status.services.map((service) => {
    const { name, owner, lastOwner, restarts, lastTransitionMs, reason } = service;
    return [
      printable(name),
      painted(service, stateText(service), style),
      owner !== undefined ? nameOf(owner) : lastOwner !== undefined ? `(${nameOf(lastOwner)})` : '-',
      `${restarts}`,
      timeText(lastTransitionMs),
      printable(reason),
    ];
  });
  const notes = [
    ...(status.quorate ? [] : ['this node has no quorum: it runs no service, and the states below may be outdated']),
    ...status.warnings,
  ];
  return joined(
    marked(style.yellow('!'), notes),
    tableLines(['node', 'id', 'state'], nodes, style),
    services.length === 0
      ? ['no valid service is configured: add one to <rm> in cluster.conf']
      : tableLines(['service', 'state', 'owner (last)', 'restarts', 'since', 'reason'], services, style),
  );
}

export function eventLine({ timeMs, severity, text }: ManagerEvent, style: Style): string {
  const paint = severity === 'error' ? style.red : severity === 'warning' ? style.yellow : String;
  return `${style.dim(timeText(timeMs))}  ${paint(printable(text))}`;
}

export function explanationText({ service, nodes, history }: Explanation, status: ManagerStatus, style: Style): string {
  const fields: [string, string][] = [
    ['service', printable(service.name)],
    ['state', painted(service, printable(placeText(service, status)), style)],
    ['since', timeText(service.lastTransitionMs)],
    ['reason', printable(service.reason)],
    ['domain', printable(service.domain ?? 'none')],
  ];
  const rows = nodes.map(({ name, eligible, reason }) => [
    printable(name),
    eligible ? style.green('yes') : style.yellow('no'),
    printable(reason),
  ]);
  return joined(
    fieldLines(fields, style),
    tableLines(['node', 'may run it', 'reason'], rows, style),
    history.map((event) => eventLine(event, style)),
  );
}

export function previewText({ errors, warnings, changes }: Preview, status: ManagerStatus, style: Style): string {
  const notes = [...marked(style.red('error:'), errors), ...marked(style.yellow('warning:'), warnings)];
  if (errors.length > 0) return joined(notes, ['The update would be refused, and nothing would change.']);
  const blocks = changes.map(({ service, change, owner, steps }) => [
    printable(`${service} is ${change}${owner === undefined ? '' : `; it runs on ${nodeNameOf(status, owner)}`}`),
    ...marked(' ', steps),
  ]);
  return joined(notes, ...blocks, [
    changes.length === 0 ? 'No service would change.' : 'No other service would change.',
  ]);
}
