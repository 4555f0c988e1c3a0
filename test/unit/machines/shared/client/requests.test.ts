import { expect, test } from 'vitest'
import * as requests from '#client/requests'

const user = { name: 'u', groups: [] }
const web = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', namespace: 'default' } }

test('builds a request target from an object or a key', () => {
  expect(requests.toObjectRequestTarget('pods', web)).toEqual({ resource: 'pods', namespace: 'default', name: 'web' })
  expect(requests.toObjectRequestTarget('pods', web, 'status')).toMatchObject({ subresource: 'status' })
  expect(requests.keyToObjectRequestTarget('pods', 'default/web')).toEqual({
    resource: 'pods',
    namespace: 'default',
    name: 'web',
  })
  expect(requests.keyToObjectRequestTarget('nodes', 'n1')).toEqual({ resource: 'nodes', name: 'n1' })
})
test('builds a request for each verb and omits unset fields', () => {
  const target = requests.toObjectRequestTarget('pods', web)
  expect(requests.buildGetRequest(user, target)).toEqual({
    type: 'api.request',
    user,
    verb: 'get',
    resource: 'pods',
    namespace: 'default',
    name: 'web',
  })
  expect(requests.buildCreateRequest(user, target, web)).toMatchObject({ verb: 'create', body: web })
  expect(requests.buildUpdateRequest(user, target, web)).toMatchObject({ verb: 'update' })
  expect(requests.buildPatchRequest(user, target, 'merge', {})).toMatchObject({ verb: 'patch', patchType: 'merge' })
  expect(requests.buildDeleteRequest(user, target)).not.toHaveProperty('options')
  expect(requests.buildDeleteRequest(user, target, { gracePeriodSeconds: 0 })).toMatchObject({
    options: { gracePeriodSeconds: 0 },
  })
  expect(requests.buildListRequest(user, { resource: 'nodes' })).toEqual({
    type: 'api.request',
    user,
    verb: 'list',
    resource: 'nodes',
  })
  expect(requests.buildWatchRequest(user, { resource: 'pods', namespace: 'a' }, { limit: 1 })).toMatchObject({
    verb: 'watch',
    namespace: 'a',
  })
  expect(requests.buildDeleteCollectionRequest(user, { resource: 'pods' })).toMatchObject({ verb: 'deletecollection' })
})
test('reads success and the error reason from a response', () => {
  const failed = { type: 'api.response', code: 404, status: { reason: 'NotFound' } } as never
  expect([requests.isSuccessResponse({ type: 'api.response', code: 201 }), requests.isSuccessResponse(failed)]).toEqual(
    [true, false],
  )
  expect([requests.getErrorReason(failed), requests.getErrorReason({ type: 'api.response', code: 200 })]).toEqual([
    'NotFound',
    '',
  ])
})
test('a create request takes its name from the target, or else from the body', () => {
  expect(requests.buildCreateRequest(user, { resource: 'pods', name: 'other' }, web).name).toBe('other')
  expect(requests.buildCreateRequest(user, { resource: 'pods' }, web).name).toBe('web')
  expect(requests.buildCreateRequest(user, { resource: 'pods' }, { metadata: { generateName: 'web-' } }).name).toBe('')
})
