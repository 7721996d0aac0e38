import { ConfigText } from '../../../core/daemon/config/config-text.js';
import { initialConfig } from '../../../core/features/management/cli/initial-config.js';
import { simulatedAddress } from '../../../core/sdk/testing/core-services.js';

/** The file of `chorale init`, after further nodes have joined and these services were added. */
export function initFile(size: number, ...services: string[]): string {
  return edited(initialConfig('test', 'n1', [simulatedAddress(1)]), (file) => {
    for (let node = 2; node <= size; node++)
      file.addNode([
        ['name', `n${node}`],
        ['nodeid', node],
        ['ring0_addr', simulatedAddress(node)],
      ]);
    for (const name of services) file.addSection(file.root, 'service', [['name', name]]);
  });
}

export function edited(text: string, edit: (file: ConfigText) => void): string {
  const file = new ConfigText(Buffer.from(text), 'corosync.conf');
  edit(file);
  return file.bytes.toString();
}
