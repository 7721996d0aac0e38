import { el, state, table } from './elements.js';
import { plain } from './words.js';

/** The page is drawn without a plugin's script that takes longer to load. */
const LOAD_TIMEOUT_MS = 1000;

/** By service: the promise of its script's load, and then the function that draws its section. */
const loads = new Map();
const sections = new Map();

/** Loads the scripts of the plugins that have a section. */
export function loadSections({ sections: services }) {
  for (const service of services.filter((one) => !loads.has(one))) {
    const loaded = import(`./${service}.js`).then(
      (module) => sections.set(service, module.default),
      (error) => sections.set(service, () => failure(service, error)),
    );
    loads.set(service, Promise.race([loaded, new Promise((resolve) => setTimeout(resolve, LOAD_TIMEOUT_MS))]));
  }
  return Promise.all(loads.values());
}

/** One section for each such plugin, those with applications first. A script that throws loses only its own section. */
export function pluginParts(snapshot, mayOperate) {
  const hasWorkloads = (service) => snapshot.overview.plugins.some((one) => one.service === service && one.workloads);
  return snapshot.sections
    .filter((service) => sections.has(service))
    .sort((a, b) => hasWorkloads(b) - hasWorkloads(a))
    .map((service) => {
      const attributes = { 'data-service': service, 'aria-label': service };
      try {
        const draw = sections.get(service);
        return el('section', attributes, draw(snapshot[service], { el, state, table, plain, mayOperate }));
      } catch (error) {
        return el('section', attributes, failure(service, error));
      }
    });
}

function failure(service, error) {
  return el('p', {}, `The section of ${service} cannot be shown: ${error}`);
}
