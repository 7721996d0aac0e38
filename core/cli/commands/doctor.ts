import { printable } from '../../base/printable.js';
import type { Diagnosis, Finding, Status } from '../doctor/index.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import { socketOf, timeoutOf } from '../../client/command/context.js';
import { CommandExit } from '../../client/command/exit-codes.js';
import { show, withJson, type JsonOption } from '../../client/command/options.js';
import { counted } from '../../client/command/short-number.js';
import type { Style } from '../../client/command/style.js';

const LABELS: Readonly<Record<Status, readonly [text: string, color: keyof Style]>> = {
  ok: ['ok', 'green'],
  warning: ['warning', 'yellow'],
  problem: ['PROBLEM', 'red'],
  unchecked: ['not checked', 'dim'],
};
const LABEL_WIDTH = 13;

export const doctorFamily: CommandFamily = (program, { io, daemon, finish }) => {
  withJson(
    program
      .command('doctor')
      .summary('find out why a cluster does not form, or is unstable')
      .description(
        'Checks this node and its peers for blocked ports, a small MTU, a round trip that is long for the timeouts, differing ' +
          'settings or keys, names that resolve to a loopback address and a full state directory. Each finding has a remedy, and ' +
          'what could not be checked is listed. It works with or without a running daemon, and does not disturb the ring. Run ' +
          'it as root. It exits with 4 if there is a problem or a warning.',
      )
      .option('-c, --config <file>', "the configuration; default: the running daemon's, or the default file"),
  ).action(async (options: JsonOption & { config?: string }) => {
    const { examine } = await import('../doctor/index.js');
    const choice = daemon();
    const diagnosis = await examine({
      file: options.config,
      instance: choice.instance,
      socket: socketOf(choice),
      timeoutMs: timeoutOf(choice),
      probing: (peers) => void (io.terminal && !options.json && io.err(`Probing ${counted(peers, 'peer')}...`)),
    });
    const count = (status: Status): number => diagnosis.findings.filter((one) => one.status === status).length;
    const totals = { problems: count('problem'), warnings: count('warning'), unchecked: count('unchecked') };
    const summary = `${counted(totals.problems, 'problem')}, ${counted(totals.warnings, 'warning')}, ${totals.unchecked} not checked`;
    show(io, options, { ...totals, ...diagnosis }, () => [...sections(diagnosis, io.style), summary].join('\n\n'));
    if (totals.problems + totals.warnings > 0) finish(CommandExit.UNHEALTHY);
  });
};

function sections({ nodes, findings }: Diagnosis, style: Style): string[] {
  const nameOf = ({ nodeId, name }: Diagnosis['nodes'][number]): string => `${nodeId}${name ? ` (${name})` : ''}`;
  const showsLinks = findings.some(({ link = 0 }) => link > 0);
  const section = (title: string, nodeId?: number): string =>
    [
      style.bold(printable(title)),
      ...findings.filter((one) => one.nodeId === nodeId).flatMap((one) => linesOf(one, showsLinks, style)),
    ].join('\n');
  const own = nodes.find(({ local }) => local);
  return [
    section(own === undefined ? 'This node' : `This node, ${nameOf(own)}`),
    ...nodes.filter(({ local }) => !local).map((node) => section(`Node ${nameOf(node)}`, node.nodeId)),
  ];
}

function linesOf({ status, link, text, remedy }: Finding, showsLinks: boolean, style: Style): string[] {
  const [label, color] = LABELS[status];
  const where = showsLinks && link !== undefined ? `link ${link}: ` : '';
  return [
    `  ${style[color](label.padEnd(LABEL_WIDTH))}${where}${printable(text)}`,
    ...(remedy === undefined ? [] : [`  ${''.padEnd(LABEL_WIDTH)}-> ${printable(remedy)}`]),
  ];
}
