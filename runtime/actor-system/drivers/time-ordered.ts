/** The default driver, which runs events in time order and breaks ties in scheduling order. */
import type { ActorSystem } from '../actor-system.ts'

/** Chooses and performs the next step of an actor system. Returns false when no step is left. */
export type SimulationDriver = (system: ActorSystem) => boolean

export const timeOrderedDriver: SimulationDriver = (system) => system.step()
