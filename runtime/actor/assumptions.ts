/** The shape of an assumption, and the assumptions that the runtime makes about users' machines. */

export interface SimulationGap {
  /** `unmodelled` is an error in strict mode. The category `assumed` is about software outside Kubernetes and is only reported. */
  readonly category: 'unmodelled' | 'assumed'
  /** What the simulator does instead. */
  readonly assumed: string
  /** What the user can do about it. */
  readonly override: string
}

/** One use of a registered feature. */
export interface GapOccurrence<Feature extends string> {
  readonly feature: Feature
  /** `Kind/namespace/name`, or `Kind/name` without a namespace. Pods are reported under their workload. */
  readonly object: string
  /** A path in that object, such as `spec.template.spec.containers[0].image`. */
  readonly field: string
  /** The image, program or syntax concerned, where the field alone does not identify it. */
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
      'The simulator could not compile this machine, which uses `createActionHelpers`. It assumed that running it as an ordinary XState machine is acceptable, which is slower.',
    override: 'Correct the problem that the report names after the machine, if you want the faster, compiled machine.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
