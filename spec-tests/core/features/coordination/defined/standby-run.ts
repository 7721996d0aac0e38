import { defineService, type Capabilities } from 'chorale/sdk';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { Interpreter } from '../../../../../core/features/coordination/defined/interpreter.js';
import { GroupKind, Job } from '../../../../../core/features/coordination/defined/jobs.proto.js';
import {
  NO_TASK,
  SERVICE_THREADS,
  type OpenThread,
  type Thread,
  type ThreadListener,
} from '../../../../../core/features/coordination/defined/thread.js';
import {
  DEPLOYMENT_ACTIONS,
  type DeploymentActions,
} from '../../../../../core/features/coordination/deployment/contract.js';
import { DEFINITION } from '../../../../../core/client/protocol/sessions.js';
import { createCapability, provide } from '../../../../../core/host/contract/capabilities.js';
import { SimulatedCluster } from '../../../../../core/sdk/testing/cluster.js';
import { largeFrom } from './large-state.js';
import { Deployer } from '../deployment/simulated.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';

const PROMPT = 'standby: no call waits for a copy of a large state';
const CURRENT = 'standby: a thread has the latest values';
const KEYS = 6;
/** Each write makes an idle thread due for an update. */
const VALUE_BYTES = 2 ** 18;
/** A thread takes 100 ms for a key. */
const BYTES_PER_MS = VALUE_BYTES / 100;
const PROMPT_MS = 400;
const SETTLE_MS = 1500;
const SLOW_START_MS = 6000;

const STORE = defineService({
  name: 'store',
  changes: {
    put: ({ state }, key: number, byte: number) => state.set(`${key}`, new Uint8Array(VALUE_BYTES).fill(byte)),
    peek: ({ state }): number => state.get('0')[0],
    arm: ({ timers }) => timers.start('exit', 0, 'exit'),
    disarm: ({ timers }) => timers.stop('exit'),
  },
  timers: { exit: () => undefined },
});

export const STANDBY_HISTORIES = [
  'idleThreadEnds',
  'slowMemberDelaysDeployment',
  'secondFailure',
  'timerEndsThread',
] as const;

/** Plays the history that the seed selects, with a deployed service whose state counts as large. */
export function runStandby(seed: number): Promise<ServiceRunResult> {
  return new StandbyRun(seed).play(PROMPT);
}

class StandbyRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly deployer = new Deployer(() => this.cluster, 1);
  /** By node: ends its latest thread. */
  private readonly exits = new Map<number, () => void>();
  private slowNode: number | undefined;
  private copies = 0;
  private byte = 0;

  constructor(private readonly seed: number) {
    super();
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      checkServices: false,
      plugins: (node) => [this.deployer.pluginOf(node)],
      capabilities: (node) => this.capabilitiesOf(node),
    });
  }

  async idleThreadEnds(): Promise<void> {
    this.exits.get(2)!();
    await this.cluster.run(SETTLE_MS);
    await this.failOver(1);
  }

  async slowMemberDelaysDeployment(): Promise<void> {
    const client = await this.clientOf(1);
    let isDeployed = false;
    this.slowNode = 3;
    this.copies = 0;
    void this.deploy('second').then(() => (isDeployed = true));
    // The next thread on node 1 is busy with one of these writes when the code switches.
    await this.cluster.run(SLOW_START_MS - SETTLE_MS);
    this.byte++;
    for (let at = 0; !isDeployed && at < 100; at++) {
      await this.promptly(client.put(at % KEYS, this.byte));
      await this.cluster.run(150);
    }
    await this.check(1);
    if (!isDeployed || this.copies !== 3) this.violate(PROMPT, `deployed: ${isDeployed}, with ${this.copies} copies`);
  }

  async secondFailure(): Promise<void> {
    await this.failOver(1);
    this.slowNode = 1;
    this.cluster.start(1);
    await this.cluster.formed(1, 2, 3);
    await this.check(1);
    await this.failOver(2);
  }

  /** The engine writes the timer's failure by itself, and the next job overwrites that. */
  async timerEndsThread(): Promise<void> {
    const client = await this.clientOf(1);
    await this.cluster.settled(client.arm());
    await this.cluster.run(PROMPT_MS / 2);
    await this.cluster.settled(client.disarm());
    if (await this.cluster.settled(client.disarm())) this.violate(CURRENT, 'a stopped timer is back');
  }

  protected async go(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.formed(1, 2, 3);
    await cluster.settled(this.deploy('first'));
    const client = await this.clientOf(1);
    for (let at = 0; at < KEYS; at++) await cluster.settled(client.put(at, this.byte));
    await cluster.run(SETTLE_MS);
    await cluster.settled(client.put(0, ++this.byte));
    await cluster.run(PROMPT_MS);
    await this[STANDBY_HISTORIES[this.seed % STANDBY_HISTORIES.length]!]();
  }

  private deploy(mark: string): Promise<unknown> {
    return this.deployer.deploy(1, { name: 'store', version: 1, mark });
  }

  private async clientOf(node: number) {
    return (await this.cluster.settled(this.deployer.connect(node))).service(STORE);
  }

  private async failOver(from: number): Promise<void> {
    this.cluster.crash(from);
    await this.cluster.formed(...this.nodeIds.filter((node) => node !== from));
    await this.check(3);
  }

  private async check(node: number): Promise<void> {
    const byte = await this.promptly((await this.clientOf(node)).peek());
    if (byte !== this.byte) this.violate(CURRENT, `node ${node} has read ${byte} instead of ${this.byte}`);
  }

  private async promptly<T>(call: Promise<T>): Promise<T> {
    const began = this.cluster.now;
    const result = await this.cluster.settled(call);
    const ms = Math.round(this.cluster.now - began);
    if (ms > PROMPT_MS) this.violate(PROMPT, `a call at ${Math.round(began)} ms has taken ${ms} ms`);
    return result;
  }

  private capabilitiesOf(node: number): Capabilities {
    return {
      ...largeFrom(VALUE_BYTES),
      ...provide(SERVICE_THREADS, (): OpenThread => (code, listener) => code.open(listener)),
      ...provide(DEPLOYMENT_ACTIONS, (user): DeploymentActions => ({
        ...createCapability(this.deployer.capabilitiesOf(node), DEPLOYMENT_ACTIONS, user)!,
        codeOf: ({ hash }) => ({
          ...STORE[DEFINITION],
          fingerprint: hash,
          open: (listener) => this.open(node, listener),
        }),
      })),
    };
  }

  /** The thread takes time for the bytes that it gets, and any timer ends it. */
  private open(node: number, listener: ThreadListener): Thread {
    const { inlineHost, context } = this.cluster.node(node).host.service('store')!.engine as DefinedEngine;
    let interpreter: Interpreter | undefined;
    let finish: () => void;
    const timer = context.clock.timer(() => finish());
    const exit = (task: number): void => {
      interpreter = undefined;
      listener({ kind: 'died', task, cause: 'has exited' });
    };
    const after = (ms: number, action: () => void): void => {
      finish = action;
      timer.start(ms);
    };
    this.exits.set(node, () => after(0, () => exit(NO_TASK)));
    return {
      send: (job) => {
        const { clears, groups } = Job.view(job);
        if (clears) this.copies++;
        if (groups[0]?.kind === GroupKind.TIMERS) return after(PROMPT_MS, () => exit(0));
        const startMs = interpreter === undefined && node === this.slowNode ? SLOW_START_MS : 0;
        const outcome = (interpreter ??= new Interpreter(STORE[DEFINITION], inlineHost)).run(job);
        after(startMs + job.length / BYTES_PER_MS, () => listener({ kind: 'done', outcome }));
      },
      close: () => timer.stop(),
    };
  }
}
