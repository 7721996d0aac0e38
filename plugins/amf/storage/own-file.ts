import { UpgradedFile, type Spelling } from 'chorale/sdk/internal';
import { directiveWord, type Files, type PluginContext, type Workers } from 'chorale/sdk/engine';
import digestTask from '../configuration/digest-task.js';
import { readInitial } from '../configuration/initial.js';
import { hasMaskedPassword } from '../configuration/masks.js';
import { isPublicDigest } from '../configuration/outline.js';
import { isPlain, parsed } from '../configuration/sections.js';
import { digestOf, formatOf, withoutOtherSections } from '../configuration/text.js';
import type { CorosyncConf } from '../corosync-conf.js';
import type { ConfigurationText } from '../messages.proto.js';

export interface OwnText extends ConfigurationText {
  readonly digest: string;
}

interface Dependencies {
  readonly conf: CorosyncConf;
  readonly files: Files;
  readonly workers: Workers;
  /** `done` gets the problem, if there is one. */
  check(source: ConfigurationText, done: (problem: string | undefined) => void): void;
  /** Whether texts are identified by their public digests, as on a ring without a key. */
  usesPublicDigests(): boolean;
  rejected(problem: string): void;
  changed(): void;
}

/** This node's own AMF file, or the `amf` section of its corosync.conf, as of its start or the last push. */
export class OwnFile {
  /** Undefined if there is none, or it is invalid. */
  valid: OwnText | undefined;
  /** Set if a push or a reload has changed the section. */
  pushed: { readonly changesNodes: boolean } | undefined;
  readonly upgraded: UpgradedFile;
  private readonly clusterName: string;
  private latest: OwnText | undefined;
  private isBeingChecked = true;
  /** By `OwnText.digest`. Undefined while a worker computes it. */
  private readonly publicDigests = new Map<string, string | undefined>();
  /** Of corosync.conf when the section was read. */
  private seen: { readonly version: bigint; readonly nodes: string } | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.upgraded = new UpgradedFile(context);
    this.clusterName = String(context.configuration?.get('totem.cluster_name') ?? '');
  }

  get isBeingRead(): boolean {
    const { valid, dependencies } = this;
    return (
      this.isBeingChecked || (valid !== undefined && dependencies.usesPublicDigests() && !this.publicDigestOf(valid))
    );
  }

  /** Takes the place of a text's `digest` on a ring without a key. It is slow, so it is computed only where it is needed. */
  publicDigestOf(own: OwnText | undefined): string | undefined {
    return own && this.publicDigests.get(own.digest);
  }

  /** Whether the text has this digest, of either kind. */
  isIdentified(own: OwnText | undefined, digest: string): boolean {
    return own?.digest === digest || this.publicDigestOf(own) === digest;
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
    const { seen, valid } = this;
    if (valid !== undefined && this.dependencies.usesPublicDigests()) this.hash(valid);
    const running = this.dependencies.conf.version;
    if (seen !== undefined && running <= seen.version) return;
    // During the trial of a push, the daemon runs a version that is not on the disk, and may yet be rolled back.
    const version = running === 0n ? 0n : (versionOnDisk(this.dependencies.files) ?? running);
    if (seen !== undefined && version < running) return;
    this.seen = { version, nodes: [...this.dependencies.conf.nodelist.keys()].join() };
    let found: OwnText | undefined;
    try {
      found = this.read();
      this.upgraded.update(found?.digest, () => this.spellingOf(found!.file));
    } catch (error) {
      if (seen === undefined) this.dependencies.rejected((error as Error).message);
    }
    if (seen === undefined) return this.check(found);
    if (found?.file !== this.dependencies.files.configuration || found.digest === this.latest?.digest) return;
    this.pushed = { changesNodes: seen.nodes !== this.seen.nodes };
    this.check(found);
  }

  /** Adopts the file if an operator has copied the one with this digest to the node meanwhile. */
  adopt(digest: string): void {
    const found = this.current;
    if (found === undefined || found.digest === this.latest?.digest) return;
    if (isPublicDigest(digest)) this.hash(found);
    if (this.isIdentified(found, digest)) this.check(found);
  }

  private hash({ digest, text }: OwnText): void {
    const { publicDigests, clusterName } = this;
    if (publicDigests.has(digest)) return;
    publicDigests.set(digest, undefined);
    this.dependencies.workers.run(digestTask, { text: withoutOtherSections(text), clusterName }, (result) => {
      // The next poll tries again.
      if ('failure' in result) return void publicDigests.delete(digest);
      publicDigests.set(digest, result.output);
      this.dependencies.changed();
    });
  }

  private check(found: OwnText | undefined): void {
    this.latest = found;
    this.valid = undefined;
    this.isBeingChecked = found !== undefined;
    if (found === undefined) return;
    this.dependencies.check(found, (problem = maskProblem(found)) => {
      if (this.latest !== found) return;
      this.isBeingChecked = false;
      if (problem === undefined) this.valid = found;
      else this.dependencies.rejected(problem);
      this.dependencies.changed();
    });
  }

  private spellingOf(file: string): Spelling {
    const text = this.dependencies.files.read(file) ?? '';
    const isTranscoded = this.dependencies.files.isTranscoded?.(file) === true;
    return { isTranscoded, ...(formatOf(text) === 'sections' && { sections: { text, isPlain: isPlain(text) } }) };
  }

  private read(): OwnText | undefined {
    const found = readInitial(this.dependencies.files, this.context.settings);
    if (found === undefined) return undefined;
    const own = withoutOtherSections(found.text);
    const text = found.file === this.dependencies.files.configuration ? own : found.text;
    return { file: found.file, text, digest: digestOf(own) };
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
