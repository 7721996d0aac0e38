import { ChoraleNode, type NodeBindings } from '../node/node.js';
import { nodeClock } from '../../platform/node-clock.js';
import { RecordedNode } from '../recorder/recorded-node.js';
import { openFlightRecorder } from '../flight-recorder.js';
import { dependencies, recorderKey } from './dependencies.js';
import { networkPart } from './network.js';
import { definePart, type NodeAccess, type Part } from './part.js';

export interface RecorderPart extends NodeAccess, Part {
  /** Whether the node's inputs are recorded or replayed, which excludes inputs in shared memory. */
  readonly isRecording: boolean;
  createNode(bindings: NodeBindings): ChoraleNode;
}

export const NO_RECORDER: RecorderPart = {
  isRecording: false,
  clock: nodeClock,
  command: (_name, _data, action) => action(),
  out: (action) => action(),
  createNode: (bindings) => new ChoraleNode(bindings),
};

/** The flight recorder, if one is configured. It wraps the node's bindings. */
export const recorderPart = definePart(recorderKey, {
  uses: { network: networkPart, options: dependencies.options },
  create: (daemon, { network, options: { code, recent } }): RecorderPart => {
    const { keys, bindings } = network;
    const { options, transport } = bindings;
    // A replay must not import the plugins that this node has started without.
    const services = daemon.configured.map(({ plugin }) => plugin.section!);
    const recorder = openFlightRecorder(
      { ...daemon.config, services },
      {
        key: keys.wanted,
        places: daemon.configured.map(({ plugin }) => plugin.place),
        code: [...(code?.latest.values() ?? [])],
      },
      options,
      transport.frames,
      daemon.log,
      recent,
    );
    if (code !== undefined) code.onChange = (changed) => recorder?.command('code', changed, () => undefined);
    if (recorder === undefined) return NO_RECORDER;
    return {
      isRecording: true,
      clock: recorder.clock,
      command: (name, data, action) => recorder.command(name, data, action),
      out: (action) => recorder.out(action),
      createNode: (all) => new RecordedNode(all, recorder),
      stop: () => recorder.close(),
    };
  },
});
