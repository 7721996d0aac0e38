import { expect } from 'chai';
import { readConfiguration } from '../../../plugins/amf/configuration/index.js';
import { readInitial } from '../../../plugins/amf/configuration/initial.js';
import { portableText } from '../../../plugins/amf/configuration/portable.js';
import { AmfCluster } from './cluster.js';
import type { ConformanceTable } from '../ais/rows.js';

const COMPONENT = `
        saAmfCompCategory = sa_aware
        saAmfCompCapability = x_active_or_y_standby
        saAmfCompNumMaxActiveCsi = 2
        saAmfCompNumMaxStandbyCsi = 2
        saAmfCompDefaultClcCliTimeout = 4000
        saAmfCompDefaultCallbackTimeOut = 2000
        saAmfCompInstantiateCmd = /opt/desk/loans
        saAmfCompRecoveryOnError = component_restart
        saAmfCompCsTypes {
          shelf
        }`;

const unit = (name: string, node: string): string => `
      safSu = ${name} {
        saAmfSUHostedByNode = ${node}
        saAmfSUNumComponents = 1
        safComp = desk {${COMPONENT}
        }
      }`;

const GROUP = `
      saAmfSGRedundancyModel = 2n
      saAmfSGCompRestartProb = 60000
      saAmfSGCompRestartMax = 2
      saAmfSGSuRestartProb = 300000
      saAmfSGSuRestartMax = 1
      saAmfSGAutoAdjustProb = 5000`;

/** Two desks of a library, in openais's format. */
const LIBRARY = `# The loans desk.
safAmfCluster = library {
  saAmfClusterStartupTimeout = 9000
    # two machines
  safAmfNode = north {
    saAmfNodeClmNode = alder
    saAmfNodeSuFailOverProb = 600000
    saAmfNodeSuFailoverMax = 2
  }
  safAmfNode = south {
    saAmfNodeClmNode = birch
    saAmfNodeSuFailOverProb = 600000
    saAmfNodeSuFailoverMax = 2
  }

  safApp = library {
    safSg = loans {${GROUP}${unit('first', 'north')}${unit('second', 'south')}
    }
    safSi = novels {
      saAmfSIProtectedbySG = loans
      saAmfSINumCSIs = 1
      safCsi = novels {
        saAmfCSTypeName = shelf
        safCSIAttr = good_health_limit {
          10
        }
        safCSIAttr = countries {
          PT
          BR
        }
      }
    }
    safSi = atlases {
      saAmfSIProtectedbySG = loans
      saAmfSINumCSIs = 1
      saAmfSIPrefStandbyAssignments = 2
      safCsi = atlases {
        saAmfCSTypeName = shelf
      }
    }
  }
}
`;

/** What is said of a text that is wrong. */
function complaint(text: string): string {
  try {
    readConfiguration(text, 'amf.conf');
    return 'none';
  } catch (error) {
    return (error as Error).message;
  }
}

