import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { attempt } from 'chorale/sdk/library';

/** `. $(dirname $0)/FILE`, with its indentation. */
const INCLUDE = /^([ \t]*)(?:\.|source)[ \t]+"?(?:\$\(dirname "?\$0"?\)|`dirname "?\$0"?`)"?\/([\w./-]+)/gm;
const FUNCTION = /^(?:function[ \t]+(\w+)(?:[ \t]*\(\))?|(\w+)[ \t]*\(\))\s*\{[ \t]*$([^]*?)^\}/gm;
const PROSE = /<resource-agent[^]*?<\/resource-agent>|(?:^|[ \t])#.*/gm;

export interface AgentSource {
  /** Without comments, metadata and the functions that nothing names. */
  readonly code: string;
  /** The files that it always includes, and that cannot be read. */
  readonly missing: readonly string[];
}

/** Reads an agent that is a shell script, with the files that it includes from its directory. */
export function readAgentSource(path: string): AgentSource {
  const isRequired = new Map([[path, true]]);
  const missing: string[] = [];
  const functions = new Map<string, string>();
  let code = '';
  for (const [file, required] of isRequired) {
    const text = attempt(() => readFileSync(file, 'latin1'))?.replace(PROSE, '');
    if (text === undefined && required) missing.push(file);
    if (text === undefined || text.includes('\0')) continue;
    for (const [, indentation, name] of text.matchAll(INCLUDE))
      isRequired.set(resolve(dirname(path), name!), indentation === '');
    for (const [, keyworded, name = keyworded!, body] of text.matchAll(FUNCTION))
      functions.set(name, (functions.get(name) ?? '') + body!);
    code += `${text.replace(FUNCTION, '')}\n`;
  }
  const words = new Set(code.match(/\w+/g));
  for (const word of words) {
    const body = functions.get(word) ?? '';
    code += body;
    for (const next of body.match(/\w+/g) ?? []) words.add(next);
  }
  return { code, missing };
}
