import { expect } from 'chai';
import { ConfigText } from 'chorale/sdk/cli';
import { sectionsAt, valueIn, type Clock } from 'chorale/sdk/engine';
import { fenceNode, unfenceNode } from '../../../plugins/fence/agents/actions.js';
import type { AgentWork } from '../../../plugins/fence/agents/agents.js';
import { ownPortStatus } from '../../../plugins/fence/agents/fabric.js';
import { Inventory } from '../../../plugins/fence/agents/inventory.js';
import { parseMetadata } from '../../../plugins/fence/agents/metadata.js';
import { AttemptProgress } from '../../../plugins/fence/agents/power-cycle.js';
import { FencingText } from '../../../plugins/fence/cli/fencing-text.js';
import type { ConfiguredNode, Parameters } from '../../../plugins/fence/configuration/types.js';
import { UNKNOWN, keyOf } from '../../../plugins/fence/evidence/table.js';

/** By agent. A device has its agent's name, with or without a digit. */
const ACTIONS: Record<string, string> = {
  pdu: 'on off reboot status',
  disk: 'on! off status',
  san: 'on! off reboot status',
  switch: 'on+ off status',
  heuristic: 'on off reboot',
  kdump: 'off',
  reset: 'reboot',
};
const agentOf = (device: string): string => device.replace(/\d/, '');

function xmlOf(agent: string): string {
  const actions = ACTIONS[agent]!.replace(/\S+/g, '<action name="$&"/>')
    .replace('!', '" on_target="1+')
    .replace('+', '" automatic="1');
  return `<resource-agent name="fence_${agent}"><actions>${actions}</actions></resource-agent>`;
}

const fence = (node: ConfiguredNode, inventory: Inventory) =>
  fenceNode(node, inventory, new AttemptProgress({ now: () => 0 }));

describe('fence: the methods that "fence add" and "fence remove" write', () => {
  const agents = new Map(Object.keys(ACTIONS).map((agent) => [agent, parseMetadata(agent, xmlOf(agent))]));
  const NODELIST = 'nodelist {\nnode {\nname: n1\nnodeid: 1\nring0_addr: 10.0.0.1\n}\n}\n';

  function edited(commands: readonly string[], more = ''): ConfigText {
    const file = new ConfigText(Buffer.from(NODELIST + more), 'corosync.conf');
    const text = new FencingText(file, agents);
    for (const command of commands) {
      const [name = '', flag = '', plug = '1'] = command.split(' ');
      if (flag === 'remove') text.remove(name);
      else {
        text.setDevice(name, [['agent', agentOf(name)]]);
        text.setPlug(name, { nodeId: 1, name: 'n1' }, plug, { [flag]: true });
      }
    }
    return file;
  }

  function shapeOf({ root }: ConfigText): string {
    const sections = ['method', 'unfence'].flatMap((name) => sectionsAt(root, `fencing.node.${name}`));
    const lines = sections.map((section) =>
      sectionsAt(section, 'device').map((line) =>
        ['name', 'action'].flatMap((key) => valueIn(line, key) ?? []).join(':'),
      ),
    );
    return lines.map((one, at) => `${sections[at]!.name} ${one.join(' ')}`).join('; ');
  }

  it('replaces an agent by one of its kind, and keeps the plugs and the parameters that it knows', () => {
    const parameters = '<parameters><parameter name="ip"/><parameter name="port"/></parameters>';
    const older = parseMetadata('older', xmlOf('pdu').replace('<actions>', `${parameters}$&`));
    const file = edited(['pdu']);
    const text = new FencingText(file, new Map([...agents, ['older', older]]));
    text.setDevice('pdu', Object.entries({ ip: 'a', community: 'b', vouched: 'yes' }));
    expect(() => text.replaceAgent('pdu', 'disk')).to.throw('different kinds');
    text.replaceAgent('pdu', 'older');
    expect(Object.fromEntries(text.device('pdu')!.parameters)).to.deep.equal({ agent: 'older', ip: 'a' });
    expect(valueIn(sectionsAt(file.root, 'fencing.node.method.device')[0]!, 'port')).to.equal('1');
    expect(text.warnings.join()).to.match(/does not know: community$/);
  });

  for (const [commands, shape] of [
    ['pdu1, pdu2 instead', 'method pdu1; method pdu2'],
    ['pdu1, pdu2 also', 'method pdu1:off pdu2:off pdu1:on pdu2:on'],
    ['pdu1, pdu2 also, pdu3 also', 'method pdu1:off pdu2:off pdu3:off pdu1:on pdu2:on pdu3:on'],
    ['kdump, pdu1 instead, pdu2 also', 'method kdump; method pdu1:off pdu2:off pdu1:on pdu2:on'],
    ['pdu, heuristic also', 'method heuristic pdu'],
    ['pdu, disk also', 'method pdu disk; unfence disk:on'],
    ['disk1, disk2 also', 'method disk1 disk2; unfence disk1:on disk2:on'],
  ] as const) {
    it(`"${commands}" gives "${shape}", and its last step can be repeated and undone`, () => {
      const steps = commands.split(', ');
      const last = steps.at(-1)!;
      expect(shapeOf(edited(steps))).to.equal(shape);
      expect(shapeOf(edited([...steps, last]))).to.equal(shape);
      const undone = edited([...steps, last.replace(/ .*/, ' remove')]);
      expect(undone.bytes.toString()).to.equal(edited(steps.slice(0, -1)).bytes.toString());
    });
  }

  for (const [commands, shape] of [
    ['pdu1, pdu2 instead, pdu2 also', 'method pdu1:off pdu2:off pdu1:on pdu2:on'],
    ['pdu1, pdu2 also, pdu1 remove', 'method pdu2'],
    ['pdu, heuristic also, pdu remove', ''],
    ['pdu unfence', 'method pdu:off; unfence pdu:on'],
    ['pdu, pdu unfence', 'method pdu:off; unfence pdu:on'],
    ['pdu1, pdu2 also, pdu1 unfence, pdu2 unfence', 'method pdu1:off pdu2:off; unfence pdu1:on pdu2:on'],
    ['san', 'method san:off; unfence san:on'],
  ] as const)
    it(`"${commands}" gives "${shape}"`, () => expect(shapeOf(edited(commands.split(', ')))).to.equal(shape));

  for (const [commands, error] of [
    ['pdu1, pdu2', /--also.*--instead/],
    ['heuristic', /cuts nothing off/],
    ['pdu, heuristic instead', /cuts nothing off/],
    ['pdu, reset also', /no action "off"/],
    ['pdu, pdu also 5', /n1=1,5/],
    ['pdu1, pdu2 also, pdu2 instead', /shares a method/],
  ] as const)
    it(`"${commands}" is refused`, () => expect(() => edited(commands.split(', '))).to.throw(error));

  it('a device that unfences one node also unfences a node that is added later', () => {
    const file = edited(['pdu unfence']);
    new FencingText(file, agents).setPlug('pdu', { nodeId: 2, name: 'n2' }, '2');
    expect(shapeOf(file)).to.equal('method pdu:off; method pdu:off; unfence pdu:on; unfence pdu:on');
  });

  for (const key of ['nodeid: 01', 'name: 10.0.0.1']) {
    it(`finds the node's section by "${key}"`, () => {
      const { root } = edited(['pdu'], `fencing {\nnode {\n${key}\n}\n}\n`);
      expect(sectionsAt(root, 'fencing.node')).to.have.length(1);
    });
  }
});

