import type { MessageReceiver, Plugin, PluginContext, ServiceEngine } from 'chorale/sdk';
import { MalformedMessage } from '../../core/base/message-view.js';
import { Hello } from '../../core/replication/messages.proto.js';
import { bodyOf } from '../../core/protocol/packet.js';

/** Functions of a replicated engine on the ring. */
const Fn = { OPERATION: 0, HELLO: 3 } as const;

/** A plugin as a node of an older release has it: with the rules up to this generation, and so many operations. */
export function olderPlugin(plugin: Plugin, generation: number, operations: number): Plugin {
  const create = (context: PluginContext): ServiceEngine => {
    const { ring } = context;
    const aged = (parts: readonly Uint8Array[]): Uint8Array[] => [
      Hello.encode({ ...Hello.decode(parts[0]!), generation }),
    ];
    const multicast: typeof ring.multicast = (fn, parts, guarantee) =>
      ring.multicast(fn, fn === Fn.HELLO ? aged(parts) : parts, guarantee);
    const engine = plugin.create!({
      ...context,
      ring: Object.create(ring, { multicast: { value: multicast } }) as typeof ring,
    });
    const messages = engine.messages as MessageReceiver[];
    const done = messages[Fn.OPERATION]!;
    messages[Fn.OPERATION] = (message, sender) => {
      const id = bodyOf(message)[0]!;
      if (id >= operations) throw new MalformedMessage(`there is no operation ${id}`);
      done(message, sender);
    };
    return engine;
  };
  return { ...plugin, create };
}
