import type { Metadata } from '../../replication/durable/messages.proto.js';

/** Releases 0.6.0 and 0.7.0 store it in place of a cause of divergence, so that 0.4.0 and 0.5.0 refuse to replay their logs. */
export const DOWNGRADE_MARK =
  'a later release has logged changes under other limits: upgrade Chorale again, or take the state of an upgraded node';

/** The metadata of a log without that mark. The next write of the metadata removes it from the disk. */
export function withoutDowngradeMark(metadata: Metadata): Metadata {
  return metadata.stopped === DOWNGRADE_MARK ? { ...metadata, stopped: '' } : metadata;
}
