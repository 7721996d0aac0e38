import { impliedAisServices } from '../ais-services.js';
import type { Attribute, ClusterElement } from '../cluster-conf/element.js';
import { assignmentsIn, joinPath, sectionsIn, type Section } from '../directive-tree.js';
import { defaultOf } from '../directive-fields.js';
import { findDirective } from '../../../base/directives/index.js';
import type { Report } from '../errors.js';
import { trustsNetwork } from '../exposure.js';
import type { ClusterConfig } from '../model.js';
import { warnOfOmittedSections, VOTE_KEYS } from './omitted-sections.js';

/** Directives whose defaults differ between corosync.conf and cman. */
const OTHER_DEFAULTS: Readonly<Record<string, readonly string[]>> = {
  totem: ['token', 'token_coefficient', 'join', 'consensus'],
  logging: ['timestamp', 'to_syslog', 'to_logfile', 'syslog_facility', 'syslog_priority'],
};
/** Totem keys that belong in another element, or are taken from the model. */
const ELSEWHERE =
  /^(?:version|cluster_name|config_version|transport|ip_version|secauth|crypto_cipher|crypto_hash|keyfile|key)$/;

type Attributes = ClusterElement['attributes'];

/**
 * Converts corosync.conf sections to a cluster.conf tree, with a warning for each setting that has no equivalent.
 * @param config the model of the same sections
 * @throws ConfigError if no valid cluster.conf can be produced
 */
export function clusterOf(root: Section, config: ClusterConfig, report: Report): ClusterElement {
  return new Converter(root, config, report).cluster();
}

class Converter {
  constructor(
    private readonly root: Section,
    private readonly config: ClusterConfig,
    private readonly report: Report,
  ) {}

  cluster(): ClusterElement {
    const totem = this.keys('totem');
    const name = totem.get('cluster_name');
    if (name === undefined || Buffer.byteLength(name.value) > 15 || name.value === '') {
      const at = { origin: name?.origin ?? this.root.origin, key: 'totem.cluster_name' };
      this.report.problem('totem', at, 'a cluster.conf needs a name of 1 to 15 characters; write one');
    }
    this.report.throwIfFailed();
    warnOfOmittedSections(this.root, this.report);
    const identity = present({ name, config_version: totem.get('config_version') });
    return this.element('cluster', identity, [
      this.cman(totem),
      this.element('clusternodes', new Map(), this.nodes()),
      this.totem(totem),
      this.logging(),
      ...this.sections('uidgid').flatMap(({ items }) =>
        assignmentsIn(items).map((item) => this.element('uidgid', new Map([[item.key, item]]))),
      ),
      ...this.sections('service')
        .map(({ items }) => lastOf(items))
        .filter((keys) => !isDefaultCman(keys))
        .map((keys) => this.element('service', keys)),
      ...this.ais(),
      ...this.sections('system').map(({ items }) => this.element('system', lastOf(items))),
    ]);
  }

  private cman(totem: Attributes): ClusterElement {
    const { origin } = totem.get('transport') ?? this.root;
    const { transport: name } = this.config.totem;
    const transport = { value: name === 'iba' ? 'rdma' : name, origin };
    const votes = [...this.keys('quorum')].filter(([key]) => VOTE_KEYS.includes(key));
    const attributes = new Map([['transport', transport], ...votes]);
    const services = this.config.services.map((service) => service.name);
    if (impliedAisServices(services, origin).length > 0) attributes.set('disable_openais', { value: '1', origin });
    return this.element('cman', attributes);
  }

  private ais(): ClusterElement[] {
    const setting = this.keys('ais').get('require_quorum');
    return setting?.value === 'no' ? [this.element('ais', new Map([['require_quorum', setting]]))] : [];
  }

  private nodes(): ClusterElement[] {
    const sections = this.sections('nodelist').flatMap(({ items }) => sectionsIn(items, 'node'));
    return sections.map(({ items, origin }, position) => {
      const keys = lastOf(items);
      const { nodeId } = this.config.nodes[position]!;
      const address = keys.get('ring0_addr');
      const second = keys.get('ring1_addr');
      const name = keys.get('name') ?? address;
      const attributes = present({
        name,
        nodeid: { value: `${nodeId}`, origin },
        votes: keys.get('quorum_votes'),
        ring0_addr: address?.value === name?.value ? undefined : address,
      });
      return this.element('clusternode', attributes, second && [this.element('altname', present({ name: second }))]);
    });
  }

