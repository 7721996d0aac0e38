/**
 * Bundles the output of tsc into scripts with a code cache (core/daemon/loader), so that the daemon and `chorale` start faster: Node.js takes about
 * a millisecond per module, and the daemon has 700 including its libraries.
 */
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, normalize, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { fileURLToPath } from 'node:url';

/** Each of these wrappers is bundled with its library. */
const LIBRARIES = [
  'dist/core/base/ip-bytes.js',
  'dist/core/base/nearest.js',
  'dist/core/base/text-encoding.js',
  'dist/core/host/contract/container.js',
  'dist/core/daemon/log/winston.js',
  'dist/plugins/amf/configuration/jsonc.js',
];
const ENTRIES = 'dist/core/daemon/loader/entries.js';
const BUNDLE = 'dist/core/daemon/bundle';
const BENCHMARK = 'dist/bench/ring';
const THREAD_MODULES = 'dist/core/features/coordination/daemon/threads';
/** A running daemon of 0.7.0 starts a service's thread from this folder, also after its package has been replaced. */
const SERVICE_THREAD = 'dist/core/coordination/daemon/threads';
/** The `WorkerTask`s of the bundled plugins. Each gets a bundle for the thread that runs it. */
const TASKS = ['dist/plugins/amf/configuration/parse-task.js'];
/** These create their own nodes or servers, which share no class or state with the daemon's. */
const OTHER_NODES = [
  'dist/core/daemon/node/node.js',
  'dist/core/sdk/testing/testing.js',
  'dist/core/cli/journal/index.js',
  'dist/core/daemon/ipc/standalone/index.js',
];

/** Only the commands that run from the modules import these: see `needsModules` in core/cli/commands/families.ts. */
const UNBUNDLED_COMMANDS = /\/(replay|recording-log|demo|doctor\/index|proto|plugin-commands)\.js$/;

/** The daemon's bundle evaluates this module only on demand, because it loads a library. */
const XML_PARSER = /\/xml\.js$/;

/** The SDK, and small libraries that the daemon always loads. */
const BUNDLED_PACKAGES = /^(chorale|commander|protobufjs|long)(\/|$)/;
/** A declaration of which a second copy would differ: an error class, a symbol, a variable or a singleton. */
const HAS_IDENTITY =
  /^(export )?(class \w+ extends \w*Error\b|const \w+ = Symbol\(|let )|^export const \w+ = new (?!Map|Set|Text|Uint8)/m;
const REQUIRE =
  "var require = /* @__PURE__ */ (() => process.getBuiltinModule('module').createRequire(import.meta.url))();";

const common = { bundle: true, format: 'esm', platform: 'node', logLevel: 'warning', tsconfigRaw: {} };
const ownCode = { ...common, ignoreAnnotations: true, outdir: BUNDLE };
const bundleOf = (file) => file.replace(/\.js$/, '.bundle.js');

await bundleLibraries();
const shared = new Set(await sharedWithPlugins());
rmSync(BUNDLE, { recursive: true, force: true });
await bundleDaemon(shared);
await bundleCommands();
if (!process.argv.includes('--product')) await bundleBenchmarkNode(shared);
await bundleServiceThread();
for (const task of TASKS) await bundleModule(bundleOf(task), { entryPoints: [task] });
await import('./dist/core/daemon/loader/write-cache.js');

async function bundleLibraries() {
  // winston's index loads all transports and formats.
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /^winston$/ }, ({ path }) => ({ path, namespace: 'logger' }));
    onLoad({ filter: /./, namespace: 'logger' }, () => ({
      contents: "export { default as createLogger } from 'winston/lib/winston/create-logger.js';",
      resolveDir: '.',
    }));
  };
  await build({
    ...common,
    // tsc writes only what has changed.
    entryPoints: LIBRARIES.filter((file) => !readFileSync(file, 'utf8').startsWith(REQUIRE)),
    define: { 'process.env.NODE_ENV': '"production"' },
    alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' },
    outdir: 'dist',
    outbase: 'dist',
    allowOverwrite: true,
    banner: { js: REQUIRE },
    plugins: [{ name: 'winston', setup }],
  });
}

