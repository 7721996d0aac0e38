import { allows, denial, type NameRight } from '../base/grant.js';
import type { Client } from '../host/service-engine.js';
import { SaError } from '../protocol/ais/error.js';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Throws ERR_ACCESS unless the client is an operator, or its grant covers this name of an SA Forum object. */
export function checkNameRight({ grant }: Client, right: NameRight, name: Uint8Array): void {
  if (grant === undefined) return;
  const text = decoder.decode(name);
  if (!allows(grant, right, text)) throw new SaError('ERR_ACCESS', denial(grant, right, text));
}
