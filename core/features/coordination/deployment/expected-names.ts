import { SERVICE_NAME } from '../../../host/contract/plugin.js';
import { SESSIONS } from '../../../client/protocol/sessions.js';
import type { SessionEngine } from '../../../replication/sessions/session-engine.js';
import type { DeploymentEngine } from './engine.js';

const NAMES_KEY = 'names';

/** Makes clients wait for a service that may be deployed, instead of being told that there is none. */
export class ExpectedNames {
  /** The names of the last current state, so that the sockets of these services exist while the log is being read. */
  private stored: readonly string[] | undefined;

  constructor(private readonly engine: DeploymentEngine) {}

  update(doubt = this.engine.doubt): void {
    const { loader, context, node } = this.engine;
    const deployed = this.deployed();
    for (const name of deployed) node.awaited?.delete(name);
    const names = [...deployed, ...(node.awaited ?? [])].filter((name) => loader.isExpected(name));
    node.host().expectServices({ names, doubt });
    // Over shared memory a missing service just has no socket, so the client's first connection has to tell it.
    const reason = doubt ?? (names.length > 0 ? 'a deployed service is starting' : undefined);
    context.service!<Partial<SessionEngine>>('coordination')?.[SESSIONS]?.expectServices(reason);
  }

  /** Until the state is current, they may include removed ones. */
  private deployed(): string[] {
    const { current, context, isCurrent } = this.engine;
    const names = [...current.services.keys()];
    this.stored ??= new TextDecoder()
      .decode(context.store.load(NAMES_KEY))
      .split('\n')
      .filter((name) => SERVICE_NAME.test(name));
    if (isCurrent && names.join() !== this.stored.join()) {
      this.stored = names;
      context.store.save(NAMES_KEY, new TextEncoder().encode(names.map((name) => `${name}\n`).join('')));
    }
    return [...new Set([...names, ...this.stored])];
  }
}
