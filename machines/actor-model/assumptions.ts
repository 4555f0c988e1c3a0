/** The shape of an assumption, and the assumptions that the runtime makes about users' machines. */

export interface SimulationGap {
  /**
   * `unmodelled` means a Kubernetes feature that is not simulated, which is an error with the cluster option
   * `unmodelled: 'error'`. `assumed` means a guess about software outside Kubernetes, such as your image, and is only
   * reported.
   */
  readonly category: 'unmodelled' | 'assumed'
  /** What the simulator assumed, or what it does in place of the real behaviour. */
  readonly assumed: string
  /** What you can do to replace the assumption. */
  readonly override: string
}

/** One use of a registered feature. */
export interface GapOccurrence<Feature extends string> {
  /** The ID of this kind of assumption, such as `unknown-image`. */
  readonly feature: Feature
  /** The object concerned, as `Kind/namespace/name` or `Kind/name`. A pod is reported under its workload. */
  readonly object: string
  /** A path in the object, such as `spec.template.spec.containers[0].image`. */
  readonly field: string
  /** The image, command or syntax concerned, if the field alone does not identify it. */
  readonly detail?: string
}

/** A use of a feature, with what the simulator assumed and how to override it. Plain JSON data. */
export interface Assumption<Feature extends string = string> extends GapOccurrence<Feature>, SimulationGap {}

export const ACTOR_GAPS = {
  'async-action': {
    category: 'unmodelled',
    assumed:
      'An action of your XState machine returned a promise. The simulator does not wait for promises from actions, so whatever the action does after its first `await` is not simulated.',
    override: 'Replace the action with a synchronous one, using `machine.provide({ actions })`.',
  },
  'uncompiled-machine': {
    category: 'assumed',
    assumed:
      'The simulator could not compile this machine, which uses `createActionHelpers`. The machine runs as an ordinary XState machine instead, and the simulator assumed that you accept the lower speed.',
    override: 'Correct the problem that is shown in parentheses after the name of the machine.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
