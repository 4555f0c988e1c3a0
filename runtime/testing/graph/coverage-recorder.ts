/** The coverage of a machine by the clusters of a user's tests. */

import type { AnyStateMachine } from 'xstate'
import { rejectExtraArguments } from '#actor-model/options/arguments'
import { UsageError } from '#actor-model/options/usage-error'
import { isMachine } from '#runtime/actor-system/engines/xstate/actor-kind'
import { listEnteredStates, readConfiguration } from '#runtime/actor-system/observation/entry-counts'
import type { Simulation } from '#runtime/actor-system/simulation/simulation'
import { formatStatePath, listStateNodes, listTransitions } from '#runtime/actor-system/statechart/coverage'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import type { Cluster } from '#runtime/cluster/cluster'
import type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import { measureTransitions } from '../engine/coverage/machines.ts'
import { type ModelCoverage, measureCoverage, toCoverageOverlay } from './coverage.ts'

/** Adds up the states and transitions that all actors of one machine reach, in any number of clusters. */
export interface CoverageRecorder {
  /**
   * Records a cluster or a simulation from now on, and returns it. The states that its actors are in now are recorded
   * as reached, but earlier states, such as those of the boot, are not. Call this method again for each copy from
   * `fork()`. Recording does not affect the simulation.
   */
  observe<Source extends Cluster | Simulation>(source: Source): Source
  /**
   * What has been reached so far. `overlay` is the option of `drawStatechart` that highlights it. Transitions are
   * counted and named as in `verdict.coverage.machines`.
   *
   * @throws {UsageError} When nothing has been observed that can run the machine.
   */
  readonly coverage: ModelCoverage & { readonly overlay: StatechartOverlay }
}

/**
 * Measures how much of a machine your tests exercise. Actors are matched by the id of their machine, so the actors of a
 * variant from `machine.provide` are included.
 *
 * @param machine A machine from `kube-orrery/machines`, or one that you spawn.
 * @throws {UsageError} When `machine` is not an XState machine.
 * @example
 * const recorder = createCoverageRecorder(deploymentMachine)
 * const cluster = recorder.observe(createCluster())
 * cluster.kubectl('create deployment web --image=nginx')
 * cluster.waitForReady()
 * console.log(recorder.coverage.states) // { reached, total, unreached }
 */
export function createCoverageRecorder(machine: AnyStateMachine): CoverageRecorder {
  rejectExtraArguments('createCoverageRecorder(machine)', arguments)
  rejectOtherXStateVersion(machine, 'createCoverageRecorder: the machine')
  if (!isMachine(machine))
    throw new UsageError("createCoverageRecorder takes a machine, such as kubeletMachine from 'kube-orrery/machines'")
  const reached = new Set<object>()
  const variants = new Set<AnyStateMachine>()
  let hasObserved = false
  let isRegistered = false

  function add(variant: AnyStateMachine, definitions: Iterable<object>): void {
    variants.add(variant)
    for (const definition of definitions) reached.add(definition)
  }

  return {
    observe(source) {
      rejectExtraArguments('observe(source)', arguments)
      if (source?.system === undefined)
        throw new UsageError(
          'observe takes a cluster or a simulation. In a scenario, write ({ cluster }) => { recorder.observe(cluster) }',
        )
      const { internals, observers } = source.system
      hasObserved = true
      isRegistered ||= internals.logics.has(machine.id)
      for (const { incarnation, snapshot } of internals.actors.values()) {
        const variant = incarnation.logic.machine
        if (variant.id === machine.id) add(variant, readConfiguration(snapshot).nodes)
      }
      observers.needsMicrosteps = true
      observers.trace.subscribe((_record, { incarnation, before, after, microsteps = [], transitions = [] }) => {
        const variant = incarnation?.logic.machine
        if (variant?.id !== machine.id || after === undefined) return
        add(variant, [...listEnteredStates(variant, before, after, microsteps), ...transitions])
      })
      return source
    },
    get coverage() {
      if (!hasObserved)
        throw new UsageError(
          `the coverage of ${machine.id} is unknown, because no cluster was passed to the recorder. Call recorder.observe(cluster) in each test, and read the coverage after the tests have run, for example in afterAll.`,
        )
      if (!isRegistered && variants.size === 0)
        throw new UsageError(
          `the coverage of ${machine.id} is unknown, because no simulated cluster that you passed to observe() has run that state machine. Pass the cluster in which you spawn the machine. If the machine only describes the states of a Kubernetes object, use observeLifecycle to see which states were reached. If it is the machine of a model-based test, read the coverage in the result of runModel.`,
        )
      return measureVariants(machine, [...variants], reached)
    },
  }
}

/** Each variant has its own definitions of the states and transitions, so they are compared by name. */
function measureVariants(
  machine: AnyStateMachine,
  variants: readonly AnyStateMachine[],
  reached: ReadonlySet<object>,
): CoverageRecorder['coverage'] {
  const variantStates = variants.flatMap(listStateNodes)
  const reachedStates = variantStates.filter((state) => state.parent !== undefined && reached.has(state))
  const stateNames = new Set(reachedStates.map(formatStatePath))
  const taken = variantStates.flatMap(listTransitions).filter(({ definition }) => reached.has(definition))
  const transitionNames = new Set(taken.map(({ text }) => text))

  const allStates = listStateNodes(machine)
  const states = new Set(allStates.filter((state) => stateNames.has(formatStatePath(state))))
  const definitions = allStates
    .flatMap(listTransitions)
    .filter(({ text }) => transitionNames.has(text))
    .map(({ definition }) => definition)
  const coverage = measureCoverage(machine, [{ states, transitions: definitions }])
  // A fault search reports the same counts and names for a spawned machine.
  const { transitions, overlay } = measureTransitions(machine, new Set(definitions))
  return { states: coverage.states, transitions, overlay: { ...toCoverageOverlay(machine, coverage), ...overlay } }
}
