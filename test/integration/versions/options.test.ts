import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { createCluster } from '#runtime/cluster/create'
import { type ClusterOptions, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { makePod } from '#test/support/make-pod'

const createApi = (options: ClusterOptions) => createCluster({ apiOnly: true, ...options })

describe('options', () => {
  test.each(['1.34', 1.34, 'v1.34.3'])('reads the version %j', (version) => {
    expect(resolveClusterOptions({ kubernetesVersion: version as never }).kubernetesVersion).toBe('1.34')
  })

  test.each([
    [{ kubernetesVersion: '1.31' }, 'one of 1.32, 1.33, 1.34, 1.35, 1.36'],
    [{ featureGates: { ImageVolumes: true } }, /Did you mean ImageVolume\? The gates of .* are API.*PodLevelResources/],
    [{ kubernetesVersion: '1.32', featureGates: { EnvFiles: true } }, 'no such gate; it exists in 1.34, 1.35, 1.36'],
    [{ kubernetesVersion: '1.36', featureGates: { ImageVolume: false } }, 'is locked to true since Kubernetes 1.36'],
    [{ featureGates: { OmitZeroCreationTimestamp: true } }, 'unknown feature gate'],
  ])('rejects %j', (options, message) => {
    expect(() => resolveClusterOptions(options as never)).toThrow(message)
  })

  test('turning a gate off removes no kind from discovery', () => {
    const listKinds = (DynamicResourceAllocation: boolean) =>
      getApiProfile(
        resolveFeatures({ kubernetesVersion: '1.34', featureGates: { DynamicResourceAllocation } }),
      ).resources.map(({ kind }) => kind)
    expect(listKinds(false)).toContain('ResourceClaim')
    expect(listKinds(false)).toEqual(listKinds(true))
  })

  test('nodes and system pods have the version', () => {
    const cluster = createCluster({ kubernetesVersion: '1.34', nodes: 1, systemPods: true, logging: false })
    expect(cluster.node('node-1').object?.status?.nodeInfo).toMatchObject({
      kubeletVersion: 'v1.34.3',
      kubeProxyVersion: '',
    })
    const pod = cluster.get('pods', 'kube-apiserver-cp-1', { namespace: 'kube-system' })
    expect(pod?.spec?.containers[0]?.image).toBe('registry.k8s.io/kube-apiserver:v1.34.3')
    expect(cluster.assumptions).toEqual([])
  })
})

describe('gated fields', () => {
  const HOST_USERS = { object: 'Pod/default/web', field: 'spec.hostUsers', category: 'unmodelled' }

  test.each([
    [{ kubernetesVersion: '1.32' }, 'UserNamespacesSupport is on by default from Kubernetes 1.33'],
    [
      { kubernetesVersion: '1.34', featureGates: { UserNamespacesSupport: false } },
      'featureGates turns UserNamespacesSupport off',
    ],
  ] as const)('%j drops a field and says where it exists', (options, detail) => {
    const cluster = createApi(options)
    cluster.apply(makePod('web', { spec: { hostUsers: false } }))
    expect(cluster.get('pods', 'web')?.spec).not.toHaveProperty('hostUsers')
    expect(cluster.assumptions).toContainEqual(
      expect.objectContaining({ ...HOST_USERS, feature: 'dropped-field', detail }),
    )
  })

  test('a field that is kept but not simulated is an assumption, unless its value changes nothing', () => {
    const cluster = createApi({ kubernetesVersion: '1.34' })
    const neutral = cluster.fork()
    neutral.apply(makePod('web', { spec: { hostUsers: true } }))
    expect(neutral.assumptions).toEqual([])
    cluster.apply(makePod('web', { spec: { hostUsers: false } }))
    expect(cluster.get('pods', 'web')?.spec?.hostUsers).toBe(false)
    expect(cluster.assumptions).toMatchObject([{ ...HOST_USERS, feature: 'stored-feature' }])
  })

  test('a field that a JSON patch adds is reported', () => {
    const cluster = createApi({ kubernetesVersion: '1.32' })
    cluster.apply(makePod('web'))
    const value = [{ resourceName: 'cpu', restartPolicy: 'NotRequired' }]
    const patch = [{ op: 'add', path: '/spec/containers/0/resizePolicy', value }]
    cluster.kubectl.patch('pod/web', patch, { type: 'json' })
    expect(cluster.assumptions).toMatchObject([{ feature: 'dropped-field', field: 'spec.containers[0].resizePolicy' }])
  })

  test('changing a gate that is not simulated is an assumption', () => {
    const featureGates = { NodeSwap: true, MemoryQoS: true }
    expect(createApi({ kubernetesVersion: '1.34', featureGates }).assumptions).toMatchObject([
      { feature: 'stored-feature', field: 'featureGates.MemoryQoS' },
    ])
  })
})
