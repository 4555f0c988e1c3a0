import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { normalizeClusterState } from '#runtime/testing/search/normalized-state'

const cluster = createCluster({ nodes: 1 })
const stdin =
  '{ apiVersion: v1, kind: Service, metadata: { name: shop }, spec: { type: NodePort, ports: [{ port: 80 }] } }'
const ADDRESSES = "-o jsonpath='{.spec.clusterIP} {.spec.ports[0].nodePort}'"

test.each(['apply', 'apply --server-side'])(
  'with %s, a Service keeps its addresses only until it is deleted',
  (verb) => {
    const { kubectl } = cluster.fork()
    const apply = () => kubectl(`${verb} -f - ${ADDRESSES}`, { stdin }).split(' ')
    const [ip, port] = apply()
    kubectl('label service shop a=b')
    expect(apply()).toEqual([ip, port])
    kubectl('delete service shop')
    const [nextIp, nextPort] = apply()
    expect(nextIp).not.toBe(ip)
    expect(nextPort).not.toBe(port)
  },
)

test('a Service that gave up its node port gets another', () => {
  const { kubectl } = cluster.fork()
  const [ip, port] = kubectl(`create -f - ${ADDRESSES}`, { stdin }).split(' ')
  kubectl(`patch service shop -p '{"spec":{"type":"ClusterIP"}}'`)
  const [nextIp, nextPort] = kubectl(`patch service shop -p '{"spec":{"type":"NodePort"}}' ${ADDRESSES}`).split(' ')
  expect(nextIp).toBe(ip)
  expect(nextPort).not.toBe(port)
})

test('a dry run does not change the addresses that a Service gets', () => {
  const expected = cluster.fork().kubectl(`create -f - ${ADDRESSES}`, { stdin })
  const { kubectl } = cluster.fork()
  kubectl('create -f - --dry-run=server', { stdin })
  expect(kubectl(`create -f - ${ADDRESSES}`, { stdin })).toBe(expected)
})

test('a search sees no difference in a Service that was created again', () => {
  const fork = cluster.fork()
  const create = () => {
    fork.kubectl('create -f -', { stdin: stdin.replace('NodePort', 'LoadBalancer, externalTrafficPolicy: Local') })
    return normalizeClusterState(fork, [], ['Service'])
  }
  const first = create()
  fork.kubectl('delete service shop')
  expect(create()).toEqual(first)
})
