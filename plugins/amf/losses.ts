import type { Losses } from 'chorale/sdk/engine';
import { hasSection, readSections } from './configuration/sections.js';
import { writtenNames } from './configuration/short-forms.js';
import { digestOf, formatOf, withoutOtherSections } from './configuration/text.js';
import type { ApplicationConfiguration } from './configuration/types.js';
import type { AmfEngine } from './engine.js';

/** The applications that end with the service, and the applications and their parts that a changed `amf` section lacks. */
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
  // Building the whole configuration would take too long for the ring's thread.
  const kept = writtenNames(readSections(text, 'the file')!);
  const inUse = new Map(engine.applications.map((one) => [one.name, one]));
  return wanted.flatMap((workload) => {
    const [names, application] = [kept.get(workload.name), inUse.get(workload.name)];
    if (names === undefined || application === undefined) return stops(workload);
    return partsOf(application).flatMap(([kind, name]) =>
      names[kind].has(name) ? [] : `${kind} ${name} of ${stops(workload)}`,
    );
  });
};

function partsOf({ groups, instances }: ApplicationConfiguration) {
  const components = groups.flatMap(({ units }) => units.flatMap((unit) => unit.components.map(({ name }) => name)));
  return [
    ...instances.map(({ name }) => ['SI', name] as const),
    ...[...new Set(components)].map((name) => ['component', name] as const),
  ];
}
