import { invalid } from './values.js';

/**
 * Reads JSON from outside of JavaScript, with or without a byte order mark. Throws a SyntaxError, or INVALID_ARGUMENT for an integer
 * that `JSON.parse` would silently round, as other languages have integers of 64 bits.
 */
export function parseJsonInput(text: string): unknown {
  const value: unknown = JSON.parse(text.replace(/^\ufeff/, ''));
  if (/\d{16}/.test(text)) checkIntegers(text);
  return value;
}

function checkIntegers(json: string): void {
  let isInString = false;
  for (const [token] of json.matchAll(/\\.|"|\d[\d.eE+-]*/g)) {
    if (token === '"') isInString = !isInString;
    else if (!isInString && /^\d{16,}$/.test(token) && String(Number(token)) !== token)
      throw invalid(`the integer ${token.slice(0, 40)} would lose digits as a JavaScript number: send it as a string`);
  }
}