describe('fence: the calls for each kind of agent', () => {
  type Work = (node: ConfiguredNode, inventory: Inventory) => AgentWork<{ readonly text: string }>;

  /** For a node with one new method, whose agents always exit with 0. The last item is the result. */
  function callsOf(start: Work, devices: readonly string[], parameters: Parameters = []): string[] {
    const uses = devices.map((name) => ({ device: { name, agent: name, parameters }, parameters: [] }));
    const node = { nodeId: 1, name: 'n1', methods: [{ name: 'm', uses }], unfence: [] };
    const inventory = new Inventory({ now: () => 0 } as Clock);
    inventory.evidence.configure(
      uses.map((use) => keyOf(node, use)),
      UNKNOWN,
    );
    const work = start(node, inventory);
    const calls: string[] = [];
    let step = work.next();
    while (step.done !== true) {
      const call = 'use' in step.value ? step.value : undefined;
      const output = call?.action === 'metadata' ? xmlOf(call.use.device.agent) : '';
      if (call !== undefined && output === '') calls.push(`${call.use.device.name} ${call.action}`);
      step = work.next({ exitCode: 0, output, text: '' });
    }
    return [...calls, step.value.text];
  }

  it('a heuristic counts only beside a device that cuts the node off', () => {
    expect(callsOf(fence, ['heuristic'], [['vouched', 'yes']])[0]).to.contain('only heuristics');
    expect(callsOf(fence, ['heuristic', 'pdu']).join()).to.equal('pdu status,heuristic reboot,pdu reboot,method m');
  });

  it("unfencing follows from the metadata, whatever the device's own action is", () => {
    expect(callsOf(unfenceNode, ['pdu', 'disk'], [['action', 'off']])).to.deep.equal(['disk on', '']);
  });

  it('a fabric port is not rebooted, which would open it again', () => {
    const withUnfenceLine: Work = (node, inventory) => fence({ ...node, unfence: node.methods[0]!.uses }, inventory);
    const vouched = ['vouched', 'yes'] as const;
    expect(callsOf(withUnfenceLine, ['pdu'], [vouched])).to.deep.equal(['pdu off', 'method m']);
    expect(callsOf(fence, ['san'], [vouched])).to.deep.equal(['san off', 'method m']);
    expect(callsOf(fence, ['san'], [vouched, ['action', 'reboot']])).to.deep.equal(['san off', 'method m']);
    // Some files have an unfence line for a power switch.
    expect(callsOf(withUnfenceLine, ['pdu'], [vouched, ['action', 'reboot']])[0]).to.equal('pdu reboot');
  });

  it('a method does not open the fabric port that it has closed', () => {
    const offAndOn: Work = (node, inventory) => {
      const { device } = node.methods[0]!.uses[0]!;
      const uses = ['off', 'on'].map((action) => ({ device, parameters: [['action', action] as const] }));
      return fence({ ...node, methods: [{ name: 'm', uses }] }, inventory);
    };
    expect(callsOf(offAndOn, ['switch'], [['vouched', 'yes']])).to.deep.equal(['switch off', 'method m']);
  });

  it('a node asks only for its fabric ports', () => {
    expect(callsOf(ownPortStatus, ['pdu', 'disk'])).to.deep.equal(['disk status', '']);
  });
});
