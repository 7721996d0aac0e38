import { LocalRunner } from '../../../../plugins/rgmanager/node/runner.js';
import type { Service } from '../../../../plugins/rgmanager/configuration/types.js';
import type { AgentCall, AgentResult, Outcome, ResourceAgents } from '../../../../plugins/rgmanager/node/types.js';
import { FakeClock } from '../../../support/fake-clock.js';
import { serviceOf } from './documents.js';

/** An exit code, or an agent that runs until it is killed. */
export type Behaviour = number | 'hangs';

/** A runner whose agents keep a set of running resources. */
export class TreeBench implements ResourceAgents {
  readonly clock = new FakeClock();
  readonly events: string[] = [];
  readonly logged: string[] = [];
  /** The ids of the resources that run. */
  readonly running = new Set<string>();
  readonly active = new Set<AgentCall>();
  readonly calls: AgentCall[] = [];
  /** By `action name`, such as `stop db`. Without an entry the agent works. */
  readonly faults = new Map<string, Behaviour>();
  mostActive = 0;
  behaviour = (call: AgentCall): Behaviour | undefined => this.faults.get(textOf({ ...call, depth: 0 }));
  durationMs = (): number => 1;
  readonly runner = new LocalRunner(
    this,
    this.clock,
    { enabled: () => true, log: (_severity, text) => this.logged.push(text) },
    {
      failed: (service, reason) => this.events.push(`${service} failed: ${reason}`),
      partial: (service, isPartial) => this.events.push(`${service} ${isPartial ? 'partial' : 'whole'}`),
    },
  );

  /** A bench on which `service:s` has started, with no calls on record. */
  static started(children: string): [TreeBench, Service] {
    const bench = new TreeBench();
    const service = serviceOf(children);
    if (!bench.start(service).ok) throw new Error('the service does not start');
    bench.take();
    return [bench, service];
  }

  run(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const behaviour = this.behaviour(call);
    let isKilled = false;
    this.calls.push(call);
    this.mostActive = Math.max(this.mostActive, this.active.add(call).size);
    const timer = this.clock.timer(() => {
      this.active.delete(call);
      const code = isKilled ? undefined : ((behaviour as number | undefined) ?? this.work(call));
      done({ code, text: `${call.action} gave ${code}` });
    });
    if (behaviour !== 'hangs') timer.start(this.durationMs());
    return () => {
      isKilled = true;
      if (this.active.has(call)) timer.start(1);
    };
  }

  /** The calls since the last time, such as `start db, status db 10`. */
  take(): string {
    return this.calls.splice(0).map(textOf).join(', ');
  }

  /** The calls during this time. */
  during(seconds: number): string {
    this.clock.advance(1000 * seconds);
    return this.take();
  }

  /** The result of an operation; it throws if there is none within a second. */
  result<T>(operation: (done: (result: T) => void) => void): T {
    const results: T[] = [];
    operation((result) => results.push(result));
    if (results.length > 0) throw new Error('the operation has ended before it returned');
    for (let ms = 0; ms < 1000 && results.length === 0; ms++) this.clock.advance(1);
    if (results.length !== 1) throw new Error(`the operation has ended ${results.length} times`);
    return results[0]!;
  }

  start(service: Service): Outcome {
    return this.result((done) => this.runner.start(service, done));
  }

  stop(service: Service): Outcome {
    return this.result((done) => this.runner.stop(service, done));
  }

  probe(service: Service): string {
    return this.result((done) => this.runner.probe(service, done));
  }

  /** The calls of both phases, with a `|` between them. */
  update(next: Service): string {
    const first = this.result<Outcome>((done) => this.runner.stopChanged(next, done));
    const stops = this.take();
    const second = first.ok && this.result<Outcome>((done) => this.runner.startChanged(next.name, done)).ok;
    return `${stops} | ${this.take()}${second ? '' : ' (failed)'}`.trim();
  }

  private work({ resource: { id }, action, references }: AgentCall): number {
    if (action === 'start' || action === 'recover') this.running.add(id);
    if ((action === 'stop' && references === 0) || action === 'migrate') this.running.delete(id);
    return action === 'status' && !this.running.has(id) ? 7 : 0;
  }
}

function textOf({ action, resource, depth }: AgentCall): string {
  return `${action} ${resource.id.slice(resource.type.length + 1)}${depth === 0 ? '' : ` ${depth}`}`;
}
