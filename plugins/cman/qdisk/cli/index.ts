import {
  InvalidArgumentError,
  Option,
  withExamples,
  withJson,
  type CommandFamily,
  type JsonOption,
} from 'chorale/sdk/cli';
import { listDisks } from './list.js';
import { MOST_LABEL_BYTES } from '../index.js';
import { makeQuorumDisk, type MakeOptions } from './make.js';
import { runQuorumDisk, type RunOptions } from './run.js';
import { settingOptions } from './settings.js';

/** The equivalent of mkqdisk and qdiskd. */
const qdiskFamily: CommandFamily = (program, { io, daemon, finish }) => {
  const qdisk = program
    .command('qdisk')
    .summary('a shared disk that has votes')
    .description(
      'Creates, lists and runs quorum disks, as mkqdisk and qdiskd do. Nodes 1 to 16 of a cluster with cman can share one, also with nodes ' +
        'that run qdiskd.',
    );
  withExamples(qdisk, [
    ['Make the disk for <quorumd label="shop"/>, on one node:', ['chorale qdisk make /dev/sdb1 shop']],
    ['Find the master:', ['chorale qdisk list --json | jq -r \'.[].nodes[] | select(.state == "master") | .nodeId\'']],
  ]);
  withJson(
    qdisk
      .command('make')
      .summary('format a device as a quorum disk')
      .description(
        'Formats a shared block device, or a regular file, as a quorum disk. It refuses one that holds anything but zeros.',
      )
      .argument('<device>', 'its path')
      .argument('<label>', 'the name by which nodes find it', label)
      .option('-f, --force', 'overwrite existing data'),
  ).action((device: string, name: string, options: MakeOptions) => makeQuorumDisk(device, name, options, io));
  withJson(
    qdisk
      .command('list')
      .summary('quorum disks, and the nodes that use them')
      .description(
        "Shows the quorum disks among this machine's block devices, or on the devices named, and which nodes use them.",
      )
      .argument('[device...]', 'the devices to scan'),
  ).action((devices: string[], options: JsonOption) => listDisks(devices, options, io, finish));
  const run = qdisk
    .command('run')
    .summary('use a quorum disk on this node, until Ctrl-C')
    .description(
      "Updates this node's block on the quorum disk, runs its heuristics, and reports to cman whether the disk's votes count here. The " +
        'settings are those of the element "quorumd" of cluster.conf; options override them. A node that the others evict restarts its ' +
        'machine at once. The daemon runs this command itself if cluster.conf has that element, and gives way to one that you start.',
    );
  for (const option of settingOptions()) run.addOption(option);
  run.addOption(new Option('--supervised').hideHelp());
  run.action((options: RunOptions) => runQuorumDisk(options, daemon(), io));
};

export default qdiskFamily;

function label(text: string): string {
  if (text !== '' && Buffer.byteLength(text) <= MOST_LABEL_BYTES) return text;
  throw new InvalidArgumentError(`A label has 1 to ${MOST_LABEL_BYTES} bytes.`);
}
