import type { ClusterElement } from 'chorale/sdk/engine';
import { fsidOf } from '../agents/nfs.js';
import { quoted, type Findings } from './findings.js';
import type { Resource } from './types.js';

/** The rules of the built-in NFS types that depend on inherited values, or on other services. */
export class NfsRules {
  private readonly pathsByFsid = new Map<string, string>();
  /** The first `<nfsserver>` or `<nfsexport>`. */
  private server: ClusterElement | undefined;

  constructor(private readonly findings: Findings) {}

  check(element: ClusterElement, parameters: Resource['parameters']): void {
    const { findings } = this;
    const { path } = parameters;
    if (element[0] === 'nfsserver' || element[0] === 'nfsexport') this.checkServer(element);
    if (!['nfsclient', 'nfsserver'].includes(element[0]) || path === undefined) return;
    // The agents split it at spaces, and would export other directories.
    if (!/^\/[^\s*?[]*$/.test(path))
      findings.error(element, `path is ${quoted(path)}: give an absolute path without spaces or wildcards`);
    const fsid = fsidOf(parameters);
    if (fsid === undefined) return;
    if (!/^(\d+|root|([\da-f][-:]?){32})$/i.test(fsid))
      findings.error(element, `fsid is ${quoted(fsid)}: give a number, a UUID or root`);
    const other = this.pathsByFsid.get(fsid) ?? path;
    this.pathsByFsid.set(fsid, other);
    if (other !== path)
      findings.warn(
        element,
        `${path} has the fsid of ${other}, so a client can get the wrong directory: give it another`,
      );
  }

  private checkServer(element: ClusterElement): void {
    this.server ??= element;
    if (this.server === element || ![this.server[0], element[0]].includes('nfsserver')) return;
    const remedy = 'merge the services, or give them restricted domains without a common node';
    this.findings.warn(
      element,
      `a node has one NFS server, which <nfsserver> stops, and it is also used ${this.findings.place(this.server)}: ${remedy}`,
    );
  }
}
