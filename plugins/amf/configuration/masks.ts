import { secretsIn } from 'chorale/sdk/engine';

/** `maskedValue` puts it in the place of a password. */
export const MASK = '***';

/** A member of a JSON object whose value has a mask. */
const MASKED = /"([\w-]+)"\s*:\s*"([^"\n]*\*\*\*[^"\n]*)"/g;

/** Whether a text is the output of `chorale amf export` without its passwords. */
export function hasMaskedPassword(text: string): boolean {
  if (!text.includes(MASK)) return false;
  return [...text.matchAll(MASKED)].some(([, name, value]) => isMasked(name!, value!));
}

export function isMasked(name: string, value: string): boolean {
  return secretsIn(name, value).includes(MASK);
}
