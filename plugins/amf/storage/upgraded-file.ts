import type { PluginContext } from 'chorale/sdk/engine';

const NONE = 'none';

/**
 * Releases up to 0.5.0 overlook or misread some spellings, so the digest that they have stored for such a file differs from today's
 * without any edit. A node therefore records today's digest at its first start after the upgrade, until the file changes.
 */
export class UpgradedFile {
  private readonly key: string;
  private digest: string | undefined;

  constructor(private readonly context: PluginContext) {
    this.key = `node${context.nodeId}.file`;
  }

  isUnchanged(digest: string): boolean {
    return digest === this.digest;
  }

  /** @param digest undefined if the node has no file */
  update(digest: string | undefined, mayHaveBeenMisread: () => boolean): void {
    this.digest ??= this.load();
    if (this.digest === undefined) this.save(digest !== undefined && mayHaveBeenMisread() ? digest : NONE);
    else if (digest !== undefined && digest !== this.digest && this.digest !== NONE) this.save(NONE);
  }

  private load(): string | undefined {
    try {
      return /^([\da-f]{16}|none)\n$/.exec(new TextDecoder().decode(this.context.store.load(this.key)))?.[1];
    } catch {
      // As at the first start, the stored configuration then stays in use.
      return undefined;
    }
  }

  private save(digest: string): void {
    this.digest = digest;
    this.context.store.save(this.key, new TextEncoder().encode(`${digest}\n`));
  }
}
