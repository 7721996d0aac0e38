import type { Condition } from '../../../base/conditions.js';
import { withName } from '../../../base/node-list.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import type { Incident } from '../protocol/defined.proto.js';
import { DEFINED } from './conditions.js';

/** The status warns of an incident for this long. */
const SHOWN_MS = 10 * 60_000;
const MAX_SHOWN = 16;
const MAX_TEXT_LENGTH = 500;

/** The recent mistakes of a service's code on any member, for the status. They are not part of the state. */
export class Incidents {
  /** The latest of each subject, oldest first. */
  private readonly recent = new Map<string, { readonly condition: Condition; readonly at: number }>();

  constructor(
    private readonly service: string,
    private readonly context: Pick<PluginContext, 'nodeId' | 'clock' | 'log'>,
    private readonly multicast: (incident: Incident) => void,
  ) {}

  get conditions(): Condition[] {
    const since = this.context.clock.now() - SHOWN_MS;
    return [...this.recent.values()].filter(({ at }) => at > since).map(({ condition }) => condition);
  }

  report(subject: string, text: string): void {
    this.context.log.log('warning', `On node ${withName(this.context.nodeId, this.context.log)}, ${text}`);
    this.publish(subject, text);
  }

  /** @param origin the handler that has started the work; empty if it is unknown */
  stray(origin: string, stack: string): void {
    const { log, nodeId } = this.context;
    const work = `asynchronous work of service ${this.service}${origin && `, begun by ${this.service}.${origin},`}`;
    const text = `An uncaught error is ignored on node ${withName(nodeId, log)}; ${work} belongs in the caller: ${stack}`;
    for (const line of text.split('\n')) log.log('error', line);
    this.publish(work, `${work} has thrown ${stack.split('\n', 1)[0]!}`);
  }

  add({ subject, text }: Incident, node: number): void {
    const { recent } = this;
    recent.delete(subject);
    recent.set(subject, {
      condition: DEFINED.raise('defined-handler-incident', { node: withName(node, this.context.log), text }),
      at: this.context.clock.now(),
    });
    if (recent.size > MAX_SHOWN) recent.delete(recent.keys().next().value!);
  }

  private publish(subject: string, text: string): void {
    const incident = { subject, text: text.slice(0, MAX_TEXT_LENGTH) };
    this.add(incident, this.context.nodeId);
    this.multicast(incident);
  }
}
