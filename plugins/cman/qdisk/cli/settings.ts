import { openCmap } from 'chorale/cmap';
import { Option, socketOf, type DaemonChoice } from 'chorale/sdk/cli';
import { CLUSTER_DOCUMENT_KEY } from 'chorale/sdk/engine';
import type { CmanClient } from '../../index.js';
import { readClusterDocument, readSettings, type GivenSettings, type Settings } from '../index.js';

/** Attributes of the element `quorumd`, which are options too: `master_wins` is `--master-wins`. */
const SETTINGS: readonly (readonly [attribute: string, value: string, meaning: string])[] = [
  ['label', 'name', 'the disk with this label, on any device; overrides --device'],
  ['device', 'path', 'the disk'],
  ['cman_label', 'name', 'its name in cman'],
  ['votes', 'number', 'its votes; one less than there are nodes if each of them has one'],
  ['interval', 'seconds', 'length of a cycle (1)'],
  ['tko', 'looks', 'missed updates before a node is declared dead (about half of the token timeout)'],
  ['tko_up', 'looks', 'updates before a node is declared up (a third of tko, at least 2)'],
  ['upgrade_wait', 'looks', 'before a recovered node can bid for master (2)'],
  ['master_wait', 'looks', 'from a bid until the node is master (half of tko, more than tko_up)'],
  ['min_score', 'number', 'the minimum score of the heuristics (more than half)'],
  ['master_wins', '0|1', 'the master alone has the votes (1 for two nodes without configured votes or heuristics)'],
  ['reboot', '0|1', 'restart the machine when its score falls below the minimum (1)'],
  ['io_timeout', '0|1', 'restart the machine when the disk does not answer (0)'],
  ['paranoid', '0|1', 'restart the machine when a cycle takes too long (0)'],
  ['allow_kill', '0|1', 'have cman kill a node that is evicted (1)'],
  ['stop_cman', '0|1', 'leave the cluster if disk or score are not good at the start (0)'],
  ['max_error_cycles', 'looks', 'with errors, after which this program ends (0: never)'],
  ['status_file', 'path', 'file to write the status to after each cycle; "-" is standard output'],
  ['scheduler', 'rr|fifo|other', 'scheduling policy (rr)'],
  ['priority', 'number', 'real-time priority (1)'],
];

/** As parsed by commander. */
export type SettingOptions = Readonly<Record<string, unknown>> & { readonly heuristic?: readonly string[] };

export function settingOptions(): Option[] {
  const heuristic = new Option(
    '--heuristic <command>',
    'a health test, which passes with exit status 0; may be repeated',
  );
  return [
    ...SETTINGS.map((setting) => optionOf(setting)),
    heuristic.argParser((text, before: readonly string[] | undefined) => [...(before ?? []), text]),
  ];
}

/** The effective settings: options override cluster.conf. */
export async function readSettingsOf(
  options: SettingOptions,
  choice: DaemonChoice,
  cman: Pick<CmanClient, 'nodes'>,
): Promise<Settings> {
  await using cmap = await openCmap({ path: socketOf(choice) });
  const document = await cmap.get(CLUSTER_DOCUMENT_KEY, 'string');
  const { quorumd, heuristics }: GivenSettings =
    document === undefined ? { quorumd: {}, heuristics: [] } : readClusterDocument(document);
  const nodes = await cman.nodes();
  return readSettings(
    {
      quorumd: { ...quorumd, ...givenAttributes(options) },
      heuristics: options.heuristic?.map((program) => ({ program })) ?? heuristics,
    },
    {
      tokenMs: (await cmap.get('runtime.config.totem.token', 'u32')) ?? 0,
      nodeVotes: nodes.filter(({ id }) => id > 0).map(({ votes }) => votes),
    },
  );
}

function optionOf([attribute, value, meaning]: (typeof SETTINGS)[number]): Option {
  return new Option(`--${attribute.replaceAll('_', '-')} <${value}>`, meaning);
}

/** The options as cluster.conf attributes. */
function givenAttributes(options: SettingOptions): Record<string, string> {
  const given = SETTINGS.map((setting) => [setting[0], options[optionOf(setting).attributeName()]]);
  return Object.fromEntries(given.filter(([, value]) => value !== undefined)) as Record<string, string>;
}
