/**
 * Makes a lint rule from a function that resolves references, and has the queries that such functions share. A test may
 * break and repair an object on purpose. So only the references in an object's last version are checked, and any version
 * of a target satisfies them.
 */

import { groupBy } from '#actor-model/base/collections'
import { isCreatedFromTemplate } from '#api/assumptions/origin'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { findNearestName } from '#base/collections/nearest'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import type { ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId, getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { WORKLOAD_RESOURCES } from '#runtime/cluster-state/queries/workloads'
import type { LintRule, Problem, Reference } from '../rule.ts'
import type { ManifestView } from '../view.ts'

/** Describes a reference to an object of `namespace` that no ReferenceGrant has permitted. */
export const describeMissingGrant = ({ kind, metadata }: ApiObject, namespace: string | undefined) => ({
  problem: `no ReferenceGrant in ${namespace} ever admitted the ${kind}s of ${metadata.namespace} to it`,
  fix: `Add such a ReferenceGrant to the namespace ${namespace}.`,
})

export type ReferenceOptions = ManifestView['options']

/** The `id` is that of the finding under which the check reports the mistake, and that finding has the summary. */
interface ReferenceResolver extends Pick<LintRule, 'id' | 'fix'> {
  resolve(history: ObjectHistory, options: ReferenceOptions): Reference[]
}

const toProblem = (reference: Reference): Problem => ({
  object: getId(reference.from),
  detail: reference.address ?? reference.claim,
  message: `it ${reference.claim}, but ${reference.problem}`,
  evidence: ['Kubernetes accepts the object without an error'],
  assumption: 'Nothing outside your manifests supplies it, and the application needs it.',
  target: reference.target,
  reference,
})

export function defineReferenceRule(resolver: ReferenceResolver) {
  // Of the references that an object repeats, a broken one is kept.
  const resolve = memoizeByIdentity(({ history, options }: ManifestView) =>
    groupBy(resolver.resolve(history, options), ({ from, claim }) => `${getId(from)} ${claim}`).map(
      (all) => all.find(({ problem }) => problem) ?? all[0],
    ),
  )
  return {
    ...resolver,
    warning: 'broken-reference' as const,
    detect: (view: ManifestView) => resolve(view).flatMap((each) => (each.problem ? toProblem(each) : [])),
    listSound: (view: ManifestView) =>
      resolve(view).flatMap((reference) => (reference.problem ? [] : { object: getId(reference.from), reference })),
  }
}

export interface PodTemplate {
  readonly workload: ApiObject
  readonly pod: Pod
}

export const TEMPLATE_RESOURCES = ['cronjobs.batch', ...WORKLOAD_RESOURCES]

/** Lists the workloads and bare pods, without those that another workload has created from its template. */
export const listPodTemplates = memoizeByIdentity((history: ObjectHistory): readonly PodTemplate[] =>
  TEMPLATE_RESOURCES.flatMap(history.list)
    .filter((workload) => !isCreatedFromTemplate(workload))
    .map((workload) => ({ workload, pod: getTemplatePod(workload) })),
)

export const listTemplatesIn = (history: ObjectHistory, namespace: string | undefined): PodTemplate[] =>
  listPodTemplates(history).filter(({ pod }) => pod.metadata.namespace === namespace)

/** @param key As `namespace/name`, or as `name` for a cluster-scoped object. */
export const listVersionsOf = (history: ObjectHistory, resource: string, key: string): ApiObject[] =>
  history.listVersions(resource).filter((object) => objectKey(object) === key)

const MAX_LISTED_NAMES = 5

/** Lists some of the names that exist, beginning with the nearest to `wanted`, as in `(keys: a, b)`. */
export function formatAlternatives(label: string, wanted: string, names: readonly string[]): string {
  const nearest = findNearestName(wanted, names)
  if (nearest === undefined) return `(${label}: none)`
  const ordered = [...new Set([nearest, ...names])]
  const rest = ordered.length > MAX_LISTED_NAMES ? ` and ${ordered.length - MAX_LISTED_NAMES} more` : ''
  return `(${label}: ${ordered.slice(0, MAX_LISTED_NAMES).join(', ')}${rest})`
}

/** Lists the objects that may have been meant: those of the same name, or else those of the same namespace. */
export function listNeighbours(
  objects: readonly ApiObject[],
  name: string,
  namespace: string | undefined,
): ApiObject[] {
  const namesakes = objects.filter(({ metadata }) => metadata.name === name)
  return namesakes.length > 0 ? namesakes : objects.filter(({ metadata }) => metadata.namespace === namespace)
}

export function describeMissingService(
  history: ObjectHistory,
  name: string,
  namespace: string | undefined,
): Pick<Reference, 'problem' | 'missingService'> {
  const keys = listNeighbours(history.list('services'), name, namespace).map(objectKey)
  const candidates = keys.filter((key) => key !== 'default/kubernetes')
  return {
    problem: `that Service never existed ${formatAlternatives('Services', `${namespace}/${name}`, candidates)}`,
    missingService: `Service/${namespace}/${name}`,
  }
}
