/** A StatefulSet, its revisions, pods and claims, for tests. */

import type { ControllerRevision } from '#client/controller/history'
import { chooseUpdateRevision } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/revisions'
import type { StatefulSetObservedState } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/tasks'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, apps, Pod, StatefulSet } from '#protocol/objects'
import { makeCaches, makeObject, makeStoredMetadata } from '#test/support/fixtures/controllers'
import { makePod } from '#test/support/make-pod'

const POD_LABELS = { app: 'db' }
export const makePodTemplate = (image: string) => ({
  metadata: { labels: POD_LABELS },
  spec: { containers: [{ name: 'c', image }] },
})
export const PARALLEL_POLICY_SPEC = { podManagementPolicy: 'Parallel' }
export const VOLUME_CLAIM_SPEC = {
  volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } }],
}

export const makeStatefulSet = (
  spec: Partial<apps.StatefulSetSpec> = {},
  status: object = {},
  metadata: object = {},
): StatefulSet =>
  makeObject('apps/v1', 'StatefulSet', 'db', {
    metadata: { namespace: 'default', uid: 'set', generation: 1, ...metadata },
    spec: {
      replicas: 3,
      serviceName: 'db',
      selector: { matchLabels: POD_LABELS },
      template: makePodTemplate('img:1'),
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
      ...spec,
    },
    status: { replicas: 0, ...status },
  }) as StatefulSet

/** Builds the ControllerRevision for a StatefulSet's template. */
export const makeRevision = (set: StatefulSet, number = 1): ControllerRevision => {
  const { revision } = chooseUpdateRevision(set, [])
  const { name } = revision.metadata
  return { ...revision, revision: number, metadata: { ...revision.metadata, uid: `uid-${name}` } }
}
export const FIRST_REVISION = makeRevision(makeStatefulSet())
export const SECOND_REVISION = makeRevision(makeStatefulSet({ template: makePodTemplate('img:2') }), 2)

export interface PodOptions {
  readonly ready?: boolean
  readonly phase?: string
  readonly revision?: ControllerRevision
  readonly deleted?: boolean
  readonly since?: string
  readonly labels?: object
  readonly owner?: string | undefined
  readonly volumes?: readonly object[]
}
const makeOwnerReference = (uid: string) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  name: 'db',
  uid,
  controller: true,
})

export function makeStatefulPod(ordinal: number, options: PodOptions = {}): Pod {
  const {
    ready = true,
    phase = 'Running',
    revision = FIRST_REVISION,
    deleted = false,
    labels = POD_LABELS,
    volumes,
  } = options
  const owner = 'owner' in options ? options.owner : 'set'
  const name = `db-${ordinal}`
  const identity = { 'statefulset.kubernetes.io/pod-name': name, 'controller-revision-hash': revision.metadata.name }
  const condition = {
    type: 'Ready',
    status: ready ? 'True' : 'False',
    lastTransitionTime: options.since ?? '1970-01-01T00:00:00Z',
  }
  return makePod(name, {
    metadata: {
      ...makeStoredMetadata(name),
      namespace: 'default',
      labels: { ...identity, ...labels },
      ...(owner === undefined ? {} : { ownerReferences: [makeOwnerReference(owner)] }),
      ...(deleted ? { deletionTimestamp: '1970-01-01T00:00:30Z' } : {}),
    },
    spec: { containers: [], ...(volumes === undefined ? {} : { volumes }) },
    status: { phase, conditions: [condition] },
  })
}
/** Builds pods with the ordinals 0 to `count - 1`. */
export const makePods = (count: number, options: PodOptions = {}): Pod[] =>
  Array.from({ length: count }, (_, i) => makeStatefulPod(i, options))

export const makePvc = (ordinal: number, metadata: object = {}): ApiObject =>
  makeObject('v1', 'PersistentVolumeClaim', `data-db-${ordinal}`, { metadata: { namespace: 'default', ...metadata } })
export const withDataVolume = (ordinal: number) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-db-${ordinal}` } }],
})

export const makeStatefulSetCaches = (
  sets: readonly StatefulSet[],
  pods: readonly Pod[] = [],
  revisions: readonly ApiObject[] = [FIRST_REVISION],
  claims: readonly ApiObject[] = [],
): InformerCaches =>
  makeCaches({
    'statefulsets.apps': sets,
    pods,
    'controllerrevisions.apps': revisions,
    persistentvolumeclaims: claims,
  })

export const makeObservedState = (
  set: StatefulSet,
  pods: readonly Pod[],
  claims: readonly ApiObject[] = [],
): StatefulSetObservedState => ({
  user: { name: 'controller', groups: [] },
  set,
  pods,
  claims: makeStatefulSetCaches([set], [], [], claims).persistentvolumeclaims,
  current: FIRST_REVISION,
  updated: makeRevision(set),
})
