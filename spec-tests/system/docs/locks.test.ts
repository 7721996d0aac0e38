import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';

const ROOT = resolve(import.meta.dirname, '../../..');
const filesOf = (folder: string, pattern: RegExp): string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => pattern.test(file))
    .map((file) => join(folder, file));

describe('documented examples that take a lock', () => {
  it('check its status, because the call also resolves when the lock is refused', () => {
    const files = [
      'README.md',
      ...filesOf('docs', /\.md$/),
      ...filesOf('plugins', /\.md$/),
      ...filesOf('examples', /\.(?:md|ts)$/),
    ];
    const calls = files.flatMap((file) => {
      const lines = readFileSync(join(ROOT, file), 'utf8').split('\n');
      return lines.flatMap((line, i) =>
        /\.lock\(LockMode\./.test(line) ? [{ place: `${file}:${i + 1}`, line, next: lines.slice(i + 1, i + 4) }] : [],
      );
    });
    expect(calls).to.have.length.above(3);
    for (const { place, line, next } of calls) {
      expect(line, place).to.include('lockStatus');
      expect(next.join('\n'), place).to.match(/lockStatus [!=]== LockStatus\.GRANTED/);
    }
  });
});
