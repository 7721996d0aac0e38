import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { buildSync } from 'esbuild';
import { execFileSync } from '../../support/commands.js';

const built = (name: string): string => new URL(`../../../dist/core/host/loading/${name}.js`, import.meta.url).href;

describe('the stack trace of a plugin with a source map', () => {
  it('names the line of its source, which still counts as a file of that plugin', () => {
    const directory = mkdtempSync(join(tmpdir(), 'source-map-'));
    try {
      const [source, outfile] = [join(directory, 'engine.ts'), join(directory, 'out/plugin.mjs')];
      const manifest = "name: 'p', version: '1.0.0', sdk: 1, service: { id: 40, name: 'p' }";
      writeFileSync(source, `type Unused = 1;\n\nexport default { ${manifest}, create: () => new Error().stack };`);
      buildSync({ entryPoints: [source], outfile, sourcemap: true, tsconfigRaw: {} });
      // In a process of its own, because the tests' loader has turned source maps on.
      const script = `import { importPlugin } from '${built('import-plugin')}';
        import { ModuleOrigin } from '${built('module-origin')}';
        const plugin = await importPlugin('${outfile}', { directory: '/' });
        const frame = plugin.create().split('\\n')[1];
        console.log(ModuleOrigin.of(plugin).hasFrame(frame), frame);`;
      const env = { ...process.env, NODE_OPTIONS: '', NO_COLOR: '1' };
      const output = execFileSync(process.execPath, ['--input-type=module', '-e', script], { env, encoding: 'utf8' });
      expect(output).to.match(/^true .*engine\.ts:3:/);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
