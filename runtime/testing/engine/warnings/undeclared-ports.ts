/**
 * Warns of a request or a probe that has succeeded only because its port is assumed to be open. The simulator does not
 * run images, so a Service with a wrong `targetPort` can work. A container leaves a note whenever such a port is used.
 */

import { ASSUMED_PORT_TOPIC, type AssumedPortNote } from '#machines/container/assumptions'
import type { Cluster } from '#runtime/cluster/cluster'
import { listSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { listUndeclaredPorts } from '#runtime/cluster-state/queries/undeclared-ports'
import { assessWorkloadReadiness, WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'

export function monitorUndeclaredPorts(run: RunContext): Monitor | undefined {
  const { cluster, diagnostics } = run
  if (!run.isWarningOn('undeclared-port')) return undefined
  const { system } = cluster
  const warnings = new Map<string, WarningInput>()
  let examinedNotes: unknown
  const collectWarnings = (): void => {
    examinedNotes = system.notes.get(ASSUMED_PORT_TOPIC)
    if (examinedNotes === undefined) return
    for (const warning of listWarnings(cluster))
      if (!warnings.has(warning.message)) warnings.set(warning.message, warning)
  }
  // The script may correct or delete the objects later, so they are also examined when a port is first used.
  run.verifyContinuously(() => {
    if (system.notes.get(ASSUMED_PORT_TOPIC) !== examinedNotes) collectWarnings()
  })
  return {
    finish() {
      collectWarnings()
      for (const warning of warnings.values()) diagnostics.warn(warning)
    },
  }
}

/** Returns a warning for each port that a connection has used, and that its workload does not declare. */
function listWarnings({ system, reader, clock, options }: Cluster): WarningInput[] {
  const used = (system.notes.get(ASSUMED_PORT_TOPIC)?.values() ?? []) as readonly AssumedPortNote[]
  const source = { reader, assumptions: listSimulatorAssumptions(system) }
  const objects = WORKLOAD_RESOURCES.flatMap((resource) => reader.list(resource))
  return assessWorkloadReadiness(objects, options.epoch + clock.now)
    .flatMap((workload) => listUndeclaredPorts(source, workload))
    .filter(({ workload, port }) => used.some((each) => each.object === workload && each.port === port))
    .map(({ object, message, evidence }) => ({
      id: `undeclared-port:${object}`,
      property: `${object}: ${message}`,
      object,
      atMs: clock.now,
      message: `${object}: ${message}.`,
      details: evidence.map((line) => `${line}.`),
      why: 'Connections to the port succeeded only because the simulator assumed that it is open. If the number is wrong, they will fail on a real cluster.',
      fix: 'correct the port, or declare it as a containerPort.',
    }))
}
