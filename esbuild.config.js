/**
 * Bundles the output of tsc into scripts with a code cache (core/daemon/loader), so that the daemon and `chorale` start faster: Node.js takes about
 * a millisecond per module, and the daemon has 700 including its libraries. All that a daemon loads after its start is in a few
 * bundles too, so that it can hold them open while its package is replaced (core/platform/held-files.ts).
 */
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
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
const ENTRIES = 'dist/core/roles/entries.js';
const LOADER = 'dist/core/daemon/loader/load.js';
const BUNDLE = 'dist/core/daemon/bundle';
const SHARED = `${BUNDLE}/shared.js`;
const BENCHMARK = 'dist/bench/ring';
const THREAD_MODULES = 'dist/core/features/coordination/daemon/threads';
const HELD_FILES = 'dist/core/platform/held-files.js';
const PAGE = 'dist/core/daemon/monitoring/http/page';
const SERVICE_THREAD = `${THREAD_MODULES}/start.js`;
/** The commands in packaging/cman, which monitoring runs often. */
const SUITE_TOOLS = 'dist/plugins/cman/cli/tools/main.js';
/** The entries of threads and child processes (core/daemon/loader/start-entry.ts), with the modules that each imports by a variable. */
const THREADS = {
  'dist/core/daemon/capabilities/worker-main.js': [
    SHARED,
    ...filesOfPlugins().filter((file) => file.endsWith('-task.js')),
  ],
  'dist/core/daemon/config/sources/module-main.js': [],
  'dist/core/daemon/leases/main.js': [],
  'dist/core/roles/validator-main.js': [SHARED],
  'dist/core/daemon/monitoring/http/thread/main.js': ['dist/core/features/coordination/daemon/http/thread/api.js'],
  'dist/core/daemon/process-helper/main.js': [],
  'dist/core/features/management/daemon/join/main.js': [],
  'dist/core/features/satellites/daemon/thread/main.js': [],
};
/** These create their own nodes or servers, which share no class or state with the daemon's. */
const OTHER_NODES = [
  'dist/core/daemon/node/node.js',
  'dist/core/sdk/testing/testing.js',
  'dist/core/cli/journal/index.js',
  'dist/core/daemon/ipc/standalone/index.js',
  'dist/core/daemon/totem/index.js',
];

/** Only the commands that run from the modules import these: see `needsModules` in core/cli/commands/families.ts. */
const UNBUNDLED_COMMANDS = /\/(replay|recording-log|demo|doctor\/index|proto|plugin-commands)\.js$/;

/** The daemon's bundle evaluates this module only on demand, because its library takes long to load. */
const XML_PARSER = /\/xml\.js$/;

/** The SDK, and small libraries. A daemon loads the others at its start, or never. */
const BUNDLED_PACKAGES = /^(chorale|commander|protobufjs|long|saxes|xmlchars)(\/|$)/;
/**
 * A declaration of which a second copy would differ: an error class, a symbol, a variable or a singleton. Each start loads its file,
 * and all that the file imports, one by one. So such a declaration belongs in a file with few imports.
 */
