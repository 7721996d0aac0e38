import type { Condition } from '../../../../base/conditions.js';
import { messageOf } from '../../../../base/errors.js';
import type { ClusterConfig } from '../../../../daemon/config/model.js';
import {
  commentLikeWarnings,
  emptyFileWarnings,
  readAccessTokens,
  throwTokenFaults,
  type AccessTokens,
} from '../../../../daemon/monitoring/http/access-tokens.js';
import { checkMonitoringTokens, digestOf } from '../../../../daemon/monitoring/http/secrets.js';
import { readText } from '../../../../platform/file-system.js';
import { NODE } from '../../../../client/protocol/node-conditions.js';

const isSound = ({ fault, digests }: AccessTokens): boolean => fault === undefined && digests.length > 0;

/** The tokens in use. Those of a sound file change only at a reload, and a faulty file is used as soon as it is repaired. */
export class TokenFiles {
  inUse: readonly AccessTokens[] = [];
  conditions: readonly Condition[] = [];
  private seen: Buffer | undefined;

  constructor(private readonly config: () => ClusterConfig) {}

  /** Throws for a new mistake. A file that was faulty before, or that was deleted, must not block the changes of others. */
  readForReload(next: ClusterConfig): AccessTokens[] {
    const files = readAccessTokens(next);
    const isTolerated = ({ file, isMissing }: AccessTokens): boolean =>
      this.inUse.some((known) => known.file === file && (isMissing || known.fault !== undefined));
    throwTokenFaults(files.filter((one) => !isTolerated(one)));
    return files;
  }

  /** @param onDisk the files as the next start would find them */
  use(files: readonly AccessTokens[], onDisk = files): void {
    this.inUse = files;
    this.seen = undefined;
    const problemsOf = (list: readonly AccessTokens[]): string[] => [
      ...new Set(list.flatMap(({ fault }) => fault ?? [])),
      ...emptyFileWarnings(list),
    ];
    const unresolved = [...problemsOf(files), ...this.monitoringProblems()];
    const coming = problemsOf(onDisk).filter((problem) => !unresolved.includes(problem));
    this.conditions = [
      ...unresolved.map((problem) => NODE.raise('grant-unresolved', { problem })),
      ...coming.map((problem) => NODE.raise('token-file-changed', { problem })),
      ...commentLikeWarnings(files, this.config().system.http),
    ];
  }

  async refresh(): Promise<void> {
    const { tokenFile, adminTokenFile } = this.config().system.http!;
    const files = [tokenFile, adminTokenFile, ...this.inUse.map(({ file }) => file)].filter((one) => one !== undefined);
    // The ring's thread reads the files only after a change, and when their file system has just answered.
    const seen = digestOf(JSON.stringify(await Promise.all(files.map((file) => readText(file).catch(messageOf)))));
    if (this.seen?.equals(seen)) return;
    const onDisk = readAccessTokens(this.config());
    const kept = this.inUse.filter(isSound);
    const isTaken = (digest: Buffer): boolean => kept.some(({ digests }) => digests.some((one) => one.equals(digest)));
    const repaired = (old: AccessTokens): AccessTokens =>
      onDisk.find(({ file, digests }) => file === old.file && !digests.some(isTaken)) ?? old;
    this.use(
      this.inUse.map((one) => (isSound(one) ? one : repaired(one))),
      onDisk,
    );
    this.seen = seen;
  }

  private monitoringProblems(): string[] {
    try {
      checkMonitoringTokens(this.config().system.http!);
      return [];
    } catch (error) {
      return [messageOf(error)];
    }
  }
}
