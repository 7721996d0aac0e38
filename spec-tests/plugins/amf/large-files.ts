const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at);
const named = (count: number, prefix: string, of: (at: number) => unknown): object =>
  Object.fromEntries(range(count).map((at) => [`${prefix}${at}`, of(at)]));
const json = (applications: object): string => JSON.stringify({ applications });

/** Valid configurations that are large in one respect, by a size of up to 2400. `command` tells versions of one apart. */
export const LARGE_FILES: Readonly<Record<string, (size: number, command: string) => string>> = {
  applications: (size, command) =>
    json(named(size, 'a', () => ({ nodes: ['x1', 'x2'], components: { w: { command } } }))),
  groups: (size, command) =>
    json({ a: { groups: named(size, 'g', () => ({ nodes: ['x1', 'x2'], components: { w: { command } } })) } }),
  nodes: (size, command) =>
    json({ a: { nodes: range(2 * size).map((at) => `x${at}`), components: { w: { command } } } }),
  components: (size, command) =>
    json({ a: { nodes: ['x1', 'x2'], components: named(size, 'w', () => ({ command })) } }),
  'a chain of instances': (size, command) => {
    const instances = named(size, 'i', (at) => ({
      work: { w: {} },
      dependencies: at === 0 ? {} : { [`i${at - 1}`]: {} },
    }));
    return json({ a: { nodes: ['x1', 'x2'], components: { w: { command } }, instances } });
  },
  'a chain of work, each depending on the next two': (size, command) => {
    const after = (at: number): string[] => [at + 1, at + 2].filter((one) => one < size).map((one) => `k${one}`);
    const work = named(size, 'k', (at) => ({ type: 'w', dependencies: after(at) }));
    return json({ a: { nodes: ['x1', 'x2'], components: { w: { command } }, instances: { i: { work } } } });
  },
  'a chain of instances in amf.conf': (size, command) => {
    const block = (head: string, ...lines: string[]): string => [`${head} {`, ...lines, '}'].join('\n');
    const zeros = (names: string): string[] => names.split(' ').map((name) => `saAmf${name}=0`);
    const component = block(
      'safComp=w',
      'saAmfCompCategory=local\nsaAmfCompCapability=x_active\nsaAmfCompRecoveryOnError=component_restart',
      `saAmfCompInstantiateCmd=${command}`,
      ...zeros('CompNumMaxActiveCsi CompNumMaxStandbyCsi CompDefaultClcCliTimeout CompDefaultCallbackTimeOut'),
    );
    const group = block(
      'safSg=g',
      'saAmfSGRedundancyModel=2n',
      ...zeros('SGCompRestartMax SGCompRestartProb SGSuRestartMax SGSuRestartProb SGAutoAdjustProb'),
      block('safSu=u', 'saAmfSUHostedByNode=x1\nsaAmfSUNumComponents=1', component),
    );
    const instances = range(size).map((at) =>
      block(
        `safSi=i${at}`,
        'saAmfSINumCSIs=1',
        block('safCsi=w', 'saAmfCSTypeName=w'),
        at === 0 ? '' : block(`safDepend=i${at - 1}`),
      ),
    );
    return block('safAmfCluster=c', 'saAmfClusterStartupTimeout=0', block('safApp=a', group, ...instances));
  },
};
