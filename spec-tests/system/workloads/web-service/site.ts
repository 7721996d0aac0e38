import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { Lab, namespaceOf } from '../../interop/lab.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { eventually } from '../../../support/wait.js';

export const HOSTS = [1, 2, 3];
export const ADDRESS = '10.77.0.100';
const CLIENT_HOST = 4;
const CLIENT = fileURLToPath(new URL('client.mjs', import.meta.url));

export const NGINX_CONF = `pid /run/nginx.pid; error_log /run/nginx.log; events {}
http { access_log off; server { listen 80; return 200 "$hostname $pid"; } }`;
const FENCE_METADATA = `<resource-agent name="fence_dummy"><parameters>
<parameter name="action"><content type="string"/></parameter><parameter name="port"><content type="string"/></parameter>
</parameters><actions><action name="reboot"/><action name="off"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>`;

interface Answer {
  readonly at: number;
  readonly host: number;
  /** Of nginx's worker. */
  readonly pid: number;
}

/** In ms. */
export interface Outage {
  /** From the fault to the first answer of the new nginx. */
  readonly takeover: number;
  /** The longest time without an answer. It is shorter if the old nginx answers until its host is fenced. */
  readonly gap: number;
}

/** Three hosts with Debian's nginx and an instant fence agent, and a fourth whose client keeps asking at the floating address. */
export class Site {
  readonly lab = new Lab({ nodes: HOSTS.length, hosts: CLIENT_HOST, transport: 'udpu', token: 'default' });
  readonly nginxScript = this.lab.file('nginx');
  readonly fenceAgent = this.lab.file('fence');
  /** The most hosts that have had the address at once. Fencing removes it. */
  mostHolders = 0;
  /** How often a host has got it. */
  additions = 0;
  private readonly answers: Answer[] = [];
  private readonly programs: ChildProcess[] = [];

  constructor() {
    const { lab } = this;
    writeFileSync(lab.file('nginx.conf'), NGINX_CONF);
    const script = `#!/bin/sh\nDAEMON_OPTS="-c ${lab.file('nginx.conf')}" exec /etc/init.d/nginx "$@"\n`;
    writeFileSync(this.nginxScript, script, { mode: 0o755 });
    // The hosts have a /run of their own, so the agent finds the namespaces through this process.
    const agent = `#!/bin/sh
action=reboot; [ "$2" != metadata ] || action=metadata
[ $# != 0 ] || while IFS== read -r key value; do case $key in action) action=$value ;; port) port=$value ;; esac; done
case $action in
  metadata) echo '${FENCE_METADATA}' ;;
  reboot | off) host=${process.env['NETLAB']}-$port
    nsenter -t ${process.pid} -m sh -c "kill -9 \\$(ip netns pids $host); ip -n $host address flush to ${ADDRESS}" &&
      echo $port >>${lab.file('fenced')} ;;
esac
`;
    writeFileSync(this.fenceAgent, agent, { mode: 0o755 });
    const holders = new Set<string>();
    this.follow(['-n', `${process.env['NETLAB']}-hub`, '-o', 'monitor', 'address', 'all-nsid'], (line) => {
      if (!line.includes(` ${ADDRESS}/`)) return;
      const host = /\[nsid \d+\]/.exec(line)![0];
      if (line.includes('Deleted')) holders.delete(host);
      else if (!holders.has(host)) {
        holders.add(host);
        this.additions++;
      }
      this.mostHolders = Math.max(this.mostHolders, holders.size);
    });
    this.follow(['netns', 'exec', namespaceOf(CLIENT_HOST), process.execPath, CLIENT, ADDRESS], (line) => {
      const [at, host, pid] = line.replace('n', '').split(' ').map(Number) as [number, number, number];
      this.answers.push({ at, host, pid });
    });
  }

  get fenced(): string[] {
    const file = this.lab.file('fenced');
    return existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : [];
  }

  /** The next answer. */
  answer(): Promise<Answer> {
    const count = this.answers.length;
    return eventually('an answer of nginx', () => this.answers[count]);
  }

  /** Applies a fault to the host that answers, and waits until another nginx does. */
  async outage(fault: (host: number) => unknown): Promise<Outage> {
    const old = await this.answer();
    const began = Date.now();
    await fault(old.host);
    const next = await eventually('another nginx', () =>
      this.answers.find(({ at, pid }) => at > began && pid !== old.pid),
    );
    return { takeover: next.at - began, gap: this.longestGap(old, next) };
  }

  longestGap(from: Answer, to: Answer): number {
    const times = this.answers.slice(this.answers.indexOf(from), this.answers.indexOf(to) + 1).map(({ at }) => at);
    return Math.max(...times.slice(1).map((at, index) => at - times[index]!));
  }

  async close(): Promise<void> {
    for (const program of this.programs) program.kill('SIGKILL');
    await this.lab.close();
  }

  private follow(words: string[], take: (line: string) => void): void {
    const program = spawn('ip', words, { stdio: ['pipe', 'pipe', 'inherit'] });
    createInterface(program.stdout).on('line', take);
    this.programs.push(program);
  }
}

export function killNginx(host: number): void {
  const pids = execFileSync('ip', ['netns', 'pids', namespaceOf(host)], { encoding: 'utf8' }).trim();
  const { stdout } = spawnSync('ps', ['-o', 'pid=,args=', '-p', pids.replaceAll('\n', ',')], { encoding: 'utf8' });
  for (const [, pid] of `${stdout}`.matchAll(/(\d+) nginx: /g)) process.kill(Number(pid), 'SIGKILL');
}
