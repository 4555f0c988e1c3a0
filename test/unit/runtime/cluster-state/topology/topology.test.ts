import { expect, test } from 'vitest'
import { type ClusterOptions, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { createProcessInputFactories } from '#runtime/cluster-state/topology/processes'
import { listEtcdMembers, planClusterHosts } from '#runtime/cluster-state/topology/topology'

const listUnitsByHost = (options: ClusterOptions): Record<string, string[]> => {
  const resolved = resolveClusterOptions(options)
  const hosts = planClusterHosts(resolved, createProcessInputFactories(resolved))
  return Object.fromEntries(hosts.map(({ name, input }) => [name, input.units.map(({ address }) => address)]))
}

test('hosts follow the kubeadm layout, plus a workstation', () => {
  expect(listUnitsByHost({ nodes: 1, controlPlanes: 1 })).toEqual({
    'cp-1': [
      'etcd/cp-1',
      'kube-apiserver/cp-1',
      'kube-scheduler/cp-1',
      'default-storage-class/cp-1',
      'kube-controller-manager/cp-1',
    ],
    'node-1': ['netfilter/node-1', 'containerd/node-1', 'kubelet/node-1', 'flanneld/node-1', 'kube-proxy/node-1'],
    network: ['router/network', 'coredns/network', 'storage/network'],
    workstation: [],
  })
})

test('kubelets use a load balancer only when there are several API servers', () => {
  const kubelet = (controlPlanes: number): unknown => {
    const options = resolveClusterOptions({ nodes: 1, controlPlanes })
    const units = planClusterHosts(options, createProcessInputFactories(options)).flatMap(({ input }) => input.units)
    return units.find(({ address }) => address === 'kubelet/node-1')?.input
  }
  expect(listUnitsByHost({ controlPlanes: 3 })).toMatchObject({ lb: ['load-balancer/lb'] })
  expect(kubelet(3)).toMatchObject({ apiserver: 'load-balancer/lb' })
  expect(kubelet(1)).toMatchObject({ apiserver: 'kube-apiserver/cp-1' })
})

test('an API server without a local etcd member uses the remote ones', () => {
  const options = resolveClusterOptions({ controlPlanes: 2, etcd: 1, nodes: 0 })
  const hosts = planClusterHosts(options, createProcessInputFactories(options))
  const apiserver = hosts[1]?.input.units.find(({ address }) => address === 'kube-apiserver/cp-2')
  expect(apiserver?.input).toMatchObject({ etcd: ['etcd/cp-1'] })
})

test('an API server uses only its local etcd member', () => {
  const options = resolveClusterOptions({ controlPlanes: 3, nodes: 0 })
  const hosts = planClusterHosts(options, createProcessInputFactories(options))
  const apiserver = hosts[1]?.input.units.find(({ address }) => address === 'kube-apiserver/cp-2')
  expect(apiserver?.input).toMatchObject({ etcd: ['etcd/cp-2'] })
  expect(listEtcdMembers(options)).toHaveLength(3)
})
