import type { WorkerTask } from 'chorale/sdk/engine';
import type { ConfigurationText } from '../messages.proto.js';
import { withoutEscalationMarks } from './escalation.js';
import { AmfConfigurationError, readForNodes } from './index.js';
import { hasParameterCalledName } from './sections.js';
import { formatOf, withoutOtherSections } from './text.js';
import type { ClusterConfiguration, InstanceConfiguration } from './types.js';

export interface Accepted {
  readonly configuration: ClusterConfiguration;
  /** Of a text in corosync.conf's format: the part that is stored. Finding it takes too long for the ring's thread. */
  readonly section?: string;
  readonly hasParameterCalledName?: boolean;
}

/** `problem` includes the file and line. */
export type Parsed = Accepted | { readonly problem: string };

export const PARAMETER_CALLED_NAME = 'a parameter or variable called "name" in a section';

/** The reason to refuse a file that an earlier release would read differently. */
export function upgradeProblem(file: string, what: string): string {
  return `${file}: it has ${what}, and a member runs an earlier release: upgrade all nodes first`;
}

/** Parses and checks a configuration, which takes up to a second. */
export function parseText({ text, file, nodes }: ConfigurationText): Parsed {
  try {
    const configuration = readForNodes(text, file, nodes?.split(','));
    if (formatOf(text) !== 'sections') return { configuration };
    return {
      configuration,
      section: withoutOtherSections(text),
      hasParameterCalledName: hasParameterCalledName(text),
    };
  } catch (error) {
    if (error instanceof AmfConfigurationError) return { problem: error.message };
    throw error;
  }
}

/**
 * The ring's thread reads thousands of SIs faster as JSON than as a structured clone. The rest is cloned, because JSON would
 * copy the components that SUs share.
 */
type Packed = Parsed & { readonly instancesByApplication?: readonly string[] };

interface Input extends ConfigurationText {
  /** A released daemon omits it: that runs this task too, once its package has been replaced. */
  readonly packs?: boolean;
}

export default {
  module: import.meta.url,
  run(input: Input): Packed {
    const parsed = parseText(input);
    if ('problem' in parsed) return parsed;
    if (!input.packs) return forReleasedDaemon(parsed, input.file);
    const instancesByApplication = parsed.configuration.applications.map((one) => JSON.stringify(one.instances));
    return { ...withInstances(parsed, () => []), instancesByApplication };
  },
} satisfies WorkerTask<Input, Packed>;

/** A released daemon must get the configuration that its own parser would give, or none: its peers may still use that parser. */
function forReleasedDaemon({ configuration, hasParameterCalledName }: Accepted, file: string): Parsed {
  const refusal = (what: string): Parsed => ({ problem: upgradeProblem(file, what) });
  if (hasParameterCalledName) return refusal(PARAMETER_CALLED_NAME);
  const groups = configuration.applications.flatMap((one) => one.groups);
  if (groups.some(({ apartFrom }) => apartFrom !== undefined)) return refusal('apartFrom');
  return { configuration: withoutEscalationMarks(configuration) };
}

export function unpack({ instancesByApplication: texts, ...parsed }: Packed): Parsed {
  if (texts === undefined || 'problem' in parsed) return parsed;
  return withInstances(parsed, (at) => JSON.parse(texts[at]!) as InstanceConfiguration[]);
}

function withInstances(parsed: Accepted, instancesAt: (at: number) => InstanceConfiguration[]): Accepted {
  const applications = parsed.configuration.applications.map((one, at) => ({ ...one, instances: instancesAt(at) }));
  return { ...parsed, configuration: { ...parsed.configuration, applications } };
}
