import type { Store } from '../../base/store.js';
import type { ActionResult, ResourceAction } from './agent.js';
import { resourceStateOf } from './results.js';

const KEY = 'agent-checks';
/** The oldest resources are forgotten beyond this number. */
const MAX_RESOURCES = 10_000;

/**
 * Knows whose `monitor` can confirm a stop: that of a resource which it has once found not running. The `status` of some init scripts
 * always succeeds, and their stops would all fail.
 */
export class CheckHistory {
  /** For each such resource, whether it may have run since its last check. */
  private readonly mayRun = new Map<string, boolean>();
  private isSaved = true;

  constructor(private readonly store?: Store) {
    const text = new TextDecoder().decode(store?.load(KEY));
    for (const key of text.match(/.+/g) ?? []) this.mayRun.set(key, true);
  }

  /** False also where the last check has already said "not running", so that a recovery takes no longer. */
  canConfirm(stop: ResourceAction): boolean {
    return this.mayRun.get(keyOf(stop)) === true;
  }

  note(call: ResourceAction, result: ActionResult): void {
    const key = keyOf(call);
    if (call.action === 'monitor' && ['stopped', 'dead'].includes(resourceStateOf(result))) {
      this.isSaved &&= this.mayRun.has(key);
      this.mayRun.set(key, false);
      if (this.mayRun.size > MAX_RESOURCES) this.mayRun.delete(this.mayRun.keys().next().value!);
    } else if (call.action !== 'stop' && this.mayRun.has(key)) this.mayRun.set(key, true);
    // The next daemon finds a started resource running, and cannot learn this itself.
    if (call.action !== 'start' || this.isSaved) return;
    this.isSaved = true;
    this.store?.save(KEY, new TextEncoder().encode([...this.mayRun.keys()].join('\n')));
  }
}

function keyOf({ agent, instance }: ResourceAction): string {
  return JSON.stringify([instance, agent.kind === 'systemd' ? agent.unit : agent.path]);
}
