import { withoutSecrets } from '../../base/passwords.js';

const MAX_BYTES = 256 * 1024;

/** Collects a program's whole output before it masks the secrets, because one may span two reads. */
export class MaskedOutput {
  private readonly chunks: Uint8Array[] = [];
  private size = 0;

  constructor(private readonly secrets: readonly string[]) {}

  add(bytes: Uint8Array): void {
    if (this.size <= MAX_BYTES) this.chunks.push(bytes);
    this.size += bytes.length;
  }

  get bytes(): Uint8Array {
    const text = Buffer.concat(this.chunks).toString('utf8', 0, MAX_BYTES);
    // The limit may cut a secret in the last line.
    const whole = this.size > MAX_BYTES ? text.slice(0, text.lastIndexOf('\n') + 1) : text;
    return new TextEncoder().encode(withoutSecrets(whole, this.secrets));
  }
}
