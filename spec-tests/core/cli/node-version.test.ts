import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { inCheckout } from '../../../bench/checkout.js';
import { spawnSync } from '../../support/commands.js';

const { bin, engines } = JSON.parse(readFileSync(inCheckout('package.json'), 'utf8')) as {
  bin: Record<string, string>;
  engines: { node: string };
};
const OLDEST = Number(engines.node.slice('>='.length));
/** An older Node.js, which cannot parse the modules of the product. */
const PRETEND = `
  import { registerHooks } from 'node:module';
  Object.defineProperty(process, 'versions', { value: { node: '${OLDEST - 1}.9.0' } });
  const isEntry = (url) => /^node:|node-version/.test(url) || url.endsWith(process.argv[1].split('/').at(-1));
  registerHooks({ load: (url, context, next) => ({ ...next(url, context), ...(!isEntry(url) && { source: '!' }) }) });`;

describe('a command on an older Node.js', () => {
  for (const [name, file] of Object.entries(bin).filter(([, path]) => path.endsWith('.js')))
    it(`${name} names the version that it needs`, () => {
      const words = [`--import=data:text/javascript,${encodeURIComponent(PRETEND)}`, inCheckout(file), '--help'];
      const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
      expect(stderr).to.include(`needs Node.js ${OLDEST} or newer, and ${process.execPath} is version ${OLDEST - 1}.9`);
      expect(status).to.equal(1);
    });
});
