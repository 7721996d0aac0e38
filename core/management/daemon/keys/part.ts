import { access } from 'node:fs/promises';
import { KeyFile } from '../../../platform/key-file.js';
import { failureDetectorPart } from '../../../daemon/parts/network.js';
import { definePart } from '../../../daemon/parts/part.js';
import type { Part } from '../../../daemon/parts/part.js';
import type { Rotations } from './rotations.js';

/** `chorale key rotate`. The code is loaded at the first request. */
export const keyRotationPart = definePart('key rotation', (daemon): Part => {
  const detector = daemon.find(failureDetectorPart);
  // An embedded node without an address has no TCP port.
  if (detector === undefined) return {};
  let isStaged = false;
  const checkFiles = async (): Promise<void> => {
    const source = daemon.config.totem.keySource;
    const next = source && 'file' in source && new KeyFile(source.file).next;
    isStaged = Boolean(
      next &&
      (await access(next).then(
        () => true,
        () => false,
      )),
    );
  };
  let rotations: Rotations | undefined;
  const load = () =>
    import('./rotations.js').then((module) => (rotations ??= new module.Rotations(daemon, checkFiles)));
  return {
    start: () => {
      detector.answers.key = async (socket) => (await load()).accept(socket);
      void checkFiles();
    },
    extendOverview: (overview) => {
      if (!isStaged || rotations?.isRunning) return overview;
      // The node may have installed the key by itself since.
      void checkFiles();
      return { ...overview, rotationInterrupted: true };
    },
    control: { rotateKey: async (request) => (await load()).run(request) },
  };
});
