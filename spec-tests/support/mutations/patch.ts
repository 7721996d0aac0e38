import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';
import { programFile } from '../../support/program-file.js';
import { nameOf, type ListedMutation } from './mutation.js';

const root = new URL('../../../', import.meta.url);

/** A module with a mutation in it. */
export interface PatchedModule {
  readonly path: string;
  /** The JavaScript that is loaded instead. */
  readonly code: string;
}

/**
 * The mutated text of a mutation's file, in memory. Throws an Error if the text to be replaced is not in the file exactly
 * once: then the source has changed, and the mutation has to follow.
 */
export function mutatedSource(mutation: ListedMutation): string {
  const { file, find, replace } = mutation;
  const source = readFileSync(new URL(file, root), 'utf8');
  const places = source.split(find).length - 1;
  if (places !== 1) {
    throw new Error(`${nameOf(mutation)}: its text is ${places} times in ${file}, and must be there once`);
  }
  return source.replace(find, () => replace);
}

/** The mutated module, ready to be loaded. Throws as `mutatedSource`, and if the mutated text is no TypeScript. */
export function patchModule(mutation: ListedMutation): PatchedModule {
  const { code } = transformSync(mutatedSource(mutation), {
    sourcefile: `a mutation of ${mutation.file}`,
    loader: 'ts',
    target: 'node26',
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true, experimentalDecorators: true } },
  });
  const loaded = programFile(fileURLToPath(new URL(mutation.file, root))).at(-1)!;
  return { path: loaded, code };
}
