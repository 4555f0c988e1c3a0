/** CustomResourceDefinition types and condition helpers (types.go and helpers.go in apiextensions/v1). */

import type {
  CustomResourceDefinitionNames,
  CustomResourceDefinitionVersion,
} from 'kubernetes-types/apiextensions/v1.js'
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { findStatusCondition } from '../meta/conditions.ts'
import type { Schema } from '../schema/schema.ts'

export const CRD_RESOURCE: ResourceName = 'customresourcedefinitions.apiextensions.k8s.io'
/** The finalizer that blocks deletion of a CRD until its custom resources are deleted. */
export const CRD_CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io'

export type CrdNames = CustomResourceDefinitionNames
export interface CrdVersion extends Omit<CustomResourceDefinitionVersion, 'schema'> {
  readonly schema?: { readonly openAPIV3Schema?: Schema }
}
export interface CrdCondition {
  readonly type: 'NamesAccepted' | 'Established' | 'Terminating'
  readonly status: 'True' | 'False' | 'Unknown'
  readonly lastTransitionTime?: string
  readonly reason: string
  readonly message: string
}
export interface CustomResourceDefinition extends ApiObject {
  readonly spec: {
    readonly group: string
    readonly scope: 'Cluster' | 'Namespaced'
    readonly names: CrdNames
    readonly versions: readonly CrdVersion[]
    readonly conversion?: { readonly strategy?: string }
  }
  readonly status?: {
    readonly conditions?: readonly CrdCondition[] | null
    readonly acceptedNames?: CrdNames
    readonly storedVersions?: readonly string[]
  }
}

export const isCrdConditionTrue = (crd: CustomResourceDefinition, type: CrdCondition['type']): boolean =>
  findStatusCondition(crd.status, type)?.status === 'True'

/**
 * Sets a condition, updating `lastTransitionTime` only if its status changes (`SetCRDCondition`).
 *
 * @param at The API server's time, in ms since the epoch.
 */
export function withCrdCondition(
  crd: CustomResourceDefinition,
  { type, status, reason, message }: CrdCondition,
  at: number,
): CustomResourceDefinition {
  const previous = findStatusCondition(crd.status, type)
  const lastTransitionTime =
    previous?.status === status ? (previous.lastTransitionTime ?? formatRfc3339(at)) : formatRfc3339(at)
  const updated: CrdCondition = { type, status, lastTransitionTime, reason, message }
  const existing = crd.status?.conditions ?? []
  const conditions =
    previous === undefined
      ? [...existing, updated]
      : existing.map((condition) => (condition === previous ? updated : condition))
  return { ...crd, status: { ...crd.status, conditions } }
}