  private totem(keys: Attributes): ClusterElement {
    const attributes = new Map([...this.withDefaults('totem', keys)].filter(([key]) => !ELSEWHERE.test(key)));
    const { origin } = this.root;
    const { totem, nodes } = this.config;
    // Nodes without an id count twice for the token timeout, but after conversion every node has an id.
    const token = totem.countedNodes === nodes.length ? {} : { token: `${totem.tokenMs}`, token_coefficient: '0' };
    for (const [key, value] of Object.entries({ ...token, ...encryptionAttributes(this.config) }))
      attributes.set(key, { value, origin });
    const interfaces = this.sections('totem').flatMap(({ items }) => sectionsIn(items, 'interface'));
    return this.element(
      'totem',
      attributes,
      interfaces.map(({ items }) => {
        const { linknumber, ...set } = Object.fromEntries(lastOf(items));
        return this.element('interface', present({ ringnumber: linknumber, ...set }));
      }),
    );
  }

  private logging(): ClusterElement {
    const inner = this.sections('logging').flatMap(({ items }) => items);
    const own = { value: 'corosync', origin: this.root.origin };
    return this.element('logging', this.withDefaults('logging', this.keys('logging')), [
      ...sectionsIn(inner, 'logger_subsys').map(({ items }) =>
        this.element('logging_daemon', new Map([['name', own], ...firstOf(items)])),
      ),
      ...sectionsIn(inner, 'logging_daemon').map(({ items }) => this.element('logging_daemon', firstOf(items))),
    ]);
  }

  /** Renames obsolete keys, and adds the defaults that differ under cman. */
  private withDefaults(path: string, keys: Attributes): Attributes {
    const named = [...keys].map(
      ([key, attribute]) => [findDirective(joinPath(path, key))?.replacedBy ?? key, attribute] as const,
    );
    const { origin } = this.root;
    const defaults = OTHER_DEFAULTS[path]!.map((key) => {
      const directive = findDirective(joinPath(path, key))!;
      return [key, { value: directive.value === 0 ? '0' : defaultOf(directive), origin }] as const;
    });
    return new Map([...defaults, ...named]);
  }

  private element(name: string, attributes: Attributes, children: ClusterElement[] = []): ClusterElement {
    return { name, origin: this.root.origin, attributes, children };
  }

  private sections(name: string): readonly Section[] {
    return sectionsIn(this.root.items, name);
  }

  private keys(section: string): Attributes {
    return lastOf(this.sections(section).flatMap(({ items }) => items));
  }
}

/** The encryption settings, with all defaults made explicit. */
function encryptionAttributes(config: ClusterConfig): Record<string, string> {
  const { cryptoCipher, cryptoHash, keySource, ipVersion } = config.totem;
  const key = {
    // In a cluster.conf it would also turn off a cipher or hash.
    ...(keySource === undefined && trustsNetwork(config) && { secauth: 'off' }),
    ...(keySource && 'file' in keySource && { keyfile: keySource.file }),
    ...(keySource && 'text' in keySource && { key: keySource.text }),
  };
  return { ip_version: ipVersion, crypto_cipher: cryptoCipher, crypto_hash: cryptoHash, ...key };
}

/** A cluster.conf implies this service. */
function isDefaultCman(keys: Attributes): boolean {
  return keys.get('name')?.value === 'chorale/cman' && [...keys.keys()].every((key) => key === 'name' || key === 'ver');
}

/** The last assignment wins, except in the sections of subsystems and daemons, where the first does. */
const lastOf = (items: Section['items']): Attributes => new Map(assignmentsIn(items).map((item) => [item.key, item]));
const firstOf = (items: Section['items']): Attributes => lastOf(assignmentsIn(items).reverse());

function present(attributes: Record<string, Attribute | undefined>): Attributes {
  return new Map(Object.entries(attributes).filter((entry): entry is [string, Attribute] => entry[1] !== undefined));
}
