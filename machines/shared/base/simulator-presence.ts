/**
 * Whether the simulator's code has been loaded. Until then, no value can be a cluster, a built-in machine or an error of
 * theirs, so code that also serves tests without a cluster need not load the simulator to find that out.
 */

let isLoaded = false

export function noteSimulatorLoaded(): void {
  isLoaded = true
}

export const isSimulatorLoaded = (): boolean => isLoaded
