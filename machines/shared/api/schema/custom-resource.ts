/** Adds custom resources to an ApiProfile. */
import {
  type ApiProfile,
  formatApiVersion,
  formatGroupResource,
  type PrinterColumn,
  type ResourceInfo,
  type ScaleSubresourcePaths,
  type Schema,
} from './schema.ts'

/**
 * Describes one version of a custom resource, as a CustomResourceDefinition does. `schema` covers the whole object,
 * with `apiVersion`, `kind` and `metadata` added automatically; without a schema, all fields are preserved.
 */
export interface CustomResourceOptions {
  /** The resource's plural name in lower case, such as `websites`. */
  readonly plural: string
  readonly singular?: string
  /** The API group, such as `example.com`. */
  readonly group: string
  /** The API version within the group, such as `v1`. */
  readonly version: string
  readonly kind: string
  readonly listKind?: string
  readonly namespaced: boolean
  readonly shortNames?: readonly string[]
  readonly categories?: readonly string[]
  readonly subresources?: readonly ('status' | 'scale')[]
  /** The OpenAPI v3 schema of the whole object. */
  readonly schema?: Schema
  /** The columns that `kubectl get` shows. */
  readonly printerColumns?: readonly PrinterColumn[]
  /** The fields that a field selector may use. */
  readonly selectableFields?: readonly string[]
  /** Where the `scale` subresource finds the replica counts and the selector. */
  readonly scale?: ScaleSubresourcePaths
  /** The version in which objects are stored in etcd. */
  readonly storageVersion?: string
  /** The schema of the version in which objects are stored. */
  readonly storageSchema?: Schema
  readonly deprecationWarning?: string
  /** When the CRD became Established, in milliseconds since 1970. The simulator sets this field itself. */
  readonly establishedAt?: number
  /** Set by the simulator while the CRD is being deleted. New objects are then refused. */
  readonly terminating?: true
  /** Set by the simulator if an aggregated API server serves the resource. */
  readonly servedBy?: string
}

/** Returns a profile that also serves the given custom resources. */
export function withCustomResources(profile: ApiProfile, resources: readonly CustomResourceOptions[]): ApiProfile {
  if (resources.length === 0) return profile
  return {
    ...profile,
    resources: [...profile.resources, ...resources.map((options) => toResourceInfo(options, profile))],
  }
}

const CUSTOM_VERBS = ['delete', 'deletecollection', 'get', 'list', 'patch', 'create', 'update', 'watch']
const AGGREGATED_VERBS = ['get', 'list']
const SUBRESOURCE_VERBS = ['get', 'patch', 'update']

function toResourceInfo(options: CustomResourceOptions, profile: ApiProfile): ResourceInfo {
  const { plural, group, version, kind, namespaced } = options
  const subresources = options.subresources ?? []
  const schema = withMetadata(
    options.schema ?? { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    profile,
  )
  return {
    name: formatGroupResource(plural, group),
    features: profile.features,
    plural,
    singular: options.singular ?? kind.toLowerCase(),
    group,
    version,
    apiVersion: formatApiVersion(group, version),
    kind,
    listKind: options.listKind ?? `${kind}List`,
    namespaced,
    shortNames: options.shortNames ?? [],
    categories: options.categories ?? [],
    verbs: options.servedBy === undefined ? CUSTOM_VERBS : AGGREGATED_VERBS,
    subresources,
    subresourceInfos: subresources.map((name) => ({
      name,
      ...(name === 'scale' ? { kind: 'Scale', kindGroupVersion: 'autoscaling/v1' } : { kind }),
      verbs: SUBRESOURCE_VERBS,
    })),
    schema,
    ...(options.storageSchema && {
      storageSchema: options.storageSchema === options.schema ? schema : withMetadata(options.storageSchema, profile),
    }),
    ...pickDefined(options, [
      'deprecationWarning',
      'printerColumns',
      'selectableFields',
      'scale',
      'storageVersion',
      'establishedAt',
      'terminating',
      'servedBy',
    ]),
    custom: true,
  }
}

const pickDefined = <K extends keyof CustomResourceOptions>(
  options: CustomResourceOptions,
  fields: readonly K[],
): Pick<CustomResourceOptions, K> =>
  Object.fromEntries(
    fields.flatMap((field) => (options[field] === undefined ? [] : [[field, options[field]]])),
  ) as Pick<CustomResourceOptions, K>

/** Every object has `apiVersion`, `kind` and `metadata`. Its schema may constrain the first two, and the names. */
function withMetadata(schema: Schema, profile: ApiProfile): Schema {
  const { apiVersion, kind, metadata } = schema.properties ?? {}
  const objectMeta = profile.definitions['io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'] ?? { type: 'object' }
  const names = metadata?.properties
  return {
    ...schema,
    properties: {
      ...schema.properties,
      apiVersion: { ...apiVersion, type: 'string' },
      kind: { ...kind, type: 'string' },
      metadata: names ? { ...objectMeta, properties: { ...objectMeta.properties, ...names } } : objectMeta,
    },
  }
}
