import { setTimeout as sleep } from 'node:timers/promises';
import { callerOf, followService, printable, type CommandContext } from 'chorale/sdk/cli';
import type { RecoveryPlan } from 'chorale/sdk/internal';
import { SaError, SaErrorCode } from 'chorale/sdk/library';
import { openFence, type FenceClient, type FenceNodeStatus } from '../client.js';

const POLL_MS = 100;
/** Startup fencing declares its victims after the status of the fabric ports, for which it waits up to 10 s. */
const STARTUP_WAIT_MS = 15_000;

/**
 * A forced quorum fences the lost nodes, and a reboot would start them with their old files. So the recovery acknowledges those that
 * their devices report as off. The others may still write, and remain victims.
 */
export async function planRecovery(lost: readonly number[], { io, daemon }: CommandContext): Promise<RecoveryPlan> {
  const off: number[] = [];
  const dangers: string[] = [];
  await followService(daemon(), openFence, async (client) => {
    for (const node of (await client.status()).nodes) {
      if (!lost.includes(node.nodeId) || node.methods.length === 0) continue;
      io.err(`checking the fence devices of ${printable(node.name)} ...`);
      if (await isCutOff(client, node)) off.push(node.nodeId);
      else
        dangers.push(
          `No fence method reports ${node.name} as off, and a fencing would start it again. Switch it off at its fence device.`,
        );
    }
  });
  const apply = (): Promise<void> =>
    followService(daemon(), openFence, (client) => acknowledgeVictims(client, off, callerOf('recover'), sleep));
  return { dangers, apply };
}

/** Whether all ports of one method are off. A method without evidence may have the plug of another machine. */
export async function isCutOff(client: FenceClient, { nodeId, methods }: FenceNodeStatus): Promise<boolean> {
  const all = await client.portStatus(nodeId);
  return methods.some(({ name, devices, evidence }) => {
    const ports = all.filter(({ method }) => method === name);
    const isComplete = ports.length > 0 && devices.every((device) => ports.some((port) => port.device === device));
    return evidence !== 'none' && evidence !== 'pending' && isComplete && ports.every(({ status }) => status === 'off');
  });
}

/** Only a victim can be acknowledged. A survivor that has restarted has none until shortly after it has gained quorum. */
export async function acknowledgeVictims(
  client: FenceClient,
  nodeIds: readonly number[],
  by: string,
  pause: (ms: number) => Promise<unknown>,
): Promise<void> {
  const pending = new Set(nodeIds);
  for (let waitedMs = 0; waitedMs < STARTUP_WAIT_MS; waitedMs += POLL_MS) {
    const { nodes, quorate, nodeId: own } = await client.status();
    for (const { nodeId, state, isOnRing } of nodes) {
      if (state !== 'victim' || isOnRing || !pending.delete(nodeId)) continue;
      await client.acknowledge(nodeId, { by }).catch((error: unknown) => {
        // Its fencing may have ended since the status.
        if (!(error instanceof SaError) || error.code !== SaErrorCode.ERR_NOT_EXIST) throw error;
      });
    }
    if (pending.size === 0 || !quorate || !nodes.some(({ nodeId, isJoining }) => nodeId === own && isJoining)) return;
    await pause(POLL_MS);
  }
}
