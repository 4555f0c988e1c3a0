/** Lets an entry point for Node.js redirect a test to a real cluster. Only it can tell which test a call belongs to. */

import { Emitter } from '#runtime/actor-system/observation/observers'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

interface Redirect {
  /** Returns the `Cluster` that takes the place of a simulated one. Naming its type here would be an import cycle. */
  createCluster(options: ClusterOptions): object
  /** Called whenever a `Cluster` is used. It throws unless that is the real one. */
  checkUse(cluster: object): void
}

/** Emits whenever `createCluster()` is not redirected. */
export const simulationStarts = new Emitter<[]>()

let find: (() => Redirect | undefined) | undefined

export function setRedirectFinder(finder: () => Redirect | undefined): void {
  find = finder
}

/** Returns undefined unless the calling code belongs to a run on a real cluster. */
export const findRedirect = (): Redirect | undefined => find?.()
