/** Follows the references from a route, its class or its Services to the custom resources that configure them. */
import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, networking } from '#protocol/objects'
import { type HttpRoute, listItems } from '../gateways/gateway-api.ts'
import { listRules } from '../gateways/http-matches.ts'
import { listObjectsOfKind, REFERENCED_KINDS } from './custom-kinds.ts'
import { type FieldRule, type FieldRules, listFieldGaps } from './field-rules.ts'

export interface Reference {
  /** The ID of the object that has the reference. */
  readonly object: string
  readonly field: string
  /** The target, as the field names it. */
  readonly name: string
  /** Undefined if the cluster lacks the target, or the controller does not watch its kind. */
  readonly target: { readonly spec: unknown; readonly rule: FieldRule } | undefined
}

interface ReferenceAnnotation {
  readonly kinds: readonly (keyof typeof REFERENCED_KINDS)[]
  readonly listNames: (value: string) => string[]
  /** Returns what the annotation calls an object. Default: the name, within the same namespace. */
  readonly formatName?: (target: ApiObject) => string
}

const MIDDLEWARES = ['Middleware.traefik.io', 'Middleware.traefik.containo.us'] as const
const BACKEND_CONFIG: ReferenceAnnotation = {
  kinds: ['BackendConfig.cloud.google.com'],
  // The names are the strings among the values of JSON such as `{"default": "a", "ports": {"80": "b"}}`.
  listNames: (json) => [...json.matchAll(/:\s*"([^"]+)"/g)].map(([, name]) => name as string),
}
const REFERENCE_ANNOTATIONS: ReadonlyMap<string, ReferenceAnnotation> = new Map(
  Object.entries({
    'traefik.ingress.kubernetes.io/router.middlewares': {
      kinds: MIDDLEWARES,
      listNames: (list) => list.match(/[^,\s]+/g) ?? [],
      formatName: ({ metadata }) => `${metadata.namespace}-${metadata.name}@kubernetescrd`,
    },
    'cloud.google.com/backend-config': BACKEND_CONFIG,
    'beta.cloud.google.com/backend-config': BACKEND_CONFIG,
    'networking.gke.io/v1beta1.FrontendConfig': {
      kinds: ['FrontendConfig.networking.gke.io'],
      listNames: (name) => [name],
    },
  } satisfies Record<string, ReferenceAnnotation>),
)

/** Lists the references in the annotations of an object, in an IngressClass's `parameters` and in a rule's filters. */
export function listReferences(caches: InformerCaches, kind: string, source: ApiObject): Reference[] {
  const references = [
    ...listAnnotationReferences(caches, source),
    ...(kind === 'IngressClass' ? listParameterReferences(caches, source) : []),
    ...(kind === 'HTTPRoute' ? listFilterReferences(caches, source) : []),
  ]
  return references.map((reference) => ({ ...reference, object: formatObjectId(kind, source.metadata) }))
}

/** Reports a reference for each field of its target that is not simulated. */
export function listTargetGaps({ object, field, name, target }: Reference): SimulationGapOccurrence[] {
  if (target === undefined) return []
  const gaps = listFieldGaps(target.rule, target.spec, 'spec')
  return gaps.map((gap) => ({ feature: gap.feature, object, field, detail: `${gap.field} of ${name}` }))
}

type FieldReference = Omit<Reference, 'object'>

function findTarget(
  caches: InformerCaches,
  kinds: readonly string[],
  isTarget: (object: ApiObject) => boolean,
): Reference['target'] {
  for (const kind of kinds) {
    const target: (ApiObject & { readonly spec?: unknown }) | undefined = listObjectsOfKind(caches, kind).find(isTarget)
    if (target !== undefined) return { spec: target.spec, rule: (REFERENCED_KINDS as FieldRules)[kind] ?? false }
  }
  return undefined
}

const isNeighbour =
  (source: ApiObject, name: string) =>
  ({ metadata }: ApiObject) =>
    metadata.name === name && metadata.namespace === source.metadata.namespace

function listAnnotationReferences(caches: InformerCaches, source: ApiObject): FieldReference[] {
  return Object.entries(source.metadata.annotations ?? {}).flatMap(([key, value]) => {
    const annotation = REFERENCE_ANNOTATIONS.get(key)
    if (annotation === undefined) return []
    const { kinds, listNames, formatName } = annotation
    return listNames(value).map((name) => {
      const isTarget = formatName ? (each: ApiObject) => formatName(each) === name : isNeighbour(source, name)
      return { field: `metadata.annotations[${key}]`, name, target: findTarget(caches, kinds, isTarget) }
    })
  })
}

function listParameterReferences(
  caches: InformerCaches,
  { spec }: ApiObject & Pick<networking.IngressClass, 'spec'>,
): FieldReference[] {
  if (spec?.parameters === undefined) return []
  const { apiGroup, kind, name } = spec.parameters
  const target = findTarget(caches, [`${kind}.${apiGroup}`], ({ metadata }) => metadata.name === name)
  return [{ field: 'spec.parameters', name, target }]
}

const listFilterReferences = (caches: InformerCaches, route: HttpRoute): FieldReference[] =>
  listRules(route).flatMap(({ filters }, i) =>
    listItems(filters).flatMap(({ extensionRef }, j) => {
      if (extensionRef?.kind !== 'Middleware') return []
      const { name = '' } = extensionRef
      const target = findTarget(caches, MIDDLEWARES, isNeighbour(route, name))
      return { field: `spec.rules[${i}].filters[${j}]`, name, target }
    }),
  )
