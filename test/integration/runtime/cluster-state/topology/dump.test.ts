import { describe, expect, test } from 'vitest'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { InvalidOptionsError, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import {
  findLatestCreationTime,
  flattenManifestLists,
  getNodesFromClusterDump,
  toEtcdRestoreEntries,
} from '#runtime/cluster-state/topology/dump'
import { ESTABLISHED_CONDITION, makeAcceptedCrdStatus, makeCrd, WIDGET_NAMES } from '#test/support/fixtures/crd'
import { profile as v132 } from '#test/support/profile'

const EPOCH_MS = 1_767_225_600_000
const node = (name: string, cpu: string, spec: object = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      uid: `uid-${name}`,
      resourceVersion: '77',
      creationTimestamp: '2026-03-01T00:00:00Z',
      managedFields: [],
    },
    spec: { podCIDR: '10.9.0.0/24', ...spec },
    status: {
      capacity: { cpu: '8', memory: '32Gi', pods: '58', 'example.com/gpu': '2' },
      allocatable: { cpu, memory: '30Gi', pods: '58', 'example.com/gpu': '2' },
    },
  }) as unknown as ApiObject
const requests = (cpu: string) => ({ containers: [{ name: 'c', image: 'nginx', resources: { requests: { cpu } } }] })
const pod = (name: string, spec: object, metadata: object = {}) =>
  ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'shop', ...metadata }, spec }) as unknown as ApiObject
const orphan = { ownerReferences: [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'gone', uid: 'gone' }] }
const taints = [{ key: 'dedicated', value: 'db', effect: 'NoSchedule' }]
const DUMP = [
  node('ip-10-0-0-1.internal', '3920m'),
  node('ip-10-0-0-2.internal', '7', { taints }),
  pod('web', { nodeName: 'ip-10-0-0-1.internal', ...requests('2') }, { uid: 'uid-web', ...orphan }),
  pod('waiting', requests('3')),
  pod('db', { ...requests('3'), tolerations: [{ operator: 'Exists' }] }),
]

const CRD_AND_WIDGET = [
  makeCrd({}, makeAcceptedCrdStatus(WIDGET_NAMES, ESTABLISHED_CONDITION)),
  { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'w', namespace: 'shop' } },
]

