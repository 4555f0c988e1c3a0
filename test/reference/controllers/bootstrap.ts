/**
 * Compares the objects that exist after startup: those created by the API server, and those added by the controllers
 * and the scheduler.
 */

import { join } from 'node:path'
import { getResourceCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiObject, Service } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { ApiserverHarness } from '#test/support/api-server/harness'
import { RecordingComparison } from '#test/support/api-server/recording-comparison'
import { profile } from '#test/support/profile'
import { type RecordingFamily, type ReplayOutcome, summarizeOutcomes } from '../family.ts'
import { RECORDED_RELEASE } from '../recorded-release.ts'
import { readJsonFile } from '../recording-files.ts'

type ObjectsByKind = Readonly<Record<string, readonly ApiObject[]>>
interface BootstrapRecording {
  readonly apiserverOnly: { readonly etcdKeys: readonly RecordedEtcdKey[]; readonly objects: ObjectsByKind }
  readonly withControllers: { readonly objectsAdded: ObjectsByKind }
}
interface RecordedEtcdKey {
  readonly key: string
  readonly createRevision: number
}
type ObjectLister = (resource: string) => readonly ApiObject[]

/** Starts a standalone API server and a full control plane, once each. */
export const clusterBootstrapFamily: RecordingFamily = {
  area: 'controllers',
  family: 'bootstrap',
  replay(folder) {
    const recorded = readJsonFile<BootstrapRecording>(join(folder, 'controllers/bootstrap.json'))
    if (recorded === undefined) return undefined
    const { apiserverOnly, withControllers } = withDefaultPort(recorded)
    const server = new ApiserverHarness()
    const listFromApiServer: ObjectLister = (resource) => getResourceCache(server.cache, resource).objects.values()
    const cluster = createCluster({ ...RECORDED_RELEASE, nodes: 0 })
    cluster.run(CONTROLLER_STARTUP_MS)
    return summarizeOutcomes('controllers', 'bootstrap', [
      ...compareObjects(apiserverOnly.objects, listFromApiServer, ''),
      ...compareObjects(withControllers.objectsAdded, (resource) => cluster.get(resource), 'with controllers: '),
      ...ORDERED_KINDS.map(([kind, prefix]) =>
        compareCreationOrder(kind, listNamesInCreationOrder(apiserverOnly.etcdKeys, prefix), listFromApiServer),
      ),
    ])
  },
}

/** The time from the default ServiceAccount, for which `createCluster` waits, until the objects are compared. */
const CONTROLLER_STARTUP_MS = 10_500

/** Replaces the arbitrary free port of the recorded API server with 6443. */
function withDefaultPort(recorded: BootstrapRecording): BootstrapRecording {
  const [service] = recorded.apiserverOnly.objects['Service'] as readonly Service[]
  const recordedPort = `${service?.spec?.ports?.[0]?.targetPort}`
  return JSON.parse(JSON.stringify(recorded).replaceAll(`ort":${recordedPort}`, 'ort":6443')) as BootstrapRecording
}

/** Returns one outcome per recorded object and, for the standalone API server, one per unexpected object. */
function compareObjects(recorded: ObjectsByKind, lookup: ObjectLister, namePrefix: string): readonly ReplayOutcome[] {
  return Object.entries(recorded).flatMap(([kind, objects]) => {
    const actual = lookup(getResourceName(kind))
    const outcomes = objects.map((object) => {
      const name = `${namePrefix}${kind} ${getObjectKey(object)}`
      const match = actual.find((candidate) => namesMatch(getObjectKey(object), getObjectKey(candidate)))
      return { name, differences: match === undefined ? ['is missing'] : diffObject(object, match) }
    })
    const isApiServerOnly = namePrefix === ''
    const unexpected = actual.filter(
      (candidate) => !objects.some((object) => namesMatch(getObjectKey(object), getObjectKey(candidate))),
    )
    return isApiServerOnly
      ? [
          ...outcomes,
          ...unexpected.map((candidate) => ({
            name: `${kind} ${getObjectKey(candidate)}`,
            differences: ['is unexpected'],
          })),
        ]
      : outcomes
  })
}

function diffObject(recorded: ApiObject, actual: ApiObject): readonly string[] {
  const comparison = new RecordingComparison()
  const { apiVersion: _, kind: __, metadata, ...parts } = actual
  const { resourceVersion: ___, ...stableMetadata } = metadata
  comparison.compare(maskVolatileFields(recorded), maskVolatileFields({ metadata: stableMetadata, ...parts }))
  return comparison.differences
}

/** Masks resource versions and the timestamps in Event names, which depend on all earlier activity. */
const maskVolatileFields = (object: object): unknown =>
  JSON.parse(
    JSON.stringify(object, (key, value) => (key === 'resourceVersion' ? undefined : value)).replace(
      EVENT_NAME_SUFFIX,
      '.<drawn>',
    ),
  )
const EVENT_NAME_SUFFIX = /\.[0-9a-f]{16}(?=")/g

const getResourceName = (kind: string): string =>
  profile.resources.find((resourceInfo) => resourceInfo.kind === kind && resourceInfo.group !== 'events.k8s.io')
    ?.name ?? kind
const getObjectKey = ({ metadata }: ApiObject): string =>
  metadata.namespace === undefined ? metadata.name : `${metadata.namespace}/${metadata.name}`
/** Ignores the generated parts of Event names and API server identities. */
const namesMatch = (recorded: string, actual: string): boolean =>
  maskGeneratedName(recorded) === maskGeneratedName(actual)
const maskGeneratedName = (name: string): string =>
  name.replace(/\.[0-9a-f]{16}$/, '.<drawn>').replace(/\/apiserver-.*/, '/apiserver-<hash>')

/** Kinds that a single post-start hook creates sequentially. Hooks run concurrently, so other orders vary. */
const ORDERED_KINDS = [
  ['ClusterRole', 'clusterroles'],
  ['ClusterRoleBinding', 'clusterrolebindings'],
] as const

const listNamesInCreationOrder = (keys: readonly RecordedEtcdKey[], prefix: string): readonly string[] =>
  keys
    .filter(({ key }) => key.startsWith(`/registry/${prefix}/`))
    .sort((a, b) => a.createRevision - b.createRevision)
    .map(({ key }) => key.slice(`/registry/${prefix}/`.length))

function compareCreationOrder(kind: string, recorded: readonly string[], lookup: ObjectLister): ReplayOutcome {
  const revision = ({ metadata }: ApiObject): number => Number(metadata.resourceVersion)
  const actual = [...lookup(getResourceName(kind))].sort((a, b) => revision(a) - revision(b)).map(getObjectKey)
  const first = recorded.findIndex((name, i) => actual[i] !== name)
  const difference = `${recorded[first]} comes after ${recorded[first - 1]}, not ${actual[first]}`
  return { name: `${kind}s in creation order`, differences: first < 0 ? [] : [difference] }
}
