import { expect } from 'chai';
import { build } from 'esbuild';
import { inCheckout } from '../../../bench/checkout.js';

describe("the modules that stay outside the daemon's bundle", () => {
  it('are few, because each adds a millisecond to the start', async () => {
    const entryPoints = [inCheckout('dist/core/daemon/bundle/shared.js')];
    const { metafile } = await build({
      entryPoints,
      bundle: true,
      platform: 'node',
      format: 'esm',
      write: false,
      metafile: true,
    });
    const modules = Object.keys(metafile.inputs);
    expect(modules, `see HAS_IDENTITY in esbuild.config.js: ${modules.join(' ')}`).to.have.length.within(10, 45);
  });
});
