import type { Mutation } from '../mutation.js';

function mutation(id: string, breaks: string, file: string, find: string, replace: string, ...properties: string[]): Mutation {
  const names = properties.map((property) => `fence: ${property}`);
  return { id: `fence-${id}`, breaks, file: `plugins/${file}`, find, replace, properties: names, runs: 'fence' };
}

/** Bugs in fencing (docs/operating/fencing.md). */
export const fenceMutations: readonly Mutation[] = [
  mutation('failure-counts', 'only a successful agent fences', 'fence/domain.ts', 'if (ok) return this.fenced(', 'if (ok || !cancelled) return this.fenced(', 'only an agent', 'no work moves'),
  mutation('timeout-counts', 'an agent that was killed has not fenced', 'fence/agents/actions.ts', "if (exitCode !== 0) return text;\n  }\n  return undefined;", "if (exitCode) return text;\n  }\n  return undefined;", 'only an agent', 'no work moves'),
  mutation('amf-does-not-wait', 'AMF waits for fencing', 'amf/fence-watch.ts', "fence?.stateOf(nodeId) !== 'fenced'", 'fence === undefined', 'no work moves'),
  mutation('without-quorum', 'only a quorate side fences', 'fence/engine.ts', 'quorum: context.quorum,', 'quorum: { quorate: true },', 'a side without quorum', 'the delays'),
  mutation('everybody-executes', 'one node runs the agents', 'fence/executor.ts', 'attempt?.executor === this.dependencies.nodeId ?', 'attempt !== undefined ?', 'one executor'),
  mutation('dead-executor-stays', 'another node takes over from a dead executor', 'fence/domain.ts', 'this.nodes.get(attempt.executor)?.run !== attempt.run', 'attempt.run === 0', 'every victim'),
  mutation('no-retry', 'a failed attempt is repeated', 'fence/executor.ts', 'waiters.length > 0 ? 0 : retryMs', 'waiters.length > 0 ? retryMs : Infinity', 'every victim'),
  mutation('no-timeout', 'a hanging agent is killed', 'fence/agents/agents.ts', 'timer.start(timeoutMs);', '', 'every victim'),
  mutation('graceful-leave-is-fenced', 'a node that leaves gracefully is spared', 'fence/domain.ts', "if (!joined && this.state.stateOf(nodeId) === 'member') this.recordOf(nodeId).state = 'outside';\n    this.reconcile(cause);", 'void cause;', 'a node that left'),
  mutation('clean-rejoin-is-fenced', 'a node that rejoins cleanly is spared', 'fence/domain.ts', 'if (node.hasKernelState) return false;', 'if (!node.hasKernelState) return false;', 'a node that left'),
  mutation('no-post-fail-delay', 'post_fail_delay', 'fence/executor.ts', 'postJoinDelayMs : postFailDelayMs', 'postJoinDelayMs : 0 * postFailDelayMs', 'the delays', 'a node that left'),
  mutation('no-post-join-delay', 'post_join_delay', 'fence/executor.ts', '? postJoinDelayMs :', '? 0 * postJoinDelayMs :', 'the delays', 'a node that left'),
  mutation('no-startup-fencing', 'absent nodes are fenced at the start', 'fence/domain.ts', 'state.isStarted ? [] : startup', 'startup.slice(0, 0)', 'absent nodes'),
  mutation('work-before-unfencing', 'a node is unfenced before it works', 'fence/engine.ts', ' || !this.unfencing.isDone', '', 'a node is unfenced'),
  mutation('no-race-delay', 'the higher of two nodes waits', 'fence/executor.ts', '? 0 : twoNodeDelayMs', '? twoNodeDelayMs : 0', 'one of two'),
];
