import type { PluginContext } from '../../../host/contract/plugin.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import type { NodeCode, Offer } from '../protocol/defined.proto.js';
import type { Defined } from '../protocol/definition.js';
import { effectNames } from './effects/definition.js';
import { activeBundle } from './bundle-switch.js';
import type { DefinedState } from './state.js';
import type { Code } from './thread.js';

export interface LocalBundle {
  /** 0 for the code of a file. */
  readonly id: number;
  readonly code: Code;
  /** Undefined until this node has tried the bundle. */
  readonly loads: boolean | undefined;
}

/** The code that one node has for a service. A deployment replaces it as a whole. */
export class LocalCode {
  /**
   * @param bundles the latest first
   * @param revision that of the deployment, or 0
   */
  constructor(
    readonly bundles: readonly LocalBundle[],
    readonly revision = 0,
  ) {}

  /** After a reload the previous code serves until all listed nodes have the new one. */
  static ofFile(installed: Code, { replaced = [] }: PluginContext): LocalCode {
    const earlier = replaced
      .flatMap((plugin: Partial<Defined>) => plugin[DEFINITION] ?? [])
      // Only a plugin with threads of its own has the capability to open them.
      .filter((code) => 'open' in installed || !('open' in code));
    return new LocalCode([installed, ...earlier].map((code) => ({ id: 0, code, loads: true })));
  }

  get latest(): LocalBundle {
    return this.bundles[0]!;
  }

  /** The bundle that has to run on this state, if this node has it. */
  activeIn(state: DefinedState): LocalBundle | undefined {
    const active = activeBundle(state);
    if (active !== 0) return this.bundles.find(({ id }) => id === active);
    if (state.header.version === this.latest.code.version) return this.latest;
    return this.earlier.find(({ code }) => code.version === state.agreedVersion) ?? this.latest;
  }

  /** Whether the latest bundle serves. Undefined until the service's log has decided that. */
  servesIn({ header, agreedVersion }: DefinedState): boolean | undefined {
    const { bundles, version, failure, voters } = header;
    const { id, code } = this.latest;
    if (version < agreedVersion) return undefined;
    if (bundles !== undefined) return bundles.revision === this.revision ? bundles.serving === id : undefined;
    if (version >= code.version) return version === code.version;
    return failure !== '' || voters.some((voter) => voter.version === 0) ? false : undefined;
  }

  /** Where the versions decide, version 0 keeps the members from choosing a node without code as their executor. */
  nodeCode(node: number, stateVersion: number): NodeCode {
    const { earlier, latest } = this;
    const previous = (earlier.find(({ code }) => code.version === stateVersion) ?? earlier[0])?.code.version ?? 0;
    return { ...nodeCodeOf(node, latest.code), previous, ...(latest.loads === false && { version: 0 }) };
  }

  offer(node: number): Offer {
    const { revision, latest, bundles } = this;
    const ids = (verdict: boolean | undefined): number[] =>
      bundles.filter(({ loads }) => loads === verdict).map(({ id }) => id);
    const { version } = latest.code;
    return { node, revision, bundle: latest.id, version, loaded: ids(true), untried: ids(undefined) };
  }

  private get earlier(): LocalBundle[] {
    return this.bundles.filter(({ code, loads }) => code.version < this.latest.code.version && loads !== false);
  }
}

export function nodeCodeOf(node: number, code: Code): NodeCode {
  const { version, changes, reads, isDeployed } = code;
  const operations = [...Object.keys({ ...changes, ...reads }), ...effectNames(code)];
  return { node, version, previous: 0, operations, ...(isDeployed && { isDeployed }) };
}
