import { silentLogger } from '../../../../core/base/logger.js';
import type { Processes } from '../../../../core/base/processes.js';
import { InstalledAgents } from '../../../../plugins/rgmanager/agents/installed.js';
import { loadHere, localHost } from '../../../../plugins/rgmanager/cli/local-host.js';
import type { Service } from '../../../../plugins/rgmanager/configuration/types.js';
import { LocalRunner } from '../../../../plugins/rgmanager/node/runner.js';
import type { Outcome, Presence } from '../../../../plugins/rgmanager/node/types.js';
import { sourceOf } from './documents.js';

/** A runner whose agents are real processes. */
export class RealAgents {
  readonly failures: string[] = [];
  readonly runner: LocalRunner;

  /** @param prefix a command that runs each program, such as nsenter */
  constructor(prefix: readonly string[] = []) {
    const start: Processes['start'] = (command, listener) => {
      const [program, ...rest] = [...prefix, command.program, ...(command.arguments ?? [])];
      return localHost.processes.start({ ...command, program, arguments: rest }, listener);
    };
    const end: Processes['end'] = (_name, ended) => queueMicrotask(ended);
    const agents = new InstalledAgents({ ...localHost, processes: { start, end } as Processes, log: silentLogger });
    const events = {
      failed: (_service: string, reason: string) => this.failures.push(reason),
      partial: () => undefined,
    };
    this.runner = new LocalRunner(agents, localHost.clock, silentLogger, events);
    this.runner.configure({ statusPollMs: 100, statusChildMax: 5 });
  }

  async services(content: string, attributes: string): Promise<readonly Service[]> {
    const { services, errors } = await loadHere(sourceOf(content, attributes));
    if (errors.length > 0) throw new Error(errors[0]!.text);
    return services;
  }

  /** Resolves to `ok` or to the reason for the failure. */
  act(action: 'start' | 'stop', service: Service): Promise<string> {
    return new Promise((resolve) =>
      this.runner[action](service, (outcome: Outcome) => resolve(outcome.ok ? 'ok' : outcome.reason)),
    );
  }

  probe(service: Service): Promise<Presence> {
    return new Promise((resolve) => this.runner.probe(service, resolve));
  }
}
