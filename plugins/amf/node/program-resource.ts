import type { ActionDone, Clock, Processes, ProgramSupervisor, SupervisedProgram } from 'chorale/sdk/engine';
import { outlastsProcesses } from '../configuration/agents.js';
import { Resource, type Definition } from './resource.js';

interface Dependencies {
  readonly programs: ProgramSupervisor;
  readonly processes: Processes;
  readonly clock: Clock;
  /** Whether a proxy has started the component. */
  wasStartedByProxy(component: string): boolean;
}

/** Starts and stops one component by its commands. */
export class ProgramResource extends Resource {
  constructor(
    definition: Definition,
    private readonly dependencies: Dependencies,
  ) {
    super(definition, dependencies.clock);
  }

  get drainTimeoutMs(): number {
    return this.needsCleanup ? this.definition.configuration.cleanupTimeout : 0;
  }

  start(done: ActionDone): void {
    this.dependencies.programs.start(this.program, this.definition.life, done);
  }

  stop(isGentle: boolean, done: ActionDone): void {
    const { program, dependencies } = this;
    const hasRun = this.evidence === 'recorded' || dependencies.wasStartedByProxy(program.name);
    if (!isGentle) dependencies.programs.cleanup(program, !hasRun, this.current(done));
    else if (program.reportsReady) dependencies.programs.awaitExit(program, this.current(done));
    else dependencies.programs.stop(program, this.current(done));
  }

  drain(_isGentle: boolean, done: ActionDone): void {
    const { programs, processes } = this.dependencies;
    const finish = this.current(done);
    if (this.needsCleanup || this.isInherited) return programs.cleanup(this.program, !this.needsCleanup, finish);
    processes.end(
      this.definition.name,
      () => finish(true),
      (reason) => finish(false, reason),
    );
  }

  private get needsCleanup(): boolean {
    return this.evidence === 'recorded' && outlastsProcesses(this.definition.configuration);
  }

  private get program(): SupervisedProgram {
    const { name, configuration, environment, directory } = this.definition;
    const { user, openFiles } = configuration;
    return {
      name,
      command: configuration.command,
      startCommand: configuration.instantiate,
      stopCommand: configuration.terminate,
      cleanupCommand: configuration.cleanup,
      startTimeoutMs: configuration.instantiateTimeout,
      stopTimeoutMs: configuration.terminateTimeout,
      cleanupTimeoutMs: configuration.cleanupTimeout,
      reportsReady: configuration.category !== 'local',
      options: { environment, directory, ...(user !== '' && { user }), ...(openFiles > 0 && { openFiles }) },
    };
  }
}
