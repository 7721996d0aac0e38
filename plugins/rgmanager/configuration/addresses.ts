import { floatingAddressOf, type FloatingAddress } from 'chorale/sdk/internal';
import { flagOf } from './findings.js';
import type { Resource, Service } from './types.js';

/** The address of an `<ip>` with `monitor_link`. */
export function monitoredAddressOf({ agent, type, parameters }: Resource): FloatingAddress | undefined {
  const isMonitored = agent.kind === 'mapped' && type === 'ip' && flagOf(parameters['monitor_link']) !== false;
  return isMonitored ? { address: parameters['address']!, link: parameters['prefer_interface'] } : undefined;
}

/** The addresses whose carrier decides where the service runs. It leaves out those for which the file asks for another recovery. */
export function watchedAddressesOf({ root, recovery }: Service): (FloatingAddress & { readonly id: string })[] {
  const of = (resource: Resource): ReturnType<typeof watchedAddressesOf> => {
    const { id, agent, parameters, actions, subtree, failureLimit, children } = resource;
    if (subtree === 'non-critical') return [];
    const address = agent.kind === 'ocf' ? floatingAddressOf(agent.path, parameters) : monitoredAddressOf(resource);
    const isChecked = !failureLimit && actions.some(({ name, intervalMs }) => name === 'status' && intervalMs > 0);
    return [...(address && isChecked ? [{ id, ...address }] : []), ...children.flatMap(of)];
  };
  return recovery === 'restart' || recovery === 'relocate' ? of(root) : [];
}
