import type { Metadata } from '../../replication/durable/messages.proto.js';

/** Releases 0.6.0 and 0.7.0 store it in place of a cause of divergence, so that 0.4.0 and 0.5.0 refuse to replay their logs. */
export const DOWNGRADE_MARK =
  'a later release has logged changes under other limits: upgrade Chorale again, or take the state of an upgraded node';

/** Stored in the same way while release 0.7.0 would replay the log to another state. That release knows only the mark above. */
export const REPLAY_MARK =
  'a later release has logged changes that this one would apply differently: upgrade Chorale again, or repair the service';

/** The metadata of a log without those marks. The next write of the metadata removes them from the disk. */
export function withoutDowngradeMark(metadata: Metadata): Metadata {
  return [DOWNGRADE_MARK, REPLAY_MARK].includes(metadata.stopped) ? { ...metadata, stopped: '' } : metadata;
}
