import type { WorkerTask } from 'chorale/sdk/engine';
import type { ConfigurationText } from '../messages.proto.js';
import { AmfConfigurationError, readForNodes } from './index.js';
import { hasParameterCalledName } from './sections.js';
import { formatOf, withoutOtherSections } from './text.js';
import type { ClusterConfiguration } from './types.js';

export interface Accepted {
  readonly configuration: ClusterConfiguration;
  /** Of a text in corosync.conf's format: the part that is stored. Finding it takes too long for the ring's thread. */
  readonly section?: string;
  readonly hasParameterCalledName?: boolean;
}

/** `problem` includes the file and line. */
export type Parsed = Accepted | { readonly problem: string };

/** Parses and checks a configuration, which takes up to a second. */
export default {
  module: import.meta.url,
  run({ text, file, nodes }: ConfigurationText) {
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
  },
} satisfies WorkerTask<ConfigurationText, Parsed>;
