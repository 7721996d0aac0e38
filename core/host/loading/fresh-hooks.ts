import type { ResolveHook } from 'node:module';
import { freshUrl, ownContext, type FreshRules } from './fresh-url.js';

/*
 * Module resolution hooks for Node.js 20, which runs them on a separate thread. Newer versions use the synchronous hooks in
 * import-module.ts.
 */

let rules: FreshRules;

export function initialize(data: FreshRules): void {
  rules = data;
}

export const resolve: ResolveHook = async (specifier, context, nextResolve) => {
  const found = await Promise.resolve(nextResolve(specifier, context)).catch((error: unknown) =>
    nextResolve(specifier, ownContext(specifier, context, error)),
  );
  return { ...found, url: freshUrl(specifier, context.parentURL, found.url, rules) };
};
