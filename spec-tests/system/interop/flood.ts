import type { Client, Daemon } from './lab.js';

/** A client on each daemon, all in one group. */
export async function clientsOf(daemons: readonly Daemon[], group: string): Promise<Client[]> {
  const clients = await Promise.all(daemons.map((daemon) => daemon.client(group)));
  await Promise.all(clients.map((client) => client.change(({ members }) => members.length === clients.length)));
  return clients;
}

/** All clients multicast for so many seconds, and again until `meanwhile` has ended. Resolves when all have every message. */
export async function flood(
  clients: readonly Client[],
  seconds: number,
  meanwhile: () => Promise<void> = () => Promise.resolve(),
) {
  for (const client of clients) client.say('quiet');
  clients[0]!.say('mark');
  await reached(clients, 1);
  let isDone = false;
  const send = async (client: Client): Promise<number> => {
    let count = 0;
    do {
      client.say(`flood 1000 ${seconds}`);
      count += await client.next<number>('flooded', 90_000);
    } while (!isDone);
    return count;
  };
  const sending = Promise.all(clients.map(send));
  const [sent] = await Promise.all([sending, meanwhile().finally(() => (isDone = true))]);
  const total = sent.reduce((sum, count) => sum + count, 0);
  return { total, reports: await reached(clients, 1 + total) };
}

/** Reports, once every client has delivered so many since the mark, itself included. */
async function reached(clients: readonly Client[], count: number) {
  for (let tries = 0; ; tries++) {
    const reports = await Promise.all(clients.map((client) => client.report()));
    if (reports.every(({ delivered }) => delivered === count)) return reports;
    if (tries > 300) {
      const logs = clients.map(
        ({ daemon }) => `${daemon.name}:\n${daemon.output.text.split('\n').slice(-30).join('\n')}`,
      );
      throw new Error(`not everybody delivered ${count}: ${JSON.stringify(reports)}\n${logs.join('\n')}`);
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