const HAS_IDENTITY =
  /^(export )?(class \w+ extends \w*Error\b|const \w+ = Symbol\(|let )|^export const \w+ = new (?!Map|Set|Text|Uint8)/m;
const REQUIRE =
  "var require = /* @__PURE__ */ (() => process.getBuiltinModule('module').createRequire(import.meta.url))();";

const common = { bundle: true, format: 'esm', platform: 'node', logLevel: 'warning', tsconfigRaw: {} };
const ownCode = { ...common, ignoreAnnotations: true, outdir: BUNDLE };
const bundleOf = (file) => file.replace(/\.js$/, '.bundle.cjs');
/** The package's libraries, by the specifier that imports them. */
const EXPORTS = Object.fromEntries(
  Object.entries(JSON.parse(readFileSync('package.json', 'utf8')).exports).flatMap(([path, entry]) =>
    entry.default === undefined || OTHER_NODES.includes(normalize(entry.default))
      ? []
      : [[`chorale${path.slice(1)}`, normalize(entry.default)]],
  ),
);

await bundleLibraries();
const exported = await analyzeExports();
const shared = new Set(sharedWithPlugins(exported));
rmSync(BUNDLE, { recursive: true, force: true });
const sharedByDaemon = await bundleDaemon(shared);
await Promise.all([
  bundleCommands(),
  process.argv.includes('--product') || bundleBenchmarkNode(shared),
  bundleExports(sharedByDaemon, exported).then(bundleServiceThread),
  ...Object.entries(THREADS).map(([main, modules]) => bundleEntry(main, modules)),
  bundleModule(SUITE_TOOLS, { outfile: SUITE_TOOLS.replace(/js$/, 'bundle.js'), external: ['ldapts', 'saxes'] }),
]);
listHeldFiles();
await import('./dist/core/daemon/loader/write-cache.js');

function filesOfPlugins() {
  return readdirSync('dist/plugins', { recursive: true }).map((file) => `dist/plugins/${file}`);
}

/** See `holdPackage`. A file that does not exist in an installation is left out there. */
function listHeldFiles() {
  const natives = ['x64', 'arm64'].flatMap((arch) => [`linux-${arch}.node`, `linux-${arch}.subreaper`]);
  const files = [
    'package.json',
    ...['plugins', 'service'].flatMap((name) => [`${BUNDLE}/${name}.js`, `${BUNDLE}/${name}.js.cache`]),
    ...['daemon.js', 'daemon.js.cache', 'libraries.js', 'libraries.json'].map((name) => `${BUNDLE}/${name}`),
    ...[...Object.keys(THREADS), SERVICE_THREAD].map(bundleOf),
    ...readdirSync(PAGE).map((name) => `${PAGE}/${name}`),
    ...filesOfPlugins().filter((file) => file.endsWith('/page.js')),
    ...['chorale.node', 'chorale-subreaper'].map((name) => `native/build/Release/${name}`),
    ...natives.map((name) => `native/prebuilt/${name}`),
  ];
  writeFileSync(`${BUNDLE}/held.json`, JSON.stringify(files));
}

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

async function analyzeExports() {
  const entryPoints = Object.values(EXPORTS);
  const options = { packages: 'external', splitting: true, entryPoints, metafile: true, write: false };
  return (await build({ ...ownCode, ...options })).metafile;
}

/** The files that a plugin can import and that must exist once. They are not bundled, so that a plugin's CsError is the daemon's class. */
function sharedWithPlugins(metafile) {
  const isShared = (file) => !OTHER_NODES.includes(file);
  const reached = new Set(Object.values(EXPORTS));
  for (const file of reached) {
    for (const { path, external } of metafile.inputs[file].imports) if (!external && isShared(path)) reached.add(path);
  }
  return [...reached].filter((file) => !LIBRARIES.includes(file) && HAS_IDENTITY.test(readFileSync(file, 'utf8')));
}

/** Leaves these files to the caller of `runBundle`, and adds those that the bundle needs to `used`. */
function without(externals, used) {
  return ({ onResolve }) =>
    onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) => {
      const file = relative('.', resolve(resolveDir, path));
      if (!externals.has(file)) return undefined;
      used.add(file);
      return { path: relative(BUNDLE, file), external: true };
    });
}

/** A module whose default export has these files, as `runBundle` takes them. */
function tableOf(used) {
  // Copied into plain objects, whose properties V8 reads faster than those of a module namespace.
  const files = [...used].map((file) => relative(BUNDLE, file)).sort();
  const imports = files.map((file, index) => `import * as module${index} from '${file}';\n`);
  const entries = files.map((file, index) => `  '${file}': { ...module${index} },\n`);
  return `${imports.join('')}\nconst table = {\n${entries.join('')}};\nexport default table;\n`;
}

/** Returns the files that the daemon shares with plugins. */
async function bundleDaemon(shared) {
  const used = new Set();
  const setupWithout = (externals) => (plugin) => {
    without(externals, used)(plugin);
    plugin.onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
      kind === 'entry-point' || BUNDLED_PACKAGES.test(path) ? undefined : { path, external: true },
    );
  };
  await bundleScript('daemon', setupWithout(shared), { entryPoints: [ENTRIES], sourcemap: true }, withStaticImports);
  // A script of their own, so that a daemon without them does not read them. Their engines exchange objects only with the daemon.
  const rows = readdirSync('dist/plugins').map((name) => `'chorale/${name}': () => import('./${name}/index.js')`);
  await bundleScript('plugins', setupWithout(used), {
    stdin: { contents: withStaticImports(`export default { ${rows.join()} };`), resolveDir: 'dist/plugins' },
    ignoreAnnotations: false,
  });
  writeFileSync(SHARED, tableOf(used));
  return used;
}

/**
 * The modules that a user's code, or the code that loads it, may import in a running daemon: see core/daemon/loader/libraries.ts. Returns
 * the shared files that they need.
 */
