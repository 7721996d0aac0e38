import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inCheckout } from '../checkout.js';
import { Member, MemberGroup, type Flood, type Flooded, type Pinged } from '../cpg/member-group.js';
import type { Hosts } from '../ring/hosts.js';
import { DISCOVERY, KEY, stackOf } from './stack.js';

/** Installed by Debian's libjgroups-java. */
const LIBRARY = '/usr/share/java/jgroups.jar';
const KEY_FILE = 'bench.jceks';
/** Enough heap for a flood, and the cheapest garbage collector. */
const HEAP_BYTES = 2 ** 30;
const JVM = [
  `-Xms${HEAP_BYTES}`,
  `-Xmx${HEAP_BYTES}`,
  '-Xmn600m',
  '-XX:+UseParallelGC',
  '-Djava.net.preferIPv4Stack=true',
];
/** Upper bound for a member's memory. */
export const JVM_BYTES = 1.3 * HEAP_BYTES;

/** The packages missing for JGroups; undefined if all are installed. */
export function missingForJGroups(): string | undefined {
  const programs = ['java', 'javac', 'keytool'].map((name) => `/usr/bin/${name}`);
  if ([LIBRARY, ...programs].every((file) => existsSync(file))) return undefined;
  return "Debian's libjgroups-java and default-jdk-headless";
}

/** The first member finds no peer. The others must find it even on a slow machine. */
const DISCOVERY_MS = { first: 300, others: 5000 } as const;

type Stack = 'floods' | 'pings';

/** A totally ordered JGroups group with one member per host. */
export class JGroupsGroup extends MemberGroup {
  private stack: Stack | undefined;

  private constructor(
    members: readonly Member[],
    private readonly directory: string,
  ) {
    super(members);
  }

  /** Compiles the member into the directory, and starts one on each of the first hosts. */
  static start(hosts: Hosts, count: number, encrypted: boolean, directory: string): JGroupsGroup {
    mkdirSync(directory, { recursive: true });
    execFileSync('javac', ['-cp', LIBRARY, '-d', directory, inCheckout('bench/jgroups/Member.java')]);
    if (encrypted) makeKey(join(directory, KEY_FILE));
    const numbers = Array.from({ length: count }, (_, i) => i + 1);
    const settings = {
      addresses: numbers.map((host) => hosts.addressOf(host)),
      ...(encrypted ? { keyFile: KEY_FILE } : {}),
    };
    writeFileSync(join(directory, 'floods.xml'), stackOf({ ...settings, bundling: true }));
    writeFileSync(join(directory, 'pings.xml'), stackOf({ ...settings, bundling: false }));
    const classPath = `${directory}:${LIBRARY}`;
    const members = numbers.map((host) => {
      const discovery = host === 1 ? DISCOVERY_MS.first : DISCOVERY_MS.others;
      const own = [`-Djgroups.bind_addr=${hosts.addressOf(host)}`, `-D${DISCOVERY}=${discovery}`];
      return new Member(
        hosts.spawn(host, ['java', ...JVM, ...own, '-cp', classPath, 'Member', `${host}`, `${count}`], 'pipe'),
      );
    });
    return new JGroupsGroup(members, directory);
  }

  override async flood(flood: Flood): Promise<Flooded> {
    await this.use('floods');
    return super.flood(flood);
  }

  override async ping(size: number, warm: number, count: number): Promise<Pinged> {
    await this.use('pings');
    return super.ping(size, warm, count);
  }

  /** The JVMs keep running and stay warm. The first member joins first, so it becomes the coordinator. */
  private async use(stack: Stack): Promise<void> {
    if (this.stack === stack) return;
    if (this.stack !== undefined) await this.inTurn([...this.members].reverse(), 'L');
    await this.inTurn(this.members, `J ${join(this.directory, `${stack}.xml`)}`);
    this.stack = stack;
  }

  private async inTurn(members: readonly Member[], command: string): Promise<void> {
    for (const member of members) {
      member.tell(command);
      await member.answer();
    }
  }
}

function makeKey(file: string): void {
  if (existsSync(file)) return;
  const key = ['-genseckey', '-keyalg', 'AES', '-keysize', '256', '-alias', KEY.alias, '-keypass', KEY.password];
  const store = ['-storetype', 'JCEKS', '-keystore', file, '-storepass', KEY.password];
  execFileSync('keytool', [...key, ...store], { stdio: 'ignore' });
}
