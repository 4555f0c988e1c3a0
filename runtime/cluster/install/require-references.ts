/**
 * With the option `provided`, an installation fails at once if the manifests need an object or a key that nothing has.
 * Waiting for a pod to miss it would let a misspelt name pass in a CronJob, or in a workload without replicas.
 */

import { getBehaviourAnnotation, parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { findPodSpec, isOnlyName, listEntries, listReferences, type ManifestReference } from '#manifests/placeholders'
import { formatReferenceProblem, listReferenceProblems } from '#manifests/platform-objects'
import type { LocatedManifest } from '#manifests/problems'
import { type FixableProblem, getManifestId, locateField } from '#manifests/source-position'
import { findUnmetReferences, type UnmetReference } from '#manifests/unmet-references'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject, ConfigMap, rbac } from '#protocol/objects'
import { toEmptyDirectoryKey } from '#runtime/cluster-state/options/provided'
import { FailedCommandError } from '#runtime/cluster-state/precondition'
import { hasControllerForCrd } from '#runtime/cluster-state/queries/assumptions'
import {
  containsName,
  declaresName,
  listExpectedWrites,
  type PossibleWriter,
  toWriter,
} from '#runtime/cluster-state/queries/object-writers'
import { getTemplatePod } from '#runtime/cluster-state/queries/pod-templates'
import { hasPodTemplate } from '#runtime/cluster-state/queries/settings'
import { OPERATOR_ADDRESS } from '#runtime/faults/senders'
import { mayActIn } from '#runtime/lint/references/suppliers'
import { findGrantOf } from './late-objects.ts'
import type { ProvidedObject } from './provided.ts'
import type { InstallTarget } from './target.ts'
import { listUnlistedNeeds } from './unlisted.ts'

/** Thrown when manifests need an object or a key that neither they, nor the cluster, nor `provided` has. */
export class MissingReferenceError extends FailedCommandError {
  override name = 'MissingReferenceError'
  readonly #problems: readonly FixableProblem[]

  constructor(problems: ReturnType<typeof listReferenceProblems>) {
    super(problems.flatMap(formatReferenceProblem).join('\n  '))
    this.#problems = problems.map(({ neededBy, path, message, fix }) => ({
      ...locateField(neededBy, path),
      message: `${path}: ${message}`,
      fix,
    }))
  }

  /** This is no field, because a test runner would print it below the message, which says the same. */
  get problems(): readonly FixableProblem[] {
    return this.#problems
  }
}

/**
 * @param placeholders The stand-ins that the installation is about to create, as for `assumeMissing`.
 * @param assumesTolerated As in `InstallOptions`.
 * @throws {MissingReferenceError} When something is missing that no container or operator is expected to create.
 */
export function requireReferences(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  declared: readonly ProvidedObject[],
  placeholders: readonly ManifestObject[],
  assumesTolerated: boolean,
): void {
  const unmet = listUnmetReferences(cluster, manifests, declared, placeholders).filter(
    ({ isTolerated }) => !(isTolerated && assumesTolerated),
  )
  // A real cluster has its own CRDs and classes.
  const unlisted = assumesTolerated || cluster.reader.mirror ? [] : listUnlistedNeeds(cluster.options, manifests)
  if (unmet.length + unlisted.length === 0) return
  const declaredObjects = declared.flatMap(({ placeholder }) => placeholder?.object ?? [])
  throw new MissingReferenceError([...listReferenceProblems(unmet, manifests, declaredObjects), ...unlisted])
}

/** Lists what manifests need and nothing has, apart from what a container or an operator is expected to create. */
export function listUnmetReferences(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  declared: readonly ProvidedObject[] = [],
  placeholders: readonly ManifestObject[] = [],
): UnmetReference[] {
  const { reader } = cluster
  const provided = declared.flatMap(({ placeholder }) => placeholder ?? [])
  const listStored = ({ id, resource, name, namespace }: ManifestReference): ApiObject[] => {
    // A real cluster's own objects are taken on trust.
    const own = provided.find((each) => getManifestId(each) === id)
    const isTrusted = own !== undefined && (reader.mirror !== undefined || isOnlyName(own))
    const stored = isTrusted ? own.object : reader.find(resource, name, namespace)
    return stored === undefined ? [] : [stored]
  }
  const volumes = reader.mirror === undefined ? reader.list('persistentvolumes') : []
  const existing = [
    ...volumes.map((object) => ({ resource: 'persistentvolumes', object })),
    ...placeholders,
    ...manifests,
  ]
  return findUnmetReferences(listReferences(manifests), existing, listStored).filter(
    (reference) => !isExpected(cluster, manifests, reference) && !isDeclaredEmpty(declared, reference),
  )
}

