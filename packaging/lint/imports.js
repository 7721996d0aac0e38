/** An ESLint rule about the files that an import resolves to. It needs no type information. */
import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');
const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** The source file of a specifier, from the project's root; undefined for another package. */
export function sourceOf(specifier, importer) {
  const file = specifier.startsWith('.')
    ? join(dirname(importer), specifier)
    : exports[specifier.replace(/^chorale/, '.')]?.default?.replace('./dist/', '');
  return importer.endsWith('.ts') ? file?.replace(/\.js$/, '.ts') : file;
}

const isWithin = (file, path) => file === path || file.startsWith(`${path}/`);

/** The option lists the folders and files that may be imported, for types too, and the package's own specifiers that may. */
export const allowedImports = {
  meta: { schema: [{ type: 'array' }] },
  create(context) {
    const importer = relative(ROOT, context.filename);
    const [allowed] = context.options;
    return {
      'Literal.source'(node) {
        const file = sourceOf(node.value, importer);
        if (file === undefined || allowed.some((path) => isWithin(file, path) || isWithin(node.value, path))) return;
        context.report({ node, message: `This file may not import ${file}, but only: ${allowed.join(', ')}.` });
      },
    };
  },
};
