import { Entry } from '../engine/map/entry.js';
import { FAILED_MS, NO_BYTES, hashOf, invocationOf } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import { decodeValue, encodeValue } from '../protocol/values.js';
import type { DefinedState } from './state.js';
import { limitsOf, type Code } from './thread.js';
import { MIGRATION_KEY } from './timers.js';

/** Members may have different code of one version. */
const MAX_FINGERPRINTS = 32;

/**
 * Keeps a migration that has cost a thread from running again with the same code. The header cannot do that, because a new epoch
 * can clear its failure. So the failure is also stored like a failed timer, and the executor commits it again.
 */
export class MigrationAttempts {
  /** Why this node's last attempt has failed, until that is committed. */
  verdict: string | undefined;
  private readonly fingerprint: number;
  private isRetryWanted = false;

  /** @param asks the operator has reloaded the service on this node, which has yet to tell the members */
  constructor(
    code: Code,
    public asks: boolean,
  ) {
    const source = 'open' in code ? code.fingerprint : String(code.migrate);
    this.fingerprint = hashOf(encodeValue([code.version, limitsOf(code), source]));
  }

  /** For `RetryRequest`. It is 0 without a stored failure, so that other recordings do not depend on the sources. */
  request(state: DefinedState): number {
    return this.asks && state.keys.entries.has(MIGRATION_KEY) ? this.fingerprint : 0;
  }

  /** A member with other code, which may be the corrected one, does not make this node try again. */
  requested(fingerprint: number): void {
    if (fingerprint === this.fingerprint) this.isRetryWanted = true;
  }

  /** The end of a migration is committed. */
  ended(): void {
    this.verdict = undefined;
    this.isRetryWanted = false;
  }

  /** The failure to commit instead of running the migration, with the write that stores it. */
  failure(state: DefinedState): { text: string; write: Entry } | undefined {
    const stored = state.keys.get(MIGRATION_KEY);
    const { args = [], error }: Partial<Invocation> = stored === undefined ? {} : Invocation.view(stored.value);
    const others = args.map(decodeValue).filter((one) => one !== this.fingerprint);
    const text = this.verdict ?? (others.length < args.length && !this.isRetryWanted ? error : undefined);
    if (text === undefined) return undefined;
    const failed = invocationOf('migrate', [...others, this.fingerprint].slice(-MAX_FINGERPRINTS));
    return {
      text,
      write: new Entry(MIGRATION_KEY, Invocation.encode({ ...failed, delayMs: FAILED_MS, error: text }), 0),
    };
  }

  /** The writes that go with the end of a migration that has returned. */
  cleanUp(state: DefinedState): Entry[] {
    return state.keys.get(MIGRATION_KEY) === undefined ? [] : [new Entry(MIGRATION_KEY, NO_BYTES, 0)];
  }
}
