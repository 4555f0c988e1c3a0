import { expect, test } from 'vitest'
import { toControllerUser } from '#client/controller/service-account'
import type { ApiRequest } from '#protocol/api'
import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { executeScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

const base = createCluster({ nodes: 2 })
const findFailure = (body: ScenarioBody) =>
  executeScenario(scenario('', {}, body), { cluster: base.fork() })
    .failures.map(({ message }) => message)
    .join()

const CONTAINERS = 'containers: [{name: web, image: nginx}]'
const STATEFUL_SET = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}, spec: {serviceName: web,
  selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {${CONTAINERS}}}}}`
const toYaml = (text: string): string => `---\n${text}`

function deletePodAs({ system }: Cluster, name: string): void {
  const event: ApiRequest = {
    type: 'api.request',
    user: { name, groups: ['system:masters'] },
    verb: 'delete',
    resource: 'pods',
    namespace: 'default',
    name: 'web-0',
    options: { gracePeriodSeconds: 0 },
  }
  system.operate({ op: 'call', to: 'kube-apiserver/cp-1', from: 'test/outside', event })
}

test.each([
  ['is allowed after a forced deletion', () => 'admin', /^$/],
  [
    'is a violation after the kubelet confirmed the deletion',
    (node: string) => `system:node:${node}`,
    /web-0 runs on node-\d and on/,
  ],
])('a second pod with one StatefulSet identity %s', (_, getUser, expected) => {
  const failure = findFailure(({ apply, runUntil, cluster, kubectl, faults }) => {
    const getNode = () => (cluster.pod('web-0').object as Pod).spec.nodeName ?? ''
    apply(toYaml(STATEFUL_SET))
    runUntil((c) => c.pod('web-0').ready)
    const node = getNode()
    kubectl.cordon(node)
    faults.partition(node, '*')
    deletePodAs(cluster, getUser(node))
    runUntil((c) => c.pod('web-0').ready && getNode() !== node)
  })
  expect(failure).toMatch(expected)
})

test.each([
  [true, /garbage collector deletes nothing .* Pod default\/web-0, owned by StatefulSet default\/web/],
  [false, /^$/],
])('a deletion by the garbage collector when the owner exists: %s', (ownerExists, expected) => {
  const failure = findFailure(({ apply, runUntil, cluster, kubectl }) => {
    apply(toYaml(STATEFUL_SET))
    runUntil((c) => c.pod('web-0').ready)
    if (ownerExists) deletePodAs(cluster, toControllerUser('generic-garbage-collector').name)
    else kubectl.delete('statefulset/web')
    runUntil((c) => !c.pod('web-0').ready)
    cluster.run('1s')
  })
  expect(failure).toMatch(expected)
})

test.each([
  [false, /running pods have unique IPs/],
  [true, /^$/],
])('pods on nodes with the same pod CIDR, with hostNetwork: %s', (hostNetwork, expected) => {
  const failure = findFailure(({ apply, run, runUntil, cluster }) => {
    run('10s')
    const event = { type: 'cni.configured', podCIDR: '10.244.9.0/24' }
    for (const node of ['node-1', 'node-2']) cluster.system.send(`containerd/${node}`, event)
    for (const [name, node] of Object.entries({ a: 'node-1', b: 'node-1', c: 'node-2' })) {
      const spec = `nodeName: ${node}, hostNetwork: ${hostNetwork}, containers: [{name: c, image: busybox, command: [sleep, '999']}]`
      apply(toYaml(`{apiVersion: v1, kind: Pod, metadata: {name: ${name}}, spec: {${spec}}}`))
      runUntil((c) => c.pod(name).ready)
    }
  })
  expect(failure).toMatch(expected)
})

const service = (name: string) =>
  toYaml(`{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {ports: [{port: 80}]}}`)

test('detects two Services with one cluster IP', () => {
  const failure = findFailure(({ faults, kubectl }) => {
    faults.inject({ kind: 'stale-cache', address: 'kube-apiserver/cp-1' })
    for (const name of ['a', 'b'])
      kubectl('create -f -', { stdin: service(name).replace('ports', 'clusterIP: 10.96.0.50, ports') })
  })
  expect(failure).toMatch(/Services have unique cluster IPs .*default\/a and default\/b both have 10\./)
})

test('accepts Services with different cluster IPs', () => {
  const failure = findFailure(({ faults, kubectl }) => {
    faults.inject({ kind: 'stale-cache', address: 'kube-apiserver/cp-1' })
    for (const name of ['a', 'b', 'c']) kubectl('create -f -', { stdin: service(name) })
  })
  expect(failure).toBe('')
})
