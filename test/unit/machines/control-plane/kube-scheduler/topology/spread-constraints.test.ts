import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  getSpreadConstraints,
  matchNodeInclusionPolicies,
} from '#machines/control-plane/kube-scheduler/topology/spread-constraints'
import type { ApiObject, Service } from '#protocol/objects'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const service = {
  metadata: { name: 'web', namespace: 'default' },
  spec: { selector: { app: 'web' } },
} as unknown as Service
const owner = (kind: string, spec: object) => [`${kind}/default/own`, { spec } as unknown as ApiObject] as const
const snapshot = {
  ...makeSchedulerCache([makeNode('a')]),
  services: SortedMap.of([['default', SortedMap.of([['default/web', service]])]]),
  owners: SortedMap.of([
    owner('replicasets.apps', { selector: { matchLabels: { tier: 'fe' } } }),
    owner('replicationcontrollers', { selector: { tier: 'fe' } }),
  ]),
}
const ownedBy = (apiVersion: string, kind: string) => ({
  ownerReferences: [{ apiVersion, kind, name: 'own', controller: true, uid: 'u' }],
})
const getSoftConstraints = (metadata: object, spec: object = {}) =>
  getSpreadConstraints(
    toPodInfo(makePodWithRequests('p', { metadata: { labels: { app: 'web' }, ...metadata }, spec } as object)),
    'ScheduleAnyway',
    snapshot,
  )

describe('spread constraints', () => {
  test('by default pods of a service are spread over nodes and zones', () => {
    expect(getSoftConstraints({}).map(({ topologyKey, maxSkew }) => [topologyKey, maxSkew])).toEqual([
      ['kubernetes.io/hostname', 3],
      ['topology.kubernetes.io/zone', 5],
    ])
    expect(getSoftConstraints({ labels: { app: 'other' } })).toEqual([])
  })
  test('the default selector includes the selector of the controller', () => {
    const required = [{ key: 'tier', operator: 'In', values: ['fe'] }]
    expect(getSoftConstraints(ownedBy('apps/v1', 'ReplicaSet'))[0]?.selector).toMatchObject({
      matchLabels: { app: 'web' },
      matchExpressions: required,
    })
    expect(getSoftConstraints(ownedBy('v1', 'ReplicationController'))[0]?.selector).toEqual({
      matchLabels: { app: 'web', tier: 'fe' },
    })
    expect(getSoftConstraints(ownedBy('batch/v1', 'Job'))[0]?.selector).toEqual({ matchLabels: { app: 'web' } })
  })
  test('any constraint on the pod disables the default constraints', () => {
    const hard = {
      maxSkew: 1,
      topologyKey: 'zone',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: {},
      matchLabelKeys: ['app', 'x'],
    }
    const spec = { topologySpreadConstraints: [hard] }
    expect(getSoftConstraints({}, spec)).toEqual([])
    const info = toPodInfo(makePodWithRequests('p', { metadata: { labels: { app: 'web' } }, spec } as object))
    expect(getSpreadConstraints(info, 'DoNotSchedule', snapshot)).toMatchObject([
      {
        minDomains: 1,
        honorsAffinity: true,
        honorsTaints: false,
        selector: { matchExpressions: [{ key: 'app', values: ['web'] }] },
      },
    ])
  })
  test('node inclusion follows nodeAffinityPolicy and nodeTaintsPolicy', () => {
    const constraint = {
      maxSkew: 1,
      topologyKey: 'zone',
      selector: {},
      minDomains: 1,
      honorsAffinity: true,
      honorsTaints: true,
    }
    const tainted = { ...makeNode('a'), spec: { taints: [{ key: 'x', effect: 'NoSchedule' }] } }
    expect(matchNodeInclusionPolicies(constraint, makePodWithRequests('p'), makeNode('a'))).toBe(true)
    expect(matchNodeInclusionPolicies(constraint, makePodWithRequests('p'), tainted)).toBe(false)
    expect(matchNodeInclusionPolicies({ ...constraint, honorsTaints: false }, makePodWithRequests('p'), tainted)).toBe(
      true,
    )
    expect(
      matchNodeInclusionPolicies(
        constraint,
        makePodWithRequests('p', { spec: { nodeSelector: { disk: 'ssd' } } }),
        makeNode('a'),
      ),
    ).toBe(false)
  })
})
