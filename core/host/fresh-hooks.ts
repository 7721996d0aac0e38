import { freshUrl, ownContext } from './fresh-url.js';
import type { FreshRules } from './fresh-url.js';

/*
 * Module resolution hooks for Node.js 20, which runs them on a separate thread. Newer versions use the synchronous hooks in
 * import-module.ts.
 */

interface Resolved {
  readonly url: string;
}

let rules: FreshRules;

export function initialize(data: FreshRules): void {
  rules = data;
}

export async function resolve<Context extends { readonly parentURL?: string }>(
  specifier: string,
  context: Context,
  nextResolve: (specifier: string, context: Context) => Promise<Resolved>,
): Promise<Resolved> {
  const found = await nextResolve(specifier, context).catch((error: unknown) =>
    nextResolve(specifier, ownContext(specifier, context, error)),
  );
  return { ...found, url: freshUrl(specifier, context.parentURL, found.url, rules) };
}
