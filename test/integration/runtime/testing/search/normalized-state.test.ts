import { describe, expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'
import { diffClusterStates, normalizeClusterState } from '#runtime/testing/search/normalized-state'

const makeConfigMap = (metadata: ApiObject['metadata'], data: object = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata,
  data,
})
/** A cluster that has run long enough for each namespace to have its default objects. */
const base = createCluster({ nodes: 0 })
base.run('1m')
const getStateAfter = (seconds: number, ...objects: readonly ApiObject[]) => {
  const cluster = base.fork()
  cluster.run(seconds * 1_000)
  if (objects.length > 0) cluster.apply(objects)
  return normalizeClusterState(cluster, ['kubectl.kubernetes.io/last-applied-configuration'])
}
const A = makeConfigMap({ name: 'a' }, { at: '2026-01-01T00:00:00Z', colour: 'blue' })

describe('the normalized cluster state', () => {
  test('does not depend on creation time and omits Leases and Events', () => {
    expect(diffClusterStates(getStateAfter(1, A), getStateAfter(60, A))).toEqual([])
    expect(getStateAfter(1, A).join()).toContain('"colour":"blue"')
    expect(getStateAfter(1).filter((text) => /"kind":"(Lease|Event)"/.test(text))).toEqual([])
  })

  test('replaces owner UIDs with kind and name', () => {
    const cluster = base.fork()
    cluster.apply(A)
    const uid = cluster.get('cm', 'a')?.metadata.uid
    const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'a', uid }
    cluster.apply(makeConfigMap({ name: 'b', ownerReferences: [owner] } as never))
    expect(normalizeClusterState(cluster).join()).toContain('"uid":"<UID of ConfigMap/default/a>"')
    const ignoredFields = ['ownerReferences', 'kubectl.kubernetes.io/last-applied-configuration']
    expect(normalizeClusterState(cluster, ignoredFields).join()).not.toContain('ownerReferences')
    cluster.apply(makeConfigMap({ name: 'c' }, { uid }))
    const readC = () => normalizeClusterState(cluster).find((text) => text.includes('"name":"c"'))
    expect(readC()).toContain('"data":{"uid":"<UID of ConfigMap/default/a>"}')
    cluster.kubectl.delete('cm/a')
    expect(readC()).toContain(`"data":{"uid":"${uid}"}`)
  })

  test('says only whether observedGeneration is the present generation', () => {
    const cluster = base.fork()
    const readBudget = () => normalizeClusterState(cluster).find((text) => text.includes('"PodDisruptionBudget"'))
    const setMinimum = (minAvailable: number) => {
      cluster.kubectl(`patch pdb a --type=merge -p '${JSON.stringify({ spec: { minAvailable } })}'`)
      cluster.run('1s')
    }
    cluster.kubectl('create pdb a --selector=app=a --min-available=1')
    cluster.run('1s')
    const current = readBudget()
    for (const minimum of [2, 1]) setMinimum(minimum)
    expect(readBudget()).toBe(current)
    cluster.faults.stop('controller-manager')
    for (const minimum of [2, 1]) setMinimum(minimum)
    expect(readBudget()).not.toBe(current)
  })

  test('is compared object by object and field by field', () => {
    const object = 'ConfigMap/default/a'
    const other = makeConfigMap({ name: 'a' }, { at: '2026-01-01T00:00:00Z', colour: 'red' })
    expect(diffClusterStates(getStateAfter(1, other), getStateAfter(1, A))).toEqual([
      { object, difference: 'data.colour', message: 'ConfigMap default/a.data.colour is "red", not "blue"' },
    ])
    expect(diffClusterStates(getStateAfter(1, A), getStateAfter(1))).toEqual([
      { object, difference: 'unexpected', message: 'unexpected ConfigMap default/a' },
    ])
    expect(diffClusterStates(getStateAfter(1), getStateAfter(1, A))).toEqual([
      { object, difference: 'missing', message: 'missing ConfigMap default/a' },
    ])
  })

  test('replaces generated names with their prefix', () => {
    const first = makeConfigMap(
      { name: 'x-b2c4d', generateName: 'x-' },
      { self: 'x-b2c4d', volume: 'kube-api-access-ab1cd' },
    )
    const second = makeConfigMap(
      { name: 'x-z9x8w', generateName: 'x-' },
      { self: 'x-z9x8w', volume: 'kube-api-access-zz9zz' },
    )
    expect(diffClusterStates(getStateAfter(1, first), getStateAfter(1, second))).toEqual([])
  })
})

test('a list that differs in one field is reported by that field, and otherwise as a whole', () => {
  const state = (...ports: number[]) => [
    JSON.stringify({ kind: 'Service', metadata: { name: 'a' }, ports: ports.map((port) => ({ port })) }),
  ]
  expect(diffClusterStates(state(1, 3), state(1, 2))).toMatchObject([
    { message: 'Service a.ports[1].port is 3, not 2' },
  ])
  expect(diffClusterStates(state(2, 1), state(1, 2))).toMatchObject([
    { message: expect.stringContaining('ports is [') },
  ])
})
