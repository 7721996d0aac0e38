import type { Section } from '../directive-tree.js';
import { dropService, findService } from './services.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

const VOTEQUORUM = 'corosync_votequorum';
const PROVIDER = `"quorum { provider: ${VOTEQUORUM} }"`;

export function translateQuorum(file: Translation, knowsNodes: boolean): void {
  const quorum = file.section('quorum');
  replaceDynamicVoting(file, knowsNodes || lineIn(quorum, 'expected_votes') !== undefined);
  replacePacemakerPlugin(file, knowsNodes);
  const provider = lineIn(quorum, 'provider');
  const cman = provider?.value === 'quorum_cman' ? provider : findService(file, 'chorale/cman');
  if (cman !== undefined && !knowsNodes) {
    const text = `cman needs a list of the nodes; start with a cluster.conf, or ${file.listingAdvice()}`;
    file.report.problem('quorum', { origin: cman.origin, key: 'quorum' }, text);
  }
  const expected = lineIn(quorum, 'expected_votes');
  if (provider !== undefined && expected?.value === '1' && !knowsNodes && !file.isConversion)
    file.report.warn(
      placeOf('quorum', expected),
      'makes each starting node quorate alone; write the votes of all nodes',
    );
}

function replaceDynamicVoting(file: Translation, knowsVotes: boolean): void {
  const [totem, quorum] = [file.section('totem'), file.section('quorum')];
  const [filter, provider] = [lineIn(totem, 'vsftype'), lineIn(quorum, 'provider')];
  remove(totem, 'vsftype');
  if (provider !== undefined && filter?.value.includes('ykd'))
    file.report.warn(placeOf('totem', filter), 'has no effect beside a quorum provider; remove it');
  const line = provider ?? filter;
  if (line === undefined || !line.value.includes('ykd')) return;
  const at = placeOf(line === provider ? 'quorum' : 'totem', line);
  const cause = 'dynamic linear voting is not supported';
  if (knowsVotes) file.replace(at, cause, PROVIDER);
  else
    file.report.problem('quorum', at, `${cause}; write ${PROVIDER} with "expected_votes", or ${file.listingAdvice()}`);
  set(quorum, 'provider', VOTEQUORUM);
}

/** Pacemaker's plugin started its daemons and counted the votes. The ring and its other clients work without it. */
function replacePacemakerPlugin(file: Translation, knowsNodes: boolean): void {
  const plugin = findService(file, 'pacemaker');
  if (plugin === undefined) return;
  // The file and service.d may both have it.
  for (let one: Section | undefined = plugin; one !== undefined; one = findService(file, 'pacemaker'))
    dropService(file, one);
  const isReplaced = file.isConversion && knowsNodes;
  if (isReplaced) setDefault(file.section('quorum'), 'provider', VOTEQUORUM);
  file.report.warn(
    placeOf('service', lineIn(plugin, 'name')!),
    `is not loaded, because Pacemaker now runs as a service of its own. It needs a nodelist and ${PROVIDER}` +
      (isReplaced ? ', which the converted file has' : `: ${file.listingAdvice()}`),
  );
}
