import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { ManifestRejectedError } from '#runtime/cluster/install/apply-objects'
import { describeBlockers } from '#runtime/cluster/waits/readiness'
import { createCluster, isInvalid, isNotFound, isUnavailable, KubectlError } from '#runtime/public-api/index'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'

const base = createCluster({ nodes: 0 })
const configMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })

function catchError(action: () => unknown): KubectlError {
  try {
    action()
  } catch (error) {
    if (error instanceof KubectlError) return error
    throw error
  }
  throw new Error('the command succeeded')
}

test('an API error has its Status, reason and cause', () => {
  const error = catchError(() => base.fork().kubectl.scale('deployment/connect', 1))
  expect(error).toMatchObject({ name: 'KubectlError', reason: 'NotFound', status: { code: 404 } })
  expect(error.cause).toBe(error.result.failures?.[0])
  expect([isNotFound(error), isInvalid(error), isUnavailable(error)]).toEqual([true, false, false])
})

test('a rejected manifest names each object and its invalid fields', () => {
  const error = catchError(() => base.fork().apply([configMap('a'), configMap('Not created'), configMap('b')]))
  expect(error).toBeInstanceOf(ManifestRejectedError)
  expect(error).toMatchObject({
    reason: 'Invalid',
    rejections: [
      { object: 'ConfigMap/default/Not created', status: { details: { causes: [{ field: 'metadata.name' }] } } },
    ],
  })
})

test('a cause without a field is printed as kubectl does', () => {
  const cluster = base.fork()
  const apiVersion = 'admissionregistration.k8s.io/v1'
  const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }
  cluster.apply([
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicy',
      metadata: { name: 'deny' },
      spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'false' }] },
    },
    {
      apiVersion,
      kind: 'ValidatingAdmissionPolicyBinding',
      metadata: { name: 'deny' },
      spec: { policyName: 'deny', validationActions: ['Deny'] },
    },
  ])
  cluster.run('2s')
  const { message } = catchError(() => cluster.apply(configMap('a')))
  expect(message).toContain('The configmaps "a" is invalid: : ValidatingAdmissionPolicy')
  expect(message).toContain('ConfigMap/default/a: ValidatingAdmissionPolicy')
})

test.each<[string, (cluster: Cluster) => void, object]>([
  ['the API server', (c) => c.faults.crash('kube-apiserver/cp-1'), { reason: expect.stringMatching(/^Connection/) }],
  ['etcd', (c) => c.faults.inject({ kind: 'stop', process: 'etcd/cp-1' }), { status: { code: 504 } }],
])('an outage of %s makes the API unavailable', (_, crash, expected) => {
  const cluster = base.fork()
  crash(cluster)
  const error = catchError(() => cluster.kubectl('create -f -', { stdin: configMap('a') }))
  expect(error).toMatchObject(expected)
  expect(isUnavailable(error)).toBe(true)
})

test.each([
  [429, 'passed'],
  [503, 'passed'],
  [504, 'passed'],
  [500, 'failed'],
  [403, 'failed'],
])('a scenario whose apply gets one %i has %s', (code, status) => {
  const once = scenario('apply', {}, ({ apply, faults, cluster }) => {
    faults.inject({
      kind: 'fail-request',
      verb: 'create',
      resource: 'configmaps',
      name: 'connect',
      status: code,
      times: 1,
    })
    apply(configMap('connect'))
    expect(cluster.exists('configmaps', 'connect')).toBe(true)
  })
  expect(executeScenario(once, { cluster: base.fork() }).status).toBe(status)
})

test('a workload that needs a missing Secret gets a hint, and one that only fails does not', () => {
  const cluster = createCluster({ nodes: 1 })
  const explain = (container: object, nodeSelector = {}): string => {
    const fork = cluster.fork()
    const containers = [{ name: 'a', image: 'a', ...container }]
    fork.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' }, spec: { containers, nodeSelector } })
    fork.run('20s')
    return describeBlockers(fork, fork.get('pods', { namespace: 'default' })).join('\n')
  }
  expect(explain({ envFrom: [{ secretRef: { name: 'absent' } }] })).toContain('Add the missing object')
  expect(explain({}, { disk: 'none' })).toMatch(/asks for a node with disk=none$/)
})
