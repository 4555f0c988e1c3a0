/** The look-ahead of `deploy`: what the pending timers do to an application that nothing disrupts. */

import { formatObjectId } from '#api/assumptions/assumption'
import { getController, type Workload } from '#cluster/queries/workloads'
import { formatVirtualTime } from '#runtime/options/duration'
import { findLateHarm, type LateHarm } from '../engine/late-harm.ts'
import { LookAhead } from '../engine/look-ahead.ts'
import type { Baseline } from './baseline.ts'
import { explainCrash } from './crashes.ts'
import { diagnoseUnready } from './diagnose.ts'
import type { ExperimentRun } from './experiment-run.ts'
import { isForeign } from './foreign-objects.ts'
import { limitSeverity } from './programs.ts'
import type { Violation } from './types.ts'

/** A CronJob answers for its Jobs. */
function getSubject({ id, object }: Workload): string {
  const owner = getController(object)
  return owner?.kind === 'CronJob' ? formatObjectId(owner.kind, { ...object.metadata, name: owner.name }) : id
}

/** No pod is evicted or crashes in the look-ahead, and no Job fails. It skips what has failed already. */
export function checkLateHarm(run: ExperimentRun): void {
  const { baseline, violations } = run
  const hasFailed = (id: string): boolean =>
    violations.some(
      ({ property, severity, object, workload = object }) =>
        property === 'ready' && severity === 'error' && workload === id,
    )
  const { harms, ...result } = findLateHarm(new LookAhead(baseline.cluster).fork(), {
    limit: baseline.settings.lookAhead,
    selects: (each) => !isForeign(baseline.foreign, each.object) && !hasFailed(getSubject(each)),
  })
  run.lookAhead = result
  for (const harm of harms) if (!hasFailed(getSubject(harm.workload))) violations.push(toViolation(baseline, harm))
}

function toViolation(baseline: Baseline, { cluster, workload, reason, description }: LateHarm): Violation {
  const lookAheadMs = Math.round(cluster.now - baseline.cluster.now)
  const violation = explainCrash(cluster, workload, {
    ...diagnoseUnready(cluster, workload, baseline.cluster.revision, reason),
    property: 'ready',
    message: `${formatVirtualTime(lookAheadMs)} after the deployment, without any disruption, ${description}`,
    lookAheadMs,
    // The patches of a diagnosis help a pod to start.
    patches: [],
  })
  const object = getSubject(workload)
  return { ...limitSeverity({ cluster, workloads: [workload] }, violation), object, workload: object }
}
