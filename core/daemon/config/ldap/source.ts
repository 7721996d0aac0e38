import { readFile } from 'node:fs/promises';
import { connect, isIP } from 'node:net';
import type { ConnectionOptions, SecureContext } from 'node:tls';
import type { ClientOptions } from 'ldapts';
import { messageOf } from '../../../base/errors.js';
import type { ClusterElement } from '../cluster-conf/element.js';
import type { Environment } from '../environment.js';
import { ConfigError, type Report } from '../errors.js';
import { isLoopback } from '../http.js';
import type { ConfigSource, SourceContent, Watcher } from '../sources/source.js';
import { parseInteger } from '../values.js';
import { ldapAuthorities } from './authorities.js';
import { takeDigest, type Integrity } from './digest.js';
import { Directory, ENTRIES, SIZE_LIMIT_EXCEEDED, hasCode } from './directory.js';
import { clusterOfEntries } from './tree.js';

/** Bounds the delay that an unresponsive server adds to startup. */
const TIMEOUT_MS = 5000;
const POLL_MS = 5000;
/** A reload that the nodes refuse is repeated after twice as many polls each time, up to this many. */
const MAX_PAUSE_POLLS = 64;
/** The socket for `ldapi://` without a path. */
const DEFAULT_SOCKET = '/var/run/ldapi';
/** The fourth field behind the base holds a URL's extensions (RFC 4516). */
const START_TLS = /^(\?[^?]*){3}\?(.*,)?!?starttls(,|$)/i;

const UNREACHABLE = /\b(ENETUNREACH|EHOSTUNREACH|EAI_AGAIN|ENOTFOUND|ETIMEDOUT|Connection timeout)\b/;
const PARTIAL =
  'the entries do not match their digest: wait until all are stored, or raise config_version after an edit of single entries';

interface Server {
  readonly url: string;
  readonly usesStartTls: boolean;
}

export interface Credentials {
  readonly name: string | undefined;
  readonly password: string | undefined;
}

