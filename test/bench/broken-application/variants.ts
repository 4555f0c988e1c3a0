/** The mutants of the application, each with one mistake, and its correct variants for other platforms. */
import assert from 'node:assert/strict'
import type { ApiObject } from '#protocol/objects'
import { APPLICATION, type Manifests } from './application.ts'

/**
 * What a variant does on a real cluster that enforces policies, has both proxies in the namespace `ingress-nginx`,
 * and whose clients verify certificates. A `latent` mutant loses something, but passes this test.
 */
export type Effect = 'breaks' | 'latent' | 'harmless' | 'correct'

export interface Variant {
  readonly name: string
  readonly effect: Effect
  readonly manifests: Manifests
}

type Path = readonly (string | number)[]

/** The names, references, ports, selectors and classes. */
const MUTATED_FIELD =
  /(^|\.)(name|namespace|\w+Name|key|subPath|port|\w+Port|number|host|hostname|hosts\.\d|hostnames\.\d|app|path|path\.value)$/

/** Every other mutant breaks the test. */
const OTHER_EFFECTS: readonly (readonly [RegExp, Effect])[] = [
  [/^(HorizontalPodAutoscaler|PodDisruptionBudget)\S+ (delete|spec)/, 'latent'],
  [/^NetworkPolicy\/deny delete|serviceName$/, 'latent'],
  [/^(Deployment|StatefulSet|Ingress|HTTPRoute|NetworkPolicy)\S+ metadata.name$/, 'harmless'],
  [/^(HorizontalPodAutoscaler|PodDisruptionBudget)\S+ metadata.name$/, 'harmless'],
  [/containers.0.name$|^Service\/\S+ spec.ports.0.name$|\/(api|db) .*containerPort$/, 'harmless'],
  // ingress-nginx falls back to the names in the certificate.
  [/^Ingress.*tls.0.hosts/, 'harmless'],
]

const getId = ({ kind, metadata }: ApiObject): string => `${kind}/${metadata.name}`

const omit = (manifests: Manifests, ...ids: string[]): Manifests =>
  manifests.filter((object) => !ids.includes(getId(object)))

/** Returns a copy in which one field has the value, or is absent if the value is undefined. */
function setField(manifests: Manifests, id: string, path: Path, value: unknown): Manifests {
  const copy = structuredClone(manifests)
  let parent: object | undefined = copy.find((object) => getId(object) === id)
  for (const key of path.slice(0, -1)) parent = parent && Reflect.get(parent, key)
  assert.ok(parent, `${id} has no place for ${path.join('.')}`)
  const key = String(path.at(-1))
  if (value === undefined) Reflect.deleteProperty(parent, key)
  else Reflect.set(parent, key, value)
  return copy
}

function listLeaves(value: unknown, path: Path = []): (readonly [Path, unknown])[] {
  if (typeof value !== 'object' || value === null) return [[path, value]]
  return Object.entries(value).flatMap(([key, each]) => listLeaves(each, [...path, key]))
}

function* mutate(object: ApiObject): Generator<readonly [string, Manifests]> {
  const id = getId(object)
  yield ['delete', omit(APPLICATION, id)]
  for (const [path, value] of listLeaves(object)) {
    const field = path.join('.').replace('spec.template.spec.', '')
    const replace = (wrong: unknown) => setField(APPLICATION, id, path, wrong)
    const text = String(value)
    const [section, key] = path
    if (section === 'data' || section === 'stringData')
      yield [`${field} key`, setField(replace(undefined), id, [section, `${key}x`], value)]
    else if (MUTATED_FIELD.test(field)) yield [field, replace(typeof value === 'number' ? value + 1 : `${text}x`)]

    if (!text.includes('://')) continue
    yield [`${field} host`, replace(text.replace(/:(?=\d)/, 'x:'))]
    yield [`${field} domain`, replace(text.replace(/:(?=\d)/, '.prod:'))]
    yield [`${field} port`, replace(text.replace(/\d+/, (port) => String(Number(port) + 1)))]
  }
}

const MUTANTS = APPLICATION.flatMap((object) =>
  [...mutate(object)].map(([mutation, manifests]): Variant => {
    const name = `${getId(object)} ${mutation}`
    const effect = OTHER_EFFECTS.find(([pattern]) => pattern.test(name))?.[1] ?? 'breaks'
    return { name, effect, manifests }
  }),
)

const edit = (id: string, field: string, value: unknown, manifests = APPLICATION): Manifests =>
  setField(manifests, id, field.split('.'), value)

const OWN_INGRESS_CLASS = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: 'public' },
  spec: { controller: 'k8s.io/ingress-nginx' },
}

const CORRECT_MANIFESTS: Readonly<Record<string, Manifests>> = {
  unchanged: APPLICATION,
  'Ingress class traefik': edit('Ingress/web', 'spec.ingressClassName', 'traefik'),
  'own IngressClass of ingress-nginx': [OWN_INGRESS_CLASS, ...edit('Ingress/web', 'spec.ingressClassName', 'public')],
  'regular expression as a path': edit(
    'Ingress/web',
    'spec.rules.0.http.paths.0',
    { path: '/(.*)', pathType: 'ImplementationSpecific', backend: { service: { name: 'web', port: { number: 80 } } } },
    edit('Ingress/web', 'metadata.annotations', { 'nginx.ingress.kubernetes.io/use-regex': 'true' }),
  ),
  'Gateway proxies in their own namespace': edit('NetworkPolicy/api', 'spec.ingress.0.from.1.namespaceSelector', {
    matchLabels: { 'kubernetes.io/metadata.name': 'envoy-gateway-system' },
  }),
  'storage class of the platform': edit('PersistentVolumeClaim/data', 'spec.storageClassName', 'gp3'),
  'Gateway of the platform': omit(
    edit('HTTPRoute/api', 'spec.parentRefs', [{ name: 'shared', namespace: 'platform' }]),
    'Gateway/edge',
    'GatewayClass/edge',
  ),
  'GatewayClass of the platform': omit(APPLICATION, 'GatewayClass/edge'),
  'certificate from cert-manager': omit(
    edit('Ingress/web', 'metadata.annotations', { 'cert-manager.io/cluster-issuer': 'acme' }),
    'Secret/web-tls',
  ),
  'no declared ports': edit('Deployment/api', 'spec.template.spec.containers.0.ports', undefined),
}

export const VARIANTS: readonly Variant[] = [
  ...Object.entries(CORRECT_MANIFESTS).map(([name, manifests]): Variant => ({ name, effect: 'correct', manifests })),
  ...MUTANTS,
]
