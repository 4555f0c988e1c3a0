import { expect, test } from 'vitest'
import { apiCollectionDeletionMachine } from '#machines/control-plane/kube-apiserver/handlers/collection-deletion'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { buildWatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { BUILT_IN_API } from '#test/support/profile'

const configMapKv = (name: string, uid: string) => ({
  key: `/registry/configmaps/default/${name}`,
  value: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default', uid } },
  createRevision: 3,
  modRevision: 3,
  version: 1,
})
const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const options = { labelSelector: '', propagationPolicy: 'Background' as const }
const request = {
  type: 'api.request' as const,
  user,
  verb: 'deletecollection' as const,
  resource: 'configmaps',
  namespace: 'default',
  options,
}
const startDeletion = () => {
  const cache = buildWatchCache(
    [configMapKv('a', 'u-1'), configMapKv('b', 'u-2')],
    9,
    getServedResources(BUILT_IN_API).prefixes,
  )
  const input = {
    request,
    client: 'kubectl/workstation/1',
    call: 5,
    server: 'kube-apiserver/cp-1',
    servedApi: BUILT_IN_API,
    cache,
  }
  return startMachine(apiCollectionDeletionMachine, input)
}
const deletedResponse = { type: 'api.response', code: 200 }

test('deletes objects sequentially with a UID precondition and responds with the list', () => {
  const first = startDeletion()
  expect(first.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'delete',
    name: 'a',
    options: { propagationPolicy: 'Background', preconditions: { uid: 'u-1' } },
  })
  const done = first.on({ type: 'api.response', code: 404 }).on(deletedResponse)
  expect((done.effectsOfType('respond')[0]?.event as ApiResponse).list?.objects.keys()).toEqual([
    'default/a',
    'default/b',
  ])
})

test('stops when a delete fails, loses its connection or times out', () => {
  const codes = [
    startDeletion().on({ type: 'api.response', code: 500 }),
    startDeletion().on({ type: 'call.lost', channel: 'delete', reason: 'reset' }),
    startDeletion().after('request timeout'),
  ].map((actor) => (actor.effectsOfType('respond')[0]?.event as ApiResponse).code)
  expect(codes).toEqual([500, 500, 504])
})

expectFullCoverage(apiCollectionDeletionMachine)
