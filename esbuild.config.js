/**
 * Bundles the output of tsc so that the daemon starts faster: Node.js takes about a millisecond per module, and the daemon has 700
 * including its libraries.
 */
import { readFileSync, rmSync } from 'node:fs';
import { dirname, normalize, relative, resolve } from 'node:path';
import { build } from 'esbuild';

/** Each of these wrappers is bundled with its library. */
const LIBRARIES = ['dist/core/host/container.js', 'dist/core/log/winston.js'];
const DAEMON = 'dist/core/daemon/process/main.js';
const EMBEDDED = 'dist/core/daemon/embedded/main.js';
const BUNDLE = 'dist/core/daemon/bundle';
/** These create their own nodes, which share no class or state with the daemon's. */
const OTHER_NODES = ['dist/core/node/node.js', 'dist/core/sim/testing.js', 'dist/core/journal/index.js'];

/** Small libraries that the daemon always loads. */
const BUNDLED_PACKAGES = /^(commander|protobufjs|long)(\/|$)/;
/** A declaration of which a second copy would differ: an error class, a symbol, a variable or a singleton. */
const HAS_IDENTITY =
  /^(export )?(class \w+ extends \w*Error\b|const \w+ = Symbol\(|let )|^export const \w+ = new (?!Map|Set|Text|Uint8)/m;
const REQUIRE =
  "var require = /* @__PURE__ */ (() => process.getBuiltinModule('module').createRequire(import.meta.url))();";

const common = { bundle: true, format: 'esm', platform: 'node', logLevel: 'warning', tsconfigRaw: {} };
const ownCode = { ...common, ignoreAnnotations: true, splitting: true, outdir: BUNDLE };

await bundleLibraries();
await bundleDaemon(new Set([...LIBRARIES, ...(await sharedWithPlugins())]));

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
    outdir: 'dist/core',
    outbase: 'dist/core',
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
  const { metafile } = await build({ ...ownCode, packages: 'external', entryPoints, metafile: true, write: false });
  const reached = new Set(entryPoints);
  for (const file of reached) {
    for (const { path, external } of metafile.inputs[file].imports) if (!external && isShared(path)) reached.add(path);
  }
  return [...reached].filter((file) => HAS_IDENTITY.test(readFileSync(file, 'utf8')));
}

async function bundleDaemon(shared) {
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) => {
      const file = relative('.', resolve(resolveDir, path));
      return shared.has(file) ? { path: relative(BUNDLE, file), external: true } : undefined;
    });
    onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
      kind === 'entry-point' || BUNDLED_PACKAGES.test(path) ? undefined : { path, external: true },
    );
    // A module locates its workers and files relative to its original path.
    onLoad({ filter: /\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8')
        .replaceAll('import.meta.url', `new URL('${relative(BUNDLE, path)}', import.meta.url).href`)
        .replaceAll(
          'import.meta.dirname',
          `process.getBuiltinModule('path').join(import.meta.dirname, '${relative(BUNDLE, dirname(path))}')`,
        ),
    }));
  };
  rmSync(BUNDLE, { recursive: true, force: true });
  await build({
    ...ownCode,
    entryPoints: { main: DAEMON, embedded: EMBEDDED },
    sourcemap: true,
    banner: { js: REQUIRE },
    plugins: [{ name: 'daemon', setup }],
  });
}
