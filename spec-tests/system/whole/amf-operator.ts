import { AisLibrary, B_01_01 } from 'chorale/sdk';
import { messageOf } from '../../../core/base/errors.js';
import type { ConfiguredCluster } from '../../../core/sdk/testing/configured/types.js';
import { OpenAmf } from '../../../plugins/amf/cli/open.js';
import { Document } from '../../../plugins/amf/configuration/document.js';
import { ALL_NODES } from '../../../plugins/amf/configuration/short-forms.js';
import type { AmfCallbacks } from '../../../plugins/amf/index.js';
import { Operations, SERVICE } from '../../../plugins/amf/protocol.js';
import { RESOURCE } from '../../plugins/fence/search/configuration.js';

/** The application that comes and goes beside the checker's. */
export const SECOND = 'b';
/** Without fencing, that application is this program, which a lease can end. */
export const PROGRAM = '/opt/b/server';

/** Adds and removes the applications of AMF. */
export class AmfOperator {
  constructor(
    protected readonly cluster: ConfiguredCluster,
    protected readonly isUnfenced: boolean,
  ) {}

  async setUp(): Promise<void> {
    await this.cluster.settled(this.configure(1, RESOURCE, true));
    if (this.isUnfenced) await this.cluster.settled(this.configure(1, SECOND, true));
  }

  /** The requests of `chorale amf add` and `remove`, without their review of the agents. */
  async configure(node: number, name: string, isWanted: boolean): Promise<void> {
    const library = new AisLibrary<AmfCallbacks, OpenAmf>(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
      this.cluster.program(node),
    );
    const amf = await library.initialize({}, B_01_01);
    const { text, file, version, hasQuorum, outdated } = await amf.perform(Operations.editable, {});
    if (!hasQuorum || outdated !== undefined) throw new Error(outdated ?? 'this node has no quorum');
    const [document, path] = [Document.of(text, file), ['applications', name]];
    if (document.has(path) !== isWanted) {
      await amf.perform(Operations.configure, {
        file: 'the stored configuration',
        text: document.with(path, isWanted ? this.applicationOf(name) : undefined).text,
        base: version,
        // A fault during its trial may rightly remove an application, so the checker's has none.
        ...(isWanted && name === SECOND && { trial: { application: name, spared: [] } }),
      });
    }
    amf.close();
  }

  protected applicationOf(name: string): object {
    return {
      nodes: ALL_NODES,
      retry: true,
      fenceOnStopFailure: !this.isUnfenced,
      components: { [name]: name === SECOND && this.isUnfenced ? { command: PROGRAM } : { agent: `ocf:test:${name}` } },
    };
  }
}

/** On a ring without a key, each host has both applications in its own file, and a command must not change them. */
export class AmfFileOperator extends AmfOperator {
  /** New nodes without a nodelist cannot know of each other, so the files come when they have met. */
  override async setUp(): Promise<void> {
    const { cluster } = this;
    const applications = Object.fromEntries([RESOURCE, SECOND].map((name) => [name, this.applicationOf(name)]));
    for (const node of cluster.nodeIds) cluster.machine(node).writeFile('amf.json', JSON.stringify({ applications }));
    const { host } = cluster.node(1);
    await cluster.settled(host.prepareUnload('amf'));
    host.restart('amf');
  }

  override async configure(node: number, name: string): Promise<void> {
    const error: unknown = await super.configure(node, name, false).catch((thrown: unknown) => thrown);
    if (error === undefined) throw new Error('AMF has taken a change on a ring without a key');
    if (!messageOf(error).includes('the ring is not encrypted')) throw error;
  }
}
