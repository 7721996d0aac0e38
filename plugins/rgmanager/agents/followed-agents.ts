import { OcfCode, hasSucceeded } from 'chorale/sdk/agents';
import { doubtOf, type ProgramDoubt, type ProgramState } from 'chorale/sdk/internal';
import type { Processes } from 'chorale/sdk/engine';
import { outlastsStop } from '../configuration/resource-type.js';
import type { Resource } from '../configuration/types.js';
import type { AgentCall, AgentResult, ResourceAgents } from '../node/types.js';
import { processNameOf } from './installed.js';

interface Program {
  state: ProgramState;
  /** Its `status` is not known ever to fail. */
  readonly isBlind: boolean;
  following?: { stop(): void } | undefined;
}

/**
 * Follows the programs that the agents have started. A `status` that always succeeds would show a dead program as running for ever, so
 * the program's death fails that check. Any other `status` has the last word.
 */
export class FollowedAgents implements ResourceAgents {
  /** The resources whose last probe was unproven, or found no script, because that is on the service's file system. */
  private readonly suspects = new Set<string>();
  private readonly programs = new Map<string, Program>();

  constructor(
    private readonly agents: ResourceAgents,
    private readonly processes: Processes,
  ) {}

  doubtAbout({ id, type }: Resource): ProgramDoubt | undefined {
    const program = this.programs.get(id);
    return program && doubtOf(program.state, !program.isBlind || type !== 'script');
  }

  run(call: AgentCall, done: (result: AgentResult) => void): () => void {
    const { action, resource } = call;
    if (resource.isShared || outlastsStop(resource)) return this.agents.run(call, done);
    if (action === 'status') return this.agents.run(call, (result) => done(this.checked(call, result)));
    if (action !== 'reconfig') this.forget(resource);
    if (action !== 'start') return this.agents.run(call, done);
    const start = (isBlind: boolean): (() => void) =>
      this.agents.run(call, (result) => {
        if (hasSucceeded(action, result)) this.follow(call, isBlind);
        done(result);
      });
    if (!this.suspects.has(resource.id)) return start(false);
    let isKilled = false;
    let kill = this.run({ ...call, action: 'status', isProbe: true }, ({ isUnproven }) => {
      if (isKilled) done({ code: undefined, text: 'start was killed' });
      else kill = start(isUnproven === true);
    });
    return () => {
      isKilled = true;
      kill();
    };
  }

  private checked(call: AgentCall, result: AgentResult): AgentResult {
    const { resource, isProbe } = call;
    const { id, type } = resource;
    const program = this.programs.get(id);
    if (result.isUnproven === true || (type === 'script' && result.code === OcfCode.NotInstalled))
      this.suspects.add(id);
    else if (isProbe === true) this.suspects.delete(id);
    if (result.code !== OcfCode.Success) return result;
    // The service may be adopted, with the processes of an earlier daemon.
    if (isProbe === true && program === undefined) this.follow(call, result.isUnproven === true);
    if (program?.state.kind !== 'dead') return result;
    if (program.isBlind) return { code: OcfCode.NotRunning, remains: 'possible', text: program.state.text };
    // The `status` of many scripts only looks for a lock file, so the doubt about those remains.
    if (type !== 'script') this.forget(resource);
    return result;
  }

  private follow({ resource, checkSoon }: AgentCall, isBlind: boolean): void {
    this.forget(resource);
    const program: Program = { state: { kind: 'running', text: '' }, isBlind };
    this.programs.set(resource.id, program);
    const startCommand = resource.type === 'script' ? [resource.parameters['file']!] : [];
    program.following = this.processes.follow?.(
      { name: processNameOf(resource), startCommand, outlives: true },
      (state) => {
        const hasDied = state.kind === 'dead' && program.state.kind !== 'dead';
        program.state = state;
        if (hasDied && (isBlind || state.hasCrashed === true)) checkSoon?.();
      },
    );
  }

  private forget({ id }: Resource): void {
    this.programs.get(id)?.following?.stop();
    this.programs.delete(id);
  }
}