async function bundleExports(shared, { outputs }) {
  const [resolver, lexer] = ['node_modules/import-meta-resolve/index.js', 'node_modules/acorn/dist/acorn.mjs'];
  const checks = filesOfPlugins().filter((file) => file.endsWith('/host-check.js'));
  const names = Object.fromEntries([
    ...Object.values(outputs).flatMap(({ entryPoint, exports }) =>
      Object.values(EXPORTS).includes(entryPoint) ? [[entryPoint, exports]] : [],
    ),
    ...checks.map((file) => [file, ['default']]),
    [resolver, ['moduleResolve', 'resolve']],
    [lexer, ['tokenizer']],
  ]);
  const used = new Set();
  const specifierOf = (file) => /^node_modules\/([^/]+)/.exec(file)?.[1] ?? `./${file}`;
  const rows = Object.keys(names).map((file) => `'${file}': () => require('${specifierOf(file)}')`);
  await bundleScript('libraries', without(shared, used), {
    stdin: { contents: `export default { ${rows.join()} };`, resolveDir: '.' },
    ignoreAnnotations: false,
    external: ['ldapts'],
  });
  const sources = Object.entries(names).map(([file, all]) => [
    file,
    `const { ${all.map((name, at) => `${name}: _${at}`).join()} } = globalThis[Symbol.for('chorale.library')]('${file}');
    export { ${all.map((name, at) => `_${at} as ${name}`).join()} };`,
  ]);
  const files = { ...EXPORTS, 'import-meta-resolve': resolver, acorn: lexer };
  writeFileSync(`${BUNDLE}/libraries.json`, JSON.stringify({ files, sources: Object.fromEntries(sources) }));
  return used;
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

/** A defined service's thread with the SDK, and with the files that the other libraries share with that. */
async function bundleServiceThread(shared) {
  const sdk = EXPORTS['chorale/sdk'];
  const contents = `${tableOf(shared)}
    import * as sdk from '${relative(BUNDLE, sdk)}';
    import '${relative(BUNDLE, THREAD_MODULES)}/main.js';
    export const shared = table, libraries = { '${sdk}': sdk };`;
  await bundleScript('service', without(new Set([HELD_FILES]), new Set()), { stdin: { contents, resolveDir: BUNDLE } });
  await bundleEntry(SERVICE_THREAD, [], { ignoreAnnotations: true });
}

/** Writes a CommonJS bundle that needs no other file. It takes the daemon's held files from its `module`. */
async function bundleEntry(main, modules, options) {
  const folder = dirname(main);
  const imports = modules.map((file, at) => `import * as bundled${at} from './${relative(dirname(main), file)}';`);
  const rows = modules.map((file, at) => `[new URL('${relative(folder, file)}', bundleUrl).href, bundled${at}]`);
  const additions = {
    [main]: `${imports.join('')} bundledModules = new Map([${rows.join()}]);`,
    [HELD_FILES]: 'inheritFiles(inheritedFiles);',
  };
  const transform = (source, path) => `${source}\n${additions[relative('.', path)] ?? ''}`;
  const banner = `'use strict';
var inheritedFiles = module.held, bundleUrl = require('node:url').pathToFileURL(__filename).href, bundledModules;
// Only load.js imports a relative path by a variable. The entry's last statement sets the table.
var loaderUrl = new URL('${relative(folder, LOADER)}', bundleUrl);
var importModule = (url) => Promise.resolve().then(() => bundledModules.get(new URL(url, loaderUrl).href) ?? import(url));`;
  await build({
    ...common,
    ...options,
    entryPoints: [main],
    format: 'cjs',
    outfile: bundleOf(main),
    banner: { js: banner },
    plugins: [withoutImportMeta(folder, transform)],
  });
}

/** Builds an ES module whose parts still locate files relative to their original paths. */
function bundleModule(main, options) {
  const folder = dirname(main);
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
  return build({
    ...common,
    ...options,
    entryPoints: [main],
    banner: { js: REQUIRE },
    plugins: [{ name: 'module', setup }],
  });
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

/** A script has neither import.meta nor import(). A module locates its workers and files relative to its original path. */
function withoutImportMeta(folder, transform) {
  const setup = ({ onLoad }) =>
    onLoad({ filter: /\.js$/ }, ({ path }) => ({
      contents: transform(readFileSync(path, 'utf8'), path)
        .replace(REQUIRE, '')
        .replaceAll('import.meta.url', `new URL('${relative(folder, path)}', bundleUrl).href`)
        .replaceAll(
          'import.meta.dirname',
          `require('node:url').fileURLToPath(new URL('${relative(folder, dirname(path)) || '.'}', bundleUrl))`,
        )
        .replace(/await import\((?!['"])/g, 'await importModule('),
    }));
  return { name: 'script', setup };
}

/** Writes a script for `runBundle`. */
async function bundleScript(name, setup, options, transform = (source) => source) {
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
    plugins: [{ name: 'contents', setup }, withoutImportMeta(BUNDLE, transform)],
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
