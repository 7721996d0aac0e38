import { readFile } from 'node:fs/promises';
import { connect, isIP } from 'node:net';
import type { ConnectionOptions, SecureContext } from 'node:tls';
import type { ClientOptions, Entry } from 'ldapts';
import { messageOf } from '../../../base/errors.js';
import type { Environment } from '../environment.js';
import { ConfigError, type Report } from '../errors.js';
import { isLoopback } from '../http.js';
import type { ConfigSource, SourceContent, Watcher } from '../sources/source.js';
import { parseInteger } from '../values.js';
import { ldapAuthorities } from './authorities.js';
import { clusterOfEntries, type DirectoryEntry } from './tree.js';

/** Bounds the delay that an unresponsive server adds to startup. */
const TIMEOUT_MS = 5000;
const POLL_MS = 5000;
/** Names of the cluster's entry, as used by export tools and in examples. */
const ENTRIES = ['name=cluster', 'cn=cluster'];
/** The socket for `ldapi://` without a path. */
const DEFAULT_SOCKET = '/var/run/ldapi';
/** The fourth field behind the base holds a URL's extensions (RFC 4516). */
const START_TLS = /^(\?[^?]*){3}\?(.*,)?!?starttls(,|$)/i;

/** A cluster.conf stored in LDAP under `ldap://HOST/BASE`. */
export class LdapSource implements ConfigSource {
  readonly name: string;
  private readonly server: string;
  private readonly base: string;
  private readonly usesStartTls: boolean;
  /** Built when the configuration is read, because parsing the certificates at each poll would block the event loop. */
  private trust: { secureContext?: SecureContext } | undefined;

