/** `choraled -c module:PATH` takes its configuration from a user's module. */
export const MODULE_SCHEME = 'module:';

export const isModuleSource = (name: string): boolean => name.startsWith(MODULE_SCHEME);

/** The file in whose directory a configuration's relative paths begin. A module stands for the file whose text it returns. */
export const pathOfSource = (name: string): string => (isModuleSource(name) ? name.slice(MODULE_SCHEME.length) : name);

/** Throws for a source that no command can change. */
export function requireWritable(name: string): void {
  if (!isModuleSource(name)) return;
  const remedy = 'change the text where the module gets it, and run "chorale cfg reload" unless the module watches it';
  throw new Error(`the configuration comes from ${name}, which cannot be written: ${remedy}`);
}
