import { spawnSync } from 'node:child_process';
import { basename, dirname, resolve } from 'node:path';
import { compileFunction } from 'node:vm';
import type * as Esbuild from 'esbuild';
import { attempt, messageOf } from '../../../base/errors.js';
import { failed } from '../../../client/command/context.js';
import { REQUIRE } from '../../../platform/bundle-file.js';
import { findEsbuild } from '../../../platform/esbuild.js';
import { readFileUpTo } from '../../../platform/text/read-file.js';
import { MAX_BUNDLE_BYTES } from '../../../client/protocol/deployment.js';

export interface Bundle {
  /** One ES module that imports only Chorale and Node.js. */
  readonly code: Uint8Array;
  /** The absolute paths of its sources. */
  readonly inputs: readonly string[];
  readonly warnings: readonly string[];
  /** The warnings about code that asks for the place of its file. */
  readonly fileUses: readonly string[];
}

/** A source may exceed the limit of a bundle, which lacks its comments and its unused code. */
const MAX_SOURCE_BYTES = 4 * MAX_BUNDLE_BYTES;
const MAX_MESSAGES = 10;
const OWN_PLACE = /\bimport\.meta\.(?:url|dirname|filename|resolve)\b|(?<![\w$.'"])__(?:dirname|filename)\b/;
/** Code that tests for the name first, as undici does, is prepared for a bundle. */
const GUARDED_USE = /\btypeof (__(?:dirname|filename)) (?:!==? ['"]undefined['"]|===? ['"]string['"]) (?:\?|&&) \1\b/g;

/** Bundles a service with its dependencies, for tests, `chorale dev` and deployments alike. Rejects with a CommandError. */
export async function bundleService(named: string): Promise<Bundle> {
  const file = resolve(named);
  let text: string;
  try {
    text = Buffer.from(readFileUpTo(file, MAX_SOURCE_BYTES)).toString();
  } catch (error) {
    throw failed(`${named} cannot be read: ${messageOf(error)}`);
  }
  const esbuild = findEsbuild(file);
  return esbuild === undefined ? withoutBundler(file, text) : build(esbuild, file);
}

/** Throws a CommandError if no cluster would store the bundle. */
export function checkSize({ code }: Bundle): void {
  if (code.length <= MAX_BUNDLE_BYTES) return;
  throw failed(
    `the bundle has ${code.length} bytes, and the limit is ${MAX_BUNDLE_BYTES}: import less, or load the service from files`,
  );
}

/** For a JavaScript file that imports only Chorale and Node.js. A node refuses any other import. */
export function withoutBundler(file: string, text: string): Bundle {
  if (!/\.[cm]?js$/.test(file))
    throw failed(`${file} has to be compiled, which needs esbuild: run "npm install esbuild"`);
  const isCommonJs = !file.endsWith('.mjs') && attempt(() => compileFunction(text)) !== undefined;
  if (!isCommonJs) {
    // Only this check gives the line of a module's syntax error.
    const check = spawnSync(process.execPath, ['--input-type=module', '--check'], { input: text, encoding: 'utf8' });
    const [, line, error] = /^\[stdin\]:(\d+)$[^]*^(SyntaxError: .*)/m.exec(check.stderr ?? '') ?? [];
    if (error !== undefined) throw failed(`${file}:${line}: ${error}`);
  }
  // The lines keep their numbers.
  const code = isCommonJs
    ? `${REQUIRE} const module = { exports: {} }; (function (exports) { ${text.replace(/^#!/, '//')}\n}).call(module.exports, module.exports); export default module.exports;`
    : text;
  const fileUses = fileUsesIn(text, [basename(file)]);
  return { code: Buffer.from(code), inputs: [file], warnings: fileUses, fileUses };
}

async function build(esbuild: typeof Esbuild, file: string): Promise<Bundle> {
  // The bundle names its sources relative to this, so its hash does not depend on the working directory.
  const directory = dirname(file);
  try {
    const { outputFiles, metafile, warnings } = await esbuild.build({
      entryPoints: [file],
      absWorkingDir: directory,
      bundle: true,
      write: false,
      metafile: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      logLevel: 'silent',
      // Otherwise the `name` of a class or function changes if it refers to itself, or if another module has the same.
      keepNames: true,
      // A node supplies its own copy.
      external: ['chorale', 'chorale/*'],
      // Errors then name the lines of the sources.
      sourcemap: 'inline',
      sourcesContent: false,
      banner: { js: REQUIRE },
    });
    const inputs = Object.keys(metafile.inputs).map((input) => resolve(directory, input));
    const fileUses = fileUsesIn(outputFiles[0]!.text, Object.keys(metafile.inputs));
    return { code: outputFiles[0]!.contents, inputs, warnings: [...linesOf(warnings), ...fileUses], fileUses };
  } catch (error) {
    const { errors } = error as Partial<Esbuild.BuildFailure>;
    throw failed([`${file} cannot be bundled:`, ...(errors?.length ? linesOf(errors) : [messageOf(error)])].join('\n'));
  }
}

/** It reads the output, which lacks unused code, and in which a comment names the source of each part. */
function fileUsesIn(code: string, sources: readonly string[]): string[] {
  const uses = new Map<string, string>();
  let source = sources[0]!;
  for (const line of code.split('\n')) {
    if (line.startsWith('// ') && sources.includes(line.slice(3))) source = line.slice(3);
    const use = /^\s*(\/\/|\/?\*)/.test(line) ? undefined : OWN_PLACE.exec(line.replace(GUARDED_USE, ''))?.[0];
    if (use !== undefined) uses.set(source, use);
  }
  const remedy = 'import the data, or load the service from files';
  return [...uses]
    .slice(-MAX_MESSAGES)
    .map(([file, use]) => `${file} uses ${use}, but a bundle has no files beside it: ${remedy}`);
}

function linesOf(messages: readonly Esbuild.Message[]): string[] {
  return messages.slice(0, MAX_MESSAGES).map(({ location, text }) => {
    const place = location === null ? '' : `${location.file}:${location.line}:${location.column + 1}: `;
    return (
      place +
      (text.includes('".node" files') ? `${text}. A service with a native addon has to be loaded from files` : text)
    );
  });
}
