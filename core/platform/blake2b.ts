import { KEY_BYTES } from '../base/cipher.js';

const BLOCK_BYTES = 128;
const MAX_KEY_BYTES = 64;
const ROUNDS = 12;

/** Here and below, a 64-bit word is two elements, the low half first: the time that a bigint takes depends on its value. */
const IV = Uint32Array.from([
  0xf3bcc908, 0x6a09e667, 0x84caa73b, 0xbb67ae85, 0xfe94f82b, 0x3c6ef372, 0x5f1d36f1, 0xa54ff53a, 0xade682d1,
  0x510e527f, 0x2b3e6c1f, 0x9b05688c, 0xfb41bd6b, 0x1f83d9ab, 0x137e2179, 0x5be0cd19,
]);

/** The order of the message's words in each round, one hexadecimal digit for each. */
const SIGMA = [
  '0123456789abcdef',
  'ea489fd61c02b753',
  'b8c052fdae367194',
  '7931dcbe265a40f8',
  '905724afe1bc683d',
  '2c6a0b834d75fe19',
  'c51fed4a0763928b',
  'db7ec13950f4862a',
  '6fe9b308c2d714a5',
  'a2847615fb9e3cd0',
].map((row) => Array.from(row, (digit) => parseInt(digit, 16)));

/** BLAKE2b-256 (RFC 7693) of the concatenated parts. node:crypto has only BLAKE2b-512, without a key. */
export function blake2b(key: Uint8Array | undefined, ...parts: readonly Uint8Array[]): Uint8Array {
  const keyBytes = key?.length ?? 0;
  if (keyBytes > MAX_KEY_BYTES) throw new RangeError(`a key of BLAKE2b has at most ${MAX_KEY_BYTES} bytes`);
  const state = IV.slice();
  state[0] ^= 0x01010000 | (keyBytes << 8) | KEY_BYTES;
  // Both supported architectures are little-endian, as BLAKE2b is.
  const words = new Uint32Array(BLOCK_BYTES / 4);
  const block = new Uint8Array(words.buffer);
  block.set(key ?? []);
  let filled = keyBytes > 0 ? BLOCK_BYTES : 0;
  let total = 0;
  for (const part of parts) {
    for (const byte of part) {
      if (filled === BLOCK_BYTES) {
        total += filled;
        compress(state, words, total, false);
        filled = 0;
      }
      block[filled++] = byte;
    }
  }
  block.fill(0, filled);
  compress(state, words, total + filled, true);
  block.fill(0);
  return Buffer.from(state.buffer.slice(0, KEY_BYTES));
}

function compress(state: Uint32Array, message: Uint32Array, totalBytes: number, isLast: boolean): void {
  const v = new Uint32Array(32);
  v.set(state);
  v.set(IV, 16);
  v[24] ^= totalBytes;
  v[25] ^= totalBytes / 2 ** 32;
  if (isLast) v.set([~v[28], ~v[29]], 28);
  for (let round = 0; round < ROUNDS; round++) {
    const order = SIGMA[round % SIGMA.length];
    // The function G, on the four columns and then on the four diagonals.
    for (let step = 0; step < 8; step++) {
      const slope = step >> 2;
      const a = step & 3;
      const b = 4 + ((a + slope) & 3);
      const c = 8 + ((a + 2 * slope) & 3);
      const d = 12 + ((a + 3 * slope) & 3);
      for (let half = 0; half < 2; half++) {
        add(v, a, v, b);
        add(v, a, message, order[2 * step + half]);
        xorAndRotate(v, d, a, half === 0 ? 32 : 16);
        add(v, c, v, d);
        xorAndRotate(v, b, c, half === 0 ? 24 : 63);
      }
    }
  }
  for (let i = 0; i < 16; i++) state[i] ^= v[i] ^ v[i + 16];
  v.fill(0);
}

function add(v: Uint32Array, target: number, words: Uint32Array, source: number): void {
  const low = v[2 * target] + words[2 * source];
  v[2 * target] = low;
  v[2 * target + 1] += words[2 * source + 1] + ((low / 2 ** 32) | 0);
}

/** Rotates to the right. */
function xorAndRotate(v: Uint32Array, target: number, source: number, bits: number): void {
  const swap = bits >> 5;
  const low = v[2 * target + swap] ^ v[2 * source + swap];
  const high = v[2 * target + 1 - swap] ^ v[2 * source + 1 - swap];
  const rest = bits & 31;
  v[2 * target] = rest === 0 ? low : (low >>> rest) | (high << (32 - rest));
  v[2 * target + 1] = rest === 0 ? high : (high >>> rest) | (low << (32 - rest));
}
