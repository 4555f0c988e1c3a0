import { expect, test } from 'vitest'
import { InvalidOptionsError, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import type { ClusterOptions, NodePool } from '#runtime/public-api/index'

test('applies defaults and derives the etcd size from the control plane count', () => {
  expect(resolveClusterOptions({})).toMatchObject({ nodes: 3, controlPlanes: 1, etcd: 1, seed: 42, strict: true })
  const etcds = [1, 2, 3, 4, 5, 7].map((controlPlanes) => resolveClusterOptions({ controlPlanes }).etcd)
  expect(etcds).toEqual([1, 1, 3, 3, 5, 5])
  expect(resolveClusterOptions({ controlPlanes: 5, etcd: 3 }).etcd).toBe(3)
})

test('an explicit undefined selects the default', () => {
  expect(resolveClusterOptions({ nodes: undefined, capacity: undefined })).toEqual(resolveClusterOptions({}))
  expect(resolveClusterOptions({ apiOnly: true, nodes: undefined })).toMatchObject({ nodes: 0, bootTime: 0 })
})

test('partial capacities and latencies are merged with the defaults', () => {
  const options = resolveClusterOptions({
    capacity: { cpu: '8', 'nvidia.com/gpu': '1' },
    fakeCapacity: { pods: '5' },
    latencies: { lan: { base: '5ms' } },
  })
  const capacity = { cpu: '8', memory: '8Gi', pods: '110', 'ephemeral-storage': '100Gi', 'nvidia.com/gpu': '1' }
  expect(options.capacity).toEqual(capacity)
  expect(options.fakeCapacity).toEqual({ cpu: '32', memory: '256Gi', pods: '5' })
  expect(options.latencies).toEqual({ loopback: { base: 0.05, jitter: 0.02 }, lan: { base: 5, jitter: 0.2 } })
})

test.each([
  {},
  { apiOnly: true },
  { controllerRate: undefined, schedulerRate: undefined },
  { cloud: 'aws', nodePools: [{ name: 'a', size: 1, labels: { prototype: 'yes' } }] },
] as const)('a recording of %j resolves to the same options', (given) => {
  const options = resolveClusterOptions(given)
  expect(options).toMatchObject(JSON.parse(JSON.stringify(given)))
  expect(resolveClusterOptions(JSON.parse(JSON.stringify(options)))).toEqual(options)
})

const POD = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } }
const DUMP = [{ ...POD, kind: 'Node' }]
const pool = (fields: object) => ({ nodePools: [{ name: 'a', size: 1, ...fields }] })
const profile = (fields: object) => ({ images: [{ image: '*', ...fields }] })

test.each([
  [
    { node: 3 },
    'node: unknown field; did you mean "nodes"? Choose from namespace, manifests, provided, kubernetesVersion, ',
  ],
  [{ nodes: 1.5 }, 'nodes: expected a whole number from 0 to 10000, but got 1.5'],
  [{ controlPlanes: 0 }, 'controlPlanes: expected a whole number from 1 to 100, but got 0'],
  [{ cni: 'kalico' }, 'cni: unknown value "kalico"; did you mean "calico"? Choose from kindnet, flannel, calico'],
  [{ controllerRate: 5_000 }, 'controllerRate: expected a rate limit such as { perSecond: 20, burst: 30 }, or "unl'],
  [{ schedulerRate: { perSecond: 0, burst: 1 } }, 'schedulerRate.perSecond: expected a number of requests above 0'],
  [{ capacity: { memory: '8GB' } }, 'capacity.memory: expected a quantity such as 4Mi or 2Gi, but got "8GB"'],
  [{ capacity: { cpus: '8' } }, 'capacity.cpus: expected cpu, memory, pods,'],
  [{ capacity: { pods: '1.5' } }, 'capacity: expected whole numbers of pods'],
  [{ labels: { 'node-1': { 'a b': 'c' } } }, 'labels.node-1.a …: Invalid value: "a b"'],
  [{ latencies: { pairs: { 'node-1': {} } } }, 'latencies.pairs.node-1: expected two hosts'],
  [{ apiOnly: true, serviceCidr: '10.0.0.0/30' }, 'serviceCidr: expected an IPv4 range from /12 to /29'],
  [{ proxySettings: { nodePortAddresses: ['10.0.0.0/33'] } }, 'proxySettings.nodePortAddresses[0]: expected an IPv4'],
  [{ objects: [{ kind: 'List', items: [null] }] }, 'objects[0].items[0]: expected an object, but got null'],
  [{ objects: [{ ...POD, metadata: {} }] }, 'objects[0].metadata: needs a name'],
  [{ objects: [{ ...POD, metadata: { name: 'a', creationTimestamp: 'now' } }] }, 'creationTimestamp: expected a time'],
  [{ machines: [{ id: 'a' }] }, 'machines[0].getInitialSnapshot: is required'],
  [{ webhooks: { admission: { a: true } } }, 'webhooks.admission.a: expected a function, but got true'],
  [{ staticPods: { 'node-1': [POD] } }, 'staticPods.node-1[0]: static pod on node-1'],
  [profile({ exitAfter: '1ms', exitCode: 256 }), 'images[0].exitCode: expected a whole number from 0 to 255'],
  [profile({ serves: [{ port: 0 }] }), 'images[0].serves[0].port: expected a whole number from 1 to 65535'],
  [profile({ serves: [{ prot: 80 }] }), 'images[0].serves[0].port: is required, and "prot" is not a field'],
  [{ controlPlanes: 3, etcd: 2 }, 'etcd: expected one of 1, 3, 5, but got 2'],
  [{ controlPlanes: 1, etcd: 3 }, 'etcd: 3 etcd members need 3 control planes, but the cluster has 1'],
  [{ apiOnly: true, ingress: true }, 'ingress: an API-only cluster has no nodes or controllers'],
  [{ serviceCidr: '10.0.0.0/24' }, 'serviceCidr: can be changed only with apiOnly'],
  [{ ipvsScheduler: 'lc' }, 'ipvsScheduler: has no effect in iptables mode'],
  [{ objects: DUMP, zones: 2 }, 'zones: cannot be used when the cluster starts from exported objects'],
  [{ objects: DUMP, systemPods: true }, 'systemPods: cannot be used when the cluster starts from exported objects'],
  [{ cloud: 'aws', zones: 0 }, 'zones: expected a whole number from 1 to 3, but got 0'],
  [{ cloud: 'aws', fakeNodes: 1 }, 'fakeNodes: cannot be used with the cloud option'],
  [pool({ name: 'default' }), 'nodePools[0].name: the pool name "default" is already in use'],
  [pool({ spot: true }), 'nodePools[0].spot: requires the cloud option'],
])('rejects %j with an explanation', (options, message) => {
  const resolve = () => resolveClusterOptions(options as never)
  expect(resolve).toThrow(InvalidOptionsError)
  expect(resolve).toThrow(message)
})

test('the exported types describe the options as a user writes them', () => {
  const large: NodePool = { name: 'large', size: 1, capacity: { cpu: '16' } }
  const options: ClusterOptions = { capacity: { cpu: '8' }, nodePools: [large] }
  expect(resolveClusterOptions(options)).toMatchObject({
    capacity: { cpu: '8' },
    nodePools: [{ capacity: { cpu: '16' } }],
  })
})
