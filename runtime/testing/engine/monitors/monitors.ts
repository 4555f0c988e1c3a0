/**
 * The checks that a run makes besides its conditions. A front end lists those that it wants; see ../front-end.ts. Each
 * function starts a monitor at the beginning of a run, and the monitor's `finish` reports its findings at the end.
 */
import { formatInvariantViolation, InvariantMonitor } from '../../invariants/invariants.ts'
import type { CoverageCheck } from '../coverage/names.ts'
import { listTrafficRequirements } from '../coverage/traffic.ts'
import { RunEndedError } from '../errors.ts'
import type { Monitor, RunContext } from '../run-context.ts'
import { UserCodeMonitor } from './user-code.ts'

/** Returns a monitor that, at the end of the run, makes each check a requirement that some run of the test must meet. */
const requireAtEnd = ({ diagnostics }: RunContext, listChecks: () => readonly CoverageCheck[]): Monitor => ({
  finish() {
    for (const { id, problem } of listChecks()) diagnostics.require(id, problem)
  },
})

/** Fails a controller that keeps triggering itself, and warns of controllers and webhooks that were never called. */
export function monitorUserCode(run: RunContext): Monitor {
  const monitor = observeUserCode(run)
  return requireAtEnd(run, () => [...monitor.checkCalls(run.cluster), ...monitor.selectors.check(run)])
}

/** Like `monitorUserCode`, but accepts code that was never called, because a matcher's run is only a part of a test. */
export function monitorControllerProgress(run: RunContext): undefined {
  observeUserCode(run)
}

/** Follows the steps of the user's controllers and webhooks, on the tested cluster and its forks, until the run ends. */
function observeUserCode(run: RunContext): UserCodeMonitor {
  const monitor = new UserCodeMonitor(run.cluster.options)
  run.names.forEachCluster(({ system }) => {
    const sink = monitor.createSink()
    if (sink !== undefined) run.onFinish(system.observers.trace.subscribe(run.guard(sink)))
  })
  return monitor
}

/** Requires each object and actor that the test asks for to have existed. "`wbe` has no restarts" proves nothing. */
export const monitorQueriedNames = (run: RunContext): Monitor =>
  requireAtEnd(run, () => [
    ...run.names.checkQueries(),
    ...[...run.cluster.kubectl.runner.selectedNodes].map((node) => run.names.checkSelectedNode(node)),
  ])

/** Requires each of the test's faults, webhook functions, stubs and container profiles to have matched something. */
export const monitorDeclarations = (run: RunContext): Monitor => requireAtEnd(run, () => run.names.checkDeclarations())

/** Requires the test's traffic to have had a running sender, and the test to have read its results. */
export const monitorTraffic = (run: RunContext): Monitor =>
  requireAtEnd(run, () => listTrafficRequirements(run.cluster, run.conditions.checks))

/** Like `monitorTraffic`, for a run such as a matcher's, after which the test may still read the results. */
export const monitorTrafficSenders = (run: RunContext): Monitor =>
  requireAtEnd(run, () => listTrafficRequirements(run.cluster))

export const monitorCommandWarnings = (run: RunContext): Monitor => ({ finish: () => reportCommandWarnings(run) })

/** Turns the warnings that kubectl and Helm have printed into warnings of the run. Each is reported only once. */
export function reportCommandWarnings({ cluster, diagnostics }: Pick<RunContext, 'cluster' | 'diagnostics'>): void {
  const { warnings } = cluster.kubectl.runner
  for (const [warning, { program, verb, objects }] of warnings) {
    const message = `${program} ${verb} printed a warning${formatWarnedObjects(objects)}: ${warning}`
    diagnostics.warn({
      id: `kubectl:${verb}`,
      kind: 'command',
      property: warning,
      message,
      why: 'A warning does not stop the command, but it often points to a mistake, or to something that a later version rejects.',
      fix: `correct the manifest or the command. To accept such warnings, set warnings: { 'kubectl:${verb}': 'off' }.`,
    })
  }
  warnings.clear()
}

const MAX_WARNED_OBJECTS = 5

/** Returns a phrase such as ` for a, b, c, d, e and 2 more`, or `''` if the warning concerns no object. */
function formatWarnedObjects(objects: readonly string[]): string {
  if (objects.length === 0) return ''
  const omittedCount = objects.length - MAX_WARNED_OBJECTS
  return ` for ${objects.slice(0, MAX_WARNED_OBJECTS).join(', ')}${omittedCount > 0 ? ` and ${omittedCount} more` : ''}`
}

/** Checks the invariants of the built-in components. A violation ends the run at once, so nothing is left for its end. */
export function monitorInvariants(run: RunContext): undefined {
  if (run.options.invariants === false || run.cluster.real !== undefined) return
  const { system, options } = run.cluster
  const { profile } = run.cluster.reader
  const monitor = new InvariantMonitor(system, profile, options)
  run.onFinish(system.observers.trace.subscribe(monitor.sink))
  run.verifyContinuously(() => {
    for (const bug of monitor.upstreamBugs.splice(0))
      run.warn({
        id: 'upstream-bug',
        kind: 'invariant',
        ...bug,
        why: 'The simulator reproduces this bug on purpose, because a real cluster of this version has it too.',
        fix: "if your application can live with the bug, set warnings: { 'upstream-bug': 'off' }.",
      })
    const { violation } = monitor
    if (violation === undefined) return
    const message = formatInvariantViolation(violation)
    throw new RunEndedError('failed', { kind: 'invariant', property: violation.description, message })
  })
}
