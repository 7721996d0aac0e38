import type { CallSampler } from '../../base/call-sampler.js';
import { messageOf } from '../../base/errors.js';
import { withName } from '../../base/node-list.js';
import { nativeCalls } from '../../platform/blocking-calls.js';
import type { NativeCallSampler } from '../../platform/native-calls.js';
import { dependencies } from './dependencies.js';
import { definePart, type Part } from './part.js';

/** The thread that logs a service while it blocks the event loop. It inherits the daemon's priority, or it would never run then. */
export const callSamplerPart = definePart('call sampler', {
  uses: { options: dependencies.options },
  create: (daemon, { options }): Part => {
    const { logging } = options;
    // A check of the configuration has no log, and stops no parts.
    if (logging.destinations === undefined) return {};
    let native: NativeCallSampler;
    try {
      native = new (nativeCalls().CallSampler)();
    } catch (error) {
      const text = `Node ${withName(daemon.config.localNode.nodeId, daemon.log)} cannot name a service that blocks its event loop`;
      daemon.log.log('warning', `${text} (${messageOf(error)}): raise its limits of threads and open files`);
      return {};
    }
    const followLog = (): void => native.setDestinations(logging.destinations!('MAIN', 'error'));
    followLog();
    const sampler: CallSampler = {
      cells: new Int32Array(native.cells),
      setText: (bits, text) => native.setText(bits, text),
      arm: (limitMs) => native.arm(limitMs),
      elapsed: (isCpuTime) => native.elapsed(isCpuTime),
      afterTurn: process.nextTick,
    };
    return { bindings: { sampler }, configChanged: followLog, stop: () => native.close() };
  },
});