describe('a dump', () => {
  test('restores custom resources only together with their CRD', () => {
    const cluster = createCluster({ objects: [...DUMP, ...CRD_AND_WIDGET] })
    cluster.run('1m')
    expect(cluster.get('widgets', 'w', { namespace: 'shop' })?.kind).toBe('Widget')
    expect(toEtcdRestoreEntries(CRD_AND_WIDGET.slice(1), v132, EPOCH_MS).map(({ key }) => key)).toEqual([
      '/registry/namespaces/shop',
    ])
  })
  test('is recognized by its Nodes, also inside Lists', () => {
    const list = { apiVersion: 'v1', kind: 'List', metadata: {}, items: DUMP } as unknown as ApiObject
    expect([...getNodesFromClusterDump([list]).keys()]).toEqual(['ip-10-0-0-1.internal', 'ip-10-0-0-2.internal'])
    expect([flattenManifestLists([list]).length, getNodesFromClusterDump(DUMP.slice(2)).size]).toEqual([5, 0])
    expect([findLatestCreationTime(DUMP), findLatestCreationTime([])]).toEqual([
      Date.parse('2026-03-01T00:00:00Z'),
      undefined,
    ])
  })
  test('keeps UIDs and drops fields specific to the source cluster', () => {
    const restored = toEtcdRestoreEntries(DUMP, v132, EPOCH_MS)
    expect(restored.map(({ key }) => key)).toEqual([
      '/registry/namespaces/shop',
      '/registry/minions/ip-10-0-0-1.internal',
      '/registry/minions/ip-10-0-0-2.internal',
      '/registry/pods/shop/web',
      '/registry/pods/shop/waiting',
      '/registry/pods/shop/db',
    ])
    const [, first, , web, waiting] = restored.map(({ value }) => value)
    expect(first?.metadata).toEqual({
      name: 'ip-10-0-0-1.internal',
      uid: 'uid-ip-10-0-0-1.internal',
      creationTimestamp: '2026-03-01T00:00:00Z',
    })
    expect((first as Node).spec?.podCIDR).toBeUndefined()
    expect([web?.metadata.uid, web?.metadata.ownerReferences]).toEqual(['uid-web', undefined])
    expect(waiting?.metadata.uid).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}$/)
    expect((waiting as Pod).status?.phase).toBe('Pending')
    expect((waiting as Pod).spec.restartPolicy).toBe('Always')
  })
  test('keeps references to owners that are in the dump', () => {
    const owner = { apiVersion: 'v1', kind: 'Pod', name: 'web', uid: 'uid-web' }
    const [owned] = toEtcdRestoreEntries(
      [...DUMP, pod('x', requests('1'), { ownerReferences: [owner] })],
      v132,
      EPOCH_MS,
    ).slice(-1)
    expect(owned?.value.metadata.ownerReferences).toEqual([owner])
  })
  test('is converted to storage versions', () => {
    const autoscaler = { apiVersion: 'autoscaling/v1', kind: 'HorizontalPodAutoscaler', metadata: { name: 'a' } }
    const target = { spec: { targetCPUUtilizationPercentage: 7 } }
    const [stored] = toEtcdRestoreEntries([{ ...autoscaler, ...target } as ApiObject], v132, EPOCH_MS).slice(-1)
    expect(stored?.value).toMatchObject({
      apiVersion: 'autoscaling/v2',
      spec: { metrics: [{ resource: { target: { averageUtilization: 7 } } }] },
    })
  })
  test('omits cluster-generated objects and unknown kinds', () => {
    const others = [
      { apiVersion: 'v1', kind: 'Event', metadata: { name: 'e', namespace: 'default' } },
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'kubernetes' } },
      { apiVersion: 'example.com/v1', kind: 'Lighthouse', metadata: { name: 'x', namespace: 'default' } },
    ]
    expect(toEtcdRestoreEntries(others, v132, EPOCH_MS).map(({ key }) => key)).toEqual(['/registry/namespaces/default'])
  })
  test('is rejected when a Node has a reserved host name', () => {
    expect(() => resolveClusterOptions({ objects: [node('cp-1', '1')] })).toThrow(
      new InvalidOptionsError('objects: the node "cp-1" has a reserved host name'),
    )
  })
})

describe('a cluster restored from a dump', () => {
  const cluster = createCluster({ objects: DUMP })
  cluster.run('40s')
  const getNodeName = (name: string) => cluster.pod(name, { namespace: 'shop' }).object?.spec.nodeName

  test('has the dumped nodes with their allocatable resources and taints', () => {
    const nodes = cluster.get<Node>('nodes')
    expect(nodes.map(({ metadata }) => metadata.name)).toEqual(['ip-10-0-0-1.internal', 'ip-10-0-0-2.internal'])
    expect(nodes.map(({ status }) => (status?.allocatable as { cpu?: string }).cpu)).toEqual(['3920m', '7'])
    expect(nodes[1]?.spec?.taints).toEqual(taints)
  })
  test('runs bound pods on their original nodes', () => {
    expect([getNodeName('web'), cluster.pod('web', { namespace: 'shop' }).ready]).toEqual([
      'ip-10-0-0-1.internal',
      true,
    ])
  })
  test('schedules the pending pods that fit', () => {
    expect([getNodeName('db'), getNodeName('waiting')]).toEqual(['ip-10-0-0-2.internal', undefined])
    expect(cluster.explainScheduling('shop/pod/waiting').message).toMatch(
      /^0\/2 nodes are available: 1 Insufficient cpu, 1 node\(s\) had untolerated taint\(s\)\./,
    )
    expect(cluster.system.clock('cp-1')).toBeGreaterThan(Date.parse('2026-03-01T00:00:00Z'))
  })
})
