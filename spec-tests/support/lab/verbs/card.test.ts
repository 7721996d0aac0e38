import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { freePort } from '../../../../core/platform/free-port.js';
import { spawnSync } from '../../commands.js';
import { Card, canBuildCard } from './card.js';

describe('lab: the stand-in for libibverbs runs the real library’s own programs', () => {
  let card: Card;

  before(function () {
    if (process.env['CI'] !== 'true' && (!canBuildCard || spawnSync('ibv_devices').error !== undefined)) this.skip();
    card = new Card();
  });
  after(() => card?.remove());

  /** Runs a libibverbs example as server and client, and returns the client's output. */
  async function pingPong(program: string, words: readonly string[]): Promise<string> {
    const all = ['-g', '0', '-p', String(await freePort(['127.0.0.1'])), '-e', ...words];
    const env = { ...process.env, ...card.environment };
    const server = spawn(program, all, { env, stdio: ['ignore', 'ignore', 'inherit'] });
    const ended = once(server, 'close');
    try {
      // The server prints nothing when it starts listening, so the client retries.
      for (;;) {
        const client = spawn(program, [...all, '127.0.0.1'], { env });
        const said = Promise.all([text(client.stdout), text(client.stderr)]);
        const [[code], texts] = await Promise.all([once(client, 'close'), said]);
        const output = texts.join('');
        if (code === 0 || !output.includes("Couldn't connect")) return output;
        if (server.exitCode !== null) throw new Error(`${program} ended with ${server.exitCode}`);
      }
    } finally {
      server.kill();
      await ended;
    }
  }

  it('datagrams', async () => {
    expect(await pingPong('ibv_ud_pingpong', ['-n', '200', '-s', '1024'])).to.match(/200 iters/);
  });

  it('reliable connections, with messages of many packets', async () => {
    expect(await pingPong('ibv_rc_pingpong', ['-n', '200', '-s', '65536'])).to.match(/200 iters/);
  });

  it('connections that share their receives', async () => {
    expect(await pingPong('ibv_srq_pingpong', ['-n', '200', '-q', '8'])).to.match(/200 iters/);
  });

  it('reliable connections over a network that loses packets', async () => {
    card.tell('loss 2');
    expect(await pingPong('ibv_rc_pingpong', ['-n', '20', '-s', '20000'])).to.match(/20 iters/);
    card.tell('loss 0');
  });

  it('a connection whose other end does not answer', async () => {
    card.tell('loss 100');
    expect(await pingPong('ibv_rc_pingpong', ['-n', '20'])).to.match(/transport retry counter exceeded/);
    card.tell('loss 0');
  });
});
