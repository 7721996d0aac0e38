import { Nothing, notice, ordered } from 'chorale/sdk';
import type { Codec } from 'chorale/sdk';

const text: Codec<string> = {
  encode: (message) => new TextEncoder().encode(message),
  decode: (bytes) => new TextDecoder().decode(bytes),
};

export const SERVICE = { id: 60, name: 'baton' } as const;

/** Client operations, numbered from 0. */
export const Operations = {
  take: ordered(0, text, Nothing),
  pass: ordered(1, Nothing, Nothing),
};

/** A notice from the engine to a client. Notices are numbered from 1. */
export const wanted = notice(1, text);
