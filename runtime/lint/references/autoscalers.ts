/** The rule for the target of a HorizontalPodAutoscaler. */
import type { ApiObject, HorizontalPodAutoscaler } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import {
  defineReferenceRule,
  formatAlternatives,
  listNeighbours,
  listPodTemplates,
  TEMPLATE_RESOURCES,
} from './reference.ts'
import { listCustomHistory, mayOperatorCreate } from './suppliers.ts'

const getGroup = (apiVersion: string): string | undefined => apiVersion.split('/').at(-2)

export const getScaleTargetId = ({ metadata, spec: { scaleTargetRef } }: HorizontalPodAutoscaler): string =>
  `${scaleTargetRef.kind}/${metadata.namespace}/${scaleTargetRef.name}`

/** Whether the object has the kind, namespace and name of the autoscaler's target. API groups are not compared. */
export const isScaleTarget = (autoscaler: HorizontalPodAutoscaler, object: ApiObject): boolean =>
  getId(object) === getScaleTargetId(autoscaler)

function findTargetProblem(history: ObjectHistory, autoscaler: HorizontalPodAutoscaler): string | undefined {
  const { namespace } = autoscaler.metadata
  const { apiVersion, kind, name } = autoscaler.spec.scaleTargetRef
  const builtIn = TEMPLATE_RESOURCES.flatMap((resource) => history.find(resource, name, namespace) ?? [])
  const targets = [...builtIn, ...listCustomHistory(history)].filter((object) => isScaleTarget(autoscaler, object))
  if (targets.some((target) => !apiVersion || getGroup(target.apiVersion) === getGroup(apiVersion))) return undefined
  if (targets[0] !== undefined) return `that has the apiVersion ${targets[0].apiVersion}, and not ${apiVersion}`
  if (mayOperatorCreate(history, name, namespace)) return undefined
  const workloads = listPodTemplates(history).map(({ workload }) => workload)
  const candidates = listNeighbours(workloads, name, namespace).map(getId)
  return `that ${kind} never existed ${formatAlternatives('workloads', getScaleTargetId(autoscaler), candidates)}`
}

export const scaleTarget = defineReferenceRule({
  id: 'inactive',
  resolve: (history) =>
    (history.list('horizontalpodautoscalers.autoscaling') as HorizontalPodAutoscaler[]).map((from) => ({
      from,
      claim: `scales the ${from.spec.scaleTargetRef.kind} ${from.spec.scaleTargetRef.name}`,
      problem: findTargetProblem(history, from),
    })),
  fix: 'Correct the scaleTargetRef.',
})