/** Whether `provided` accepts that a `subPath` mounts an empty directory. The test still warns about it at its end. */
const isDeclaredEmpty = (declared: readonly ProvidedObject[], { id, key, areSubPaths }: UnmetReference): boolean =>
  areSubPaths === true &&
  key !== undefined &&
  declared.some((each) => each.id === id && each.keys.includes(toEmptyDirectoryKey(key)))

/** Whether a container or an operator is expected to create the object. If none does, the test warns at its end. */
function isExpected(cluster: InstallTarget, manifests: readonly LocatedManifest[], reference: UnmetReference): boolean {
  if (reference.key !== undefined) return false
  return (
    isListedUnderCreates(cluster, manifests, reference) ||
    hasWriter(cluster, manifests, reference) ||
    hasRunningOperator(cluster, manifests, reference)
  )
}

function isListedUnderCreates(
  { options }: InstallTarget,
  manifests: readonly LocatedManifest[],
  { kind, name }: UnmetReference,
): boolean {
  const pods = manifests
    .filter(({ object }) => hasPodTemplate(object) && findPodSpec(object) !== undefined)
    .map(({ object }) => getTemplatePod(object))
  const annotated = pods.flatMap(({ metadata, spec }) =>
    [...listEntries(spec.initContainers), ...listEntries(spec.containers)].map(([, container]) =>
      parseBehaviourAnnotation(String(getBehaviourAnnotation(metadata.annotations, container.name))),
    ),
  )
  return [...options.images, ...annotated]
    .flatMap(({ creates = [] }) => creates)
    .some((object) => object.kind === kind && object.metadata.name === name)
}

/** Whether a container is given the object's name and may create it. The permission alone would excuse any typo. */
function hasWriter(
  { reader }: InstallTarget,
  manifests: readonly LocatedManifest[],
  reference: UnmetReference,
): boolean {
  const { id, resource, name, namespace } = reference
  const expected = listExpectedWrites(manifests).find(({ placeholder }) => getManifestId(placeholder) === id)
  const writers = expected?.writers ?? (reference.isTolerated ? listOtherWorkloads(manifests, id).map(toWriter) : [])
  if (writers.length === 0) return false
  const objects = manifests.map(({ object }) => object)
  const clusterRoles = reader.mirror ? [] : reader.list('clusterroles.rbac.authorization.k8s.io')
  const mayCreate = (writer: PossibleWriter): boolean => {
    const account = `${writer.namespace}:${writer.serviceAccount}`
    return findGrantOf(account, { verb: 'create', resource, name }, namespace, [...objects, ...clusterRoles]).length > 0
  }
  // A script or a variable may come from a ConfigMap, and a role may name the object.
  const isInSettings = objects.some((object) => {
    const { data, rules } = object as ConfigMap & Partial<Pick<rbac.Role, 'rules'>>
    return containsName(JSON.stringify([data, rules]).replaceAll(/\\[nt]/g, ' '), name)
  })
  const isGivenName = (writer: PossibleWriter): boolean =>
    isInSettings || manifests.some((each) => toWriter(each).id === writer.id && declaresName(each.object, name))
  return writers.some((writer) => mayCreate(writer) && isGivenName(writer))
}

/** Lists the workloads that do not refer to an object, such as a CronJob that renews the pull Secret of the others. */
const listOtherWorkloads = (manifests: readonly LocatedManifest[], id: string): LocatedManifest[] =>
  manifests.filter((each) => hasPodTemplate(each.object) && listReferences([each]).every((used) => used.id !== id))

/** An operator that does not run creates nothing, so its objects must be declared. */
function hasRunningOperator(
  { options, system }: InstallTarget,
  manifests: readonly LocatedManifest[],
  { kind, namespace }: UnmetReference,
): boolean {
  if (kind === 'Namespace') return false
  if (system.internals.externalHandlers.has(OPERATOR_ADDRESS)) return true
  return manifests.some(
    ({ resource, object }) =>
      hasControllerForCrd(options.controllers, `CustomResourceDefinition/${resource}`) && mayActIn(object, namespace),
  )
}
