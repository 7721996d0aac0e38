import type { Clock, Logger, ProcessCommand, ProcessEvent, Processes, RunningProcess } from 'chorale/sdk/engine';
import type { Component } from '../model/entities.js';
import { OutputLines } from './output-lines.js';

/** Tells how an order went; `cause`: what was wrong. False: nobody waits for it any more. */
export type Done = (ok: boolean, cause?: string) => boolean;

interface Life {
  /** The program that is the component, as far as it did not leave that to others. */
  main: RunningProcess | undefined;
  readonly ends: (() => void)[];
}

/** Runs what starts, is, and ends the components of this node. */
export class Programs {
  private readonly lives = new Map<string, Life>();
  /** Components that may have processes, each with the number of the last program started for it. */
  private readonly started = new Map<string, number>();
  private starts = 0;

  constructor(
    private readonly processes: Processes,
    private readonly clock: Clock,
    private readonly log: Logger,
    /** Of the node's configuration: where relative paths begin. */
    private readonly folder: string,
    /** A program that was a component has ended, in the life that began with this order. */
    private readonly ended: (component: string, life: number, cause: string) => void,
  ) {}

  /** Starts a component. Of one that takes callbacks it tells a failure only: it is there when it has registered. */
  instantiate(component: Component, order: number, variables: Readonly<Record<string, string>>, done: Done): void {
    const { configuration, name, isAware } = component;
    const isItself = configuration.command.length > 0;
    const life: Life = { main: undefined, ends: [] };
    this.lives.set(name, life);
    const finish = this.within(configuration.instantiateTimeout, done);
    const words = isItself ? configuration.command : configuration.instantiate;
    if (words.length === 0) return;
    life.main = this.run(component, words, variables, (event) => {
      if (event.kind === 'started' && isItself && !isAware) finish(true);
      if (event.kind !== 'ended') return;
      life.main = undefined;
      // Who is waited for, or killed, ends as it should.
      const isMeant = life.ends.length > 0 || this.lives.get(name) !== life;
      for (const end of life.ends.splice(0)) end();
      const isStarted = !isItself && event.exitCode === 0;
      if (isStarted && !isAware) finish(true);
      if (isStarted) return;
      const wasStarting = finish(false, endOf(event));
      if (!wasStarting && !isMeant) this.ended(name, order, `its program ${endOf(event)}`);
    });
  }

  /** Ends a component that takes no callbacks, in good order. */
  terminate(component: Component, variables: Readonly<Record<string, string>>, done: Done): void {
    const { terminate, terminateTimeout } = component.configuration;
    const finish = this.within(terminateTimeout, done);
    const isGone = (): void =>
      this.whenEnded(component, () =>
        this.end(
          component.name,
          () => finish(true),
          (reason) => finish(false, reason),
        ),
      );
    if (terminate.length === 0) {
      this.lives.get(component.name)?.main?.signal('SIGTERM');
      isGone();
      return;
    }
    this.run(component, terminate, variables, (event) => {
      if (event.kind !== 'ended') return;
      if (event.exitCode === 0) isGone();
      else finish(false, `${terminate[0]} ${endOf(event)}`);
    });
  }

  /** Waits for a component that ends by itself; what is left of it after a while is killed. */
  leave(component: Component, done: Done): void {
    const finish = this.within(component.configuration.terminateTimeout, () => {
      this.kill(
        component.name,
        () => done(true),
        (reason) => done(false, reason),
      );
      return true;
    });
    this.whenEnded(component, () => finish(true));
  }

  /**
   * Kills all that is left of a component, and runs the command that cleans up after it. `isPrecaution`: it has not run, so a command that
   * fails for lack of a pid file is no error.
   */
  cleanup(component: Component, variables: Readonly<Record<string, string>>, isPrecaution: boolean, done: Done): void {
    const { cleanup, cleanupTimeout } = component.configuration;
    const finish = this.within(cleanupTimeout, done);
    let isDenied = false;
    const killed = (): void => {
      if (isDenied) return;
      if (cleanup.length === 0) {
        finish(true);
        return;
      }
      this.run(component, cleanup, variables, (event) => {
        if (event.kind !== 'ended') return;
        const outcome = `${cleanup[0]} ${endOf(event)}`;
        if (isPrecaution && event.exitCode !== 0)
          this.log.log('notice', `${component.name} has not run; ignored: ${outcome}`);
        finish(event.exitCode === 0 || isPrecaution, outcome);
      });
    };
    this.kill(component.name, killed, (reason) => {
      isDenied = true;
      finish(false, reason);
    });
  }

  /** Has `then` called when the program of a component has ended; at once if it has none. */
  whenEnded(component: Component, then: () => void): void {
    const life = this.lives.get(component.name);
    if (life?.main === undefined) then();
    else life.ends.push(then);
  }

  /** Ends everything at once. A process that cannot be killed holds `gone` back for as long as it runs. */
  killAll(gone: () => void): void {
    const names = [...new Set([...this.lives.keys(), ...this.started.keys()])];
    const lives = [...this.lives.values()];
    let left = names.length;
    if (left === 0) gone();
    this.lives.clear();
    for (const { main } of lives) main?.signal('SIGKILL');
    const ended = (): void => {
      if (--left === 0) gone();
    };
    for (const name of names) {
      this.end(name, ended, (reason) => this.log.log('error', `${name} still runs: ${reason}. Kill it by hand`));
    }
  }

  private kill(name: string, gone: () => void, failed: (reason: string) => void): void {
    const life = this.lives.get(name);
    this.lives.delete(name);
    life?.main?.signal('SIGKILL');
    this.end(name, gone, failed);
  }

  private end(name: string, gone: () => void, failed: (reason: string) => void): void {
    const last = this.started.get(name);
    const ended = (): void => {
      if (this.started.get(name) === last) this.started.delete(name);
      gone();
    };
    this.processes.end(name, ended, failed);
  }

  private run(
    { name, configuration }: Component,
    [program, ...words]: readonly string[],
    variables: Readonly<Record<string, string>>,
    listener: (event: ProcessEvent) => void,
  ): RunningProcess {
    const { environment, directory, user, openFiles } = configuration;
    const lines = new OutputLines((line) => this.log.log('info', `${name}: ${line}`));
    const command: ProcessCommand = {
      program: program!,
      arguments: words,
      environment: { ...variables, ...environment, SA_AMF_COMPONENT_NAME: name },
      cleanEnvironment: true,
      name,
      output: true,
      outputAfterEnd: true,
      directory: directory.startsWith('/') ? directory : `${this.folder}/${directory}`,
      ...(user !== '' && { user }),
      ...(openFiles > 0 && { openFiles }),
    };
    this.started.set(name, ++this.starts);
    return this.processes.start(command, (event) => {
      if (event.kind === 'output') lines.take(event.bytes);
      if (event.kind === 'ended') lines.end();
      listener(event);
    });
  }

  /** Tells how something went, once: when its time is over, it has failed. */
  private within(limit: number, done: Done): Done {
    let isOver = false;
    const finish: Done = (ok, cause) => {
      if (isOver) return false;
      isOver = true;
      timer.stop();
      return done(ok, ok ? undefined : cause);
    };
    const timer = this.clock.timer(() => void finish(false, `it took more than ${limit} ms`));
    timer.start(limit);
    return finish;
  }
}

function endOf({ exitCode, signal, failure }: ProcessEvent & { readonly kind: 'ended' }): string {
  if (failure !== undefined) return `could not be started: ${failure}`;
  return signal === undefined ? `has ended with exit code ${exitCode}` : `was ended by ${signal}`;
}
