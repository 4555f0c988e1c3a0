/**
 * Sends the fuzzer's requests to the simulator and to a real API server, and compares the answers.
 *
 * Both servers hold the corpus and run no controllers. Every case is a dry run, which returns the object that would be
 * stored, so cases are independent of each other and one disagreement does not cause more.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type { ApiProfile } from '#api/schema/schema'
import type { FeatureGates } from '#api/versions/features'
import type { KubernetesVersion } from '#api/versions/releases'
import { isRecord } from '#base/collections/records'
import type { Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { Client, type Request } from '#test/support/api-server/fuzz-client'
import { startRealApiServer } from '#test/support/real-kubernetes'
import { collectionPath, findResource, instantiate, listServedTemplates } from './corpus.ts'
import { seedBatch } from './fuzzer.ts'
import { generateRequest } from './requests.ts'

type Send = (request: Request) => Promise<{
  readonly code: number
  readonly headers: Readonly<Record<string, unknown>>
  readonly body: string
}>

/** What is compared of a response. */
export interface Answer {
  readonly code: number
  /** The distinct paths of the causes of a rejection, sorted. */
  readonly fields?: readonly string[]
  readonly object?: unknown
  readonly warnings?: readonly string[]
  /** Shown, but not compared. */
  readonly message?: string
}

/** Requests on which the two servers once disagreed, with the real answers. */
export const ANSWERS_FILE = 'test/integration/fuzz/answers.jsonl'
export interface RecordedCase {
  readonly version: KubernetesVersion
  readonly request: Request
  readonly answer: Answer
}

const REAL_RELEASES: Readonly<Record<string, string>> = { '1.32': '1.32.3', '1.33': '1.33.4', '1.34': '1.34.3' }
/** The patch release of the real server, which can differ from the one that the simulator reports. */
export const toRealRelease = (version: KubernetesVersion): string => REAL_RELEASES[version] ?? `${version}.0`

/** The real releases that the simulator is compared with. */
export const COMPARED_VERSIONS: readonly KubernetesVersion[] = ['1.32', '1.34']

/** The ways in which two answers can differ, the most serious first. */
export const ASPECTS = ['acceptance', 'status code', 'field paths', 'stored object', 'warnings'] as const
export type Aspect = (typeof ASPECTS)[number]

export function findDifference(real: Answer, simulated: Answer): Aspect | undefined {
  if (real.code < 300 !== simulated.code < 300) return 'acceptance'
  if (real.code !== simulated.code) return 'status code'
  if (!isDeepStrictEqual(real.fields, simulated.fields)) return 'field paths'
  if (!isDeepStrictEqual(real.object, simulated.object)) return 'stored object'
  return isDeepStrictEqual(real.warnings, simulated.warnings) ? undefined : 'warnings'
}

/** Requests contain these in place of the values that each server chose for the object in the path. */
const UID = '00000000-0000-4000-8000-000000000000'
const RESOURCE_VERSION = '987654321'
const TIME = '2020-02-02T02:02:02Z'

/** One of the two servers, with the corpus installed. */
class ServerUnderTest {
  private readonly send: Send
  private readonly objectsByPath = new Map<string, ApiObject>()

  constructor(send: Send) {
    this.send = send
  }

  /** @param settle Waits until the server's caches hold what was created. */
  async install(profile: () => ApiProfile, settle: () => Promise<void>): Promise<void> {
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } }
    const templates = [account, ...listServedTemplates(profile())].filter(({ kind }) => !/Review|^Binding/.test(kind))
    for (const [index, template] of templates.entries()) {
      const body = withoutRandomChoices(instantiate(template), index)
      const collection = collectionPath(findResource(profile(), template))
      const response = await this.send({ method: 'POST', path: collection, body })
      if (response.code !== 201) throw new Error(`corpus.yaml: ${template.kind} was rejected: ${response.body}`)
      this.objectsByPath.set(`${collection}/${body.metadata.name}`, body)
      if (/ServiceAccount|LimitRange|Definition|Widget/.test(template.kind)) await settle()
    }
    // The server's own controllers have written some statuses by now.
    for (const path of this.objectsByPath.keys())
      this.objectsByPath.set(path, JSON.parse((await this.send({ method: 'GET', path })).body))
  }

  /** Generates cases that any server with the corpus can answer. */
  generateBatch(profile: ApiProfile, batch: number): readonly Request[] {
    const objects = [...this.objectsByPath.values()].map((object) => normalize(object) as ApiObject)
    const list = ({ kind, apiVersion }: Pick<ApiObject, 'kind' | 'apiVersion'>) =>
      objects.filter((object) => object.kind === kind && object.apiVersion === apiVersion)
    return seedBatch(batch).map((random) => toDryRun(generateRequest(random, profile, list, '-new')))
  }

  async answer(request: Request): Promise<Answer> {
    const [path = ''] = request.path.split('?')
    const target = this.objectsByPath.get(path) ?? this.objectsByPath.get(path.slice(0, path.lastIndexOf('/')))
    const { uid = UID, resourceVersion = RESOURCE_VERSION } = target?.metadata ?? {}
    const text = JSON.stringify(request).replaceAll(UID, uid).replaceAll(RESOURCE_VERSION, resourceVersion)
    const { code, headers, body } = await this.send(JSON.parse(text))
    const result = body.startsWith('{') ? JSON.parse(body) : {}
    if (code >= 300) {
      const { message = body, details } = result as Status
      const fields = [...new Set(details?.causes?.map(({ field = '' }) => field))].sort()
      return { code, fields, message }
    }
    // The lists of the two servers hold different objects of their own, and their rules are in no particular order.
    if (request.method === 'GET' || /List$|RulesReview/.test(result.kind)) return { code }
    const warnings = String(headers['warning'] ?? '').match(/(?<=299 - ")(\\.|[^"])*/g) ?? []
    return { code, object: normalize(result), warnings: warnings.toSorted() }
  }
}

