import type { Files, PluginSettings } from 'chorale/sdk/engine';
import { checkConfiguration } from './index.js';
import { portableText } from './portable.js';
import { hasSection } from './sections.js';

/** Environment variables that name the file: openais's code uses one, its manual the other. */
const VARIABLES = ['COROSYNC_AMF_CONFIG_FILE', 'OPENAIS_AMF_CONFIG_FILE'];
/** Searched in the directory of the node's configuration. */
const DEFAULT_FILES = ['amf.json', 'amf.conf'];

/** Reads this node's AMF configuration, if it has one. Throws an Error that names an unreadable file. */
export function readInitial(
  files: Files,
  settings: PluginSettings,
): { readonly file: string; readonly text: string } | undefined {
  const named = settings['config'] ?? VARIABLES.map((name) => files.variable(name)).find(Boolean);
  try {
    for (const file of named === undefined ? DEFAULT_FILES : [named]) {
      const text = files.read(file);
      if (text !== undefined) return { file, text: portableText(text) };
    }
    if (named !== undefined) throw new Error('there is no such file');
    const own = files.configuration === '' ? undefined : files.read(files.configuration);
    if (own !== undefined && hasSection(own)) return { file: files.configuration, text: own };
  } catch (error) {
    throw new Error(`${named ?? DEFAULT_FILES.join(' or ')} cannot be read: ${(error as Error).message}`, {
      cause: error,
    });
  }
  return undefined;
}

/** Error messages for this node's AMF configuration. */
export function problemsOfInitial(files: Files, settings: PluginSettings): readonly string[] {
  try {
    const found = readInitial(files, settings);
    if (found !== undefined) checkConfiguration(found.text, found.file);
    return [];
  } catch (error) {
    return [(error as Error).message];
  }
}
