import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHECKOUT } from '../program-file.js';

/** The files that declare mutations. Each lies beside its scenario. */
export function mutationLists(): string[] {
  return readdirSync(join(CHECKOUT, 'spec-tests'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.mutations.ts'))
    .map((name) => `spec-tests/${name}`)
    .sort();
}

/** The lists that a change of this file concerns. They are read as text, because loading one loads its scenario too. */
export function listsAffectedBy(changed: string, lists: readonly string[]): string[] {
  return lists.filter(
    (list) => list === changed || readFileSync(join(CHECKOUT, list), 'utf8').includes(`'${changed}'`),
  );
}
