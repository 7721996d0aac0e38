import { mkdtempSync, rmSync, writevSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger, type LoggerOf } from '../../../../core/base/logger.js';
import type { ChoraleNode, NodeBindings } from '../../../../core/daemon/node/node.js';
import type { LoadRequest } from '../../../../core/host/loading/plugin-instance.js';
import { FlightRecorder } from '../../../../core/daemon/recorder/flight-recorder.js';
import { RecordedNode } from '../../../../core/daemon/recorder/recorded-node.js';
import { Replay, type ReplayOutcome } from '../../../../core/daemon/recorder/replay.js';
import { readRecording } from '../../../../core/daemon/recorder/recording.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { TestCluster } from '../../host/cluster.js';
import { FakeWitness } from '../../../support/fake-witness.js';

/** A cluster in this process, each node with a flight recorder. */
export class RecordedCluster extends TestCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'chorale-recorder-'));
  readonly recorders = new Map<number, FlightRecorder>();
  /** What recorders said when they ended by themselves. */
  readonly stops: string[] = [];
  limit = 64 * 1024 * 1024;
  /** What each node learns of the others besides frames. */
  readonly witnesses = new Map<number, FakeWitness>();

  file(nodeId: number): string {
    return join(this.directory, `flight-recorder-${nodeId}`);
  }

  /** Ends all recordings: everything is in the files. */
  close(): void {
    for (const recorder of this.recorders.values()) recorder.close();
  }

  dispose(): void {
    this.close();
    rmSync(this.directory, { recursive: true });
  }

  protected override build(plain: NodeBindings): ChoraleNode {
    const { nodeId, parameters = DEFAULT_RING_PARAMETERS } = plain.options;
    const options = { ...plain.options, parameters: { ...parameters, hostTimeoutMs: 400 } };
    const witness = new FakeWitness();
    this.witnesses.set(nodeId, witness);
    const bindings = { ...plain, options, witness };
    const recorder = new FlightRecorder({
      file: this.file(nodeId),
      limit: this.limit,
      clock: bindings.clock,
      frames: bindings.transport.frames,
      header: {
        version: 'test',
        startedMs: 1e12,
        options: bindings.options,
        outside: ['outside'],
        composition: nodeId,
      },
      stopped: (text) => this.stops.push(text),
      // A simulation gives the event loop no turn, and its recording must not depend on the speed of the real disk.
      writeBlocks: (file, blocks, position, done) => done(null, writevSync(file, blocks, position)),
    });
    this.recorders.set(nodeId, recorder);
    return new RecordedNode(bindings, recorder);
  }
}

/** A replay from the file to its end. */
export async function replayed(
  file: string,
  plugins: readonly LoadRequest[],
  loggerOf: LoggerOf = () => silentLogger,
): Promise<{ node: ChoraleNode; outcome: ReplayOutcome }> {
  const recording = readRecording(file);
  const replay = new Replay(recording, true);
  replay.begin({ loggerOf, plugins });
  const outcome = await replay.run();
  recording.close();
  return { node: replay.node, outcome };
}

/** A dump without the parts that describe the node's bindings. */
export function stateOf(node: ChoraleNode): Record<string, unknown> {
  const bindings = new Set(['transport', 'recorder']);
  return Object.fromEntries(Object.entries(node.dump()).filter(([part]) => !bindings.has(part)));
}
