import { resourcesDigestOf } from '../configuration/agents.js';
import type { ApplicationConfiguration, ClusterConfiguration, ComponentConfiguration } from '../configuration/types.js';
import type { ConfigurationText, TrialRequest } from '../messages.proto.js';

/** The number of failed trials that are kept for the commands that wait for them. */
const MAX_FAILED = 16;

/** A change of an application that is rolled back unless it runs. It is stored with the definition. */
export interface Trial extends TrialRequest {
  /** The version of the definition that the change was made to. */
  readonly id: string;
  /** Of the resources that are tried. A load with other ones ends the trial. */
  readonly digest: string;
  /** It has been rolled back for this reason. */
  readonly failure?: string;
}

export const isOpen = ({ failure }: Trial): boolean => failure === undefined;

/** The trials once a text, which has this configuration, is in use. */
export function trialsAfter(
  trials: readonly Trial[],
  { trial: request, verdict, base }: ConfigurationText,
  { applications }: ClusterConfiguration,
): Trial[] {
  const digestOf = (application: string): string | undefined => {
    const [group, other] = applications.find(({ name }) => name === application)?.groups ?? [];
    return group === undefined || other !== undefined ? undefined : resourcesDigestOf(group);
  };
  const failed = trials.filter((one) => !isOpen(one));
  const open = trials.filter(isOpen);
  const judged = open.find(({ id }) => id === verdict?.id);
  if (judged !== undefined && verdict?.failure !== undefined)
    failed.push({ id: judged.id, application: judged.application, digest: '', spared: [], failure: verdict.failure });
  const replaced = open.find(({ application }) => application === request?.application);
  const kept = open.filter((one) => one !== judged && one !== replaced && one.digest === digestOf(one.application));
  const digest = request && digestOf(request.application);
  if (request !== undefined && base !== undefined && digest !== undefined) {
    // The definition of an unfinished trial has not run either, so it is nothing to return to.
    const spared = [...new Set([...request.spared, ...(replaced?.spared ?? [])])];
    kept.push({ ...(replaced ?? request), spared, id: base, digest });
  }
  return [...failed.slice(-MAX_FAILED), ...kept];
}

/** Marks the components that are on trial. The mark stays with that definition until its last SU has stopped. */
export function withTrials(configuration: ClusterConfiguration, trials: readonly Trial[]): ClusterConfiguration {
  const open = new Map(trials.filter(isOpen).map((trial) => [trial.application, trial]));
  if (open.size === 0) return configuration;
  const applications = configuration.applications.map((one) =>
    open.has(one.name) ? marked(one, open.get(one.name)!) : one,
  );
  return { ...configuration, applications };
}

function marked(application: ApplicationConfiguration, { id, spared }: Trial): ApplicationConfiguration {
  const mark = (one: ComponentConfiguration): ComponentConfiguration =>
    one.agent === undefined
      ? one
      : {
          ...one,
          attempts: 1,
          delayedAttempts: 0,
          agent: { ...one.agent, trial: { id, spares: spared.includes(one.name) } },
        };
  const groups = application.groups.map((group) => ({
    ...group,
    units: group.units.map((unit) => ({ ...unit, components: unit.components.map(mark) })),
  }));
  return { ...application, groups };
}
