import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { readInterface, type Interface } from './interface.js';
import { SUPPORTED_RELEASES } from './releases.js';

const read = (file: string): string => readFileSync(join(import.meta.dirname, file), 'utf8');

/** `PATH NAME` for each export and each type that it reaches, and `NAME.MEMBER` for their members. */
function namesOf(paths: Interface): string[] {
  return Object.entries(paths).flatMap(([path, shapes]) =>
    Object.entries(shapes).flatMap(([name, shape]) => [
      `${path.replace('.', 'chorale')} ${name}`,
      ...Object.keys(shape).flatMap((part) => /^\w+(?=$|[?(])/.exec(part)?.map((member) => `${name}.${member}`) ?? []),
    ]),
  );
}

describe('the public interface', () => {
  it('has only the names of the releases and of new-names.txt', () => {
    const released = new Set(
      SUPPORTED_RELEASES.flatMap(({ report }) =>
        namesOf((JSON.parse(read(report)) as { interface: Interface }).interface),
      ),
    );
    const today = new Set(namesOf(readInterface(resolve(import.meta.dirname, '../../..'), true)));
    const added = [...today].filter((name) => !released.has(name));
    const allowed: string[] = read('new-names.txt').match(/^[^#\n].*/gm) ?? [];
    const differences = [
      ...added.filter((name) => !allowed.includes(name)).map((name) => `not listed: ${name}`),
      ...allowed.filter((name) => !added.includes(name)).map((name) => `listed, but released or gone: ${name}`),
    ];
    expect(differences, `\n${differences.join('\n')}\n`).to.have.length(0);
  });
});
