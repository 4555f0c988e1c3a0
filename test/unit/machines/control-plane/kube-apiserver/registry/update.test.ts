import { describe, expect, test } from 'vitest'
import { computeCreateOutcome, prepareCreateForAdmission } from '#machines/control-plane/kube-apiserver/registry/create'
import { computeUpdateOutcome, prepareUpdateForAdmission } from '#machines/control-plane/kube-apiserver/registry/update'
import { withResourceVersion } from '#machines/control-plane/kube-apiserver/storage/versioner'
import type { ApiObject } from '#protocol/objects'
import { getRejectionMessage, makeApiObject, makeWriteAttempt } from '../fixtures.ts'

const configMap = makeApiObject('ConfigMap', { data: { k: 'v' } })
const put = (next: unknown, current: ApiObject = configMap, resource = 'configmaps') =>
  prepareUpdateForAdmission(makeWriteAttempt({ verb: 'update', resource, body: next }), current)
const runUpdate = (next: ApiObject, current: ApiObject, resource: string, subresource?: 'status') =>
  computeUpdateOutcome(
    makeWriteAttempt({ verb: 'update', resource, ...(subresource === undefined ? {} : { subresource }) }),
    next,
    current,
  )

describe('update preconditions', () => {
  test('accept the current resourceVersion or none', () => {
    expect(put(configMap).actionType).toBe('draft')
    expect(put({ metadata: { name: 'x' } }).actionType).toBe('draft')
  })
  test.each([
    [
      'another version',
      { metadata: { name: 'x', resourceVersion: '4' } },
      /the object has been modified; please apply your changes/,
    ],
    [
      'another uid',
      { metadata: { name: 'x', uid: 'u-9' } },
      /Precondition failed: UID in precondition: u-9, UID in object meta: u-1$/,
    ],
    [
      'another name',
      { metadata: { name: 'y' } },
      /^the name of the object \(y\) does not match the name on the URL \(x\)$/,
    ],
    [
      'another namespace',
      { metadata: { name: 'x', namespace: 'z' } },
      /^the namespace of the provided object does not match/,
    ],
    [
      'another kind',
      { kind: 'Secret', metadata: { name: 'x' } },
      /^Secret in version "v1" cannot be handled as a ConfigMap/,
    ],
  ])('reject %s', (_, body, message) => {
    expect(getRejectionMessage(put(body))).toMatch(message)
  })
  test('require a resourceVersion for a Lease', () => {
    const lease = makeApiObject('Lease', { apiVersion: 'coordination.k8s.io/v1' })
    expect(getRejectionMessage(put({ metadata: { name: 'x' } }, lease, 'leases.coordination.k8s.io'))).toMatch(
      /must be specified for an update$/,
    )
  })
})

describe('an update', () => {
  const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
  const spec = { replicas: 1, selector: { matchLabels: { a: 'b' } }, template }
  const create = (resource: string): ApiObject => {
    const creation = makeWriteAttempt({ verb: 'create', resource, body: { metadata: { name: 'x' }, spec } })
    const outcome = computeCreateOutcome(
      creation,
      (prepareCreateForAdmission(creation) as { object: ApiObject }).object,
    )
    return withResourceVersion((outcome as unknown as { value: ApiObject }).value, 5)
  }
  const replicaSet = { ...create('replicasets.apps'), status: { replicas: 1 } } as unknown as ApiObject & {
    spec: typeof spec
  }
  const scaled = { ...replicaSet, spec: { ...replicaSet.spec, replicas: 2 }, status: { replicas: 9 } } as ApiObject
  const getStoredValue = (outcome: { actionType: string }) =>
    (outcome as unknown as { value: ApiObject & { spec: typeof spec; status: { replicas: number } } }).value
  test('of the spec keeps the status and increments the generation', () => {
    const value = getStoredValue(runUpdate(scaled, replicaSet, 'replicasets.apps'))
    expect([value.spec.replicas, value.status.replicas, value.metadata.generation]).toEqual([2, 1, 2])
  })
  test('of the status keeps the spec and the generation', () => {
    const value = getStoredValue(runUpdate(scaled, replicaSet, 'replicasets.apps', 'status'))
    expect([value.spec.replicas, value.status.replicas, value.metadata.generation]).toEqual([1, 9, 1])
  })
  test('of Deployment annotations increments the generation, except through the status subresource', () => {
    const deployment = create('deployments.apps')
    const annotated = {
      ...deployment,
      metadata: { ...deployment.metadata, annotations: { a: 'b' } },
    } as unknown as ApiObject
    expect(getStoredValue(runUpdate(annotated, deployment, 'deployments.apps')).metadata.generation).toBe(2)
    expect(getStoredValue(runUpdate(annotated, deployment, 'deployments.apps', 'status')).metadata).toMatchObject({
      generation: 1,
      annotations: { a: 'b' },
    })
  })
  test('that changes nothing is not stored', () => {
    expect(runUpdate(configMap, configMap, 'configmaps').actionType).toBe('keep')
  })
  test('cannot remove the deletionTimestamp', () => {
    const terminating = makeApiObject(
      'ConfigMap',
      {},
      { finalizers: ['e.x/f'], deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 },
    )
    const { deletionTimestamp: _, ...rest } = terminating.metadata
    const next = { ...terminating, metadata: { ...rest, labels: { a: 'b' } } } as ApiObject
    expect(getStoredValue(runUpdate(next, terminating, 'configmaps')).metadata).toMatchObject({
      deletionTimestamp: '2026-01-01T00:00:00Z',
      labels: { a: 'b' },
    })
  })
  test('that empties the finalizers of a deleted object removes it', () => {
    const terminating = makeApiObject(
      'ConfigMap',
      {},
      { finalizers: ['e.x/f'], deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 0 },
    )
    const { finalizers: _, ...rest } = terminating.metadata
    expect(runUpdate({ ...terminating, metadata: rest } as ApiObject, terminating, 'configmaps')).toMatchObject({
      actionType: 'remove',
      object: { metadata: { resourceVersion: '5' } },
    })
  })
})

test('a pod with scheduling gates is created with a SchedulingGated condition', () => {
  const pod = {
    metadata: { name: 'x' },
    spec: { schedulingGates: [{ name: 'g' }], containers: [{ name: 'c', image: 'i' }] },
  }
  const creation = makeWriteAttempt({ verb: 'create', resource: 'pods', body: pod })
  const proposed = prepareCreateForAdmission(creation) as { object: ApiObject }
  const account = { metadata: { name: 'default', namespace: 'default' } } as ApiObject
  const outcome = computeCreateOutcome({ ...creation, lookupResults: { serviceAccount: account } }, proposed.object)
  expect(outcome).toMatchObject({
    value: { status: { phase: 'Pending', conditions: [{ type: 'PodScheduled', reason: 'SchedulingGated' }] } },
  })
})
