import { expect, test } from 'vitest'
import { getDefaultBootstrapObjects } from '#machines/control-plane/kube-apiserver/bootstrap/default-objects'
import { reconcileBootstrapObject } from '#machines/control-plane/kube-apiserver/bootstrap/reconciliation'
import type { ApiObject } from '#protocol/objects'
import { profile } from '#test/support/profile'

const RBAC = 'rbac.authorization.k8s.io'
const getDefaultObject = (kind: string, name: string) =>
  getDefaultBootstrapObjects(profile).find(({ object }) => object.kind === kind && object.metadata.name === name)
    ?.object as ApiObject
const withFields = (object: ApiObject, fields: object) => ({ ...object, ...fields }) as ApiObject
const withAnnotations = (object: ApiObject, annotations: Readonly<Record<string, string>>) =>
  withFields(object, { metadata: { ...object.metadata, annotations } })

const role = getDefaultObject('ClusterRole', 'system:basic-user')
const binding = getDefaultObject('ClusterRoleBinding', 'system:basic-user')
const flowSchema = getDefaultObject('FlowSchema', 'service-accounts')
const customRule = { verbs: ['get'], apiGroups: ['example.com'], resources: ['widgets'] }

test('leaves unmodified objects unchanged', () => {
  for (const { resourceInfo, object } of getDefaultBootstrapObjects(profile))
    expect(reconcileBootstrapObject(resourceInfo.group, object, object)).toBeUndefined()
})
test('restores removed rules and keeps added ones', () => {
  const result = reconcileBootstrapObject(RBAC, withFields(role, { rules: [customRule] }), role)
  expect(result).toMatchObject({
    rules: [customRule, { verbs: ['create'], resources: ['selfsubjectaccessreviews'] }, {}, {}],
  })
  expect(reconcileBootstrapObject(RBAC, result as ApiObject, role)).toBeUndefined()
})
test('keeps the rules of an aggregated role and restores its selectors', () => {
  const admin = getDefaultObject('ClusterRole', 'admin')
  expect(reconcileBootstrapObject(RBAC, withFields(admin, { rules: [customRule] }), admin)).toBeUndefined()
  const { aggregationRule: _, ...plain } = admin as ApiObject & { readonly aggregationRule?: unknown }
  expect(reconcileBootstrapObject(RBAC, plain, admin)).toMatchObject({
    aggregationRule: { clusterRoleSelectors: [{}] },
  })
})
test('restores the subjects and roleRef of a binding', () => {
  const jane = { kind: 'User', name: 'jane', apiGroup: RBAC }
  expect(reconcileBootstrapObject(RBAC, withFields(binding, { subjects: [jane] }), binding)).toMatchObject({
    subjects: [jane, { name: 'system:authenticated' }],
  })
  const other = withFields(binding, {
    roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'view' },
    subjects: [jane],
  })
  expect(reconcileBootstrapObject(RBAC, other, binding)).toMatchObject({
    roleRef: { name: 'system:basic-user' },
    subjects: [{ name: 'system:authenticated' }],
  })
})
test('restores annotations, and skips objects with autoupdate set to false', () => {
  expect(reconcileBootstrapObject(RBAC, withAnnotations(role, { a: 'b' }), role)?.metadata.annotations).toEqual({
    a: 'b',
    'rbac.authorization.kubernetes.io/autoupdate': 'true',
  })
  const optedOut = withAnnotations(role, { 'rbac.authorization.kubernetes.io/autoupdate': 'false' })
  expect(reconcileBootstrapObject(RBAC, withFields(optedOut, { rules: [] }), role)).toBeUndefined()
})
test('restores the spec of a FlowSchema', () => {
  const other = withFields(flowSchema, { spec: { matchingPrecedence: 1 } })
  expect(reconcileBootstrapObject('flowcontrol.apiserver.k8s.io', other, flowSchema)).toEqual(flowSchema)
  expect(reconcileBootstrapObject('', other, flowSchema)).toBeUndefined()
})
