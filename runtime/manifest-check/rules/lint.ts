/** Makes the findings of the manifest check from the problems that the lint rules find. */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiObject, Service } from '#protocol/objects'
import { createObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { listDeclaredWorkloads } from '#runtime/cluster-state/queries/settings'
import type { LintRule, Problem } from '#runtime/lint/rule'
import type { ManifestView } from '#runtime/lint/view'
import { hasKnownFailure } from '../change/references.ts'
import { createValueFormatter } from '../change/setting-changes.ts'
import { listFacts } from '../observation/facts.ts'
import type { Observation } from '../observation/observation.ts'
import { findStored } from '../queries/objects.ts'
import { type Detection, findBadReferences, type Rule } from './rule.ts'

function hasFailed(observation: Observation, object: ApiObject): boolean {
  const id = getId(object)
  const failedRoutes = listFacts(observation, 'failed-route')
  const badReferences = listFacts(observation, 'bad-reference')
  if (object.kind === 'Service')
    return hasKnownFailure(observation, object as Service) || failedRoutes.some(({ service }) => getId(service) === id)
  if (object.kind !== 'NetworkPolicy') return listFacts(observation, 'stuck').some((each) => each.id === id)
  // A denial names the policies that select the pod, and not the one that was meant to.
  const { namespace } = object.metadata
  return (
    failedRoutes.some(
      ({ service, failure }) => failure.hop === 'network-policy' && service.metadata.namespace === namespace,
    ) || badReferences.some((each) => each.object.startsWith(`NetworkPolicy/${namespace}/`))
  )
}

export const getManifestView = memoizeByIdentity((observation: Observation): ManifestView => {
  const { before } = observation
  const { cluster, manifests, objects, assumeMissing } = before
  const { reader, options } = cluster
  return {
    manifests,
    workloads: listDeclaredWorkloads(before),
    objects: objects.map((object) => findStored(cluster, object) ?? object),
    stored: objects.flatMap((object) => findStored(cluster, object) ?? []),
    reader: { list: createLister(reader), find: (...args) => reader.find(...args) },
    history: createObjectHistory(reader.store === undefined ? [] : [reader.store], reader.profile),
    options,
    assumeMissing: Boolean(assumeMissing),
    hasFailed: (object) => hasFailed(observation, object),
    formatValue: (setting) => createValueFormatter(before)(setting),
  }
})

export const toDetection = (problem: Problem, property?: 'reachable'): Detection => ({
  ...problem,
  property: property ?? 'config-follows',
})

export const fromLintRule = <Id extends string>(rule: LintRule<Id>): Rule<Id> => ({
  ...rule,
  onlyInitialDeployment: true,
  detect: (observation) => [
    // The comparison with the base can find further problems with the same cause.
    ...findBadReferences(observation, rule.id),
    ...rule.detect(getManifestView(observation)).map((problem) => toDetection(problem, rule.property)),
  ],
})
