import type { Logger } from 'chorale/sdk/engine';
import type { Cluster } from './model/entities.js';

/** A distinguished name, and the command that takes it. */
const NAME = /(amf repaired )?(saf(?:Comp|Su|Si)=[^\s,]+(?:,saf\w+=[^\s,:]+)+)/g;

const cache = new WeakMap<Cluster, Map<string, { readonly plain: string; readonly application: string }>>();

/**
 * Replaces the specification's names with those of `chorale amf add`, as in `IPaddr2 of shop on n1`. Other SGs keep theirs, because
 * their authors have chosen those names, and their programs use them.
 */
export function withPlainNames(text: string, cluster: Cluster | undefined): string {
  if (cluster === undefined) return text;
  return text.replace(NAME, (whole, command: string | undefined, name: string) => {
    const found = namesOf(cluster).get(name);
    if (found === undefined) return whole;
    return command === undefined ? found.plain : command + found.application;
  });
}

export function loggerWithPlainNames(logger: Logger, cluster: () => Cluster | undefined): Logger {
  return {
    enabled: (severity) => logger.enabled(severity),
    log: (severity, text) => logger.log(severity, withPlainNames(text, cluster())),
  };
}

function namesOf(cluster: Cluster): NonNullable<ReturnType<typeof cache.get>> {
  let names = cache.get(cluster);
  if (names !== undefined) return names;
  cache.set(cluster, (names = new Map()));
  for (const group of cluster.groups.filter(({ isIndependent }) => isIndependent)) {
    const application = group.application.name.slice('safApp='.length);
    const whole = group.application.groups.length > 1 ? `${application}/${group.configuration.name}` : application;
    if (group.instances.length === 1) names.set(group.instances[0]!.name, { plain: whole, application });
    for (const { name, node, components } of group.units) {
      const plain = `${whole} on ${node.configuration.name}`;
      names.set(name, { plain, application });
      for (const one of components)
        names.set(one.name, { plain: `${one.configuration.name} of ${plain}`, application });
    }
  }
  return names;
}
