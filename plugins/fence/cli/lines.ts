import { printable, tableLines, type Style } from 'chorale/sdk/cli';
import type { FenceEvent, FenceNodeStatus, FenceStatus } from '../client.js';
import { stateText } from '../state-text.js';

const timeText = (timeMs: number): string => new Date(timeMs).toLocaleString('sv-SE');

export function statusLines(status: FenceStatus, warnings: readonly string[], style: Style): string[] {
  const nodes = status.nodes.map((node) => {
    const { name, nodeId, state, methods, watchdogMs, lastFence } = node;
    const ways = [
      ...methods.map(
        ({ devices, evidence }) => [...new Set(devices)].join(' + ') + (evidence === 'none' ? ' (does not count)' : ''),
      ),
      ...(watchdogMs > 0 ? [`watchdog (${Math.ceil(watchdogMs / 1000)} s)`] : []),
    ];
    const paint = { member: style.green, outside: style.dim, victim: style.red, fenced: style.yellow }[state];
    return [
      printable(name),
      paint(printable(stateText(node, status))) + (nodeId === status.master ? ', master' : ''),
      printable(ways.join(', then ')) || 'none',
      lastFence === undefined ? '-' : `${timeText(lastFence.timeMs)} by ${lastFence.how}`,
    ];
  });
  const devices = status.devices.map(({ name, agent, error }) => [
    printable(name),
    printable(agent),
    error === '' ? 'no error' : style.red('fails'),
  ]);
  const blocks = [
    warnings.map((text) => `${style.yellow('!')} ${printable(text)}`),
    tableLines(['node', 'state', 'devices', 'last fenced'], nodes, style),
    tableLines(['device', 'agent', 'monitoring'], devices, style),
  ];
  return blocks.filter((lines) => lines.length > 0).flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]));
}

export function historyLines(events: readonly FenceEvent[], nodes: readonly FenceNodeStatus[], style: Style): string[] {
  const nameOf = (id: number): string => printable(nodes.find(({ nodeId }) => nodeId === id)?.name ?? `${id}`);
  const rows = events.map(({ timeMs, nodeId, kind, count = 1, reporter, text }) => [
    timeText(timeMs),
    nameOf(nodeId),
    count > 1 ? `${kind} ${count} times` : kind,
    nameOf(reporter),
    printable(text),
  ]);
  return rows.length === 0
    ? ['no node has been fenced']
    : tableLines(['time', 'node', 'event', 'from', ''], rows, style);
}
