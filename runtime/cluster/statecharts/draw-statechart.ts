/** Draws any machine. The built-in machines are loaded only if one of them is drawn. */

import * as v from 'valibot'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { optionsObjectSchema } from '#actor-model/options/schema'
import { findControllerWorker } from '#machines/components'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import type { ComponentName } from '#runtime/cluster-state/names/component-name'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { type DrawStatechartOptions, drawStatechart as drawAnyMachine } from '#runtime/diagrams/statechart/draw'
import type { Drawing } from '#runtime/diagrams/steps'
import { BUILT_IN_MACHINE_IDS } from './machine-ids.ts'

/**
 * Draws a diagram of a Kubernetes component, a built-in state machine, or your own XState 5 machine. By default, the
 * result is SVG text.
 *
 * If a machine describes its main flow in `meta.slide`, the diagram shows only those main steps. Set `statechart: true`
 * to see the real states. Your own machine is drawn whole if it has up to 30 states. Larger machines and built-in
 * machines are drawn as an overview, so use `focus` or `depth` to see more.
 *
 * A component such as `'kubelet'` is drawn as the main flow of its main machine, with a box for each of its other
 * machines. The options `statechart`, `focus`, `depth`, `detail` and `overlay` draw the component's own statechart
 * instead.
 *
 * For a built-in controller, the diagram shows the machine that reconciles one object, so `jobControllerMachine` is
 * drawn as `jobMachine`. With `statechart: true`, an overlay or the format `'json'`, it shows the machine that you
 * passed.
 *
 * @param subject A machine, a component such as `'scheduler'` or `'job-controller'`, or any other built-in name that
 *   `orrery draw` takes, such as the statechart `'pod-worker'`.
 * @throws {DiagramOptionsError} When the name is unknown, or an option is invalid or does not apply to the format.
 * @throws {UsageError} When `overlay.activeStates` is a state value that the machine lacks.
 * @example
 * const [slide] = await drawStatechart('kubelet', { slide: true })
 * const svg = await drawStatechart(machine, { focus: 'rolling', theme: 'light' })
 */
export async function drawStatechart<Slide extends boolean | undefined = undefined>(
  subject: AnyStateMachine | ComponentName,
  options: DrawStatechartOptions<Slide> = {},
): Promise<Drawing<Slide>> {
  checkArguments('drawStatechart(subject, options)', arguments, [v.unknown(), optionsObjectSchema])
  if (typeof subject === 'string') return (await import('./draw-component.ts')).drawByName(subject, options)
  rejectOtherXStateVersion(subject, 'drawStatechart: the machine')
  if (subject?.root === undefined)
    throw new DiagramOptionsError(
      "drawStatechart takes the result of createMachine, or the name of a component such as 'deployment-controller'",
    )
  const machine = subject
  const needsGivenMachine = options.statechart || options.overlay !== undefined || options.format === 'json'
  if (needsGivenMachine) return drawMachine(machine, options)
  const worker = (await isBuiltInMachine(machine)) ? findControllerWorker(machine.id) : undefined
  if (worker === undefined || worker === machine.id) return drawMachine(machine, options)
  const { getComponentMachine } = await import('./draw-component.ts')
  return drawMachine(getComponentMachine(worker), options)
}

/** The result of `provide` shares the configuration of a built-in machine, whereas a user's own may only share the id. */
export async function isBuiltInMachine(machine: AnyStateMachine): Promise<boolean> {
  if (!BUILT_IN_MACHINE_IDS.includes(machine.id)) return false
  const { builtInMachines } = await import('#machines/catalogue')
  return builtInMachines.some(({ config }) => config === machine.config)
}

/** Draws exactly the given machine. A built-in one is drawn as it is in the statechart reference. */
export async function drawMachine<Slide extends boolean | undefined = undefined>(
  machine: AnyStateMachine,
  options: DrawStatechartOptions<Slide>,
): Promise<Drawing<Slide>> {
  return drawAnyMachine(machine, options, await isBuiltInMachine(machine))
}
