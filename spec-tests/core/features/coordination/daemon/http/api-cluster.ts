import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../../../../../../core/platform/free-port.js';
import { TestCluster } from '../../../../cli/processes.js';

export const TICKETS = new URL(
  '../../../../../../dist/spec-tests/core/features/coordination/daemon/http/tickets.js',
  import.meta.url,
).pathname;

export const TOKENS = { shop: 'shop-0123456789abcdef', billing: 'billing-0123456789abcdef' } as const;

export interface Answer {
  readonly status: number;
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- any JSON
  readonly body: any;
  readonly headers: Headers;
}

export interface RequestOptions {
  readonly node?: number;
  readonly token?: string;
  readonly key?: string;
  readonly headers?: Record<string, string>;
}

/** Daemons with the service "tickets", and with HTTP for two applications. Each node has its own token files. */
export class ApiCluster {
  private readonly ports = new Map<number, number>();

  constructor(readonly cluster: TestCluster) {}

  static async make(nodes: number): Promise<ApiCluster> {
    const settings = { nodes, quorum: ['provider: corosync_votequorum'], services: [TICKETS] };
    const api = new ApiCluster(await TestCluster.make(settings));
    for (let node = 1; node <= nodes; node++) await api.configure(node, ['token: 3000']);
    return api;
  }

  url(node: number): string {
    return `http://127.0.0.1:${this.ports.get(node)!}`;
  }

  tokenFile(node: number, application: keyof typeof TOKENS): string {
    return join(this.cluster.directory, `${application}-${node}.token`);
  }

  async configure(node: number, totem: readonly string[]): Promise<void> {
    this.cluster.configure(node, totem);
    await this.addSections(node, this.cluster.configFile(node));
  }

  async addSections(node: number, file: string, service = 'tickets'): Promise<void> {
    this.ports.set(node, this.ports.get(node) ?? (await freePort(['127.0.0.1'])));
    appendFileSync(file, `system {\nhttp: 127.0.0.1:${this.ports.get(node)!}\n}\n`);
    for (const [name, services] of [
      ['shop', `coordination ${service} missing cpg lck`],
      ['billing', 'coordination'],
    ] as const) {
      const tokenFile = this.tokenFile(node, name);
      writeFileSync(tokenFile, `${TOKENS[name]}\n`);
      appendFileSync(file, `access {\ntoken_file: ${tokenFile}\nservices: ${services}\nwrite: ${name}/\n}\n`);
    }
  }

  /** `line` is the method and the path. A body that is no Buffer is sent as JSON. */
  readonly send = async (line: string, body?: unknown, options: RequestOptions = {}): Promise<Answer> => {
    const { node = 1, token = TOKENS.shop, key, headers } = options;
    const [method, path] = line.split(' ') as [string, string];
    const response = await fetch(this.url(node) + path, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        'content-type': 'application/json',
        ...(key !== undefined && { 'idempotency-key': key }),
        ...headers,
      },
      ...(body !== undefined && { body: body instanceof Buffer ? body : JSON.stringify(body) }),
    });
    const text = await response.text();
    const isJson = response.headers.get('content-type') === 'application/json';
    return { status: response.status, body: isJson ? JSON.parse(text) : text, headers: response.headers };
  };

  /** The status and the code of the error. */
  readonly refusal = async (line: string, body?: unknown, options?: RequestOptions): Promise<string> => {
    const answer = await this.send(line, body, options);
    return `${answer.status} ${answer.body.error?.code as string}`;
  };

  /** Repeats the request on the next node until it has a result, as the manual advises. */
  async persist(line: string, body: unknown, options: RequestOptions, nodes: readonly number[]): Promise<Answer> {
    for (let attempt = 0; ; attempt++) {
      const node = nodes[attempt % nodes.length]!;
      const answer = await this.send(line, body, { ...options, node }).catch(() => undefined);
      if (answer !== undefined && ![429, 503, 504].includes(answer.status)) return answer;
      if (attempt === 600) throw new Error(`${line} has no result: ${JSON.stringify(answer?.body)}`);
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }
}
