import { LivenessConnections } from '../../../../core/totem/net/failure-detector/liveness-connections.js';

/** A process that others have liveness connections to: ADDRESS PORT PEER. It lives until it is killed. */
const [localAddress, port, peer] = process.argv.slice(2) as [string, string, string];
const lines = new LivenessConnections(
  { localAddress, port: Number(port) },
  () => undefined,
  (why) => {
    throw new Error(why);
  },
);
lines.setPeers(new Map([[1, peer]]));
setInterval(() => undefined, 60_000);
