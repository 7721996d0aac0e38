import { CommandError, editClusterConfig, withControl, type CommandContext, type ConfigText } from 'chorale/sdk/cli';
import { sectionsAt, valueIn } from 'chorale/sdk/engine';
import { SERVICE } from '../protocol.js';

const NAMES: readonly unknown[] = ['chorale/amf', 'openais_amf'];

export async function isLoaded({ daemon }: CommandContext): Promise<boolean> {
  const { services } = await withControl(daemon(), (control) => control.status());
  return services.some(({ service }) => service === SERVICE.name);
}

/** Adds AMF to a managed corosync.conf that lacks it, so that restarted and new nodes have it too. */
export async function loadForGood(context: CommandContext, allowDown: boolean): Promise<void> {
  const wasLoaded = await isLoaded(context);
  try {
    if (await editClusterConfig(context, (file) => addService(file, wasLoaded), { allowDown }))
      context.io.err('Loaded AMF on all nodes.');
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    // An embedded node gets AMF from its program at every start.
    if (wasLoaded && error.code === 'CS_ERR_NOT_EXIST') return;
    const text = `"service { name: chorale/amf }" cannot be added to corosync.conf: ${error.message}`;
    if (!wasLoaded) throw new CommandError(error.exitCode, text, error.code);
    context.io.err(`Warning: ${text}`);
  }
}

export function addService(file: ConfigText, wasLoaded: boolean): void {
  if (sectionsAt(file.root, 'service').some((service) => NAMES.includes(valueIn(service, 'name')))) return;
  if (!wasLoaded || file.get('system.manage_config') === 'yes')
    file.addSection(file.root, 'service', [['name', 'chorale/amf']]);
}