/** The file that says what is kept up. */
export function configurationRows(table: ConformanceTable): void {
  const read = (text = LIBRARY) => readConfiguration(text, 'amf.conf');
  const changed = (from: string | RegExp, to: string): string => {
    const text = LIBRARY.replace(from, to);
    expect(text).not.to.equal(LIBRARY);
    return text;
  };

  table.row(['AMF-CONF-01', 'AMF-CONF-09', 'AMF-CONF-10'], 'a whole file', () => {
    const { nodes, applications } = read();
    expect(nodes.map(({ name, host }) => [name, host])).to.deep.equal([
      ['north', 'alder'],
      ['south', 'birch'],
    ]);
    const [{ groups, instances }] = applications as [(typeof applications)[number]];
    expect(groups[0]!.units.map(({ name, node }) => [name, node])).to.deep.equal([
      ['first', 'north'],
      ['second', 'south'],
    ]);
    expect(instances.map(({ name }) => name)).to.deep.equal(['novels', 'atlases']);
    expect(instances[0]!.work[0]!.attributes).to.deep.equal([
      { name: 'good_health_limit', values: ['10'] },
      { name: 'countries', values: ['PT', 'BR'] },
    ]);
  });
  table.row('AMF-CONF-09', 'who counts wrongly, as openais in its example', () => {
    const { units } = read(changed('saAmfSUNumComponents = 1', 'saAmfSUNumComponents = 3')).applications[0]!.groups[0]!;
    expect(units[0]!.components).to.have.length(1);
  });
  table.row(['AMF-CONF-02', 'AMF-CONF-03', 'AMF-CONF-04'], 'what is missing, unknown, or no such word', () => {
    expect(complaint(changed(/ *saAmfNodeClmNode = alder\n/, ''))).to.match(
      /^amf.conf:5: .*"north" needs saAmfNodeClmNode/,
    );
    expect(complaint(changed('saAmfNodeClmNode = alder', 'saAmfNodeColour = red'))).to.match(
      /^amf.conf:6: .*saAmfNodeColour/,
    );
    expect(complaint(changed('safAmfNode = north', 'safNode = north'))).to.match(/^amf.conf:5: .*safNode/);
    for (const [word, wrong] of [
      ['= 2n', '= 3n'],
      ['= sa_aware', '= aware'],
      ['= x_active_or_y_standby', '= both'],
    ] as const) {
      expect(complaint(changed(word, wrong))).to.match(/^amf.conf:\d+: .*give /);
    }
  });
  it('takes a timeout of 0 for the default, as openais does', () => {
    const names = ['Instantiate', 'Terminate', 'Cleanup', 'TerminateCallback', 'CSISetCallback', 'CSIRmvCallback'];
    const zeros = names.map((name) => `\nsaAmfComp${name}Timeout=0`).join('');
    expect(read(portableText(changed('= sa_aware', `= sa_aware${zeros}`)))).to.deep.equal(read());
    expect(read(portableText(changed('= 9000', '= 0'))).startupTimeout).to.equal(5000);
  });
  it('takes comments after numbers and closing braces, and the last of two settings, as openais does', () => {
    const commented = changed(/(= \d+|\})$/gm, '$1 # checked').replace('= alder', '= oak\nsaAmfNodeClmNode = alder');
    expect(read(portableText(commented))).to.deep.equal(read());
    expect(portableText(LIBRARY)).to.equal(LIBRARY);
    for (const line of ['safAmfNode = north {', '= sa_aware', 'saAmfCompCsTypes {'])
      expect(complaint(portableText(changed(line, `${line} # checked`)))).to.contain('comment on a line of its own');
  });
  it('takes no argument for a command that is missing', () => {
    const [component] = read(changed('= sa_aware', '= sa_aware\nsaAmfCompTerminateCmdArgv = now')).applications[0]!
      .groups[0]!.units[0]!.components;
    expect(component!.terminate).to.deep.equal([]);
  });
  table.row('AMF-CONF-05', 'timeouts that are not given', () => {
    const [component] = read().applications[0]!.groups[0]!.units[0]!.components;
    const { instantiateTimeout, cleanupTimeout, setTimeout, terminateCallbackTimeout } = component!;
    expect([instantiateTimeout, cleanupTimeout, setTimeout, terminateCallbackTimeout]).to.deep.equal([
      4000, 4000, 2000, 2000,
    ]);
  });
  table.row(['AMF-CONF-06', 'AMF-CONF-13'], 'things that do not know each other', () => {
    const other = `safSg = returns {${GROUP}${unit('third', 'north')}\n}\nsafSi = novels {`;
    const two = changed('safSi = novels {', other);
    expect(complaint(two.replace(/ *saAmfSIProtectedbySG = loans\n/, ''))).to.match(/^amf.conf:\d+: .*novels.*group/);
    expect(complaint(changed('ProtectedbySG = loans', 'ProtectedbySG = sales'))).to.match(/^amf.conf:\d+: .*sales/);
    expect(complaint(changed('HostedByNode = south', 'HostedByNode = west'))).to.match(/^amf.conf:\d+: .*west/);
    expect(complaint(changed('safSu = second', 'safSu = first'))).to.match(/^amf.conf:\d+: .*two units "first"/);
  });
  table.row(['AMF-CONF-07', 'AMF-CONF-11', 'AMF-CONF-12'], 'what openais does not take', () => {
    expect(read().applications[0]!.instances[1]!.standby).to.equal(2);
    const { autoRepair } = read(changed('= 2n', '= 2n\nsaAmfSGAutoRepair = true')).applications[0]!.groups[0]!;
    expect(autoRepair).to.equal(true);
    const aware = LIBRARY.replaceAll('x_active_or_y_standby', 'x_active_and_y_standby');
    for (const model of ['nway', 'nwayactive']) {
      expect(read(aware.replace('= 2n', `= ${model}`)).applications[0]!.groups[0]!.model).to.equal(model);
    }
  });
  table.row('AMF-CONF-08', 'units run on their own nodes', async () => {
    const { machines } = await AmfCluster.of();
    const units = [...machines.values()].map(
      ({ programs }) => new Set(programs.map(({ name }) => /U\d/.exec(name)![0])),
    );
    expect(units.map((own) => [...own])).to.deep.equal([['U1'], ['U2']]);
  });
  table.row('AMF-CONF-14', 'another place', () => {
    for (const name of ['COROSYNC_AMF_CONFIG_FILE', 'OPENAIS_AMF_CONFIG_FILE']) {
      const files = {
        configuration: '/etc/corosync/corosync.conf',
        variable: (variable: string) => (variable === name ? '/srv/amf.conf' : undefined),
        read: (path: string) => (path === '/srv/amf.conf' ? LIBRARY : undefined),
      };
      expect(readInitial(files, {})).to.deep.equal({ file: '/srv/amf.conf', text: LIBRARY });
    }
  });
}
