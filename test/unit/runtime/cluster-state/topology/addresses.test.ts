import { expect, test } from 'vitest'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { getHostIp } from '#runtime/cluster-state/topology/addresses'
import { createProcessInputFactories } from '#runtime/cluster-state/topology/processes'
import { listWorkerHosts, planClusterHosts } from '#runtime/cluster-state/topology/topology'

test('control plane hosts and workers get addresses from separate subnets', () => {
  expect(getHostIp('cp-1')).toBe('192.168.0.10')
  expect(getHostIp('node-1')).toBe('192.168.1.1')
  expect(getHostIp('node-250')).toBe('192.168.2.0')
  expect(getHostIp('kwok')).toBe('192.168.0.5')
})

test('host addresses are unique', () => {
  const options = resolveClusterOptions({ nodes: 600, maxObjects: 60_000, controlPlanes: 5 })
  const hosts = planClusterHosts(options, createProcessInputFactories(options)).filter(({ name }) =>
    /^(cp|node)-/.test(name),
  )
  const addresses = hosts.map(({ name }) => getHostIp(name))
  expect(new Set(addresses).size).toBe(listWorkerHosts(options).length + 5)
})
