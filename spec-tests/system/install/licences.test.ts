import { readFileSync } from 'node:fs';
import { expect } from 'chai';

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

describe('the package', () => {
  it('has the licences of the libraries in its bundles', () => {
    const file = 'dist/THIRD-PARTY-LICENSES';
    expect((JSON.parse(read('package.json')) as { files: string[] }).files).to.include(file);
    for (const name of ['@inversifyjs/core', 'winston', 'protobufjs'])
      expect(read(file)).to.include(read(`node_modules/${name}/LICENSE`).trim());
  });
});
