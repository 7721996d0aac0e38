import { SEVERITIES, type ConditionSeverity } from '../../base/conditions.js';
import { WITH_OWN_EVENT } from '../../client/protocol/node-conditions.js';
import type { NodeCondition } from '../../client/protocol/node-warnings.js';
import type { FoundEvent } from './events.js';

/** A change is reported at this poll, so that a membership change alarms nobody. */
const PATIENT_POLLS = 3;

/** The lowest severity that is reported. */
export type Threshold = ConditionSeverity | 'none';

/** The conditions of one service with one code. They are counted, since their texts change with durations and attempts. */
interface Group {
  reported: readonly NodeCondition[];
  /** The polls in a row that have found another number of them. */
  polls: number;
}

/** Reports the node's conditions when they begin, and when the last one with their code ends. */
export class ConditionEvents {
  private readonly groups = new Map<string, Group>();
  private readonly severities: readonly ConditionSeverity[];

  constructor(
    private readonly report: (event: FoundEvent) => void,
    threshold: Threshold,
  ) {
    this.severities = threshold === 'none' ? [] : SEVERITIES.slice(0, SEVERITIES.indexOf(threshold) + 1);
  }

  /** @param isKnown whether a service, or the node itself, can tell now that a condition has ended */
  update(conditions: readonly NodeCondition[], isKnown: (service?: string) => boolean): void {
    const wanted = conditions.filter(
      ({ code, severity }) => this.severities.includes(severity) && !WITH_OWN_EVENT.has(code),
    );
    for (const key of wanted.map(keyOf)) if (!this.groups.has(key)) this.groups.set(key, { reported: [], polls: 0 });
    for (const [key, group] of this.groups) {
      const now = wanted.filter((one) => keyOf(one) === key);
      const { reported } = group;
      const growth = now.length - reported.length;
      if (growth < 0 && !isKnown(reported[0]!.service)) group.polls = 0;
      else if (growth === 0 || ++group.polls >= PATIENT_POLLS) {
        if (growth > 0) this.raise(now.filter(({ text }) => !reported.some((one) => one.text === text)));
        else if (growth < 0 && now.length === 0) this.report(eventOf(reported[0]!, 'cleared'));
        if (now.length === 0) this.groups.delete(key);
        else this.groups.set(key, { reported: now, polls: 0 });
      }
    }
  }

  private raise(added: readonly NodeCondition[]): void {
    const [first] = added;
    if (first) this.report({ ...eventOf(first, first.severity), cause: added.map(({ text }) => text).join('. ') });
  }
}

function keyOf({ service = '', code }: NodeCondition): string {
  return `${service} ${code}`;
}

function eventOf({ service = 'node', code, severity }: NodeCondition, state: string): FoundEvent {
  return { service, state, nodeId: 0, name: code, condition: { code, severity } };
}
