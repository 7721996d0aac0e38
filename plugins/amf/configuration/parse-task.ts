import type { WorkerTask } from 'chorale/sdk/engine';
import type { ConfigurationText } from '../messages.proto.js';
import { AmfConfigurationError, readForNodes } from './index.js';
import type { ClusterConfiguration } from './types.js';

/** `problem` includes the file and line. */
export type Parsed = { readonly configuration: ClusterConfiguration } | { readonly problem: string };

/** Parses and checks a configuration, which takes up to a second. */
export default {
  module: import.meta.url,
  run({ text, file, nodes }: ConfigurationText) {
    try {
      return { configuration: readForNodes(text, file, nodes?.split(',')) };
    } catch (error) {
      if (error instanceof AmfConfigurationError) return { problem: error.message };
      throw error;
    }
  },
} satisfies WorkerTask<ConfigurationText, Parsed>;
