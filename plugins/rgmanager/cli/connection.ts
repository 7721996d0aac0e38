import { followService, withService } from 'chorale/sdk/cli';
import type { CommandContext } from 'chorale/sdk/cli';
import { CsError, SaError } from 'chorale/sdk/library';
import type { ConnectOptions } from 'chorale/sdk/library';
import { openResourceManager } from '../client.js';
import type { ResourceManagerClient } from '../client.js';

type Work<T> = (client: ResourceManagerClient) => Promise<T>;

export function query<T>({ daemon }: CommandContext, work: Work<T>): Promise<T> {
  return withService(daemon(), open, (client) => asCsError(work(client)));
}

/** Without the command's timeout: agents have their own, which are longer. */
export function follow<T>({ daemon }: CommandContext, work: Work<T>): Promise<T> {
  return followService(daemon(), open, (client) => asCsError(work(client)));
}

function open(where: ConnectOptions): Promise<ResourceManagerClient> {
  return asCsError(openResourceManager(where));
}

/** Commands explain a CsError, which has the same codes. */
async function asCsError<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof SaError ? new CsError(error.code, error.advice) : error;
  }
}
