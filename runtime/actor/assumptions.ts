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
    assumed: 'A promise that an action returns is ignored.',
    override: 'Replace the action with `machine.provide({ actions })`.',
  },
  'uncompiled-machine': {
    category: 'assumed',
    assumed:
      'A machine that uses `createActionHelpers` but cannot be compiled runs as an ordinary XState machine, which is slower.',
    override: 'Change what the message names, if you want the machine to be compiled.',
  },
} as const satisfies Readonly<Record<string, SimulationGap>>
