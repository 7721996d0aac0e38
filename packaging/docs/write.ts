/** `npm run docs`: writes the API reference of every import path to api-reference/, from the build's declarations. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Application, Converter, PackageJsonReader, TSConfigReader } from 'typedoc';
import { CHECKOUT, IMPORT_PATHS } from './import-paths.js';

const entryPoints = [...IMPORT_PATHS.values()];
if (!entryPoints.every((file) => existsSync(file)))
  throw new Error('the declarations are missing: run "npm run build:ts"');

const application = await Application.bootstrap(
  {
    name: 'Chorale',
    includeVersion: true,
    readme: 'none',
    entryPoints,
    tsconfig: join(import.meta.dirname, 'tsconfig.json'),
    skipErrorChecking: true,
    disableSources: true,
    excludeInternal: true,
    excludePrivate: true,
    excludeExternals: true,
    // Types that a signature needs, but no program names, are not exported.
    validation: { notExported: false },
    out: join(CHECKOUT, 'api-reference'),
  },
  [new TSConfigReader(), new PackageJsonReader()],
);

// TypeDoc names a module after its file, but programs know it by its import path.
const names = new Map([...IMPORT_PATHS].map(([path, file]) => [file, path]));
application.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
  if (reflection.parent !== context.project) return;
  const file = context.getSymbolFromReflection(reflection)?.declarations?.[0]?.getSourceFile().fileName;
  reflection.name = names.get(file ?? '') ?? reflection.name;
});

console.log(`Reading the declarations of ${entryPoints.length} import paths.`);
const project = await application.convert();
if (project !== undefined) await application.generateOutputs(project);
if (project === undefined || application.logger.hasErrors()) process.exitCode = 1;
