import type { CheckedPlugin } from 'chorale/sdk/engine';
import type { BundledHostCheck } from 'chorale/sdk/internal';
import { attempt } from 'chorale/sdk/library';
import { readConfiguration } from '../configuration/index.js';
import { readInitial } from '../configuration/initial.js';
import { unknownParameters } from './doubts.js';
import { resourcesOf } from './stack.js';
import { thisHost } from './this-host.js';

/** For a push and `choraled -t`: checks the parameters in the `amf` section against the agents of this machine. */
const hostCheck: BundledHostCheck = async (_keys, about) => {
  // The manifest's `check` reports a section that cannot be read.
  const configuration = about && attempt(() => sectionOf(about));
  const resources = [...(configuration ? resourcesOf(configuration) : [])].flatMap(([application, all]) =>
    all.filter(({ parameters }) => Object.keys(parameters).length > 0).map((one) => ({ ...one, application })),
  );
  const names = [...new Set(resources.map(({ agent }) => agent))];
  const { agents } = (await thisHost.inspect(names))[0]!;
  const unknown = resources.flatMap((one) =>
    unknownParameters(one, { ...one, parameters: {} }, agents[names.indexOf(one.agent)]!).map(
      (text) => `${one.name} of ${one.application}: ${text}`,
    ),
  );
  return { errors: [], warnings: [], unknownParameters: unknown };
};

/** Undefined if AMF has a file of its own, which no push changes. */
function sectionOf({ files, settings }: CheckedPlugin) {
  const found = readInitial(files, settings);
  return found?.file === files.configuration ? readConfiguration(found.text, found.file) : undefined;
}

export default hostCheck;
