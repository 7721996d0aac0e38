import { expect } from 'chai';
import type { Capabilities, Plugin, SaError } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { UnleasedCluster } from '../../support/sim/unleased-cluster.js';
import { InitCluster, initSettings, type InitSettings } from './init-cluster.js';

let settings: InitSettings | undefined;

/** The clusters of the enclosing suite are `InitCluster`s. `changesFor` gets each test's title. */
export function onInitCluster(changesFor?: (title: string) => Partial<InitSettings>): void {
  beforeEach(async function () {
    settings = { ...(await initSettings()), ...changesFor?.(this.currentTest!.title) };
  });
  afterEach(() => (settings = undefined));
}

/** A cluster with AIS services, for the tests of conformance rows: started, synchronized, and with a way to let promises settle. */
export class AisCluster {
  readonly cluster: SimulatedCluster;

  private constructor(
    readonly nodes: readonly number[],
    plugins: readonly Plugin[] | ((nodeId: number) => readonly Plugin[]),
    seed: number,
    capabilities: ((nodeId: number) => Capabilities) | undefined,
    hasCoreServices: boolean,
    stepsPerTurn: (() => number) | undefined,
  ) {
    const of = typeof plugins === 'function' ? plugins : () => plugins;
    const options = {
      nodes,
      plugins: of,
      seed,
      ...(stepsPerTurn && { stepsPerTurn }),
      ...(capabilities && { capabilities }),
    };
    const Cluster = hasCoreServices ? UnleasedCluster : MinimalCluster;
    this.cluster = settings === undefined ? new Cluster(options) : new InitCluster(options, settings);
  }

  /** Starts these nodes of the cluster, or all. */
  static async of(
    nodes: readonly number[],
    plugins: readonly Plugin[] | ((nodeId: number) => readonly Plugin[]),
    {
      start = nodes,
      seed = 1,
      capabilities,
      hasCoreServices = false,
      stepsPerTurn,
    }: {
      readonly start?: readonly number[];
      readonly seed?: number;
      readonly stepsPerTurn?: () => number;
      readonly hasCoreServices?: boolean;
      /** Asked for when the nodes start. */
      readonly capabilities?: (nodeId: number, ais: AisCluster) => Capabilities;
    } = {},
  ): Promise<AisCluster> {
    const made: AisCluster = new AisCluster(
      nodes,
      plugins,
      seed,
      capabilities && ((nodeId) => capabilities(nodeId, made)),
      hasCoreServices,
      stepsPerTurn,
    );
    made.cluster.start(...start);
    await made.cluster.formed(...start);
    return made;
  }

  settled<T>(work: Promise<T>): Promise<T> {
    return this.cluster.settled(work);
  }

  /** Lets time pass until what was asked so far is done. */
  quiet(milliseconds = 100): Promise<void> {
    return this.cluster.run(milliseconds);
  }

  /** The name of the error that a call ends with, without SA_AIS_; OK if it does well. */
  async outcome(call: () => unknown): Promise<string> {
    const work = (async () => call())();
    return this.settled(
      work.then(
        () => 'OK',
        (thrown: unknown) => outcomeName(thrown),
      ),
    );
  }

  /** The SaError that a call ends with. */
  async error(call: () => Promise<unknown>): Promise<SaError> {
    const error = await this.settled(
      call().then(
        () => undefined,
        (thrown: unknown) => thrown as SaError,
      ),
    );
    expect(error, 'an error').to.be.an('error');
    return error!;
  }
}

/** What an SaError is called, without SA_AIS_ERR_. Anything else thrown goes on. */
export function outcomeName(thrown: unknown): string {
  if (!(thrown instanceof Error) || thrown.name !== 'SaError') throw thrown;
  return (thrown as SaError).spec.replace('SA_AIS_ERR_', '');
}
