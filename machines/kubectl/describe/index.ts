/** Chooses the description of an object (`DescriberFor` in kubectl/pkg/describe). */
import { toServedObject } from '../printing.ts'
import type { LiveTarget } from '../selection.ts'
import type { Session, Steps } from '../session.ts'
import { describeAutoscaler } from './autoscaler.ts'
import { describeClaim } from './claim.ts'
import {
  describeConfigMap,
  describeLimitRange,
  describeNamespace,
  describeQuota,
  describeSecret,
} from './configuration.ts'
import { describeGeneric } from './generic.ts'
import type { Lines } from './layout.ts'
import { describeNode } from './node.ts'
import { describePod } from './pod.ts'
import { describeService } from './service.ts'
import {
  describeCronJob,
  describeDaemonSet,
  describeDeployment,
  describeJob,
  describeReplicaSet,
  describeStatefulSet,
} from './workloads.ts'

/** Keyed by resource. A describer that has to ask the server returns steps. */
const DESCRIBERS: Readonly<Record<string, (object: never, session: Session) => Lines | Steps<Lines>>> = {
  configmaps: describeConfigMap,
  'cronjobs.batch': describeCronJob,
  'daemonsets.apps': describeDaemonSet,
  'deployments.apps': describeDeployment,
  'horizontalpodautoscalers.autoscaling': describeAutoscaler,
  'jobs.batch': describeJob,
  limitranges: describeLimitRange,
  namespaces: describeNamespace,
  nodes: describeNode,
  persistentvolumeclaims: describeClaim,
  pods: describePod,
  'replicasets.apps': describeReplicaSet,
  replicationcontrollers: describeReplicaSet,
  resourcequotas: describeQuota,
  secrets: describeSecret,
  services: describeService,
  'statefulsets.apps': describeStatefulSet,
}

export const RESOURCES_WITHOUT_EVENTS = ['limitranges', 'namespaces', 'resourcequotas', 'secrets']

/** Returns the description without the Events. */
export function* describeObject(session: Session, { info, object }: LiveTarget): Steps<Lines> {
  const describer = DESCRIBERS[info.name]
  if (describer === undefined && !info.custom)
    session.warn(
      `describe lists all fields of this ${info.kind}, but the real kubectl may label them differently and add related objects; use get -o jsonpath to check a value`,
    )
  // A kind's own describer reads the storage version, whichever version the user has named.
  const described = describer === undefined ? toServedObject(info, object) : object
  const result = (describer ?? describeGeneric)(described as never, session)
  return typeof result === 'object' && 'next' in result ? yield* result : result
}
