import { definePlugin, messageId, requestMessage, responseBody } from 'chorale/sdk';
import type { ServiceConnection } from 'chorale/sdk';
import { GreeterEngine } from './engine.js';

/** The client library. */
export class GreeterClient {
  constructor(private readonly connection: ServiceConnection) {}

  async greeting(): Promise<string> {
    const answer = await this.connection.request(requestMessage(0));
    return `${messageId(answer)}: ${new TextDecoder().decode(responseBody(answer, 'greeting'))}`;
  }

  async change(text: string): Promise<void> {
    responseBody(await this.connection.request(requestMessage(1, new TextEncoder().encode(text))), 'change');
  }
}

export default definePlugin({
  name: 'greeter',
  version: '1.0.0',
  sdk: 1,
  service: { id: 62, name: 'greeter' },
  create: ({ ring }) => new GreeterEngine(ring),
  client: (connection) => new GreeterClient(connection),
});
