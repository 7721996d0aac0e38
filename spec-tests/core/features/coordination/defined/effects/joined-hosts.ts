import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connect, type Cluster } from 'chorale';
import { freePort } from '../../../../../../core/platform/free-port.js';
import { CHORALE, CHORALED, processesWith } from '../../../../cli/processes.js';
import { programFile } from '../../../../../support/program-file.js';
import { eventually } from '../../../../../support/wait.js';

const WAIT_MS = 240_000;
const addressOf = (node: number): string => `127.0.75.${node}`;

/** A cluster from `chorale init` and `chorale join`. All nodes have one configuration, so each has its own files mounted at `local`. */
export class JoinedHosts {
  readonly local: string;
  private joinAddress = '';
  private tokens: string[] = [];

  constructor(
    private readonly directory: string,
    private readonly nodes: readonly number[],
  ) {
    this.local = join(directory, 'local');
    for (const folder of [this.local, ...nodes.map((node) => this.fileOf(node, ''))]) mkdirSync(folder);
  }

  fileOf(node: number, name = 'corosync.conf'): string {
    return join(this.directory, `n${node}`, name);
  }

  /** Resolves to the output of a command that has to succeed. */
  run(node: number, ...args: string[]): Promise<string> {
    return this.execute(node, CHORALE, ['--timeout', '240', ...args]);
  }

  async init(node: number, ...args: string[]): Promise<void> {
    const addresses = this.nodes.map(addressOf);
    const [ringPort, joinPort] = [await freePort(addresses), await freePort(addresses)];
    // The timeouts are long, because a false alarm on a busy machine would repeat runs.
    const settings = [
      'totem.host_timeout=10000',
      'totem.token=10000',
      `totem.interface.mcastport=${ringPort}`,
      'logging.to_syslog=no',
      'logging.to_logfile=yes',
      `logging.logfile=${this.local}/log`,
      'system.sched_rr=no',
      'system.rehearsal=no',
      `system.join_port=${joinPort}`,
    ].flatMap((one) => ['--set', one]);
    const output = await this.run(node, 'init', ...this.placeOf(node), ...settings, '--json', ...args);
    this.tokens = (JSON.parse(output) as { tokens: string[] }).tokens;
    this.joinAddress = `${addressOf(node)}:${joinPort}`;
  }

  async join(node: number): Promise<void> {
    await this.run(
      node,
      'join',
      this.joinAddress,
      '--token',
      this.tokens.shift()!,
      '--wait',
      '60',
      ...this.placeOf(node),
    );
  }

  async start(node: number): Promise<void> {
    await eventually(`the end of node ${node}`, () => processesWith(this.fileOf(node)).length === 0, WAIT_MS);
    await this.execute(node, CHORALED, ['-c', this.fileOf(node)]);
  }

  kill(nodes = this.nodes): void {
    for (const node of nodes) for (const pid of processesWith(this.fileOf(node))) process.kill(pid, 'SIGKILL');
  }

  connect(node: number): Promise<Cluster> {
    return connect({ path: join(this.directory, `run/choraled-n${node}.sock`), timeoutMs: WAIT_MS });
  }

  private placeOf(node: number): string[] {
    return ['-c', this.fileOf(node), '--link', addressOf(node)];
  }

  private async execute(node: number, program: string, args: readonly string[]): Promise<string> {
    const mount = ['sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', this.fileOf(node, ''), this.local];
    const command = [process.execPath, ...programFile(program), '-i', `n${node}`, ...args];
    const env = { ...process.env, NO_COLOR: '1', CHORALE_RUN_DIR: join(this.directory, 'run') };
    return (await promisify(execFile)('unshare', ['--mount', ...mount, ...command], { env })).stdout;
  }
}
