import { rethrowViolation } from '../../base/invariant.js';
import type { PluginHost } from './plugin-host.js';
import type { LoadRequest } from './plugin-instance.js';

/** Loads the plugins of a new node. Returns the errors of the optional ones that it has left out, and throws that of any other. */
export function loadInitial(host: PluginHost, requests: readonly LoadRequest[]): Map<LoadRequest, unknown> {
  const refused = new Map<LoadRequest, unknown>();
  const optional = requests.filter(({ isOptional }) => isOptional);
  const tryLoad = (group: readonly LoadRequest[]): boolean => {
    try {
      host.load(group);
      for (const request of group) refused.delete(request);
      return true;
    } catch (error) {
      rethrowViolation(error);
      for (const request of group) if (request.isOptional) refused.set(request, error);
      return false;
    }
  };
  if (optional.length > 0 && tryLoad(requests)) return refused;
  host.load(requests.filter(({ isOptional }) => !isOptional));
  // A plugin may require a later one, so each success is a reason for another round.
  while ([...refused.keys()].filter((request) => tryLoad([request])).length > 0);
  return refused;
}
