import type { Losses } from 'chorale/sdk/engine';
import { hasSection, readSections } from './configuration/sections.js';
import { digestOf, formatOf, withoutOtherSections } from './configuration/text.js';
import type { AmfEngine } from './engine.js';

/** The applications that end with the service, or that a changed `amf` section lacks. */
export const losses: Losses<AmfEngine> = (engine, next) => {
  const { storage } = engine.configurator;
  // One that runs nowhere may be about to start, or still run on a lost node.
  const wanted = engine.workloads.filter(({ state }) => state !== 'locked');
  const stops = ({ name, state }: (typeof wanted)[number]): string => `application ${name} (${state}) would stop`;
  if (next === undefined)
    return wanted.length > 0 || storage.isCurrent ? wanted.map(stops) : ['AMF does not know its applications yet'];
  const { text = '' } = next;
  if (wanted.length === 0 || formatOf(text) !== 'sections' || !hasSection(text)) return [];
  const own = storage.ownFile.valid;
  const isIgnored = own !== undefined && formatOf(own.text) !== 'sections';
  if (isIgnored || own?.digest === digestOf(withoutOtherSections(text))) return [];
  const kept = readSections(text, 'the file')!.flatMap(({ key, name }) => (key === 'application' ? [name] : []));
  return wanted.filter(({ name }) => !kept.includes(name)).map(stops);
};
