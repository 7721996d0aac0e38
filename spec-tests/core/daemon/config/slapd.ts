import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { Attribute, Change, Client } from 'ldapts';
import { freePort } from '../../../../core/platform/free-port.js';
import { execFileSync } from '../../../support/commands.js';
import { endProcess } from '../../../support/end-process.js';

export const BASE = 'cn=test';
export const ADMINISTRATOR = { name: `cn=admin,${BASE}`, password: 'secret' };

/** Debian has it where only root's shells look. */
const PROGRAM = [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin']
  .map((directory) => join(directory, 'slapd'))
  .find((file) => existsSync(file));

export const hasSlapd = PROGRAM !== undefined;

export const SCHEMAS = join(import.meta.dirname, '../../../../packaging/schema');

const configuration = (directory: string): string =>
  [
    `modulepath ${join(dirname(PROGRAM!), '../lib/ldap')}`,
    'moduleload back_mdb',
    `include "${SCHEMAS}/cluster.schema"`,
    // A plugin's setting, for which a directory may define its own type.
    "attributetype ( 1.1.1 NAME 'rhcsRun-dir' SYNTAX 1.3.6.1.4.1.1466.115.121.1.26 )",
    `TLSCertificateFile ${directory}/ca/server.pem`,
    `TLSCertificateKeyFile ${directory}/server.key`,
    'sizelimit 40',
    'database mdb',
    `suffix "${BASE}"`,
    `rootdn "${ADMINISTRATOR.name}"`,
    `rootpw ${ADMINISTRATOR.password}`,
    `directory ${directory}/data`,
    'access to dn.subtree="cn=closed,cn=test" by users read',
    'access to * by * read',
  ].join('\n');

const socketUrlOf = (directory: string): string => `ldapi://${encodeURIComponent(join(directory, 'ldapi'))}`;

/** An LDAP server of this test alone, on the loopback interface. */
export class TestDirectory {
  private constructor(
    readonly url: string,
    readonly tlsUrl: string,
    /** Holds the server's self-signed certificate for 127.0.0.1 as `ca/server.pem`. */
    readonly directory: string,
    private readonly server: ChildProcess,
    private readonly client: Client,
  ) {}

  static async start(): Promise<TestDirectory> {
    const directory = await mkdtemp(join(tmpdir(), 'chorale-slapd-'));
    await mkdir(join(directory, 'data'));
    await mkdir(join(directory, 'ca'));
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=test';
    const output = '-addext subjectAltName=IP:127.0.0.1 -keyout server.key -out ca/server.pem';
    execFileSync('openssl', `${request} ${output}`.split(' '), { cwd: directory, stdio: 'ignore' });
    await writeFile(join(directory, 'slapd.conf'), configuration(directory));
    const url = `ldap://127.0.0.1:${await freePort(['127.0.0.1'])}`;
    const tlsUrl = `ldaps://127.0.0.1:${await freePort(['127.0.0.1'])}`;
    // With 256 it stays in the foreground, and says when it listens.
    const args = ['-f', join(directory, 'slapd.conf'), '-h', `${url} ${tlsUrl} ${socketUrlOf(directory)}`, '-d', '256'];
    const server = spawn(PROGRAM!, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    const lines: string[] = [];
    await new Promise<void>((resolve, reject) => {
      server.on('close', () => reject(new Error(`slapd ended:\n${lines.join('\n')}`)));
      createInterface(server.stderr).on('line', (line) => {
        lines.push(line);
        if (line.includes('slapd starting')) resolve();
      });
    });
    const client = new Client({ url });
    await bind(client, () => (server.exitCode ?? server.signalCode) === null).catch((error: Error) => {
      server.kill('SIGKILL');
      throw new Error(`${error.message}; slapd logged:\n${lines.join('\n')}`);
    });
    const test = new TestDirectory(url, tlsUrl, directory, server, client);
    await test.add({ [BASE]: {} });
    return test;
  }

  get socketUrl(): string {
    return socketUrlOf(this.directory);
  }

  /** Adds entries by their distinguished names, the outermost first. */
  async add(entries: Readonly<Record<string, Readonly<Record<string, string | string[]>>>>): Promise<void> {
    for (const [dn, attributes] of Object.entries(entries)) {
      await this.client.add(dn, { objectClass: ['nsContainer', 'extensibleObject'], ...attributes });
    }
  }

  async replace(dn: string, attribute: string, value: string): Promise<void> {
    const modification = new Attribute({ type: attribute, values: [value] });
    await this.client.modify(dn, new Change({ operation: 'replace', modification }));
  }

  async stop(): Promise<void> {
    await this.client.unbind();
    await endProcess(this.server);
    await rm(this.directory, { recursive: true });
  }
}

/** slapd logs its start before it listens, and nothing afterwards. */
async function bind(client: Client, isRunning: () => boolean): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      await client.bind(ADMINISTRATOR.name, ADMINISTRATOR.password);
      return;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED' || !isRunning() || tries === 600) throw error;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}
