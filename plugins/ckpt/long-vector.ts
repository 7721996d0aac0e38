import type { Steps } from 'chorale/sdk/engine';
import { attempt, type Codec } from 'chorale/sdk/library';

/** The Protobuf tags of a vector request's fields. */
const [HANDLE, ELEMENT] = [0x08, 0x12];
const ELEMENTS_PER_STEP = 256;

export interface Vector {
  readonly elements: unknown[];
}

/** The result of `codec.view`, or undefined for a malformed request. A run of elements is a valid request by itself. */
export function* viewInSteps<Q extends Vector>(codec: Codec<Q>, body: Uint8Array): Steps<Q | undefined> {
  const view = (from: number, to?: number): Q | undefined => attempt(() => codec.view!(body.subarray(from, to)));
  let at = 0;
  const valueAfterTag = (): number => {
    let value = 0;
    at++;
    for (let weight = 1; at < body.length; weight *= 128) {
      value += (body[at]! & 127) * weight;
      if (body[at++]! < 128) break;
    }
    return value;
  };
  if (body[0] === HANDLE) valueAfterTag();
  const request = view(0, at);
  while (request !== undefined && body[at] === ELEMENT) {
    const from = at;
    for (let count = 0; count < ELEMENTS_PER_STEP && body[at] === ELEMENT; count++) at = valueAfterTag() + at;
    const run = view(from, at);
    if (run === undefined) return undefined;
    request.elements.push(...run.elements);
    yield;
  }
  // No library writes another order.
  return at === body.length ? request : view(0);
}
