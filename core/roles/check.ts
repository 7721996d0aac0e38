import { existsSync, readFileSync, statSync } from 'node:fs';
import { text as readAll } from 'node:stream/consumers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ConfigError, formatProblem } from '../daemon/config/errors.js';
import { runsClusterConf } from '../daemon/config/cluster-conf/in-use.js';
import { thisHost } from '../daemon/config/host.js';
import { loadConfig } from '../daemon/config/load.js';
import type { ClusterConfig } from '../daemon/config/model.js';
import { startingHost } from '../daemon/config/running-host.js';
import { Source, textsOf, type Fault } from '../daemon/config/validation/faults.js';
import { decodeCandidate, encodeFaults, type Restart } from '../daemon/config/validation/validator-process.js';
import { isOptional } from '../daemon/optional-services.js';
import { fatal } from '../daemon/process/basic-faults.js';
import { pidFilePath } from '../daemon/process/requirements.js';
import { ExitCode, StartError } from '../host/contract/errors.js';
import { onUncaughtError } from '../host/loading/stray-errors.js';
import { upgradeSteps } from '../migrations/files/upgrade-steps.js';
import { corosyncIsRunning, runningCorosync } from '../platform/running-corosync.js';
import { roleOf } from './index.js';
import { validate as validateCandidate } from './validate.js';

/** The log lines of the plugins' uncaught errors. */
const uncaught: string[] = [];

/** The output and exit code of `choraled -t`. */
export interface CheckResult {
  readonly exitCode: number;
  readonly lines: readonly string[];
}

/** For a process that only checks: a plugin's uncaught error becomes a fault of the configuration, and does not end the check. */
export function collectPluginErrors(): void {
  onUncaughtError({ log: { log: (_severity, line) => void uncaught.push(line) } });
}

/** Checks a configuration and the host's prerequisites as the daemon would, without starting or creating anything. */
export async function checkConfiguration(file: string, instance: string | undefined): Promise<CheckResult> {
  const { exitCode, lines, isSuite } = await checkNode(file, instance);
  // The validator names the old daemons for a cluster.conf, whose switch takes other steps.
  const corosync = isSuite ? undefined : runningCorosync();
  if (corosync === undefined) return { exitCode, lines };
  // An instance with other ports can run beside Corosync.
  const text = corosyncIsRunning(corosync);
  return { exitCode, lines: exitCode === 0 ? [`warning: ${text}`, ...lines] : [...lines, text] };
}

/** The output of the process that `validatorCommand` describes. */
export async function checkStandardInput(): Promise<string> {
  const request = decodeCandidate(await readAll(process.stdin));
  return encodeFaults(await ('config' in request ? validate(request) : restartFaults(request)));
}

async function validate(...call: Parameters<typeof validateCandidate>): Promise<Fault[]> {
  const faults = await validateCandidate(...call);
  // Node.js reports a dropped promise only when the present turn ends.
  await nextTurn();
  if (uncaught.length === 0) return faults;
  return [...faults, ...fatal(Source.START, [new StartError(ExitCode.SERVICE_ENGINE, uncaught.splice(0).join('\n'))])];
}

/** The faults that would prevent a start, or cost the node a service that it has now. */
async function restartFaults({ source, instance, workingDirectory, running }: Restart): Promise<Fault[]> {
  try {
    const { config } = await loadConfig(source, startingHost({ ...thisHost(instance), workingDirectory }));
    const services = config.services.filter((one) => running.includes(one.specifier) || !isOptional(one, config));
    const faults = await validate(
      { config: { ...config, services } },
      { instance, isRunning: true, isStartOnly: true },
    );
    return faults.filter(({ severity, code }) => severity === 'fatal' && code !== 'tolerated');
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map((problem) => ({ severity: 'fatal', source: Source.START, text: formatProblem(problem) }));
  }
}

async function checkNode(file: string, instance: string | undefined): Promise<CheckResult & { isSuite?: boolean }> {
  try {
    const { config, warnings } = await loadConfig(file, thisHost(instance));
    const running = pidOfRunning(config);
    const faults = await validate({ config }, { instance, isRunning: running !== undefined });
    const errors = faults.filter(({ exitCode }) => exitCode !== undefined);
    const others = faults.filter((fault) => !errors.includes(fault));
    const warned = [...warnings, ...textsOf(others)].map((warning) => `warning: ${warning}`);
    const notes = [...warned, ...upgradeSteps(config, warned)];
    const exitCode = errors[0]?.exitCode;
    const isSuite = runsClusterConf(config);
    if (exitCode !== undefined)
      return { exitCode, isSuite, lines: [...notes, ...errors.flatMap(({ text }) => text.split('\n'))] };
    const good = `${config.file}: good: ${roleOf(config).describe(config)}`;
    return {
      exitCode: 0,
      isSuite,
      lines: [...notes, running === undefined ? good : `${good}, which runs with pid ${running}`],
    };
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { exitCode: error.exitCode, lines: error.message.split('\n') };
  }
}

/** The pid of a running daemon of this name, which holds the pid file's lock, the ports and the sockets. */
export function pidOfRunning(config: ClusterConfig): number | undefined {
  const path = pidFilePath(config);
  if (!existsSync(path)) return undefined;
  const pid = readFileSync(path, 'utf8').trim();
  const lock = ` ${pid} [0-9a-f:]+:${statSync(path).ino} `;
  return pid !== '' && new RegExp(lock).test(readFileSync('/proc/locks', 'utf8')) ? Number(pid) : undefined;
}
