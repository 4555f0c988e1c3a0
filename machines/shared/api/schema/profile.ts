/** Builds an ApiProfile from generated data. */

import type { TableColumnDefinition } from '../printers/table.ts'
import type { Features } from '../versions/features.ts'
import { resolveSchemaReferences } from './link.ts'
import {
  type ApiProfile,
  formatApiVersion,
  formatGroupResource,
  type ResourceInfo,
  type SchemaWithUnresolvedRefs,
  type SubresourceInfo,
} from './schema.ts'

/** A resource's discovery information, with the name of its schema definition and its printer columns. */
export interface GeneratedResource {
  readonly plural: string
  readonly singular: string
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly namespaced: boolean
  readonly shortNames: readonly string[]
  readonly categories: readonly string[]
  readonly verbs: readonly string[]
  readonly subresources?: readonly SubresourceInfo[]
  readonly storageVersionHash?: string
  readonly deprecationWarning?: string
  readonly definition?: string
  readonly columns?: readonly TableColumnDefinition[]
}

export function createApiProfile(
  features: Features,
  schemas: Readonly<Record<string, SchemaWithUnresolvedRefs>>,
  resources: readonly GeneratedResource[],
): ApiProfile {
  const definitions = resolveSchemaReferences(schemas, features)
  return {
    features,
    definitions,
    resources: resources.map((resource) => toResourceInfo(resource, definitions, features)),
  }
}

function toResourceInfo(
  resource: GeneratedResource,
  definitions: ApiProfile['definitions'],
  features: Features,
): ResourceInfo {
  const { definition, subresources = [], columns, ...discovery } = resource
  return {
    ...discovery,
    features,
    name: formatGroupResource(discovery.plural, discovery.group),
    apiVersion: formatApiVersion(discovery.group, discovery.version),
    listKind: `${discovery.kind}List`,
    subresources: subresources.map(({ name }) => name),
    subresourceInfos: subresources,
    schema: definitions[definition ?? ''] ?? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    ...(columns === undefined ? {} : { columns }),
  }
}
