import type { ChoraleNode } from '../../node/node.js';
import type { ApplicationsView, ApplicationView } from '../../protocol/control.proto.js';

/** The health of AMF's applications, as a part of the overview. */
export function applicationViews(node: ChoraleNode): { readonly amf?: ApplicationsView } {
  const engine = node.host.service('amf')?.engine as { health?(): ApplicationView[] } | undefined;
  const applications = engine?.health?.();
  return applications === undefined ? {} : { amf: { applications } };
}