/** The files that a plugin can import and that must exist once. They are not bundled, so that a plugin's CsError is the daemon's class. */
async function sharedWithPlugins() {
  const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));
  const isShared = (file) => !OTHER_NODES.includes(file);
  const entryPoints = Object.values(exports)
    .flatMap((entry) => (entry.default === undefined ? [] : [normalize(entry.default)]))
    .filter(isShared);
  const { metafile } = await build({
    ...ownCode,
    packages: 'external',
    splitting: true,
    entryPoints,
    metafile: true,
    write: false,
  });
  const reached = new Set(entryPoints);
  for (const file of reached) {
    for (const { path, external } of metafile.inputs[file].imports) if (!external && isShared(path)) reached.add(path);
  }
  return [...reached].filter((file) => !LIBRARIES.includes(file) && HAS_IDENTITY.test(readFileSync(file, 'utf8')));
}

async function bundleDaemon(shared) {
  const used = new Set();
  const without =
    (externals) =>
    ({ onResolve }) => {
      onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) => {
        const file = relative('.', resolve(resolveDir, path));
        if (!externals.has(file)) return undefined;
        used.add(file);
        return { path: relative(BUNDLE, file), external: true };
      });
      onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
        kind === 'entry-point' || BUNDLED_PACKAGES.test(path) ? undefined : { path, external: true },
      );
    };
  await bundleScript('daemon', without(shared), { entryPoints: [ENTRIES], sourcemap: true }, withStaticImports);
  // A script of their own, so that a daemon without them does not read them. Their engines exchange objects only with the daemon.
  const rows = readdirSync('dist/plugins').map((name) => `'chorale/${name}': () => import('./${name}/index.js')`);
  await bundleScript('plugins', without(used), {
    stdin: { contents: withStaticImports(`export default { ${rows.join()} };`), resolveDir: 'dist/plugins' },
    ignoreAnnotations: false,
  });
  // Copied into plain objects, whose properties V8 reads faster than those of a module namespace.
  const files = [...used].map((file) => relative(BUNDLE, file)).sort();
  const imports = files.map((file, index) => `import * as module${index} from '${file}';\n`);
  const entries = files.map((file, index) => `  '${file}': { ...module${index} },\n`);
  writeFileSync(`${BUNDLE}/shared.js`, `${imports.join('')}\nexport default {\n${entries.join('')}};\n`);
}

/** It includes the commands of the bundled plugins, and shares no module with other code. */
async function bundleCommands() {
  const { BUNDLED_COMMANDS } = await import('./dist/core/base/service-table.js');
  const rows = [];
  for (const [command, specifier] of BUNDLED_COMMANDS) {
    const { default: plugin } = await import(specifier);
    rows.push(`'${command}': () => import(${JSON.stringify(fileURLToPath(plugin.commands[command]))})`);
  }
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: UNBUNDLED_COMMANDS }, ({ path, kind }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined,
    );
    onLoad({ filter: /\/bundled-family\.js$/ }, () => ({
      contents: `export const bundledFamily = async (_, command) => (await { ${rows.join()} }[command]()).default;`,
    }));
  };
  await bundleScript('commands', setup, {
    entryPoints: ['dist/core/cli/main.js'],
    ignoreAnnotations: false,
    external: ['ldapts', 'saxes'],
  });
}

/** A defined service's thread with the SDK, because its calls wait while a thread starts. */
async function bundleServiceThread() {
  // A handler may test an error against the class that it imports from "chorale".
  const errors = relative(SERVICE_THREAD, 'dist/core/client/protocol/cluster-error.js');
  const setup = ({ onResolve }) =>
    onResolve({ filter: /\/cluster-error\.js$/ }, () => ({ path: errors, external: true }));
  await bundleScript('service', setup, {
    stdin: { contents: "export * from '../../../../sdk/index.js'; import './main.js';", resolveDir: THREAD_MODULES },
  });
  cpSync(`${THREAD_MODULES}/start.cjs`, `${SERVICE_THREAD}/start.cjs`);
  // The service imports this module as the SDK.
  const names = Object.keys(await import('./dist/core/sdk/index.js'));
  const contents = `import * as errors from '${errors}';
    import { runBundle } from '../../../daemon/loader/load.js';
    export const { ${names.join()} } = runBundle('service', { '${errors}': { ...errors } });`;
  await bundleModule(`${SERVICE_THREAD}/main.bundle.js`, {
    stdin: { contents, resolveDir: SERVICE_THREAD },
    external: [errors, './entries.js'],
  });
}

