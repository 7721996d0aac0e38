import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { TestCluster, type TestDaemon } from '../../../core/cli/processes.js';
import { execFileSync, spawnSync } from '../../../support/commands.js';
import { C_SOURCES, makeLibraries } from '../c-build.js';

const PROGRAMS = ['scenarios', 'component'] as const;
const PREFIX = '/opt/ais';

interface Family {
  /** By service, the number of the library's soname. */
  readonly numbers: Readonly<Record<string, number>>;
  /** Under PREFIX. */
  readonly headers: string;
  /** The version that a symbol has, and whether one library of the original exports it without. */
  readonly node?: (service: string) => string;
  readonly package: (service: string) => string;
}

const FAMILIES: Readonly<Record<'openais' | 'OpenSAF', Family>> = {
  openais: {
    numbers: { Clm: 3, Ckpt: 3, Evt: 3, Msg: 4, Lck: 3, Tmr: 3, Amf: 3 },
    headers: 'include/openais',
    node: (service) => `OPENAIS_${service.toUpperCase()}_${service === 'Tmr' ? 'A' : 'B'}.01.01`,
    package: (service) => `libSa${service}`,
  },
  OpenSAF: {
    numbers: { Clm: 0, Ckpt: 1, Evt: 1, Msg: 1, Lck: 0, Tmr: 1, Amf: 0 },
    headers: 'include/opensaf',
    package: (service) => `opensaf-${service.toLowerCase()}`,
  },
};

/** Functions that openais's own scripts forgot: programs ask for them without a version. */
const WITHOUT_VERSION = /SectionOverwrite|EventAllocate|MessageDataFree|LimitGet|ResourceLock$|TmrFinalize/;

const canBuild = spawnSync('pkg-config', ['--exists', 'libqb']).status === 0;

