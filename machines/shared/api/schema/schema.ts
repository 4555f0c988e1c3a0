/**
 * Describes the resources that the API server serves. An ApiProfile holds them for one Kubernetes version, and custom
 * resources can be added to it (custom-resource.ts). Schema references are resolved by `linkSchemas`, so schemas may be
 * cyclic. All machines share a profile and look it up instead of storing it in their context.
 */

import type {
  CustomResourceColumnDefinition,
  CustomResourceSubresourceScale,
  ValidationRule,
} from 'kubernetes-types/apiextensions/v1.js'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { TableColumnDefinition } from '../printers/table.ts'
import type { Features } from '../versions/features.ts'

/** An entry of `x-kubernetes-validations`: a CEL expression that the value must satisfy. */
export type CelValidationRule = ValidationRule

/** The subset of OpenAPI v3 that Kubernetes uses, extended with Go type information. */
export interface Schema {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean'
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: Schema
  readonly items?: Schema
  readonly required?: readonly string[]
  readonly default?: unknown
  readonly enum?: readonly unknown[]
  /** The value format, such as `int32`, `int64`, `byte`, `date-time`, `micro-time`, `quantity` or `int-or-string`. */
  readonly format?: string
  readonly nullable?: boolean
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly exclusiveMinimum?: boolean
  readonly exclusiveMaximum?: boolean
  readonly multipleOf?: number
  readonly minLength?: number
  readonly maxLength?: number
  readonly minItems?: number
  readonly maxItems?: number
  readonly uniqueItems?: boolean
  readonly minProperties?: number
  readonly maxProperties?: number
  readonly allOf?: readonly Schema[]
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly not?: Schema
  readonly 'x-kubernetes-list-type'?: 'atomic' | 'set' | 'map'
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-map-type'?: 'atomic' | 'granular'
  readonly 'x-kubernetes-patch-merge-key'?: string
  readonly 'x-kubernetes-patch-strategy'?: string
  readonly 'x-kubernetes-int-or-string'?: boolean
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean
  readonly 'x-kubernetes-embedded-resource'?: boolean
  readonly 'x-kubernetes-validations'?: readonly CelValidationRule[]
  /** Empty and zero values are not serialized (Go's `omitempty` on a non-pointer field). */
  readonly omitZero?: boolean
  /** The full name of the Go type, such as `io.k8s.api.core.v1.Container`. Absent in custom resource schemas. */
  readonly definition?: string
  /** Those of the profile that the Go type belongs to. Present together with `definition`. */
  readonly features?: Features
}

/** A schema whose `$ref` references have not been resolved yet. */
export interface SchemaWithUnresolvedRefs
  extends Omit<
    Schema,
    'properties' | 'additionalProperties' | 'items' | 'definition' | 'features' | 'allOf' | 'anyOf' | 'oneOf' | 'not'
  > {
  readonly $ref?: string
  readonly properties?: Readonly<Record<string, SchemaWithUnresolvedRefs>>
  readonly additionalProperties?: SchemaWithUnresolvedRefs
  readonly items?: SchemaWithUnresolvedRefs
  readonly allOf?: readonly SchemaWithUnresolvedRefs[]
  readonly anyOf?: readonly SchemaWithUnresolvedRefs[]
  readonly oneOf?: readonly SchemaWithUnresolvedRefs[]
  readonly not?: SchemaWithUnresolvedRefs
}

export interface SubresourceInfo {
  readonly name: string
  readonly kind: string
  /** The API version of the subresource's kind if it differs from the parent's, such as `autoscaling/v1`. */
  readonly kindGroupVersion?: string
  readonly verbs: readonly string[]
}