/** A cluster.conf stored in LDAP under `ldap://HOST/BASE`. */
export class LdapSource implements ConfigSource {
  readonly name: string;
  /** The one that has answered last comes first. */
  private servers: readonly Server[];
  private readonly base: string;
  /** The start of the names in messages. */
  private readonly prefix: string;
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
    // As for libldap, spaces or commas separate several URLs. A base may have both, so each URL begins with its scheme.
    const listed = (variables['COROSYNC_LDAP_URL']?.trim() || 'ldap://localhost').split(/[\s,]+(?=ldap[si]?:\/\/)/i);
    // The environment must not turn a local socket into a network connection.
    const urls = named.host === '' && named.protocol !== 'ldapi:' ? listed.map(urlOf) : [named];
    this.servers = urls.map(({ protocol, host, search }) => ({
      url: `${protocol}//${host || (protocol === 'ldapi:' ? encodeURIComponent(DEFAULT_SOCKET) : 'localhost')}`,
      usesStartTls: protocol === 'ldap:' && [named.search, search].some((text) => START_TLS.test(text)),
    }));
    this.base = named.pathname.replace(/^\//, '') || (variables['COROSYNC_LDAP_BASEDN'] ?? '');
    // A reload opens the source by its name, which must therefore keep the list and StartTLS.
    const [first, second] = this.servers;
    this.prefix = second === undefined ? first!.url : 'ldap://';
    const extension = (second === undefined ? first!.usesStartTls : START_TLS.test(named.search)) ? '????starttls' : '';
    this.name = this.nameOf(this.base.replace(/[%?#]/g, encodeURIComponent)) + extension;
  }

  /** Whether the bind sends a password over the network in the clear. */
  get exposesPassword(): boolean {
    const { name, password } = this.credentials;
    const isExposed = ({ url, usesStartTls }: Server): boolean => {
      const { protocol, hostname } = new URL(url);
      const isLocal = hostname === 'localhost' || isLoopback(hostname.replace(/^\[|\]$/g, ''));
      return protocol === 'ldap:' && !usesStartTls && !isLocal;
    };
    return Boolean(name && password) && this.servers.some(isExposed);
  }

  async read(report: Report): Promise<SourceContent> {
    if (this.exposesPassword) {
      const at = { origin: { file: this.name, line: 0 }, key: 'COROSYNC_LDAP_BINDPWD' };
      report.warn(at, 'the password is sent unencrypted; use ldaps://, ldapi://, or ldap://HOST/BASE????starttls');
    }
    if (this.base === '') this.refuse('the base DN is missing: write ldap://HOST/BASE, or set COROSYNC_LDAP_BASEDN');
    this.trust = await this.loadTrust(report);
    const { cluster, integrity } = await this.tree();
    if (integrity === 'partial') this.refuse(PARTIAL, true);
    return { cluster };
  }

  /** Replaces the stored configuration, so that no reader finds a part of it. */
  async store(cluster: ClusterElement, credentials = this.credentials): Promise<void> {
    await this.connected((directory) => directory.replace(cluster), credentials).catch((error: unknown) => {
      const remedy =
        "load Chorale's schema, and set COROSYNC_LDAP_BINDDN and COROSYNC_LDAP_BINDPWD to a user who may write there";
      throw new Error(`${this.name} cannot be written: ${messageOf(error)}; ${remedy}`, { cause: error });
    });
  }

  /** Reports a newer version until the node runs it, but only while the tree is known to be whole. */
  watch(changed: () => void, watcher: Watcher): () => void {
    let last = { version: 0n, pause: 0, skipped: 0, isLogged: false };
    const poll = async (): Promise<void> => {
      const version = await this.version();
      if (version === undefined || version <= watcher.version()) return;
      if (version !== last.version) last = { version, pause: 0, skipped: 0, isLogged: false };
      if (last.skipped++ < last.pause) return;
      const { integrity } = await this.tree();
      last.skipped = 0;
      if (integrity === 'partial') return;
      last.pause = Math.min(2 * last.pause || 1, MAX_PAUSE_POLLS);
      if (integrity === 'whole') return changed();
      const text = `${this.name} has version ${version}, without a digest of its entries: when all are stored, run "chorale reload"`;
      if (!last.isLogged) watcher.log.log('warning', text);
      last.isLogged = true;
    };
    let isPolling = false;
    const pollOnce = (): void => {
      if (isPolling) return;
      isPolling = true;
      // A running node tolerates an unreachable server.
      void poll()
        .catch(() => undefined)
        .then(() => (isPolling = false));
    };
    pollOnce();
    const timer = setInterval(pollOnce, this.pollMs).unref();
    return () => clearInterval(timer);
  }

  private get credentials(): Credentials {
    const { COROSYNC_LDAP_BINDDN: name, COROSYNC_LDAP_BINDPWD: password } = this.environment.variables ?? {};
    return { name, password };
  }

  private async tree(): Promise<{ cluster: ClusterElement; integrity: Integrity }> {
    const { entries, referrals } = await this.connected((directory) => directory.cluster('sub')).catch(
      (error: unknown) =>
        this.refuse(
          hasCode(error, SIZE_LIMIT_EXCEEDED)
            ? "an entry has more children than the LDAP server returns at once; raise the server's size limit (olcSizeLimit)"
            : `the LDAP directory cannot be read: ${messageOf(error)}; check its address and certificate, and the credentials in COROSYNC_LDAP_BINDDN and COROSYNC_LDAP_BINDPWD`,
          UNREACHABLE.test(messageOf(error)),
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
    const cluster = clusterOfEntries(entries, (dn) => this.nameOf(dn));
    return { cluster, integrity: takeDigest(cluster) };
  }

  private async version(): Promise<bigint | undefined> {
    const { entries } = await this.connected((directory) => directory.cluster('base'));
    if (entries.length === 0) return undefined;
    return parseInteger(clusterOfEntries(entries, String).attributes.get('config_version')?.value ?? '');
  }

  /** Tries the servers in turn, until the work succeeds on one. */
  private async connected<Result>(
    work: (directory: Directory) => Promise<Result>,
    { name, password } = this.credentials,
  ): Promise<Result> {
    const { Client } = await import('ldapts');
    const trust = (this.trust ??= await this.loadTrust());
    const { servers } = this;
    const failures: unknown[] = [];
    for (const server of servers) {
      const endpoint = await this.endpoint(server, trust);
      const client = new Client({ ...endpoint, timeout: TIMEOUT_MS, connectTimeout: TIMEOUT_MS });
      try {
        if (server.usesStartTls) await client.startTLS();
        if (name) await client.bind(name, password);
        const result = await work(new Directory(client, this.base));
        this.servers = [server, ...servers.filter((other) => other !== server)];
        return result;
      } catch (error) {
        failures.push(error);
      } finally {
        await client.unbind().catch(() => undefined);
      }
    }
    if (failures.length === 1) throw failures[0];
    throw new Error(failures.map((error, at) => `${servers[at]!.url}: ${messageOf(error)}`).join('; '));
  }

  private async endpoint({ url, usesStartTls }: Server, trust: ConnectionOptions): Promise<ClientOptions> {
    const { protocol, host, hostname, port } = new URL(url);
    // The library does not support `ldapi:`, whose host is a socket path.
    if (protocol === 'ldapi:')
      return { url: 'ldap://localhost', createConnection: () => connect(decodeURIComponent(host)) };
    if (!usesStartTls) return { url, ...(protocol === 'ldaps:' && { tlsOptions: trust }) };
    const tls = await import('node:tls');
    const name = hostname.replace(/^\[|\]$/g, '');
    let socket: ReturnType<typeof connect> | undefined;
    return {
      url,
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
    if (!this.servers.some(({ url, usesStartTls }) => usesStartTls || url.startsWith('ldaps:'))) return {};
    const origin = { file: this.name, line: 0 };
    const named = await ldapAuthorities(this.environment, (key, text) => report?.warn({ origin, key }, text));
    if (named.length === 0) return {};
    const { createSecureContext, rootCertificates } = await import('node:tls');
    const extraFile = this.environment.variables?.['NODE_EXTRA_CA_CERTS'];
    const extra = extraFile ? await readFile(extraFile, 'latin1').catch(() => []) : [];
    return { secureContext: createSecureContext({ ca: [...new Set([rootCertificates, extra, named].flat())] }) };
  }

  private nameOf(distinguishedName: string): string {
    return `${this.prefix}/${distinguishedName}`;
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
