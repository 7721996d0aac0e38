import type { Store } from '../../base/store.js';

const NONE = 'none';

/** For the warning about a file that `UpgradedFile` holds back. */
export const MISREAD_FILE = 'may have been misread by an earlier release';

/** How a node's own AMF file is written. */
export interface Spelling {
  /** It is not plain UTF-8. */
  readonly isTranscoded: boolean;
  /** Only in the format of corosync.conf. `isPlain`: it has no invisible characters, and no unusual punctuation. */
  readonly sections?: { readonly text: string; readonly isPlain: boolean };
}

/**
 * Releases up to 0.5.0 overlook or misread some spellings, so the digest that they have stored for such a file differs from today's
 * without any edit. A node therefore records today's digest at its first start after the upgrade, until the file changes.
 */
export class UpgradedFile {
  private readonly key: string;
  private digest: string | undefined;

  constructor(private readonly context: { readonly nodeId: number; readonly store: Store }) {
    this.key = `node${context.nodeId}.file`;
  }

  isUnchanged(digest: string): boolean {
    return digest === this.digest;
  }

  /** @param digest undefined if the node has no file */
  update(digest: string | undefined, spelling: () => Spelling): void {
    this.digest ??= this.load();
    if (this.digest === undefined) this.save(digest !== undefined && mayHaveBeenMisread(spelling()) ? digest : NONE);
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

/** Whether those releases may have overlooked the section, or have taken other lines from the file. */
function mayHaveBeenMisread({ isTranscoded, sections }: Spelling): boolean {
  if (isTranscoded || sections === undefined) return isTranscoded;
  return /\r[^\n]/.test(sections.text) || !/^[ \t]*amf[ \t]*\{/m.test(sections.text) || !sections.isPlain;
}
