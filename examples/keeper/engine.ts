import type { Configuration, PluginContext, Processes, ProcessEvent, RunningProcess, ServiceEngine } from 'chorale/sdk';

export const SERVICE = { id: 61, name: 'keeper' } as const;
/** Interval of the check whether the program should run on this node. */
const POLL_MS = 200;
/** Delay before a start: the previous node needs time to stop its copy. It also applies after the program has failed. */
const START_DELAY_MS = 2000;

/**
 * Keeps one copy of a program running in the cluster, on the quorate member with the lowest id. The program is killed as soon as
 * another node may take over, and restarted if it fails.
 */
export class KeeperEngine implements ServiceEngine {
  readonly id = SERVICE.id;
  readonly name = SERVICE.name;
  readonly priority = 10;
  readonly version = 0;
  readonly messages = [];
  private members: readonly number[] = [];
  private program: RunningProcess | undefined;
  private chosenAt: number | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly processes: Processes,
  ) {
    const poll = context.clock.timer(() => {
      this.decide();
      poll.start(POLL_MS);
    });
    poll.start(POLL_MS);
  }

  configurationChanged({ kind, members }: Configuration): void {
    if (kind === 'regular') this.members = members;
    this.decide();
  }

  /** Quorum may be lost with the ring, long before a new ring forms. */
  ringLeft(): void {
    this.decide();
  }

  private decide(): void {
    const { nodeId, quorum, clock } = this.context;
    const isChosen = quorum.quorate && Math.min(...this.members) === nodeId;
    if (!isChosen) {
      this.chosenAt = undefined;
      this.program?.signal('SIGKILL');
    } else {
      this.chosenAt ??= clock.now();
      if (this.program === undefined && clock.now() >= this.chosenAt + START_DELAY_MS) this.begin();
    }
  }

  private begin(): void {
    const { settings, log } = this.context;
    const [program, ...words] = (settings['run'] ?? '').split(' ');
    const listener = (event: ProcessEvent): void => {
      if (event.kind === 'started') log.log('notice', `${program} runs here, with pid ${event.pid}`);
      if (event.kind !== 'ended') return;
      log.log('notice', `${program} has ended: ${event.failure ?? event.signal ?? `exit code ${event.exitCode}`}`);
      this.program = undefined;
      this.chosenAt = undefined;
    };
    this.program = this.processes.start({ program: program!, arguments: words }, listener);
  }
}
