import { spawnSync } from 'node:child_process';
import { SectorDevice, messageOf, processControl, type HostCheck } from 'chorale/sdk/cli';
import { CLUSTER_DOCUMENT_KEY } from 'chorale/sdk/engine';
import { readConfiguration } from '../../model/configuration.js';
import { openDisk } from '../device.js';
import { readClusterDocument, readSettings, type Settings } from '../index.js';
import { MAX_NODES } from '../layout.js';
import { NotPermitted, deviceWith } from './find.js';

const PROBE_MS = 5000;
const END_MS = 1000;

/** Reports all that would keep the daemon from using the quorum disk on this host. It only reads. */
const hostCheck: HostCheck = async (keys) => {
  const tokenMs = Number(keys.get('runtime.config.totem.token'));
  const { nodes, diskVotes, devicePollMs } = readConfiguration(keys, tokenMs);
  if (diskVotes === undefined) return { errors: [], warnings: [] };
  const errors = nodes
    .filter(({ id }) => id > MAX_NODES)
    .map(({ id, name }) => `it has slots for nodes 1 to ${MAX_NODES}, and ${name} has the id ${id}`);
  const warnings: string[] = [];
  if (devicePollMs < tokenMs)
    warnings.push(
      `quorum_dev_poll is below the token timeout, so a failed master can cost quorum: set it to ${tokenMs}`,
    );
  try {
    const given = readClusterDocument(String(keys.get(CLUSTER_DOCUMENT_KEY)));
    const settings = readSettings(given, { tokenMs, nodeVotes: nodes.map(({ votes }) => votes) });
    warnings.push(...settings.warnings, ...settings.heuristics.flatMap(({ program }) => missingProgramOf(program)));
    const problem = await probeInTime(settings);
    if (problem !== undefined) errors.push(problem);
  } catch (error) {
    (error instanceof NotPermitted ? warnings : errors).push(messageOf(error));
  }
  const named = (text: string): string => `quorum disk: ${text}`;
  return { errors: errors.map(named), warnings: warnings.map(named) };
};

export default hostCheck;

/** Only a plain first word is looked up. The shell that runs the heuristics also knows its own commands. */
function missingProgramOf(line: string): string[] {
  const [, name] = /^\s*([\w./-]+)(?:\s|$)/.exec(line) ?? [];
  if (name === undefined || !spawnSync('/bin/sh', ['-c', 'command -v "$0"', name], { timeout: PROBE_MS }).status)
    return [];
  return [`a heuristic needs ${name}, which this node lacks: install it`];
}

function probeInTime(settings: Settings): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      endDespiteRead();
      resolve(`a device has not answered for ${PROBE_MS / 1000} s: check the storage`);
    }, PROBE_MS);
    void probe(settings)
      .then(resolve, reject)
      .finally(() => clearTimeout(timer));
  });
}

/** Node.js does not exit while disk I/O is outstanding. A command that reports an error has finished when it has an exit code. */
function endDespiteRead(): void {
  const end = (code: number): void => processControl().endWithin(END_MS, code);
  process.once('exit', end);
  setInterval(() => process.exitCode !== undefined && end(Number(process.exitCode)), END_MS).unref();
}

async function probe(settings: Settings): Promise<string | undefined> {
  const path = await deviceWith(settings);
  try {
    await using device = await SectorDevice.open(path);
    await openDisk(device);
    return undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') throw new NotPermitted([path]);
    return `${path}: ${messageOf(error)}`;
  }
}
