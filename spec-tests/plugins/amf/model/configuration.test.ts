import { expect } from 'chai';
import { configurationSchema, readConfiguration } from '../../../../plugins/amf/index.js';

interface Schema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly anyOf?: readonly Schema[];
  readonly enum?: readonly string[];
  readonly default?: unknown;
}

const read = (text: string) => readConfiguration(text, 'amf');
const complaint = (text: string): string => {
  try {
    read(text);
    return 'none';
  } catch (error) {
    return (error as Error).message;
  }
};

describe('AMF: its configuration in other formats', () => {
  const shop = { nodes: ['a', 'b'], components: { web: { command: 'web --port 80', environment: { WORD: 'x=y z' } } } };

  it('is short where little is to be said', () => {
    const { nodes, applications } = read(JSON.stringify({ applications: { shop } }));
    expect(nodes.map(({ name, host }) => [name, host])).to.deep.equal([
      ['a', 'a'],
      ['b', 'b'],
    ]);
    const [{ groups, instances }] = applications as [(typeof applications)[number]];
    expect(groups.map(({ name, model }) => [name, model])).to.deep.equal([['shop', '2n']]);
    const [{ components }] = groups[0]!.units as [(typeof groups)[number]['units'][number]];
    expect(components[0]!.command).to.deep.equal(['web', '--port', '80']);
    expect(components[0]!.environment).to.deep.equal({ WORD: 'x=y z' });
    expect(instances[0]!.work.map(({ name }) => name)).to.deep.equal(['web']);
  });

  it('keeps quoted words and JSON strings whole', () => {
    const file = (command: string): string => {
      const instances = { page: { work: { web: { attributes: { title: 'Corner shop, Ltd' } } } } };
      return JSON.stringify({ applications: { shop: { ...shop, components: { web: { command } }, instances } } });
    };
    const { groups, instances } = read(file(`sh -c 'echo "up"; sleep 9' a="b c" ''`)).applications[0]!;
    expect(groups[0]!.units[0]!.components[0]!.command).to.deep.equal(['sh', '-c', 'echo "up"; sleep 9', 'a=b c', '']);
    expect(instances[0]!.work[0]!.attributes[0]!.values).to.deep.equal(['Corner shop, Ltd']);
    expect(complaint(file("sh -c 'echo"))).to.include('unclosed quote');
  });

  it('is read in a time that does not grow with the line of a setting', () => {
    const applications = Object.fromEntries(Array.from({ length: 500 }, (_, at) => [`a${at}`, shop]));
    const before = process.cpuUsage();
    expect(complaint(`${'\n'.repeat(900_000)}${JSON.stringify({ applications })}`)).to.equal('none');
    expect(process.cpuUsage(before).user).to.be.below(3_000_000);
  });

  it('is refused where it is too long to be loaded', () => {
    expect(complaint(`${JSON.stringify({ applications: { shop } })}${' '.repeat(1_100_000)}`)).to.include(
      'the limit is',
    );
  });

  it('has all units work where several may', () => {
    const all = { ...shop, model: 'nwayactive' };
    expect(read(JSON.stringify({ applications: { all } })).applications[0]!.instances[0]!.active).to.equal(2);
  });

  it('is the same as a section of corosync.conf', () => {
    const section = `totem {
  version: 2
}
amf {
  application {
    name: shop
    nodes: a b
    component {
      name: web
      command: web --port 80
      environment: WORD=x=y
    }
  }
}`;
    const json = { ...shop, components: { web: { command: 'web --port 80', environment: { WORD: 'x=y' } } } };
    expect(read(section)).to.deep.equal(read(JSON.stringify({ applications: { shop: json } })));
  });

  it('says where it is wrong, and what would be right', () => {
    for (const [text, expected] of [
      ['{ "applications": {\n"a": { "nodes": ["x"], "model": "3n" } } }', /^amf:2: model is "3n"; give 2n, nplusm/],
      ['{\n"applications": }', /^amf:2: invalid JSON/],
      ['{ "startupTimeout": -1 }', /^amf:1: startupTimeout is "-1"; give milliseconds/],
      ['{ "startupTimeout": { "ms": 1 } }', /^amf:1: startupTimeout of cluster .* must be a single value/],
      ['amf {\n application {\n', /^amf:\d: .*has no end/],
      ['', /^amf:1: no AMF configuration found/],
    ] as const) {
      expect(complaint(text), text).to.match(expected);
    }
  });

  it('takes 5000 components, and says how many there are when there are more', () => {
    const components = (count: number): object =>
      Object.fromEntries(Array.from({ length: count }, (_, at) => [`c${at}`, { command: 'x' }]));
    const of = (count: number): string =>
      JSON.stringify({ applications: { a: { nodes: ['x', 'y'], components: components(count) } } });
    expect(complaint(of(2500))).to.equal('none');
    expect(complaint(of(2501))).to.match(/there are 5002 components on all nodes; the limit is 5000/);
  });

  it('has a schema that names what is read, and its defaults', () => {
    /** A thing with every setting that has a default, one at each level. */
    const example = ({ properties = {}, additionalProperties }: Schema): unknown => {
      const things =
        typeof additionalProperties === 'object'
          ? (additionalProperties.anyOf?.[0] ?? additionalProperties)
          : undefined;
      if (things !== undefined) return things.properties === undefined ? {} : { one: example(things) };
      return Object.fromEntries(
        Object.entries(properties).flatMap(([key, schema]) => {
          if (schema.default !== undefined) return [[key, schema.default]];
          const isThing = schema.type === 'object' && ['applications', 'groups', 'units', 'healthChecks'].includes(key);
          return isThing || (key === 'components' && !('groups' in properties)) ? [[key, example(schema)]] : [];
        }),
      );
    };
    const whole = example(configurationSchema() as Schema) as { applications: { one: { groups: { one: object } } } };
    const { groups } = whole.applications.one;
    // A group has either units or nodes with components.
    const one = { ...groups.one, components: undefined };
    const text = JSON.stringify({ ...whole, applications: { one: { groups: { one } } } });
    const complete = text
      .replace('"units":{"one":{', '"units":{"one":{"node":"n",')
      .replace('"components":{"one":{', '"components":{"one":{"command":"x",');
    expect(complaint(complete)).to.equal('none');
  });
});
