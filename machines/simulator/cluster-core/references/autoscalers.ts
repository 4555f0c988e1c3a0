/** The rule for the target of a HorizontalPodAutoscaler. */
import type { HorizontalPodAutoscaler } from '#protocol/objects'
import type { ObjectHistory } from '../queries/object-history.ts'
import { getId } from '../queries/pod-templates.ts'
import { formatAlternatives, listNeighbours, listPodTemplates, type ReferenceRule, TEMPLATE_RESOURCES } from './rule.ts'
import { listCustomHistory, mayOperatorCreate } from './suppliers.ts'

const getGroup = (apiVersion: string): string | undefined => apiVersion.split('/').at(-2)

function findTargetProblem(history: ObjectHistory, { metadata, spec }: HorizontalPodAutoscaler): string | undefined {
  const { namespace } = metadata
  const { apiVersion, kind, name } = spec.scaleTargetRef
  const id = `${kind}/${namespace}/${name}`
  const builtIn = TEMPLATE_RESOURCES.flatMap((resource) => history.find(resource, name, namespace) ?? [])
  const targets = [...builtIn, ...listCustomHistory(history)].filter((object) => getId(object) === id)
  if (targets.some((target) => !apiVersion || getGroup(target.apiVersion) === getGroup(apiVersion))) return undefined
  if (targets[0] !== undefined) return `that has the apiVersion ${targets[0].apiVersion}, and not ${apiVersion}`
  if (mayOperatorCreate(history, name, namespace)) return undefined
  const workloads = listPodTemplates(history).map(({ workload }) => workload)
  const candidates = listNeighbours(workloads, name, namespace).map(getId)
  return `no such ${kind} ever existed ${formatAlternatives('workloads', id, candidates)}`
}

export const scaleTarget: ReferenceRule = {
  resolve: (history) =>
    (history.list('horizontalpodautoscalers.autoscaling') as HorizontalPodAutoscaler[]).map((from) => ({
      from,
      claim: `scales the ${from.spec.scaleTargetRef.kind} ${from.spec.scaleTargetRef.name}`,
      problem: findTargetProblem(history, from),
    })),
  fix: 'Correct the scaleTargetRef.',
}
