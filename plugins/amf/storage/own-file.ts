import { UpgradedFile, type Spelling } from 'chorale/sdk/internal';
import { directiveWord, type Files, type PluginContext } from 'chorale/sdk/engine';
import { readInitial } from '../configuration/initial.js';
import { hasMaskedPassword } from '../configuration/masks.js';
import { publicDigestOf } from '../configuration/outline.js';
import { isPlain, parsed } from '../configuration/sections.js';
import { digestOf, formatOf, withoutOtherSections } from '../configuration/text.js';
import type { ConfigurationText } from '../messages.proto.js';
import { configVersionOf, nodelistOf } from '../nodelist.js';

export interface OwnText extends ConfigurationText {
  readonly digest: string;
  /** Takes the place of `digest` on a ring without a key. */
  readonly publicDigest: string;
}

interface Dependencies {
  /** `done` gets the problem, if there is one. */
  check(source: ConfigurationText, done: (problem: string | undefined) => void): void;
  rejected(problem: string): void;
  changed(): void;
}

/** This node's own AMF file, or the `amf` section of its corosync.conf, as of its start or the last push. */
export class OwnFile {
  /** Undefined if there is none, or it is invalid. */
  valid: OwnText | undefined;
  isBeingRead = true;
  /** Set if a push or a reload has changed the section. */
  pushed: { readonly changesNodes: boolean } | undefined;
  readonly upgraded: UpgradedFile;
  private readonly files: Files;
  private latest: OwnText | undefined;
  /** Of corosync.conf when the section was read. */
  private seen: { readonly version: bigint; readonly nodes: string } | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.files = context.capability<Files>('files');
    this.upgraded = new UpgradedFile(context);
  }

  /** The file as it is on the disk now. */
  get current(): OwnText | undefined {
    try {
      return this.read();
    } catch {
      // It cannot win at a start either.
      return undefined;
    }
  }

  /** Reads the file at the first call, and the section again when the daemon has installed another corosync.conf. */
  poll(): void {
    const { seen } = this;
    const running = configVersionOf(this.context);
    if (seen !== undefined && running <= seen.version) return;
    // During the trial of a push, the daemon runs a version that is not on the disk, and may yet be rolled back.
    const version = running === 0n ? 0n : (versionOnDisk(this.files) ?? running);
    if (seen !== undefined && version < running) return;
    this.seen = { version, nodes: [...nodelistOf(this.context).keys()].join() };
    let found: OwnText | undefined;
    try {
      found = this.read();
      this.upgraded.update(found?.digest, () => this.spellingOf(found!.file));
    } catch (error) {
      if (seen === undefined) this.dependencies.rejected((error as Error).message);
    }
    if (seen === undefined) return this.check(found);
    if (found?.file !== this.files.configuration || found.digest === this.latest?.digest) return;
    this.pushed = { changesNodes: seen.nodes !== this.seen.nodes };
    this.check(found);
  }

  /** Adopts the file if an operator has copied the one with this digest to the node meanwhile. */
  adopt(digest: string): void {
    const found = this.current;
    if (found?.digest !== this.latest?.digest && [found?.digest, found?.publicDigest].includes(digest))
      this.check(found);
  }

  private check(found: OwnText | undefined): void {
    this.latest = found;
    this.valid = undefined;
    this.isBeingRead = found !== undefined;
    if (found === undefined) return;
    this.dependencies.check(found, (problem = maskProblem(found)) => {
      if (this.latest !== found) return;
      this.isBeingRead = false;
      if (problem === undefined) this.valid = found;
      else this.dependencies.rejected(problem);
      this.dependencies.changed();
    });
  }

  private spellingOf(file: string): Spelling {
    const text = this.files.read(file) ?? '';
    const isTranscoded = this.files.isTranscoded?.(file) === true;
    return { isTranscoded, ...(formatOf(text) === 'sections' && { sections: { text, isPlain: isPlain(text) } }) };
  }

  private read(): OwnText | undefined {
    const found = readInitial(this.files, this.context.settings);
    if (found === undefined) return undefined;
    const own = withoutOtherSections(found.text);
    const text = found.file === this.files.configuration ? own : found.text;
    return { file: found.file, text, digest: digestOf(own), publicDigest: publicDigestOf(own) };
  }
}

/** Undefined if corosync.conf has no version or cannot be read. Such a file is not being pushed. */
export function versionOnDisk(files: Files): bigint | undefined {
  try {
    const version = directiveWord(parsed(files.read(files.configuration) ?? '').root, 'totem.config_version');
    return version ? BigInt(version) : undefined;
  } catch {
    return undefined;
  }
}

function maskProblem({ file, text }: ConfigurationText): string | undefined {
  return hasMaskedPassword(text)
    ? `${file} has masked passwords: write it with chorale amf export --passwords`
    : undefined;
}
