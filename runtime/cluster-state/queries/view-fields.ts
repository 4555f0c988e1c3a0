/** Reads a field of any view again, by the names with which the view has reported it. */
import { readWorkloads } from './all-workloads-view.ts'
import type { ViewSource } from './checked-view.ts'
import { NODE_VIEW } from './node-view.ts'
import { computeFields } from './object-view.ts'
import { POD_VIEW } from './pod-view.ts'
import { RELEASE_RESOURCE, type ViewTarget, WORKLOADS_RESOURCE } from './reads.ts'
import { readRelease } from './release-view.ts'
import { SERVICE_VIEW } from './service-view.ts'
import { CRON_JOB_VIEW, DAEMON_SET_VIEW, DEPLOYMENT_VIEW, JOB_VIEW, STATEFUL_SET_VIEW } from './workload-views.ts'

const KINDS = [
  DEPLOYMENT_VIEW,
  STATEFUL_SET_VIEW,
  DAEMON_SET_VIEW,
  JOB_VIEW,
  CRON_JOB_VIEW,
  POD_VIEW,
  NODE_VIEW,
  SERVICE_VIEW,
]

/** Returns the present fields of a view, as it reports them: a list holds API objects. */
export function readViewFields(source: ViewSource, target: Omit<ViewTarget, 'isKnown'>): object {
  const { resource, name, namespace = '' } = target
  if (resource === WORKLOADS_RESOURCE) return readWorkloads(source, target.namespace)
  if (resource === RELEASE_RESOURCE) return readRelease(source, name, namespace)
  const kind = KINDS.find((each) => each.resource === resource)
  if (kind === undefined) throw new Error(`no view reports the resource ${resource}`)
  return computeFields(source, kind, { name, namespace, object: source.queries.find(resource, name, namespace) })
}
