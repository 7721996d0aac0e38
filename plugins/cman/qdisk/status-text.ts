import type { Report } from './engine/report.js';
import { DiskState } from './layout-status.js';

/** The state as a capitalized word, for status output. */
export function stateName(state: DiskState): string {
  const [name] = Object.entries(DiskState).find(([, value]) => value === state)!;
  return name[0] + name.slice(1).toLowerCase();
}

/** The status file, in qdiskd's format, which scripts parse. */
export function statusText(report: Report): string {
  const { time, node, score, mostScore, neededScore, state, initializing, visible, master, quorate } = report;
  const lines = [
    `Time Stamp: ${dateText(new Date(time * 1000))}`,
    `Node ID: ${node}`,
    `Score: ${score}/${mostScore} (Minimum required = ${neededScore})`,
    `Current state: ${stateName(state)}`,
    `Initializing Set: ${setText(initializing)}`,
    `Visible Set: ${setText(visible)}`,
  ];
  if (state !== DiskState.INITIALIZING) {
    lines.push(`Master Node ID: ${master ?? '(none)'}`);
    if (master !== undefined) lines.push(`Quorate Set: ${setText(quorate)}`);
  }
  return `${lines.join('\n')}\n\n`;
}

function setText(nodes: readonly number[]): string {
  return `{ ${nodes.map((node) => `${node} `).join('')}}`;
}

/** As C's ctime: `Sat Nov 21 07:59:42 2026`. */
function dateText(date: Date): string {
  const [weekday, month, , year] = date.toDateString().split(' ');
  const time = date.toTimeString().slice(0, 8);
  return `${weekday} ${month} ${`${date.getDate()}`.padStart(2)} ${time} ${year}`;
}
