import { expect, test } from 'vitest'
import {
  buildStatefulSetPod,
  selectRevisionForOrdinal,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/new-pod'
import {
  FIRST_REVISION,
  makePodTemplate,
  makeRevision,
  makeStatefulSet,
  SECOND_REVISION,
  VOLUME_CLAIM_SPEC,
} from './fixtures.ts'

test('a pod has a stable name, identity labels and DNS name', () => {
  expect(buildStatefulSetPod(makeStatefulSet(), 2, FIRST_REVISION)).toMatchObject({
    metadata: {
      name: 'db-2',
      generateName: 'db-',
      labels: {
        app: 'db',
        'apps.kubernetes.io/pod-index': '2',
        'statefulset.kubernetes.io/pod-name': 'db-2',
        'controller-revision-hash': FIRST_REVISION.metadata.name,
      },
      ownerReferences: [{ kind: 'StatefulSet', uid: 'set', controller: true }],
    },
    spec: { hostname: 'db-2', subdomain: 'db', containers: [{ image: 'img:1' }] },
  })
})

test('a pod has no subdomain without a serviceName, and takes annotations and finalizers from the template', () => {
  const metadata = { annotations: { a: 'b' }, finalizers: ['x/y'] }
  const set = makeStatefulSet(
    { serviceName: '', template: { ...makePodTemplate('img:1'), metadata } },
    {},
    { namespace: undefined },
  )
  const actual = buildStatefulSetPod(set, 0, makeRevision(set))
  expect(actual.metadata).toMatchObject(metadata)
  expect((actual as { spec?: object }).spec).not.toHaveProperty('subdomain')
})

test('PVCs replace template volumes of the same name', () => {
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'other', emptyDir: {} },
  ]
  const spec = { ...makePodTemplate('img:1').spec, volumes }
  const set = makeStatefulSet({ ...VOLUME_CLAIM_SPEC, template: { ...makePodTemplate('img:1'), spec } })
  expect((buildStatefulSetPod(set, 1, makeRevision(set)) as { spec?: object }).spec).toMatchObject({
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-1' } }, { name: 'other' }],
  })
})

const getRevisionsByOrdinal = (updateStrategy: object, status: object = {}, start = 0) =>
  [0, 1, 2].map((i) => {
    const set = makeStatefulSet({ updateStrategy, ordinals: { start } }, status)
    return selectRevisionForOrdinal(set, start + i, FIRST_REVISION, SECOND_REVISION) === SECOND_REVISION ? 'new' : 'old'
  })
test.each<[string, readonly string[], readonly string[]]>([
  ['pods below the partition use the current revision', getRevisionsByOrdinal(partitioned(2)), ['old', 'old', 'new']],
  ['the partition counts from the first ordinal', getRevisionsByOrdinal(partitioned(1), {}, 5), ['old', 'new', 'new']],
  [
    'with OnDelete, all new pods use the update revision',
    getRevisionsByOrdinal({ type: 'OnDelete' }),
    ['new', 'new', 'new'],
  ],
  [
    'without rollingUpdate, status.currentReplicas acts as the partition',
    getRevisionsByOrdinal(rolling(), { currentReplicas: 1 }),
    ['old', 'new', 'new'],
  ],
  [
    'without rollingUpdate or currentReplicas, all pods use the update revision',
    getRevisionsByOrdinal(rolling()),
    ['new', 'new', 'new'],
  ],
])('%s', (_, actual, expected) => {
  expect(actual).toEqual(expected)
})
function partitioned(partition: number) {
  return { type: 'RollingUpdate', rollingUpdate: { partition } }
}
function rolling() {
  return { type: 'RollingUpdate' }
}
