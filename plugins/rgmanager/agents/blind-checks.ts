import { OcfCode, hasProgramDied } from 'chorale/sdk/agents';
import type { Clock, Logger } from 'chorale/sdk/engine';
import { outlastsStop } from '../configuration/resource-type.js';
import type { AgentCall, AgentResult, ResourceAgents } from '../node/types.js';

/**
 * Stands in for a `status` that always succeeds, and so would show a dead program as running for ever. It fails the check when the
 * last process of the start has ended. An honest `status` has the last word, because its program may have been
 * restarted by hand.
 */
export class BlindChecks implements ResourceAgents {
  /** The resources whose last probe was unproven, or found no script, because that is on the service's file system. */
  private readonly suspects = new Set<string>();
  /** By resource whose check has succeeded just before its start. */
  private readonly blind = new Map<string, { hasEnded: boolean; hasDied: boolean }>();
  /** The resources that the log has named as not monitored. */
  private readonly noted = new Set<string>();

  constructor(
    private readonly agents: ResourceAgents,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {}

  run(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { action, resource, isProbe } = call;
    const { id } = resource;
    if (action !== 'status') this.blind.delete(id);
    if (action === 'start' && this.suspects.has(id)) return this.startSuspect(call, done);
    return this.agents.run(call, (result) => {
      const isAbsent = resource.type === 'script' && result.code === OcfCode.NotInstalled;
      if ((result.isUnproven === true || isAbsent) && !resource.isShared && !outlastsStop(resource))
        this.suspects.add(id);
      else if (isProbe === true) this.suspects.delete(id);
      if (action === 'status' && isProbe !== true && result.code === OcfCode.Success) this.noteIfUnmonitored(call);
      if (result.code !== OcfCode.Success || this.blind.get(id)?.hasDied !== true) return done(result);
      done({ code: OcfCode.NotRunning, remains: 'possible', text: 'its last process has ended' });
    });
  }

  private noteIfUnmonitored({ resource: { id, type } }: AgentCall): void {
    const run = this.blind.get(id);
    const isWatched = run !== undefined && (!run.hasEnded || run.hasDied);
    if (type !== 'script' || isWatched || !this.suspects.has(id) || this.noted.has(id)) return;
    this.noted.add(id);
    const cause = 'this node knows none of its processes, and has never seen its status fail';
    this.log.log('notice', `${id} is not monitored unless its status reports a stopped program: ${cause}`);
  }

  private startSuspect(call: AgentCall, done: (result: AgentResult) => void): () => void {
    let isKilled = false;
    let kill = this.run({ ...call, action: 'status', isProbe: true }, ({ isUnproven }) => {
      if (isKilled) return done({ code: undefined, text: 'start was killed' });
      const run = { hasEnded: false, hasDied: false };
      let startedAt = Infinity;
      if (isUnproven === true) this.blind.set(call.resource.id, run);
      const onLastExit: AgentCall['onLastExit'] = (end) => {
        run.hasEnded = true;
        run.hasDied = hasProgramDied(end, this.clock.now() - startedAt);
        call.onLastExit?.(end);
      };
      kill = this.agents.run({ ...call, onLastExit }, (result) => {
        startedAt = this.clock.now();
        done(result);
      });
    });
    return () => {
      isKilled = true;
      kill();
    };
  }
}
