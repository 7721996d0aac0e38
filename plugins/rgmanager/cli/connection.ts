import { followService, withService, type CommandContext } from 'chorale/sdk/cli';
import { openResourceManager, type ResourceManagerClient } from '../client.js';

type Work<T> = (client: ResourceManagerClient) => Promise<T>;

export function query<T>({ daemon }: CommandContext, work: Work<T>): Promise<T> {
  return withService(daemon(), openResourceManager, work);
}

/** Without the command's timeout: agents have their own, which are longer. */
export function follow<T>({ daemon }: CommandContext, work: Work<T>): Promise<T> {
  return followService(daemon(), openResourceManager, work);
}
