/** `chorale doctor`: examines a node and its peers, whether or not any daemon runs. */
import { existsSync, statSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import type { Condition } from '../../base/conditions.js';
import { CsError, CsErrorCode, attempt, causesOf, messageOf } from '../../base/errors.js';
import { silentLogger } from '../../base/logger.js';
import { ControlClient } from '../../client/control-client.js';
import { ConfigError, formatProblem, type Place } from '../../daemon/config/errors.js';
import { thisHost } from '../../daemon/config/host.js';
import { loadConfig, type LoadedConfig } from '../../daemon/config/load.js';
import type { ClusterConfig } from '../../daemon/config/model.js';
import { defaultSource } from '../../daemon/config/sources/default.js';
import { isWarning, type Fault } from '../../daemon/config/validation/faults.js';
import { EMBEDDED_SOURCE } from '../../client/protocol/embedded-settings.js';
import type { KeyRing } from '../../daemon/encryption/key-ring.js';
import { decodeReport, diskSpace } from '../../daemon/node-report.js';
import { readKeys } from '../../daemon/node-transport.js';
import { pidOfRunning } from '../../roles/check.js';
import { pidFilePath } from '../../daemon/process/requirements.js';
import { corosyncIsRunning, runningCorosync } from '../../platform/running-corosync.js';
import { conditionsOf } from '../../client/protocol/node-warnings.js';
import { socketPath } from '../../client/protocol/socket-path.js';
import { validate } from '../../roles/validate.js';
import { ok, problem, unchecked, warning, type Check, type Finding } from './finding.js';
import { clockOffset, diskFinding, fileFindings, keyFileFinding } from './node-findings.js';
import { peersFindings } from './peer-findings.js';
import { askDaemon } from './ports.js';
import { interfaceOf, ownLinks, surveyPeers, withLaterStatus, withPortsInUse, type Surveyor } from './survey.js';

export type { Finding, Status } from './finding.js';

export interface DoctorOptions {
  /** Missing: the running daemon's file, or the default one. */
  readonly file?: string | undefined;
  readonly instance?: string | undefined;
  readonly socket: string;
  /** For the local daemon. */
  readonly timeoutMs: number;
  /** Called before the probes, which take some seconds. */
  probing?(peers: number): void;
}

export interface Diagnosis {
  readonly file: string;
  /** Empty if the configuration cannot be read. */
  readonly nodes: readonly { readonly nodeId: number; readonly name?: string; readonly local: boolean }[];
  readonly findings: readonly Finding[];
}

const ROOT_RUN_DIRECTORY = '/run/chorale';

type LocalDaemon = Pick<Surveyor, 'overview' | 'isStopped' | 'aheadMs'> & { readonly findings: Finding[] };

export async function examine(options: DoctorOptions): Promise<Diagnosis> {
  const daemon = await localDaemon(options);
  const file = options.file ?? daemon.overview?.configFile ?? defaultSource(process.env);
  const loaded = await load(file, options.instance);
  if (Array.isArray(loaded)) {
    const rest = unchecked('ring-port', 'the peers are not known without a valid configuration', 'correct it first');
    return { file, nodes: [], findings: [...daemon.findings, ...loaded, rest] };
  }
  const { config } = loaded;
  const { keys, findings: keyFindings } = ownKeys(config);
  const surveyor = { config: withPortsInUse(config, daemon.overview), keys, ...daemon };
  const local = [...daemon.findings, ...(await hostFindings(loaded, surveyor, options)), ...keyFindings];
  if (config.nodes.length > 1) options.probing?.(config.nodes.length - 1);
  const [own, peers] = await Promise.all([ownFileFindings(surveyor), surveyPeers(surveyor)]);
  keys?.wipe();
  const later = daemon.overview && (await localDaemon(options)).overview;
  const ofPeers = peersFindings(
    surveyor,
    peers.map((peer) => withLaterStatus(peer, later)),
  );
  const nodes = config.nodes.map((node) => ({
    nodeId: node.nodeId,
    ...(node.name !== undefined && { name: node.name }),
    local: node === config.localNode,
  }));
  return {
    file: config.file,
    nodes,
    findings: [...local, ...own, ...ofPeers],
  };
}

async function localDaemon({ socket: path, timeoutMs, instance }: DoctorOptions): Promise<LocalDaemon> {
  let control: ControlClient | undefined;
  const timer = setTimeout(() => control?.close(), 2 * timeoutMs);
  try {
    control = await ControlClient.connect({ path, timeoutMs });
    const fromMs = Date.now();
    const overview = await control.overview();
    const aheadMs = clockOffset(overview.nowMs, [fromMs, Date.now()]);
    const runs = ok(
      'daemon',
      `choraled ${overview.version} runs, on a ring of node ${overview.status.members.join(', ')}`,
    );
    const warnings = conditionsOf(overview).map(conditionFinding);
    return { overview, aheadMs, isStopped: false, findings: [runs, ...warnings] };
  } catch (error) {
    if (!(error instanceof CsError)) throw error;
    const without = (finding: Finding, isStopped = false): LocalDaemon => ({
      overview: undefined,
      isStopped,
      findings: [finding],
    });
    // Other users look for a daemon in a run directory of their own.
    const isRoots = process.getuid!() !== 0 && path === socketPath() && existsSync(ROOT_RUN_DIRECTORY);
    if (error.code === CsErrorCode.ERR_ACCESS || (error.code === CsErrorCode.ERR_LIBRARY && isRoots)) {
      return without(unchecked('daemon', 'this user may not connect to the daemon', 'run this command as root'));
    }
    if (error.code !== CsErrorCode.ERR_LIBRARY || control !== undefined) {
      const remedy = 'see whether it is stopped by a signal or starved of CPU time, and restart it';
      return without(problem('daemon', `the daemon at ${path} does not respond`, remedy));
    }
    const corosync = instance === undefined ? runningCorosync() : undefined;
    if (corosync !== undefined) {
      const [text, ...remedy] = corosyncIsRunning(corosync).split('. ');
      return without(warning('daemon', text!, remedy.join('. ')));
    }
    const remedy = 'start it ("systemctl start choraled"); if it fails, "journalctl -t choraled" has the reason';
    return without(problem('daemon', `no daemon listens at ${path}`, remedy), true);
  } finally {
    clearTimeout(timer);
    control?.close();
  }
}

async function load(file: string, instance: string | undefined): Promise<LoadedConfig | Finding[]> {
  if (file === EMBEDDED_SOURCE) {
    return [unchecked('configuration', 'an embedded node has no file', 'name one with the same settings in --config')];
  }
  try {
    return await loadConfig(file, thisHost(instance));
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return error.problems.map((one) => configurationFinding(problem, formatProblem(one), one));
  }
}

/** These are the checks of `choraled -t`, which include a dry run of the start. */
async function hostFindings(
  { config, warnings, warningPlaces }: LoadedConfig,
  { isStopped }: Surveyor,
  { instance }: DoctorOptions,
): Promise<Finding[]> {
  const faults = await validate({ config }, { instance, isRunning: !isStopped || pidOfRunning(config) !== undefined });
  // The key file has a finding of its own. A daemon that runs may do so as another user, with other access to the host.
  const hasAccess =
    isStopped || process.getuid!() === 0 || attempt(() => statSync(pidFilePath(config)).uid) === process.getuid!();
  const shown = faults.filter(({ severity, code }) => code !== 'key-file' && (hasAccess || severity !== 'fatal'));
  const findings = [
    ...warnings.map((text) => configurationFinding(warning, text, warningPlaces?.get(text))),
    ...shown.flatMap((fault) =>
      fault.text.split('\n').map((line) => configurationFinding(isWarning(fault) ? warning : problem, line, fault)),
    ),
  ];
  for (const { link, localAddress } of config.satellite === undefined ? ownLinks(config) : []) {
    if (interfaceOf(localAddress)?.up === true) continue;
    const text = `this node's address on link ${link}, ${localAddress}, is on no interface that is up`;
    findings.push(problem('address', text, 'check the cable and bring the interface up, or correct the nodelist'));
  }
  if (config.satellite !== undefined) {
    findings.push(unchecked('ring-port', "a satellite's parents are not probed", 'see "chorale status" and the log'));
  }
  return findings.length > 0 ? findings : [ok('configuration', `${config.file} is valid`)];
}

/** The daemon only warns of an address that isolates a node, because the others still form a cluster. */
function configurationFinding(
  kind: typeof problem,
  message: string,
  { key = '', code }: { key?: string; code?: Place['code'] | Fault['code'] } = {},
): Finding {
  const isolates = code === 'isolating-address';
  const isAddress = isolates || code === 'address' || /\bring\d_addr$/.test(key);
  return fromMessage(
    isolates ? problem : kind,
    isAddress ? 'address' : 'configuration',
    message,
    'correct it, and check with "choraled -t"',
  );
}

function conditionFinding({ code, severity, text, remedy }: Condition): Finding {
  const finding =
    remedy === undefined
      ? fromMessage(warning, 'daemon', text, 'see "chorale status"')
      : warning('daemon', text, remedy);
  return { ...finding, code, severity };
}

/** Most of the daemon's messages end with their remedy, after a semicolon. */
function fromMessage(kind: typeof problem, check: Check, message: string, otherwise: string): Finding {
  const at = message.lastIndexOf('; ');
  return at < 0 ? kind(check, message, otherwise) : kind(check, message.slice(0, at), message.slice(at + 2));
}

function ownKeys(config: ClusterConfig): { keys: KeyRing | undefined; findings: Finding[] } {
  try {
    return { keys: readKeys(config, silentLogger), findings: [] };
  } catch (error) {
    const isDenied = causesOf(error).some(({ code }) => code === 'EACCES');
    const finding = isDenied
      ? unchecked('key', 'this user may not read the key file', 'run this command as root')
      : problem('key', messageOf(error), "copy another node's key file here");
    return { keys: undefined, findings: [finding] };
  }
}

async function ownFileFindings({ config, keys, overview, isStopped }: Surveyor): Promise<Finding[]> {
  const { stateDir } = config.system;
  if (overview === undefined || config.satellite !== undefined) {
    // The dry run reports a missing directory, unless the daemon would create it.
    if (!existsSync(stateDir)) return [];
    const isOwn = isStopped || overview !== undefined || process.getuid!() === 0;
    const notOwn = unchecked('state-directory', `${stateDir} may belong to another user`, 'run this command as root');
    return [isOwn ? diskFinding(await diskSpace(stateDir)) : notOwn];
  }
  const [own] = ownLinks(config);
  const answer = await askDaemon({ ...own!, address: own!.localAddress });
  const report =
    answer.kind === 'chorale' && answer.line !== undefined && keys ? decodeReport(answer.line, keys) : undefined;
  if (typeof report === 'object') return [...fileFindings(config, report), diskFinding(report.disk)];
  const files =
    report !== undefined
      ? keyFileFinding(config)
      : unchecked(
          'settings',
          'the daemon does not tell whether it uses the present file',
          'run "chorale reload" if in doubt',
        );
  return [...(isAbsolute(config.file) ? [files] : []), diskFinding(await diskSpace(stateDir))];
}
