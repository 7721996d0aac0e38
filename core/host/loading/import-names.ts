import { createRequire } from 'node:module';
import { setImmediate } from 'node:timers/promises';
import type * as Acorn from 'acorn';

/** The ring shares this thread, and a package can have a file of many megabytes. */
const TOKENS_PER_TURN = 10_000;

export interface ImportName {
  readonly name: string;
  /** `require` resolves a name by other rules than `import`. */
  readonly isRequired: boolean;
}

/** Acorn's types omit the value. */
type Token = Acorn.Token & { readonly value?: unknown };

/** The constant names that a module imports or requires. Tokens suffice for that, so the module may also be TypeScript. */
export async function importNamesOf(source: string): Promise<ImportName[]> {
  const names: ImportName[] = [];
  let [callee, last, count] = ['', '', 0];
  for (const { type, value } of tokensOf(source)) {
    if (++count % TOKENS_PER_TURN === 0) await setImmediate();
    if (type.label === '`') continue;
    const isText = type.label === 'string' || type.label === 'template';
    const isCall = last === '(' && /^(import|_*require)$/.test(callee);
    if (isText && value && (isCall || last === 'import' || last === 'from'))
      names.push({ name: value as string, isRequired: isCall && callee !== 'import' });
    [callee, last] = [last, type.label === 'name' ? (value as string) : type.label];
  }
  return names;
}

/** Continues after text that is no JavaScript, such as a decorator or JSX. */
function* tokensOf(source: string): Generator<Token> {
  // Loaded here, because a daemon without a user's plugin would only start more slowly.
  const { tokenizer } = createRequire(import.meta.url)('acorn') as typeof Acorn;
  for (let start = 0; start < source.length;) {
    try {
      return yield* tokenizer(source.slice(start), { ecmaVersion: 'latest' });
    } catch (error) {
      start += 1 + ((error as { pos?: number }).pos ?? Infinity);
    }
  }
}
