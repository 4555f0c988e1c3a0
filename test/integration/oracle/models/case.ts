/** A model test as JSON data. Times are in milliseconds. */

export interface Wait {
  readonly within?: number
  readonly stableFor?: number
}

/** A boolean that starts as false, and the options of the state whose condition it is. */
export interface Signal extends Wait {
  /** The ticks after the event at which the value flips. */
  readonly flips: readonly number[]
}

/** A part of the application, and the region of the statechart that describes it. Without `bug`, the two agree. */
export type Feature =
  | { readonly type: 'signals'; readonly parent: Signal; readonly left: Signal; readonly right: Signal }
  | { readonly type: 'scale'; readonly bug?: 'capped' }
  | { readonly type: 'config'; readonly bug?: 'recreates' }
  | { readonly type: 'lamp'; readonly bug?: 'sparks'; readonly delayMs: number }
  | { readonly type: 'release'; readonly bug?: 'recreates' | 'crashes'; readonly delayMs: number }
  | { readonly type: 'worker'; readonly bug?: 'silent' | 'crashes'; readonly delayMs: number }
  | { readonly type: 'load'; readonly bug?: 'wrong port' }
  | { readonly type: 'outage'; readonly bug?: 'lasts' }
  | { readonly type: 'job'; readonly bug?: 'early' | 'late' }
  | { readonly type: 'note' }
  | { readonly type: 'gate'; readonly delayMs: number }

/** A list of event types. */
export type Path = readonly string[]

export interface ModelCase {
  readonly name: string
  readonly seed: number
  /** The parallel regions of the statechart. */
  readonly features: readonly Feature[]
  readonly within: number
  readonly stableFor: number
  readonly lookAhead?: number
  /** Undefined for the default paths. */
  readonly paths?: readonly Path[]
}

/** What a model's own code has seen of one run, from `setup` to `teardown`. */
export interface RunLog {
  readonly actions: { readonly type: string; readonly atMs: number }[]
  endMs?: number
  /** A digest of the objects at the end, whose resource versions and Events reflect every write and its time. */
  writes?: string
}
