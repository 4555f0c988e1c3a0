/** The view of all workloads of a namespace or a cluster. */
import type { ApiObject } from '#protocol/objects'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import { parseNameOptions } from '../names/query-arguments.ts'
import { createCheckedView, type ViewSource } from './checked-view.ts'
import { memoizeReadiness } from './memoize-readiness.ts'
import { getId } from './pod-templates.ts'
import { reportFieldRead, WORKLOADS_RESOURCE } from './reads.ts'
import { listUnrunWorkloads } from './unrun-workloads.ts'
import { assessClusterWorkloads, listRemovals } from './workload-coverage.ts'
import type { Workload } from './workloads.ts'

/**
 * The result of `cluster.workloads()`, which covers all workloads except the cluster's own components. It describes the
 * moment of the query. Reading `ready` after its value has changed throws a `UsageError`.
 */
export interface WorkloadsView {
  /**
   * Whether the cluster has at least one workload or CronJob, and every workload is ready, as `waitForReady` defines
   * it. A workload that is scaled to 0 is ready, and a workload that has been deleted is ignored. If `eventually` is
   * checking that this field stays true, a container restart makes that check start again.
   */
  readonly ready: boolean
}

interface Assessment {
  /** The stored workloads and CronJobs, with the unready ones last. */
  readonly workloads: readonly ApiObject[]
  readonly assessed: readonly Workload[]
  readonly unready: readonly ApiObject[]
  readonly isEmpty: boolean
}

const MAX_NAMED_WORKLOADS = 5

const assess = memoizeReadiness((source, namespace: string | undefined): Assessment => {
  const { reader, system, options } = source
  const get = <T extends ApiObject>(resource: string) => reader.list(resource, namespace) as T[]
  const isInScope = ({ metadata }: ApiObject): boolean => namespace === undefined || metadata.namespace === namespace
  const removed = new Set(listRemovals(source))
  const all = assessClusterWorkloads({ system, get }, options.epoch + reader.nowMs).filter(({ object }) =>
    isInScope(object),
  )
  const ready = all.filter(({ problem }) => problem === undefined).map(({ object }) => object)
  const unready = all.filter(({ problem }) => problem !== undefined).map(({ object }) => object)
  const unrun = listUnrunWorkloads(source).filter(isInScope)
  const workloads = [...get('cronjobs.batch'), ...ready, ...unready.toReversed()]
  return {
    workloads: workloads.filter((object) => !removed.has(object)),
    assessed: all,
    unready: [...unready, ...unrun],
    isEmpty: workloads.length === 0 && unrun.length === 0,
  }
})

const assessmentsByView = new WeakMap<WorkloadsView, Assessment>()

export function readWorkloads(source: ViewSource, namespace: string | undefined): WorkloadsView {
  const assessment = assess(source, namespace)
  // These queries tell the test whether the namespace exists, and which statuses it depends on. A report names the last.
  withoutReportingReads(() => {
    if (namespace !== undefined) source.queries.find('namespaces', namespace, 'default')
    for (const { kind, metadata } of assessment.workloads)
      source.queries.find(kind, metadata.name, metadata.namespace ?? 'default')
  })
  const view = { ready: !assessment.isEmpty && assessment.unready.length === 0 }
  assessmentsByView.set(view, assessment)
  return view
}

/** Implements `Cluster.workloads`. */
export function createWorkloadsView(source: ViewSource, options: unknown): WorkloadsView {
  const namespace = parseNameOptions('cluster.workloads', options)
  return createCheckedView<WorkloadsView>(source, {
    formatQuery: () => `cluster.workloads(${namespace === undefined ? '' : `{ namespace: '${namespace}' }`})`,
    read: (tested) => readWorkloads(tested, namespace),
    report({ system }, view, field, value) {
      const { assessed, unready, isEmpty } = assessmentsByView.get(view) as Assessment
      const target = { resource: WORKLOADS_RESOURCE, namespace, name: '', isKnown: true, sources: unready }
      if (isEmpty) reportFieldRead(system, { target, field: 'found', value: 'none' })
      if (unready.length > 0) reportFieldRead(system, { target, field: 'unready', value: formatIds(unready) })
      return reportFieldRead(system, { target, field, value, readyWorkloads: view.ready ? assessed : undefined })
    },
  })
}

function formatIds(objects: readonly ApiObject[]): string {
  const named = objects.slice(0, MAX_NAMED_WORKLOADS).map(getId).join(', ')
  const omittedCount = objects.length - MAX_NAMED_WORKLOADS
  return omittedCount > 0 ? `${named} and ${omittedCount} more` : named
}