/** The discovery information and schema of one version of an API resource. */
export interface ResourceInfo {
  /** The group-qualified name that kubectl uses, such as `deployments.apps` or `pods`. */
  readonly name: string
  readonly plural: string
  readonly singular: string
  readonly group: string
  readonly version: string
  /** The group and version, such as `apps/v1` or `v1`. */
  readonly apiVersion: string
  readonly kind: string
  readonly listKind: string
  readonly namespaced: boolean
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  readonly verbs: readonly string[]
  readonly subresources: readonly string[]
  /** The subresources with their kinds and verbs, as listed in discovery. */
  readonly subresourceInfos: readonly SubresourceInfo[]
  readonly storageVersionHash?: string
  readonly schema: Schema
  /** Those of the profile that serves the resource. */
  readonly features: Features
  /** The `kubectl get` columns of a built-in resource. */
  readonly columns?: readonly TableColumnDefinition[]
  /** The `kubectl get` columns of a custom resource, in addition to its name. */
  readonly printerColumns?: readonly PrinterColumn[]
  /** The field selector paths of a custom resource, such as `spec.color`, in addition to name and namespace. */
  readonly selectableFields?: readonly string[]
  readonly scale?: ScaleSubresourcePaths
  /** Set for a custom resource, which is validated only by its schema and does not support strategic merge patch. */
  readonly custom?: true
  /** The version in which the objects of a CRD are stored. */
  readonly storageVersion?: string
  /** The schema of `storageVersion`. Absent if a webhook converts between versions. */
  readonly storageSchema?: Schema
  /** Sent as a warning with every response for this version. */
  readonly deprecationWarning?: string
  /** When the CRD was established, in ms since the epoch. */
  readonly establishedAt?: number
  /** The CRD is being deleted, so creating objects is rejected. */
  readonly terminating?: true
  /** For an aggregated API, the address of the server that provides its read-only objects. */
  readonly servedBy?: string
}
/** The JSON paths behind a custom resource's scale subresource, such as `.spec.replicas`. */
export type ScaleSubresourcePaths = CustomResourceSubresourceScale
/** An additionalPrinterColumns entry of a CustomResourceDefinition. */
export type PrinterColumn = CustomResourceColumnDefinition

/** The API resources and schemas of one Kubernetes version. */
export interface ApiProfile {
  /** The release and its feature gates. */
  readonly features: Features
  /** The served resources, in discovery order. */
  readonly resources: readonly ResourceInfo[]
  /** Linked schemas by definition name. */
  readonly definitions: Readonly<Record<string, Schema>>
}

/**
 * Finds a resource by a name such as `pods` or `deployments.apps`. If it has several versions, returns the preferred
 * one, which is first in discovery.
 */
export const findResourceByName = (profile: ApiProfile, name: string): ResourceInfo | undefined =>
  getResourceIndex(profile).byName.get(name)
export const findResourceByKind = (profile: ApiProfile, apiVersion: string, kind: string): ResourceInfo | undefined =>
  getResourceIndex(profile).byKind.get(`${apiVersion} ${kind}`)
/** Finds a resource by group, version and plural name, as in a request path: `('apps', 'v1', 'deployments')`. */
export const findResourceByGvr = (
  profile: ApiProfile,
  group: string,
  version: string,
  plural: string,
): ResourceInfo | undefined => getResourceIndex(profile).byPath.get(`${group}/${version}/${plural}`)
/** Finds a resource by short, singular or plural name, optionally with a group: `deploy`, `deployment.apps`, `hpa`. */
export const findResourceByAlias = (profile: ApiProfile, alias: string): ResourceInfo | undefined =>
  getResourceIndex(profile).byAlias.get(alias.toLowerCase())

export const formatGroupResource = (plural: string, group: string): string =>
  group === '' ? plural : `${plural}.${group}`
export const formatApiVersion = (group: string, version: string): string =>
  group === '' ? version : `${group}/${version}`

interface ResourceIndex {
  readonly byName: ReadonlyMap<string, ResourceInfo>
  readonly byKind: ReadonlyMap<string, ResourceInfo>
  readonly byPath: ReadonlyMap<string, ResourceInfo>
  readonly byAlias: ReadonlyMap<string, ResourceInfo>
}

const getResourceIndex = memoizeByIdentity(({ resources }: ApiProfile): ResourceIndex => buildResourceIndex(resources))

function buildResourceIndex(resources: readonly ResourceInfo[]): ResourceIndex {
  const byName = new Map<string, ResourceInfo>()
  const byKind = new Map<string, ResourceInfo>()
  const byPath = new Map<string, ResourceInfo>()
  const byAlias = new Map<string, ResourceInfo>()
  for (const resourceInfo of resources) {
    const { plural, singular, group, version, shortNames } = resourceInfo
    setIfAbsent(byName, resourceInfo.name, resourceInfo)
    setIfAbsent(byKind, `${resourceInfo.apiVersion} ${resourceInfo.kind}`, resourceInfo)
    setIfAbsent(byPath, `${group}/${version}/${plural}`, resourceInfo)
    for (const alias of [plural, singular, ...shortNames]) {
      setIfAbsent(byAlias, alias, resourceInfo)
      if (group === '') continue
      setIfAbsent(byAlias, `${alias}.${group}`, resourceInfo)
      setIfAbsent(byAlias, `${alias}.${version}.${group}`, resourceInfo)
    }
  }
  return { byName, byKind, byPath, byAlias }
}

function setIfAbsent<V>(map: Map<string, V>, key: string, value: V): void {
  if (!map.has(key)) map.set(key, value)
}
