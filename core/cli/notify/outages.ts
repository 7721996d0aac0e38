import { WORKLOADS } from '../../client/protocol/node-conditions.js';
import { workloadsOf, type Overview } from '../../client/protocol/overview.js';
import type { FoundEvent } from './events.js';

/** An outage without an error is reported at this poll, so that a quick switchover alarms nobody. */
const PATIENT_POLLS = 3;

const DOWN = { code: 'workload-down', severity: WORKLOADS.rows['workload-down'].severity };
const UNCONFIRMED = { code: 'workload-unconfirmed', severity: WORKLOADS.rows['workload-unconfirmed'].severity };

interface Outage {
  polls: number;
  reported?: 'plain' | 'with error';
  condition?: typeof DOWN;
}

/** Reports the workloads that are wanted, but not known to run, and their return. */
export class Outages {
  /** By service and name. */
  private readonly known = new Map<string, Outage>();

  constructor(private readonly report: (event: FoundEvent) => void) {}

  update(plugins: Overview['plugins']): void {
    const workloads = new Map(workloadsOf({ plugins }).map((one) => [`${one.service} ${one.name}`, one]));
    for (const [key, { service, name, outage, lastError, isUnconfirmed }] of workloads) {
      if (outage === '') continue;
      const known = this.known.get(key) ?? { polls: 0 };
      this.known.set(key, known);
      const kind = lastError === '' ? 'plain' : 'with error';
      const isDue = kind === 'plain' ? ++known.polls >= PATIENT_POLLS && !known.reported : known.reported !== kind;
      if (!isDue) continue;
      known.reported = kind;
      known.condition = isUnconfirmed ? UNCONFIRMED : DOWN;
      const state = isUnconfirmed ? 'unconfirmed' : 'running nowhere';
      this.report({ service, state, nodeId: 0, name, condition: known.condition, cause: outage });
    }
    for (const [key, { reported, condition = DOWN }] of this.known) {
      const [service, name] = [key.slice(0, key.indexOf(' ')), key.slice(key.indexOf(' ') + 1)];
      const now = workloads.get(key);
      // A service that is starting lists nothing yet, which does not end an outage.
      const isListed = plugins.some((one) => one.service === service && one.workloads?.shown.length);
      if (now?.outage || !isListed) continue;
      this.known.delete(key);
      if (reported)
        this.report({
          service,
          state: 'outage ended',
          nodeId: 0,
          name,
          condition,
          ...(now && { cause: now.state }),
        });
    }
  }
}
