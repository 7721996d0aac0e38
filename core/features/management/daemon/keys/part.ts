import { access } from 'node:fs/promises';
import { KeyFile } from '../../../../platform/key-file.js';
import { failureDetectorPart, networkPart } from '../../../../daemon/parts/network.js';
import { definePart, optional, type Part } from '../../../../daemon/parts/part.js';
import type { Overview } from '../../../../client/protocol/overview.js';
import type { Rotations } from './rotations.js';

const exists = (path: string): Promise<boolean> =>
  access(path).then(
    () => true,
    () => false,
  );

/** `chorale key rotate`. The code is loaded at the first request. */
export const keyRotationPart = definePart('key rotation', {
  uses: { network: networkPart, detector: optional(failureDetectorPart) },
  create: (daemon, { network, detector }): Part => {
    // An embedded node without an address has no TCP port.
    if (detector === undefined) return {};
    let leftOver: Pick<Overview, 'rotationInterrupted' | 'previousKeyFile'> | undefined;
    const checkFiles = async (): Promise<void> => {
      const source = daemon.config.totem.keySource;
      const file = source && 'file' in source ? new KeyFile(source.file) : undefined;
      if (file && (await exists(file.next))) leftOver = { rotationInterrupted: true };
      else if (file && (await exists(file.previous))) leftOver = { previousKeyFile: file.previous };
      else leftOver = undefined;
    };
    let rotations: Rotations | undefined;
    const load = () =>
      import('./rotations.js').then((module) => (rotations ??= new module.Rotations(daemon, network, checkFiles)));
    return {
      start: () => {
        detector.answers.key = async (socket) => (await load()).accept(socket);
        void checkFiles();
      },
      extendOverview: (overview) => {
        if (leftOver === undefined || rotations?.isRunning) return overview;
        // The node may have installed the key by itself since, or the operator may have deleted the file.
        void checkFiles();
        return { ...overview, ...leftOver };
      },
      control: { rotateKey: async (request) => (await load()).run(request) },
    };
  },
});
