import { expect, test } from 'vitest'
import {
  buildManagedFieldsEntry,
  getManagedFields,
  isApplyRequest,
  trackManagedFieldsOnCreate,
  trackManagedFieldsOnUpdate,
  withManagedFields,
} from '#machines/control-plane/kube-apiserver/registry/field-managers'
import type { ApiObject } from '#protocol/objects'
import { makeApiObject, makeWriteAttempt } from '../fixtures.ts'

const attemptBy = (fieldManager: string | undefined, user = 'jane') =>
  makeWriteAttempt({
    verb: 'update',
    resource: 'configmaps',
    user: { name: user, groups: [] },
    options: fieldManager === undefined ? {} : { fieldManager },
  })
const getManagerNames = (object: Parameters<typeof getManagedFields>[0]) =>
  getManagedFields(object)?.map(({ manager }) => manager)
const configMap = makeApiObject('ConfigMap', { data: { a: '1' } })
const created = trackManagedFieldsOnCreate(attemptBy('kubectl-create'), configMap)

test('a create is tracked only if it names a field manager', () => {
  expect(getManagerNames(created)).toEqual(['kubectl-create'])
  expect(trackManagedFieldsOnCreate(attemptBy(undefined), configMap)).toBe(configMap)
})
test('an update assigns the changed fields to its manager', () => {
  const next = { ...created, data: { a: '1', b: '2' } }
  expect(getManagerNames(trackManagedFieldsOnUpdate(attemptBy('kubectl-patch'), next, created))?.sort()).toEqual([
    'kubectl-create',
    'kubectl-patch',
  ])
  expect(trackManagedFieldsOnUpdate(attemptBy('kubectl-patch'), configMap, configMap)).toBe(configMap)
})
test('omitting managedFields keeps them, and a single empty entry resets them', () => {
  expect(getManagerNames(trackManagedFieldsOnUpdate(attemptBy('x'), withManagedFields(created, []), created))).toEqual([
    'kubectl-create',
  ])
  const reset = { ...created, metadata: { ...created.metadata, managedFields: [{}] } }
  expect(getManagedFields(trackManagedFieldsOnUpdate(attemptBy('x'), reset, created))).toBeUndefined()
})
test('the field manager of a component defaults to its binary name', () => {
  const users = ['system:serviceaccount:kube-system:deployment-controller', 'system:node:n', 'system:kube-scheduler']
  expect(users.map((user) => buildManagedFieldsEntry(attemptBy(undefined, user), 'Update').manager)).toEqual([
    'kube-controller-manager',
    'kubelet',
    'kube-scheduler',
  ])
  expect(isApplyRequest({ ...attemptBy('x').request, patchType: 'apply' })).toBe(true)
})

test('a scale update takes ownership of replicas only if they have a manager', () => {
  const scale = makeWriteAttempt({
    verb: 'patch',
    resource: 'deployments.apps',
    subresource: 'scale',
    options: { fieldManager: 'kubectl' },
  })
  const managed = (replicas: object): ApiObject => {
    const manager = { manager: 'a', operation: 'Apply', apiVersion: 'apps/v1', fieldsV1: { 'f:spec': replicas } }
    return withManagedFields(makeApiObject('Deployment', { spec: { replicas: 1 } }), [manager as never])
  }
  const getManagersAfterScale = (live: ReturnType<typeof managed>) =>
    getManagerNames(trackManagedFieldsOnUpdate(scale, { ...live, spec: { replicas: 2 } } as never, live))
  expect(getManagersAfterScale(managed({ 'f:replicas': {} }))).toEqual(['kubectl'])
  expect(getManagersAfterScale(managed({ 'f:paused': {} }))).toEqual(['a'])
})