describe('the C libraries of the AIS services', function () {
  if (!canBuild) {
    it.skip('need a C compiler, make, and libqb-dev');
    return;
  }
  let directory = '';
  const installed = (...path: string[]): string => join(directory, PREFIX, ...path);
  const library = (service: string, number: number): string => installed('lib', `libSa${service}.so.${number}`);
  const cc = (...words: string[]): void => void execFileSync('cc', ['-Wall', '-Wextra', '-Werror', ...words]);

  /** What a program says that finds its libraries here; all its symbols are looked for at its start. */
  const started = (program: string): unknown => {
    const env = { LD_LIBRARY_PATH: installed('lib'), LD_BIND_NOW: '1' };
    const { status, stdout, stderr } = spawnSync(program, [], { env, encoding: 'utf8' });
    return { status, said: stdout + stderr };
  };

  const functionsOf = (service: string, headers: string): string[] => {
    const words = ['-E', '-P', `-I${installed(headers)}`, installed(headers, `sa${service}.h`)];
    const declared = execFileSync('cc', words, { encoding: 'utf8' });
    return [...declared.matchAll(/\b(sa[A-Z]\w+)\(/g)].map(([, name]) => name!).sort();
  };

  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-ais-'));
    makeLibraries(['install', `DESTDIR=${directory}`, `PREFIX=${PREFIX}`]);
  });
  after(() => rmSync(directory, { recursive: true, force: true }));

  for (const [family, { numbers, headers, node, package: packageOf }] of Object.entries(FAMILIES)) {
    const services = Object.keys(numbers);

    it(`export what the headers declare and nothing else, for ${family} (ABI-03)`, () => {
      for (const [service, number] of Object.entries(numbers)) {
        const listed = execFileSync('nm', ['-D', '--defined-only', library(service, number)], { encoding: 'utf8' });
        const symbols = [...listed.matchAll(/ [TW] (\S+)/g)].map(([, symbol]) => symbol!).sort();
        const version = node === undefined ? '' : `@@${node(service)}`;
        const forCkpt = service === 'Lck' ? ['saLckChoraleConfirm'] : [];
        expect(symbols).to.deep.equal(
          [...forCkpt, ...functionsOf(service, headers)].sort().map((name) => name + version),
        );
      }
    });

    it(`start programs that were linked to ${family}'s own (${node ? 'ABI-04' : 'ABI-05'})`, () => {
      const own = join(directory, `own-${family}`);
      mkdirSync(own);
      const all: string[] = [];
      const libraries = Object.entries(numbers).map(([service, number]) => {
        const functions = functionsOf(service, headers).filter((name) => name.startsWith(`sa${service}`));
        all.push(...functions);
        const soname = `libSa${service}.so.${number}`;
        const versioned = functions.filter((name) => !WITHOUT_VERSION.test(name)).join('; ');
        writeFileSync(join(own, 'own.c'), functions.map((name) => `int ${name}(void) { return 0; }\n`).join(''));
        writeFileSync(join(own, 'own.map'), node ? `${node(service)} { ${versioned}; };` : '{ global: *; };');
        const script = `-Wl,-soname,${soname},--version-script=${own}/own.map`;
        cc('-shared', '-fPIC', script, '-o', join(own, soname), join(own, 'own.c'));
        return join(own, soname);
      });
      const declared = all.map((name) => `extern int ${name}(void);\n`).join('');
      const uses = all.map((name) => `(void *)${name}`).join(', ');
      const text = `#include <stdio.h>\n${declared}void *volatile all[] = {${uses}};\nint main(void) { return puts("started") < 0; }\n`;
      writeFileSync(join(own, 'program.c'), text);
      cc('-o', join(own, 'program'), join(own, 'program.c'), ...libraries);
      expect(started(join(own, 'program'))).to.deep.equal({ status: 0, said: 'started\n' });
    });

    it(`are found by pkg-config as ${family}'s are`, () => {
      const packages = services.map(packageOf);
      const env = {
        ...process.env,
        PKG_CONFIG_PATH: installed('lib/pkgconfig'),
        PKG_CONFIG_SYSROOT_DIR: directory,
      };
      const words = execFileSync('pkg-config', ['--cflags', '--libs', ...packages], { env, encoding: 'utf8' });
      const needs = PROGRAMS.map((name) => {
        const source = fileURLToPath(new URL(`${name}.c`, import.meta.url));
        const program = join(directory, `${name}-${family}`);
        cc('-pthread', source, '-o', program, '-Wl,--as-needed', ...words.trim().split(/\s+/));
        const listed = execFileSync('readelf', ['-d', program], { encoding: 'utf8' });
        return [...listed.matchAll(/\[libSa(\w+)\.so\.(\d)\]/g)].map(([, service, number]) => [
          service,
          Number(number),
        ]);
      });
      const { Amf, Ckpt, Evt, Lck, Msg } = numbers;
      expect(Object.fromEntries(needs.flat())).to.deep.equal({ Amf, Ckpt, Lck, Msg, ...(!node && { Evt }) });
    });
  }

  it('lack the functions that the manual lists as missing', () => {
    const page = readFileSync(join(C_SOURCES, '../../docs/reference/ais/c-libraries.md'), 'utf8');
    const missing = /## What is missing\n([^#]*)/.exec(page)![1]!.match(/(?<=`)sa\w+(?=`)/g)!;
    const { numbers, headers } = FAMILIES.OpenSAF;
    const exported = Object.keys(numbers).flatMap((service) => functionsOf(service, headers));
    expect(missing.filter((name) => exported.includes(name))).to.deep.equal([]);
  });

  it('start programs that ask for libcoroipcc.so.4, which openais’s makefiles name', () => {
    const program = join(directory, 'coroipcc');
    writeFileSync(`${program}.c`, 'int main(void) { return 0; }\n');
    cc('-Wl,--no-as-needed', '-o', program, `${program}.c`, installed('lib/libcoroipcc.so.4'));
    expect(started(program)).to.deep.equal({ status: 0, said: '' });
  });

  it('have OpenSAF’s headers and links where OpenSAF has them if they are alone', () => {
    makeLibraries(['install', `DESTDIR=${directory}/alone`, 'PREFIX=/usr', 'FAMILY=opensaf']);
    const usr = join(directory, 'alone/usr');
    expect(readdirSync(join(usr, 'include'))).to.include('saCkpt.h');
    expect(readFileSync(join(usr, 'include/saAis.h'), 'utf8')).to.include('#define SA_AIS_OPENSAF 1');
    expect(readdirSync(join(usr, 'lib'))).to.include.members(['libSaCkpt.so', 'libSaCkpt.so.1']);
  });

  describe('on a node', () => {
    let cluster: TestCluster;
    let daemon: TestDaemon;
    /** One whose component is the program of this family. */
    const application = (family: string): object => ({
      nodes: ['n1'],
      components: {
        web: {
          category: 'sa_aware',
          instantiate: join(directory, `component-${family}`),
          environment: { LD_LIBRARY_PATH: installed('lib') },
        },
      },
      instances: { page: { work: { [`http-${family}`]: { type: 'web', attributes: { port: 8080 } } } } },
    });
    const scenario = (family: string, name: string): void => {
      const env = { LD_LIBRARY_PATH: installed('lib'), CHORALE_SOCKET: join(cluster.runDirectory, 'choraled-n1.sock') };
      const { status, stdout, stderr } = spawnSync(join(directory, `scenarios-${family}`), [name], {
        env,
        encoding: 'utf8',
      });
      expect({ status, said: stdout + stderr }, name).to.deep.equal({ status: 0, said: '' });
    };

    before(async () => {
      cluster = await TestCluster.make({
        services: ['chorale/ckpt', 'chorale/msg', 'chorale/lck', 'chorale/evt', 'chorale/amf'],
        quorum: ['provider: corosync_votequorum', 'expected_votes: 1'],
      });
      const limits =
        'msg {\nmax_bytes: 5G\nmax_queues: 77\n}\nlck {\nmax_resource_locks: 88\n}\nevt {\nmax_channels: 99\n}\n';
      appendFileSync(cluster.configFile(1), limits);
      const applications = Object.keys(FAMILIES).map((family) => [family, application(family)]);
      const configuration = { applications: Object.fromEntries(applications) as object };
      writeFileSync(join(cluster.directory, 'amf.json'), JSON.stringify(configuration));
      for (const family of Object.keys(FAMILIES)) scenario(family, 'alone');
      daemon = cluster.start(1);
      await daemon.synchronized();
    });
    after(() => cluster.close());

    it('give a component its work as its family does (ABI-08)', async () => {
      for (const family of Object.keys(FAMILIES))
        await daemon.log.find(new RegExp(`=http-${family},.*, state 1: port=8080$`));
    });

    const PROMISES = [
      ['status', 'write no more than a program’s structure has room for (ABI-07)'],
      ['selection', 'have a selection object that is readable while a callback waits (ABI-09)'],
      ['daemonized', 'know a process that forks and ends (ABI-10)'],
      ['finalized-in-child', 'leave a parent alone whose child finalizes (ABI-10)'],
      ['threads', 'serve several threads with one handle (ABI-11)'],
      ['versions', 'serve the versions that programs of MSG and LCK ask for (ABI-12)'],
      ['limits', 'report the limits that corosync.conf sets'],
    ] as const;
    for (const [name, promise] of PROMISES) {
      it(promise, () => {
        for (const family of Object.keys(FAMILIES)) scenario(family, name);
      });
    }
  });
});
