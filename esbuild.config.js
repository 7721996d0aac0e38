/**
 * Puts files that tsc has made together, for a quicker start of the daemon: Node takes about a millisecond for each module, and the
 * daemon has 700 with its libraries.
 */
import { readFileSync, rmSync } from 'node:fs';
import { dirname, normalize, relative, resolve } from 'node:path';
import { build } from 'esbuild';

/** Each becomes one file with the library that it stands for. */
const LIBRARIES = ['dist/core/host/container.js', 'dist/core/log/winston.js'];
const DAEMON = 'dist/core/daemon/process/main.js';
const BUNDLE = 'dist/core/daemon/bundle';
/** They make nodes of their own, which have no class or state in common with the daemon's node. */
const OTHER_NODES = ['dist/core/node/node.js', 'dist/core/sim/testing.js', 'dist/core/journal/index.js'];

const common = { bundle: true, format: 'esm', platform: 'node', logLevel: 'warning', tsconfigRaw: {} };
const ownCode = { ...common, packages: 'external', ignoreAnnotations: true, splitting: true, outdir: BUNDLE };

await bundleLibraries();
await bundleDaemon(new Set([...LIBRARIES, ...(await sharedWithPlugins())]));

async function bundleLibraries() {
  const require = "process.getBuiltinModule('module').createRequire(import.meta.url)";
  const banner = `var require = /* @__PURE__ */ (() => ${require})();`;
  await build({
    ...common,
    // tsc writes only what has changed.
    entryPoints: LIBRARIES.filter((file) => !readFileSync(file, 'utf8').startsWith(banner)),
    external: ['reflect-metadata'],
    outdir: 'dist/core',
    outbase: 'dist/core',
    allowOverwrite: true,
    banner: { js: banner },
  });
}

/** The files that a plugin can import. They stay files: a plugin's CsError has to be the daemon's. */
async function sharedWithPlugins() {
  const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));
  const isShared = (file) => !OTHER_NODES.includes(file);
  const entryPoints = Object.values(exports)
    .flatMap((entry) => (entry.default === undefined ? [] : [normalize(entry.default)]))
    .filter(isShared);
  const { metafile } = await build({ ...ownCode, entryPoints, metafile: true, write: false });
  const shared = new Set(entryPoints);
  for (const file of shared) {
    for (const { path, external } of metafile.inputs[file].imports) if (!external && isShared(path)) shared.add(path);
  }
  return shared;
}

async function bundleDaemon(shared) {
  const setup = ({ onResolve, onLoad }) => {
    onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) => {
      const file = relative('.', resolve(resolveDir, path));
      return shared.has(file) ? { path: relative(BUNDLE, file), external: true } : undefined;
    });
    // A module finds its threads and files from where it was.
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
  await build({ ...ownCode, entryPoints: [DAEMON], sourcemap: true, plugins: [{ name: 'daemon', setup }] });
}
