// eslint-disable-next-line no-restricted-imports -- the result depends only on the input
import { scryptSync } from 'node:crypto';
import type { WorkerTask } from 'chorale/sdk/engine';

/** About 0.1 s and 32 MiB for each guess. All nodes must agree on it, and digests are stored, so it cannot change. */
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 * 1024 * 1024 };
const DIGEST_BYTES = 8;

interface Input {
  readonly text: string;
  readonly clusterName: string;
}

/** The nodes of a simulation share this module, and hash the same file at each start. */
let last: (Input & { readonly digest: string }) | undefined;

/** Identifies a text on a ring that anyone can read. Any of its values may be a secret, of which a fast hash would confirm guesses. */
export default {
  module: import.meta.url,
  run({ text, clusterName }: Input) {
    if (last?.text !== text || last.clusterName !== clusterName) {
      const hash = scryptSync(text.trim(), `chorale amf ${clusterName}`, DIGEST_BYTES, COST);
      last = { text, clusterName, digest: `p${hash.toString('hex')}` };
    }
    return last.digest;
  },
} satisfies WorkerTask<Input, string>;