export async function startSimulatedServer(kubernetesVersion: KubernetesVersion, featureGates: FeatureGates = {}) {
  const client = new Client(
    createCluster({ apiOnly: true, disabledAdmissionPlugins: [], kubernetesVersion, featureGates }),
  )
  const server = new ServerUnderTest(async (request) => client.send(request))
  const settle = async () => client.advance(5_000)
  await settle()
  await server.install(() => client.cluster.reader.profile, settle)
  return { server, profile: client.cluster.reader.profile }
}

/** Starts a real server that is configured like the simulated one. The caller must be in a loopback-only namespace. */
export async function startRealServer(release: string, profile: ApiProfile) {
  const flags = ['--authorization-mode=RBAC', '--allow-privileged', '--service-cluster-ip-range=10.96.0.0/16']
  const { send, stop } = await startRealApiServer(release, { flags, featureGates: profile.features.gates })
  const server = new ServerUnderTest(async ({ method, path, headers, body }) => {
    const request = {
      method,
      path,
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    }
    // A handler that panics closes the connection.
    const response = await send(request).catch((error) => ({ code: 500, headers: {}, body: String(error) }))
    return { ...response, body: response.body.toString() }
  })
  await server.install(
    () => profile,
    () => sleep(1_000),
  )
  return { server, stop }
}

/** Fixes what a server would otherwise choose at random, so that both hold the same object. */
function withoutRandomChoices(object: ApiObject, index: number): ApiObject {
  const { spec } = object as { spec?: { type?: string; ports?: object[] } }
  if (object.kind === 'Pod') return { ...object, spec: { ...spec, automountServiceAccountToken: false } } as ApiObject
  if (object.kind !== 'Service') return object
  const ports = spec?.type === 'LoadBalancer' ? spec.ports?.map((port) => ({ ...port, nodePort: 30_001 })) : spec?.ports
  return { ...object, spec: { clusterIP: `10.96.0.${index}`, ...spec, ports } } as ApiObject
}

function toDryRun(request: Request): Request {
  const { method, path, body } = request
  // A watch does not end.
  if (method === 'GET') return { ...request, path: path.replaceAll('watch=', 'pretty=') }
  // The body of a deletion replaces its query.
  if (method === 'DELETE' && (isRecord(body) || body === null))
    return { ...request, body: { ...body, dryRun: ['All'] } }
  return { ...request, path: `${path}${path.includes('?') ? '&' : '?'}dryRun=All` }
}

/** Replaces identifiers, allocations and the current time. Field ownership has tests of its own. */
function normalize(object: unknown): unknown {
  return JSON.parse(JSON.stringify(object), function (this: Record<string, unknown>, key, value) {
    if (key === 'managedFields') return undefined
    if (/^(nodePort|healthCheckNodePort)$/.test(key) && value >= 30_000) return 30_001
    if (typeof value !== 'string') return value
    if (key === 'resourceVersion' && 'creationTimestamp' in this) return RESOURCE_VERSION
    if (key === 'token' && 'expirationTimestamp' in this) return 'token'
    if (key === 'expirationTimestamp' || /^20(2[6-9]|[3-9]\d)-\d\d-\d\dT/.test(value)) return TIME
    const isGenerated = key === 'name' && typeof this['generateName'] === 'string' && value.length > 5
    return (isGenerated ? value.replace(/[b-z2-9]{5}$/, '') : value)
      .replace(/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, UID)
      .replace(/^kube-api-access-.*/, 'kube-api-access')
      .replace(/^10\.(96\.([1-9]\d*\.\d+|0\.0)|200\.0\.0)$/, '10.96.1.1')
  })
}
