import type { Condition } from '../../../base/conditions.js';
import { attempt, causesOf, messageOf } from '../../../base/errors.js';
import { isLoopback } from '../../config/http.js';
import type { ClusterConfig, HttpConfig } from '../../config/model.js';
import { NODE } from '../../../client/protocol/node-conditions.js';
import { commentLikeLines, digestOf, readToken, readTokens } from './secrets.js';

const KEY = 'access.token_file';

/** The token file of one `access` section. */
export interface AccessTokens {
  readonly file: string;
  /** Of the tokens that are valid. */
  readonly digests: readonly Buffer[];
  /** The cause and the remedy, if the file or one of its tokens is unusable. */
  readonly fault?: string;
  readonly isMissing?: boolean;
  /** See `commentLikeLines`. */
  readonly commentLike?: readonly number[];
}

/** Never throws. A token that has two meanings has none. */
export function readAccessTokens({ access = [], system: { http } }: ClusterConfig): AccessTokens[] {
  if (http === undefined) return [];
  const granted = access.flatMap(({ tokenFile }) => (tokenFile === undefined ? [] : readFile(tokenFile, http)));
  const monitoring = [http.tokenFile, http.adminTokenFile].flatMap(
    (file) => (file && attempt(() => ({ file, digests: [digestOf(readToken(file))] }))) || [],
  );
  const all = [...monitoring, ...granted];
  return granted.map((own) => {
    const otherWith = (digest: Buffer) =>
      all.find((one) => one !== own && one.digests.some((its) => its.equals(digest)));
    const other = own.digests.map(otherWith).find(Boolean);
    if (other === undefined) return own;
    const fault = `${KEY}: ${own.file} has a token of ${other.file}: generate another one with "openssl rand -hex 32"`;
    return { ...own, digests: own.digests.filter((digest) => otherWith(digest) === undefined), fault };
  });
}

export function throwTokenFaults(files: readonly AccessTokens[]): void {
  const faults = new Set(files.flatMap(({ fault }) => fault ?? []));
  if (faults.size > 0) throw new Error([...faults].join('\n'));
}

/** An empty file is no fault, because it is the way to revoke a token. */
export function emptyFileWarnings(files: readonly AccessTokens[]): string[] {
  return files
    .filter(({ digests, fault }) => digests.length === 0 && fault === undefined)
    .map(({ file }) => `${KEY}: ${file} has no token; write one into it, or remove it from the section`);
}

/** Covers the monitoring tokens too. */
export function commentLikeWarnings(files: readonly AccessTokens[], http: HttpConfig | undefined): Condition[] {
  const monitoring = [http?.tokenFile, http?.adminTokenFile].flatMap((file) =>
    file === undefined ? [] : { file, commentLike: commentLikeLines(file) },
  );
  return [...monitoring, ...files].flatMap(({ file, commentLike = [] }) =>
    commentLike.map((line) => NODE.raise('token-like-comment', { file, line })),
  );
}

function readFile(file: string, { tls, host }: HttpConfig): AccessTokens {
  if (tls === undefined && !isLoopback(host)) {
    const fault = `${KEY}: other hosts can reach system.http at ${host}, so tokens and data need TLS: set system.http_cert_file and http_key_file, or use 127.0.0.1, and restart the node`;
    return { file, digests: [], fault };
  }
  try {
    return { file, digests: readTokens(KEY, file).map(digestOf), commentLike: commentLikeLines(file) };
  } catch (error) {
    const isMissing = causesOf(error).some(({ code }) => code === 'ENOENT');
    return { file, digests: [], fault: messageOf(error), isMissing };
  }
}
