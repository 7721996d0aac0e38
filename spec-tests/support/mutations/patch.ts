import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';
import { programFile } from '../../support/program-file.js';
import type { Mutation } from './mutation.js';

const root = new URL('../../../', import.meta.url);

/** A module with a mutation in it. */
export interface PatchedModule {
  readonly path: string;
  /** The JavaScript that is loaded instead. */
  readonly code: string;
}

/**
 * The mutated text of a mutation's file, in memory. Throws an Error if the text to be replaced is not in the file exactly
 * once: then the protocol has changed and the table has to follow.
 */
export function mutatedSource({ id, file, find, replace }: Mutation): string {
  const source = readFileSync(new URL(file, root), 'utf8');
  const places = source.split(find).length - 1;
  if (places !== 1) {
    throw new Error(
      `mutation ${id}: its text is ${places} times in ${file}, it has to be there once; correct the table`,
    );
  }
  return source.replace(find, () => replace);
}

/** The mutated module, ready to be loaded. Throws as `mutatedSource`, and if the mutated text is no TypeScript. */
export function patchModule(mutation: Mutation): PatchedModule {
  const { code } = transformSync(mutatedSource(mutation), {
    sourcefile: `mutation ${mutation.id} of ${mutation.file}`,
    loader: 'ts',
    target: 'es2022',
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true, experimentalDecorators: true } },
  });
  const loaded = programFile(fileURLToPath(new URL(mutation.file, root))).at(-1)!;
  return { path: loaded, code };
}
