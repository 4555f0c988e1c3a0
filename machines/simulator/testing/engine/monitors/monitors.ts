/** The checks that every run makes besides its conditions. To add a rule for all tests, add a monitor to the list. */
import { createRefusal } from '#cluster/real-connection/support'
import { judgeEtcdHistory, recordEtcdHistories } from '../../etcd/consistency.ts'
import { formatInvariantViolation, InvariantMonitor } from '../../invariants/invariants.ts'
import type { CoverageCheck } from '../coverage/names.ts'
import { listTrafficRequirements } from '../coverage/traffic.ts'
import { RunEndedError } from '../errors.ts'
import type { Monitor, RunContext } from '../run-context.ts'
import { monitorReferences } from '../warnings/broken-references.ts'
import { monitorDroppedCalls } from '../warnings/dropped-calls.ts'
import { monitorGuessedPeers } from '../warnings/guessed-peers.ts'
import { listRedirectChecks } from '../warnings/redirected-traffic.ts'
import { monitorUndeclaredDependencies } from '../warnings/undeclared-dependencies.ts'
import { monitorUndeclaredPorts } from '../warnings/undeclared-ports.ts'
import { monitorWrittenObjects } from '../warnings/written-objects.ts'
import { UserCodeMonitor } from './user-code.ts'

export const startMonitors = (run: RunContext): Monitor[] =>
  [
    monitorUserCode,
    monitorNames,
    monitorTraffic,
    monitorApiWarnings,
    monitorReferences,
    monitorUndeclaredPorts,
    monitorUndeclaredDependencies,
    monitorDroppedCalls,
    monitorGuessedPeers,
    monitorWrittenObjects,
    monitorEtcdHistory,
    monitorInvariants,
  ].flatMap((start) => start(run) ?? [])

function requireAll({ diagnostics }: RunContext, checks: readonly CoverageCheck[]): void {
  for (const { id, problem } of checks) diagnostics.require(id, problem)
}

function monitorUserCode(run: RunContext): Monitor {
  const { cluster, options, diagnostics } = run
  const monitor = new UserCodeMonitor(cluster.options)
  run.names.forEachCluster(({ system }) => {
    const sink = monitor.createSink(system)
    if (sink !== undefined) run.onFinish(system.observers.trace.subscribe(run.guard(sink)))
  })
  return {
    finish() {
      if (options.scope !== 'matcher') requireAll(run, monitor.checkFunctions())
      for (const warning of monitor.listUnfinishedSyncs()) diagnostics.warn(warning)
    },
  }
}

function monitorNames(run: RunContext): Monitor | undefined {
  const { names, options } = run
  if (options.scope === 'path') return undefined
  return {
    finish() {
      const queries = options.names === false ? [] : names.checkQueries()
      if (options.scope !== 'matcher') return requireAll(run, [...queries, ...names.checkDeclarations()])
      // `.not` turns the failure of a matcher into a pass, so each of its names counts.
      for (const { id, problem } of queries)
        run.diagnostics.require(id, problem && { ...problem, mayBeUnreached: false })
    },
  }
}

function monitorTraffic(run: RunContext): Monitor {
  const { scope, isBuiltIn } = run.options
  const mustReadCounters = scope !== 'matcher' && !isBuiltIn
  return {
    finish: () =>
      requireAll(run, [...listTrafficRequirements(run.cluster, { mustReadCounters }), ...listRedirectChecks(run)]),
  }
}

/** The manifest check has a rule of its own for these warnings. */
function monitorApiWarnings(run: RunContext): Monitor | undefined {
  return run.options.isBuiltIn ? undefined : { finish: () => reportCommandWarnings(run) }
}

/** Reports the warnings of kubectl and Helm that no test on this cluster has reported yet. */
export function reportCommandWarnings({ cluster, diagnostics }: Pick<RunContext, 'cluster' | 'diagnostics'>): void {
  const { warnings } = cluster.kubectl.runner
  for (const [warning, { program, verb, objects }] of warnings) {
    const message = `${program} ${verb} printed a warning${formatWarnedObjects(objects)}: ${warning}`
    diagnostics.warn({ id: `kubectl:${verb}`, kind: 'command', property: warning, message })
  }
  warnings.clear()
}

const MAX_WARNED_OBJECTS = 5

function formatWarnedObjects(objects: readonly string[]): string {
  if (objects.length === 0) return ''
  const omittedCount = objects.length - MAX_WARNED_OBJECTS
  return ` for ${objects.slice(0, MAX_WARNED_OBJECTS).join(', ')}${omittedCount > 0 ? ` and ${omittedCount} more` : ''}`
}

function monitorEtcdHistory(run: RunContext): Monitor | undefined {
  const { cluster, options, diagnostics } = run
  if (!options.etcdLinearizable) return undefined
  if (cluster.real !== undefined) {
    run.end(createRefusal('the option etcdLinearizable'))
    return undefined
  }
  const { histories, stop } = recordEtcdHistories(cluster)
  run.onFinish(stop)
  return {
    finish() {
      diagnostics.countCheck('etcdLinearizable')
      for (const history of histories)
        for (const [outcome, diagnostic] of judgeEtcdHistory(cluster, history)) diagnostics.report(outcome, diagnostic)
    },
  }
}

/** A violation ends the run at once, so there is nothing to report at its end. */
function monitorInvariants(run: RunContext): undefined {
  if (run.options.invariants === false || run.cluster.real !== undefined) return
  const { system, profile, options } = run.cluster
  const monitor = new InvariantMonitor(system, profile, options)
  run.onFinish(system.observers.trace.subscribe(monitor.sink))
  run.monitor(() => {
    for (const bug of monitor.upstreamBugs.splice(0)) run.warn({ id: 'upstream-bug', kind: 'invariant', ...bug })
    const { violation } = monitor
    if (violation === undefined) return
    const message = formatInvariantViolation(violation)
    throw new RunEndedError('failed', { kind: 'invariant', property: violation.description, message })
  })
}
