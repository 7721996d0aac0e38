/** `npm run docs`: writes the API reference of every import path to api-reference/, from the build's declarations. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  Application,
  Comment,
  Converter,
  PackageJsonReader,
  TSConfigReader,
  type DeclarationReflection,
  type ProjectReflection,
} from 'typedoc';
import { CHECKOUT, IMPORT_PATHS } from './import-paths.js';
import { introductionOf, readExamples } from './texts.js';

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

const fenced = (language: string, text: string) =>
  ({ kind: 'code', text: `\n\`\`\`${language}\n${text}\`\`\`\n` }) as const;

function addTexts(project: ProjectReflection): void {
  // The first page is the manual's table of import paths, with links to the modules.
  const table = readFileSync(join(CHECKOUT, 'docs/reference/api.md'), 'utf8')
    .match(/^\|.*\n/gm)!
    .join('');
  const linked = table.replace(
    /`(chorale[\w/]*)`/g,
    (code, path: string) => `[${code}](modules/${path.replaceAll('/', '_')}.html)`,
  );
  project.readme = [{ kind: 'text', text: linked.replaceAll('](../', '](../docs/') }];
  for (const path of IMPORT_PATHS.keys())
    project.getChildByName([path])!.comment = new Comment([{ kind: 'text', text: introductionOf(path) }]);
  for (const { path, call, page, code, output } of readExamples()) {
    const found = project.getChildByName([path, ...call.split('.')]);
    if (found === undefined) throw new Error(`${path} does not export ${call}`);
    const declaration = (found.isReference() ? found.getTargetReflectionDeep() : found) as DeclarationReflection;
    const comment = ((declaration.signatures?.[0] ?? declaration).comment ??= new Comment());
    // In the summary it comes before the type parameters.
    comment.summary.push(
      { kind: 'text', text: `\n\n**Example**, from [the manual](../../${page}):\n` },
      fenced('ts', code),
    );
    if (output !== undefined) comment.summary.push(fenced('text', output));
  }
}

console.log(`Reading the declarations of ${entryPoints.length} import paths.`);
const project = await application.convert();
if (project !== undefined) {
  addTexts(project);
  await application.generateOutputs(project);
}
if (project === undefined || application.logger.hasErrors()) process.exitCode = 1;
