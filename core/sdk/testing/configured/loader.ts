import { dirname, resolve } from 'node:path';
import { familyOf, isHostName, withoutZone } from '../../../daemon/config/addresses.js';
import { parseClusterXml } from '../../../daemon/config/cluster-conf/xml.js';
import type { Environment, NumericAddress } from '../../../daemon/config/environment.js';
import { ConfigError } from '../../../daemon/config/errors.js';
import { type LoadedConfig, loadConfig } from '../../../daemon/config/load.js';
import type { ClusterConfig, NodeConfig } from '../../../daemon/config/model.js';
import { discoversNodes } from '../../../daemon/config/nodes.js';
import { parseCorosyncConf } from '../../../daemon/config/parser.js';
import { isXml } from '../../../daemon/config/sources/content.js';
import type { ConfigSource } from '../../../daemon/config/sources/source.js';

/** The id of every user and group but root. */
const OTHER_ID = 1000;

/** Reads configurations as the simulated machines do. It asks neither the real name server nor the real host's list of users. */
export class ConfigLoader {
  readonly path: string;
  /** A host name gets the address with its position here. */
  private readonly names: string[] = [];
  private readonly needsIPv6: boolean;

  constructor(
    private readonly firstText: string,
    directory = '.',
  ) {
    this.path = resolve(directory, isXml(firstText, false) ? 'cluster.conf' : 'corosync.conf');
    this.needsIPv6 = needsIPv6(firstText);
  }

  /** The first file, as its first node reads it. Rejects if it cannot be simulated. */
  async loadFirst(): Promise<ClusterConfig> {
    const environment = { ...this.environmentOf(), anyHost: true };
    const { config } = await this.load(this.firstText, environment).catch((error: unknown) => {
      // No machine exists yet, so the warnings would say that this host is none of the nodes.
      throw error instanceof ConfigError ? new ConfigError(error.problems) : error;
    });
    const refuse = (reason: string): never => {
      throw new Error(`this file cannot be simulated: ${reason}`);
    };
    if (config.satellite !== undefined) refuse("it is a satellite's. Give the file of a ring node");
    if (config.rings !== undefined) refuse('the simulator has one ring. Remove the "rings" section');
    if (discoversNodes(config)) refuse('it does not list its nodes. Add a "nodelist" section');
    return config;
  }

  /** The source loses its directory, because `uidgid.d` would be read from the real disk. */
  load(source: string | ConfigSource, environment: Environment): Promise<LoadedConfig> {
    const name = this.path;
    const read: ConfigSource['read'] = async (report) => {
      if (typeof source !== 'string') return source.read(report);
      if (isXml(source, false)) return { cluster: parseClusterXml(source, name, report) };
      return { root: parseCorosyncConf(source, name, report) };
    };
    return loadConfig({ name, read }, environment);
  }

  /** The host that has the name and the addresses of this node. */
  environmentOf(node?: NodeConfig): Environment {
    const addresses = (node?.addresses ?? [node?.address]).flatMap((address) => (address ? numeric(address) : []));
    const idOf = async (name: string): Promise<number> => (name === 'root' ? 0 : OTHER_ID);
    return {
      hostname: node?.ring0Address ?? '',
      ...(node?.name !== undefined && { nodeName: node.name }),
      workingDirectory: dirname(this.path),
      isStarting: true,
      hasDirectory: () => true,
      localAddresses: () => addresses,
      resolve: async (name) => (isHostName(name) ? [numeric(this.addressOf(name))] : []),
      reverse: async () => undefined,
      userId: idOf,
      groupId: idOf,
    };
  }

  /** The addresses are from the ranges for tests, which no real nodelist has. */
  private addressOf(name: string): string {
    const number = this.names.indexOf(name) + 1 || this.names.push(name);
    return this.needsIPv6 ? `2001:2::${number}` : `198.18.${number >> 7}.${number & 127}`;
  }
}

/** The addresses of a link must be of one family, so host names follow `ip_version`, or else the addresses beside them. */
function needsIPv6(text: string): boolean {
  const version = /^\s*ip_version\s*:\s*ipv([46])\s*$/m.exec(text)?.[1];
  if (version !== undefined) return version === '6';
  const families = Array.from(text.matchAll(/^\s*ring\d_addr\s*:\s*(\S+)/gm), ([, value]) =>
    familyOf(withoutZone(value!)),
  );
  return families.includes(6) && !families.includes(4);
}

function numeric(address: string): NumericAddress {
  return { address, family: familyOf(withoutZone(address)) ?? 4 };
}
