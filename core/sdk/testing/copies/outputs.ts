import { isDeepStrictEqual } from 'node:util';
import { attempt } from '../../../base/errors.js';
import type { Codec } from '../../../client/protocol/operations.js';
import type { OwnerId } from '../../../replication/owner.js';
import { hashOf } from '../../../replication/digest.js';
import { shown } from './structure.js';

/** A longer reply or notice is kept only as its hash. */
const MAX_KEPT_BYTES = 1024;

interface Output {
  /** Such as "reply" or "notice 2". */
  readonly kind: string;
  readonly value: () => unknown;
}

/** The replies and notices of one entry on one node, to the clients of all nodes. */
export class Outputs {
  /** By client, with its notices apart from its answers: an engine may send notices only to the clients of its own node. */
  private readonly streams = new Map<string, Output[]>();

  add<T>(owner: OwnerId, kind: string, codec: Codec<T>, body: T): void {
    // Only the client's node has to be able to encode it.
    const bytes = attempt(() => codec.encode(body));
    if (bytes === undefined) return;
    if (bytes.length > MAX_KEPT_BYTES)
      return this.addValue(owner, kind, `${bytes.length} bytes, hash ${hashOf(bytes)}`);
    // The bytes of equal values can differ, as in JSON.
    const kept = new Uint8Array(bytes);
    this.push(owner, { kind, value: () => attempt(() => codec.decode(kept)) });
  }

  addValue(owner: OwnerId, kind: string, value: unknown): void {
    this.push(owner, { kind, value: () => value });
  }

  /** Whether a client gets something from both. An engine may leave out the output for the clients of other nodes. */
  overlaps(other: Outputs): boolean {
    return [...this.streams.keys()].some((key) => other.streams.has(key));
  }

  /** The outputs of both to the first client for which they differ, as text. */
  differenceFrom(other: Outputs): [own: string, other: string] | undefined {
    for (const [key, outputs] of this.streams) {
      const others = other.streams.get(key);
      if (others === undefined) continue;
      const [one, two] = [valuesOf(outputs), valuesOf(others)];
      if (!isDeepStrictEqual(one, two)) return [textOf(one), textOf(two)];
    }
    return undefined;
  }

  private push(owner: OwnerId, output: Output): void {
    const key = output.kind.startsWith('notice') ? `${owner} ${output.kind}` : owner;
    if (this.streams.get(key)?.push(output) === undefined) this.streams.set(key, [output]);
  }
}

function valuesOf(outputs: readonly Output[]): [kind: string, value: unknown][] {
  return outputs.map(({ kind, value }) => [kind, value()]);
}

function textOf(values: readonly [kind: string, value: unknown][]): string {
  return values.map(([kind, value]) => `${kind} ${shown(value)}`).join(' and ');
}