  /** @param pollMs the interval at which the version is polled */
  constructor(
    url: string,
    private readonly environment: Environment,
    private readonly pollMs = POLL_MS,
  ) {
    const { variables = {} } = environment;
    const named = urlOf(url);
    const fallback = urlOf(variables['COROSYNC_LDAP_URL'] || 'ldap://localhost');
    // The environment must not turn a local socket into a network connection.
    const { protocol, host, search } = named.host === '' && named.protocol !== 'ldapi:' ? fallback : named;
    this.server = `${protocol}//${host || (protocol === 'ldapi:' ? encodeURIComponent(DEFAULT_SOCKET) : 'localhost')}`;
    this.usesStartTls = protocol === 'ldap:' && [named.search, search].some((text) => START_TLS.test(text));
    this.base = named.pathname.replace(/^\//, '') || (variables['COROSYNC_LDAP_BASEDN'] ?? '');
    this.name = this.nameOf(this.base);
  }

  /** Whether the bind sends a password over the network in the clear. */
  get exposesPassword(): boolean {
    const { COROSYNC_LDAP_BINDDN: name, COROSYNC_LDAP_BINDPWD: password } = this.environment.variables ?? {};
    const { protocol, hostname } = new URL(this.server);
    const isLocal = hostname === 'localhost' || isLoopback(hostname.replace(/^\[|\]$/g, ''));
    return Boolean(name && password) && protocol === 'ldap:' && !this.usesStartTls && !isLocal;
  }

  async read(report: Report): Promise<SourceContent> {
    if (this.exposesPassword) {
      const at = { origin: { file: this.name, line: 0 }, key: 'COROSYNC_LDAP_BINDPWD' };
      report.warn(at, 'the password is sent unencrypted; use ldaps://, ldapi://, or ldap://HOST/BASE????starttls');
    }
    if (this.base === '') this.refuse('the base DN is missing: write ldap://HOST/BASE, or set COROSYNC_LDAP_BASEDN');
    this.trust = await this.loadTrust(report);
    const { entries, referrals } = await this.search('sub').catch((error: unknown) =>
      this.refuse(
        `the LDAP directory cannot be read: ${messageOf(error)}; check its address and certificate, and the credentials in COROSYNC_LDAP_BINDDN and COROSYNC_LDAP_BINDPWD`,
        /\b(ENETUNREACH|EHOSTUNREACH|EAI_AGAIN|ENOTFOUND|ETIMEDOUT|Connection timeout)\b/.test(messageOf(error)),
      ),
    );
    // Without the referred entries, a node could be quorate with only a part of the cluster.
    if (referrals.length > 0) {
      this.refuse(
        `a part of the cluster is behind a referral to ${referrals[0]!}, which is not followed; keep all its entries on one server`,
      );
    }
    if (entries.length === 0)
      this.refuse(`there is neither ${ENTRIES.join(' nor ')} in it; add the cluster, or correct the base`);
    return { cluster: clusterOfEntries(entries, (dn) => this.nameOf(dn)) };
  }

  watch(changed: () => void, watcher: Pick<Watcher, 'version'>): () => void {
    let notified: bigint | undefined;
    const poll = async (): Promise<void> => {
      // A running node tolerates an unreachable server.
      const version = await this.version().catch(() => undefined);
      if (version === undefined || version <= watcher.version() || version === notified) return;
      notified = version;
      changed();
    };
    let polling = poll();
    const timer = setInterval(() => (polling = polling.then(poll)), this.pollMs).unref();
    return () => clearInterval(timer);
  }

  private async version(): Promise<bigint | undefined> {
    const { entries } = await this.search('base');
    if (entries.length === 0) return undefined;
    return parseInteger(clusterOfEntries(entries, String).attributes.get('config_version')?.value ?? '');
  }

  /** Returns empty lists if the cluster's entry does not exist. */
  private async search(scope: 'base' | 'sub'): Promise<{ entries: DirectoryEntry[]; referrals: string[] }> {
    const { Client, NoSuchObjectError } = await import('ldapts');
    const trust = (this.trust ??= await this.loadTrust());
    const client = new Client({ ...(await this.endpoint(trust)), timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS });
    try {
      if (this.usesStartTls) await client.startTLS();
      const { COROSYNC_LDAP_BINDDN: name, COROSYNC_LDAP_BINDPWD: password } = this.environment.variables ?? {};
      if (name) await client.bind(name, password);
      for (const entry of ENTRIES) {
        try {
          const found = await client.search(`${entry},${this.base}`, { scope, paged: scope === 'sub' });
          return { entries: found.searchEntries.map(entryOf), referrals: found.searchReferences };
        } catch (error) {
          if (!(error instanceof NoSuchObjectError)) throw error;
        }
      }
      return { entries: [], referrals: [] };
    } finally {
      await client.unbind();
    }
  }

  private async endpoint(trust: ConnectionOptions): Promise<ClientOptions> {
    const { protocol, host, hostname, port } = new URL(this.server);
    // The library does not support `ldapi:`, whose host is a socket path.
    if (protocol === 'ldapi:')
      return { url: 'ldap://localhost', createConnection: () => connect(decodeURIComponent(host)) };
    if (!this.usesStartTls) return { url: this.server, ...(protocol === 'ldaps:' && { tlsOptions: trust }) };
    const tls = await import('node:tls');
    const name = hostname.replace(/^\[|\]$/g, '');
    let socket: ReturnType<typeof connect> | undefined;
    return {
      url: this.server,
      createConnection: () => {
        // The library would reconnect without TLS, and send the password.
        if (socket !== undefined) throw new Error('the server closed the connection');
        return (socket = connect(Number(port || 389), name));
      },
      createSecureConnection: () => {
        const secure = tls.connect({ ...trust, socket, host: name, ...(isIP(name) === 0 && { servername: name }) });
        // The library has no timeout for this handshake.
        return secure.setTimeout(TIMEOUT_MS, () => secure.destroy(new Error('TLS timed out')));
      },
    };
  }

  /** The authorities of ldap.conf are trusted in addition to those of Node.js. */
  private async loadTrust(report?: Report): Promise<{ secureContext?: SecureContext }> {
    if (!this.usesStartTls && !this.server.startsWith('ldaps:')) return {};
    const origin = { file: this.name, line: 0 };
    const named = await ldapAuthorities(this.environment, (key, text) => report?.warn({ origin, key }, text));
    if (named.length === 0) return {};
    const { createSecureContext, rootCertificates } = await import('node:tls');
    const extraFile = this.environment.variables?.['NODE_EXTRA_CA_CERTS'];
    const extra = extraFile ? await readFile(extraFile, 'latin1').catch(() => []) : [];
    return { secureContext: createSecureContext({ ca: [...new Set([rootCertificates, extra, named].flat())] }) };
  }

  private nameOf(distinguishedName: string): string {
    return `${this.server}/${distinguishedName}`;
  }

  private refuse(text: string, mayPass = false): never {
    throw new ConfigError([{ origin: { file: this.name, line: 0 }, stage: 'parse', key: '', text, mayPass }]);
  }
}

function urlOf(text: string): Pick<URL, 'protocol' | 'host' | 'pathname' | 'search'> {
  try {
    const { protocol, host, pathname, search } = new URL(text);
    return { protocol, host, search, pathname: decodeURIComponent(pathname) };
  } catch {
    const problem = 'is not a valid LDAP URL; write ldap://HOST/BASE, with "%25" for a "%"';
    throw new ConfigError([{ origin: { file: text, line: 0 }, stage: 'parse', key: '', text: problem }]);
  }
}

function entryOf({ dn, ...attributes }: Entry): DirectoryEntry {
  const texts = Object.entries(attributes).map(([name, values]) => [name, [values].flat().map(String)] as const);
  return { dn, attributes: new Map(texts) };
}
