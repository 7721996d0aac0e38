import { overlapOf, type Overlap } from '../../base/quorum-overlap.js';
import type { ClusterConfig } from '../config/model.js';
import { Source, isSameFault, isWarning, textsOf, type Fault } from '../config/validation/faults.js';
import { quorumFaults, votingIn } from '../config/validation/quorum-faults.js';
import {
  decodeFaults,
  validatorCommand,
  type Candidate,
  type Restart,
} from '../config/validation/validator-process.js';
import type { Overview } from '../../client/protocol/overview.js';
import { basicFaults } from '../process/basic-faults.js';
import { dependencies } from './dependencies.js';
import { helperPart } from './machine.js';
import { definePart, type PartContext, type Part, type Injected } from './part.js';
import { pluginsPart } from './reload.js';

const MAX_RUN_MS = 60_000;

const VALIDATION_USES = { options: dependencies.options, plugins: pluginsPart, helper: helperPart };

export const validationPart = definePart('validation', {
  uses: VALIDATION_USES,
  create: (daemon, uses): Validation => new HostValidation(daemon, uses),
});

/** A ring node's access to the validator. It also reports the hazards of the running configuration. */
export abstract class Validation implements Part {
  private hazards: readonly string[] = [];
  private overlap: Overlap | undefined;

  constructor(protected readonly daemon: PartContext) {}

  start(): void {
    this.configChanged(this.daemon.config);
  }

  configChanged(config: ClusterConfig): void {
    const voting = votingIn(config);
    this.overlap = voting && overlapOf(voting);
    const known = this.hazards;
    this.hazards = textsOf(quorumFaults(config).filter((fault) => !isWarning(fault)));
    for (const text of this.hazards) if (!known.includes(text)) this.daemon.log.log('warning', text);
  }

  extendOverview(overview: Overview): Overview {
    const { overlap, hazards } = this;
    return {
      ...overview,
      ...(overlap !== undefined && { quorum: { ...overview.quorum, unsafeSetting: overlap.setting } }),
      ...(hazards.length > 0 && { configHazards: hazards.join('\n') }),
    };
  }

  /** The unknown parameters that a file adds. The validator is slow, so it runs only for a file with the section of a plugin that has a check. */
  async reloadRisks(next: Candidate, stored: Candidate): Promise<string[]> {
    const checked = this.daemon.node.host.services.filter(({ plugin }) => plugin.hostCheck !== undefined);
    const hasSection = checked.some(({ name }) => next.config.entries.some(({ path }) => path.startsWith(`${name}.`)));
    if (!hasSection || next.text === stored.text) return [];
    const faults = await this.allFaults(next);
    const unknown = faults.filter(({ code }) => code === 'unknown-parameter');
    if (unknown.length === 0) return textsOf(faults.filter(({ source }) => source === Source.UNCHECKED));
    // Without a text, the validator would read the next file again.
    const known = stored.text === undefined ? [] : await this.allFaults(stored);
    return textsOf(unknown.filter((fault) => !known.some((one) => isSameFault(one, fault))));
  }

  abstract basicFaults(config: ClusterConfig): Fault[];

  abstract allFaults(candidate: Candidate | Restart): Promise<Fault[]>;

  /** Why the daemon would not start again with its present services; empty if it would. */
  abstract restartProblem(): Promise<string>;
}

/** Checks a configuration against this host, with its plugins and agents. */
class HostValidation extends Validation {
  private runs = 0;

  constructor(
    daemon: PartContext,
    private readonly uses: Injected<typeof VALIDATION_USES>,
  ) {
    super(daemon);
  }

  basicFaults(config: ClusterConfig): Fault[] {
    return basicFaults(config, { role: { isInNodelist: true, isLatencyCritical: true } });
  }

  /** An embedded node has no files to check. */
  async restartProblem(): Promise<string> {
    const { invocation } = this.uses.options;
    if (invocation === undefined) return '';
    const running = this.uses.plugins.plugins.runningSpecifiers;
    return textsOf(await this.allFaults({ ...invocation, running })).join('; ');
  }

  /** Runs the whole validator at ordinary priority. One that hangs is killed, with the agents that it has started. */
  allFaults(candidate: Candidate | Restart): Promise<Fault[]> {
    const { helper } = this.uses.helper;
    const mark = `${helper.mark}/ validator/${++this.runs}/`;
    const command = { ...validatorCommand(candidate), output: true };
    const output: Uint8Array[] = [];
    return new Promise((resolve) => {
      const finish = (ending: string): void => {
        clearTimeout(timer);
        helper.forget(run);
        const kill = helper.ask({ kind: 'end', mark }, () => helper.forget(kill));
        resolve(decodeFaults(Buffer.concat(output).toString(), ending));
      };
      const timer = setTimeout(finish, MAX_RUN_MS, 'a plugin or an agent hangs').unref();
      const run = helper.ask({ kind: 'start', command, mark }, (event) => {
        if (event.kind === 'output') output.push(event.bytes);
        if (event.kind === 'ended') finish(event.failure ?? event.signal ?? `exit code ${event.exitCode}`);
      });
    });
  }
}
