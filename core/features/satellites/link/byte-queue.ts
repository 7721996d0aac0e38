/** Received bytes of a stream that have not been read yet. */
export class ByteQueue {
  private readonly chunks: Uint8Array[] = [];
  length = 0;

  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    this.chunks.push(bytes);
    this.length += bytes.length;
  }

  /** Returns the first bytes without removing them, or undefined if there are too few. */
  peek(length: number): Uint8Array | undefined {
    if (this.length < length) return undefined;
    const [first] = this.chunks;
    if (first !== undefined && first.length >= length) return first.subarray(0, length);
    const whole = new Uint8Array(length);
    let at = 0;
    for (const chunk of this.chunks) {
      const part = chunk.subarray(0, length - at);
      whole.set(part, at);
      at += part.length;
      if (at === length) break;
    }
    return whole;
  }

  /** Removes and returns the first bytes, or returns undefined if there are too few. */
  take(length: number): Uint8Array | undefined {
    const taken = this.peek(length);
    if (taken === undefined) return undefined;
    this.length -= length;
    for (let left = length; left > 0;) {
      const first = this.chunks[0]!;
      if (first.length <= left) this.chunks.shift();
      else this.chunks[0] = first.subarray(left);
      left -= Math.min(left, first.length);
    }
    return taken;
  }
}
