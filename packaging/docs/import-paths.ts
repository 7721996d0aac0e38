import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const CHECKOUT = resolve(import.meta.dirname, '../..');

const { exports } = JSON.parse(readFileSync(join(CHECKOUT, 'package.json'), 'utf8')) as {
  readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
};

/** Each public import path, such as `chorale/cpg`, with the declarations that the build writes for it. */
export const IMPORT_PATHS: ReadonlyMap<string, string> = new Map(
  Object.entries(exports).flatMap(([path, target]) =>
    typeof target === 'string' || path === './sdk/internal'
      ? []
      : [[`chorale${path.slice(1)}`, join(CHECKOUT, target.types)] as const],
  ),
);
