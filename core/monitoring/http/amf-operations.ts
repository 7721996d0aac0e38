import type { Logger } from '../../base/logger.js';
import type { ChoraleNode } from '../../node/node.js';
import { nodeClock } from '../../platform/node-clock.js';
import { NodeEntropy } from '../../platform/node-entropy.js';
import type { AmfCommand } from './questions.js';

/** Has AMF begin an operation, as `chorale amf` does. Rejects with what AMF has against it. */
export async function operate(node: ChoraleNode, { operation, name, from }: AmfCommand, log: Logger): Promise<null> {
  // It is loaded already: the service is a part of it.
  const { AdminOperation, AmfLibrary } = await import('chorale/amf');
  if (!Object.hasOwn(AdminOperation, operation)) {
    throw new Error(`"${operation}" is no operation: give ${Object.keys(AdminOperation).join(', ')}`);
  }
  const credentials = { pid: process.pid, uid: process.getuid!(), gid: process.getgid!() };
  const library = new AmfLibrary({
    connect: async (service: string) => node.connect(service, credentials),
    clock: nodeClock,
    entropy: new NodeEntropy(),
  });
  const amf = await library.initialize({}, { releaseCode: 'B', majorVersion: 1, minorVersion: 1 });
  try {
    await amf.administer(AdminOperation[operation as keyof typeof AdminOperation], name);
    log.log('notice', `AMF: ${operation} of ${name} was asked for over HTTP by ${from}`);
    return null;
  } finally {
    await amf.finalize();
  }
}
