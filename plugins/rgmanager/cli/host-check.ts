import { existsSync } from 'node:fs';
import type { HostCheck } from 'chorale/sdk/cli';
import { listsService } from 'chorale/sdk/internal';
import { MAPPINGS, mappedPath } from '../agents/mappings.js';
import { documentOf, mayRun } from '../configuration/source.js';
import { problemText, waivesFencing, type Resource } from '../configuration/types.js';
import { loadHere } from './local-host.js';
import { isExecutable, isInstalled, missingProgramsOf } from './needed-programs.js';

const WITHOUT_FENCING =
  'with <rm fencing="no">, services run twice if their node is cut off or its daemon dies: load chorale/fence instead';

/** For `choraled -t`: checks the `<rm>` section against the agents of this machine. */
const hostCheck: HostCheck = async (keys) => {
  const source = documentOf(keys);
  const configuration = await loadHere(source);
  const errors = new Set(configuration.errors.map(problemText));
  const warnings = new Set(configuration.warnings.map(problemText));
  const check = (resource: Resource): void => {
    const { id, type, agent, parameters, children } = resource;
    const script = type === 'script' ? parameters['file'] : undefined;
    const path = script ?? (agent.kind === 'mapped' ? mappedPath(agent.root, MAPPINGS[type]!) : undefined);
    if (path !== undefined && !isExecutable(path)) {
      // A script may be on one of its service's file systems.
      if (type === 'script') warnings.add(`${id}: ${path} is missing or not executable on this node`);
      else errors.add(`<${type}> needs ${path}: install the package resource-agents`);
    } else for (const text of missingProgramsOf(resource)) warnings.add(text);
    if (path !== undefined && type.startsWith('nfs') && !isInstalled('exportfs'))
      warnings.add('NFS exports cannot start on this node: install the package nfs-kernel-server');
    const link = type === 'ip' ? parameters['prefer_interface'] : undefined;
    if (link && !existsSync(`/sys/class/net/${link}`))
      warnings.add(
        `${id} cannot start on this node, which has no interface ${link}: correct or remove prefer_interface`,
      );
    children.forEach(check);
  };
  for (const service of configuration.services) if (mayRun(source, service)) check(service.root);
  if (waivesFencing(configuration.attributes) && !listsService(keys, 'chorale/fence')) warnings.add(WITHOUT_FENCING);
  return { errors: [...errors], warnings: [...warnings] };
};

export default hostCheck;