/** Writes a module whose parts still locate files relative to their original paths. */
async function bundleModule(outfile, options) {
  const folder = dirname(outfile);
  const setup = ({ onLoad }) =>
    onLoad({ filter: /\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replace(REQUIRE, '')
        .replaceAll('import.meta.url', `new URL('${relative(folder, path)}', import.meta.url).href`)
        .replaceAll(
          'import.meta.dirname',
          `require('node:path').join(import.meta.dirname, '${relative(folder, dirname(path))}')`,
        ),
    }));
  await build({ ...common, ...options, outfile, banner: { js: REQUIRE }, plugins: [{ name: 'module', setup }] });
}

/**
 * esbuild wraps each module that an `import()` reaches in a function, which turns its constants and classes into variables. V8 cannot
 * fold those, and a busy daemon would need about a tenth more CPU time.
 */
function withStaticImports(source) {
  const imports = [];
  const rest = source.replace(/\bimport\('(\.[^']+)'\)/g, (call, path) => {
    if (XML_PARSER.test(path)) return call;
    const name = `staticImport${imports.length}`;
    imports.push(`import * as ${name} from '${path}';`);
    return `Promise.resolve(${name})`;
  });
  // At the end, so that the lines stay those of the source map.
  return [rest, ...imports].join('\n');
}

/** Writes a script for `runBundle`. */
async function bundleScript(name, setup, options, transform = (source) => source) {
  const placeOf = (path) => relative(BUNDLE, TASKS.includes(relative('.', path)) ? bundleOf(path) : path);
  const asScript = ({ onLoad }) => {
    // A script has neither import.meta nor import(). A module locates its workers and files relative to its original path.
    onLoad({ filter: /\.js$/ }, ({ path }) => ({
      contents: transform(readFileSync(path, 'utf8'))
        .replace(REQUIRE, '')
        .replaceAll('import.meta.url', `new URL('${placeOf(path)}', bundleUrl).href`)
        .replaceAll(
          'import.meta.dirname',
          `require('node:url').fileURLToPath(new URL('${relative(BUNDLE, dirname(path))}', bundleUrl))`,
        )
        .replace(/await import\((?!['"])/g, 'await importModule('),
    }));
  };
  await build({
    ...common,
    ignoreAnnotations: true,
    ...options,
    format: 'iife',
    globalName: 'entries',
    supported: { 'dynamic-import': false },
    outfile: `${BUNDLE}/${name}.js`,
    banner: { js: "(function (require, bundleUrl, importModule) {\n'use strict';" },
    footer: { js: 'return entries;\n})' },
    plugins: [
      { name: 'contents', setup },
      { name: 'script', setup: asScript },
    ],
  });
}

/** The node of the ring benchmarks is built like the daemon, so that they measure the code that users run. */
async function bundleBenchmarkNode(shared) {
  const setup = ({ onResolve }) =>
    onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir, kind }) => {
      const file = relative('.', resolve(resolveDir, path));
      const isBundled =
        kind === 'entry-point' || !(shared.has(file) || readFileSync(file, 'utf8').includes('import.meta'));
      return isBundled ? undefined : { path: relative(BENCHMARK, file), external: true };
    });
  await build({
    ...ownCode,
    packages: 'external',
    entryPoints: { 'chorale-node.bundle': `${BENCHMARK}/chorale-node.js` },
    outdir: BENCHMARK,
    plugins: [{ name: 'benchmark', setup }],
  });
}
