import type { ClusterConfiguration, ComponentConfiguration, WorkConfiguration } from './configuration/types.js';
import type { Component, Work } from './model/entities.js';
import type { Source } from './storage/definition.js';

type Identity = Pick<Source, 'digest' | 'nodes'>;

/** The parsed form of a text on this node's disk, by distinguished name. */
interface LocalText {
  readonly text: string;
  /** The values of `"nodes": "*"` that it has been parsed for. */
  readonly parsedFor: Set<string | undefined>;
  readonly components: Map<string, ComponentConfiguration>;
  readonly works: Map<string, WorkConfiguration>;
}

interface Dependencies {
  source(): Source | undefined;
  /** Why the ring carries no command. */
  exposure(): string | undefined;
  /** The text with this digest, if this node's own file or its store has it. */
  storedText(digest: string): string | undefined;
  parse(text: string, nodes: string | undefined, done: (configuration: ClusterConfiguration | undefined) => void): void;
  /** More components can be run now. */
  changed(): void;
}

/**
 * Gives the node the commands, environments, parameters and attributes of its components. They come from the replicated state, unless
 * that has only an outline, or anyone could have forged it. Then they come from this node's own disk.
 */
export class LocalCommands {
  /** By digest. */
  private readonly texts = new Map<string, LocalText>();
  private isParsing = false;

  constructor(private readonly dependencies: Dependencies) {}

  /** Whether this node has the commands of the definition in use. */
  get areKnown(): boolean {
    const source = this.dependencies.source();
    return source === undefined || !this.isLocal(source) || this.has(source);
  }

  /** Undefined while this node lacks the text. */
  of(component: Component): ComponentConfiguration | undefined {
    const { name, configuration } = component;
    const digest = this.digestOf(component);
    if (digest === undefined) return configuration;
    const own = this.texts.get(digest)?.components.get(name);
    const trial = configuration.agent?.trial;
    return own?.agent && trial ? { ...own, agent: { ...own.agent, trial } } : own;
  }

  attributesOf(component: Component, { name, configuration }: Work): WorkConfiguration['attributes'] {
    const digest = this.digestOf(component);
    return (digest === undefined ? configuration : this.texts.get(digest)?.works.get(name))?.attributes ?? [];
  }

  /** A text that is in use stays known after an edit of its file. */
  textOf(digest: string): string | undefined {
    return this.texts.get(digest)?.text ?? this.dependencies.storedText(digest);
  }

  /** Reads the text of the definition in use, once this node has it. */
  update(): void {
    if (this.areKnown || this.isParsing) return;
    this.isParsing = true;
    this.read(this.dependencies.source()!, () => (this.isParsing = false));
  }

  /** `done` learns whether this node has the text. */
  read(identity: Identity, done: (isKnown: boolean) => void): void {
    const { digest, nodes } = identity;
    const text = this.textOf(digest);
    if (text === undefined || this.has(identity)) return done(text !== undefined);
    this.dependencies.parse(text, nodes, (configuration) => {
      if (configuration !== undefined) this.add(identity, text, configuration);
      done(configuration !== undefined);
      if (configuration !== undefined) this.dependencies.changed();
    });
  }

  private add({ digest, nodes }: Identity, text: string, { applications }: ClusterConfiguration): void {
    const known = this.texts.get(digest) ?? { text, parsedFor: new Set(), components: new Map(), works: new Map() };
    this.texts.set(digest, known);
    known.parsedFor.add(nodes);
    for (const { name, groups, instances } of applications) {
      for (const sg of groups)
        for (const su of sg.units)
          for (const one of su.components)
            known.components.set(`safComp=${one.name},safSu=${su.name},safSg=${sg.name},safApp=${name}`, one);
      for (const si of instances)
        for (const one of si.work) known.works.set(`safCsi=${one.name},safSi=${si.name},safApp=${name}`, one);
    }
  }

  private has({ digest, nodes }: Identity): boolean {
    return this.texts.get(digest)?.parsedFor.has(nodes) === true;
  }

  private isLocal(source: Source): boolean {
    return source.isOutline === true || this.dependencies.exposure() !== undefined;
  }

  /** Undefined if the replicated state has the component's commands, and can be trusted. */
  private digestOf({ configuration }: Component): string | undefined {
    if (configuration.outlineOf !== undefined) return configuration.outlineOf;
    return this.dependencies.exposure() === undefined ? undefined : (this.dependencies.source()?.digest ?? '');
  }
}
