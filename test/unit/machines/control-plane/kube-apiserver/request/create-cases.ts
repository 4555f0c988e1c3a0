/** Test cases for create requests, including quota checks and Event leases. */

import { describe, expect, test } from 'vitest'
import type { ApiRequest } from '#protocol/api'
import { BUILT_IN_API } from '#test/support/profile'
import {
  CONFIG_MAP_KV,
  configMap,
  createPodRequest,
  createRequest,
  getEtcdRequest,
  getResponse,
  getStatusMessage,
  makeCacheFromKvs,
  NAMESPACE_KV,
  populatedCache,
  rangeResponse,
  SERVICE_ACCOUNT_KV,
  startWriteRequest,
  toKeyValue,
  txnConflict,
  txnSucceeded,
  updateRequest,
} from './fixtures.ts'

export default (): void => {
  describe('a create', () => {
    test('succeeds only if the etcd key does not exist', () => {
      const actor = startWriteRequest(createRequest)
      expect(getEtcdRequest(actor)).toMatchObject({ compare: [{ key: '/registry/configmaps/default/b', than: 0 }] })
      expect(getResponse(actor.on(txnSucceeded))).toMatchObject({
        code: 201,
        object: { metadata: { name: 'b', resourceVersion: '21' } },
      })
      expect(getStatusMessage(actor.on(txnConflict(CONFIG_MAP_KV)))).toBe('configmaps "b" already exists')
      const terminating = toKeyValue(
        'k',
        { ...configMap, metadata: { ...configMap.metadata, deletionTimestamp: 'now' } },
        9,
      )
      expect(getStatusMessage(actor.on(txnConflict(terminating)))).toBe(
        'object is being deleted: configmaps "b" already exists',
      )
    })
    test('with generateName tries eight names', () => {
      let actor = startWriteRequest({ ...createRequest, name: '', body: { metadata: { generateName: 'g-' } } })
      const names = new Set<string>()
      for (let i = 0; i < 8; i++) {
        names.add(JSON.stringify(getEtcdRequest(actor).compare))
        actor = actor.on(txnConflict(CONFIG_MAP_KV))
      }
      expect(names.size).toBe(8)
      expect(getStatusMessage(actor)).toMatch(
        /^configmaps "g-\w{5}" already exists, the server was not able to generate a unique name/,
      )
    })
    test('in dry-run mode only checks whether the name exists', () => {
      const actor = startWriteRequest({ ...createRequest, options: { dryRun: true } })
      expect(actor.state).toBe('handling.committing.checkingNameConflict')
      expect(getResponse(actor.on(rangeResponse())).code).toBe(201)
      expect(getResponse(actor.on(rangeResponse(CONFIG_MAP_KV))).code).toBe(409)
    })
    test('is delayed if the CRD was just established', () => {
      const kind = {
        plural: 'ws',
        group: 'g.io',
        version: 'v1',
        kind: 'W',
        namespaced: true,
        establishedAt: 86_399_000,
      }
      const body = { apiVersion: 'g.io/v1', kind: 'W', metadata: { name: 'b' } }
      const actor = startWriteRequest(
        { ...createRequest, resource: 'ws.g.io', body },
        populatedCache,
        undefined,
        undefined,
        { ...BUILT_IN_API, customResources: [kind] },
      )
      expect(actor.state).toBe('handling.loading.waitingForCrdPropagation')
      const later = actor.after('CRD propagation delay', { at: 86_401_000 })
      expect(getResponse(later.on(txnSucceeded)).code).toBe(201)
    })
    test('with a malformed body is rejected immediately', () => {
      expect(getResponse(startWriteRequest({ ...createRequest, body: 'nonsense' })).code).toBe(400)
    })
    test('looks up an uncached namespace in etcd once', () => {
      const actor = startWriteRequest(createRequest, makeCacheFromKvs())
      expect([actor.state, getEtcdRequest(actor).key]).toEqual([
        'handling.admitting.lookingUp',
        '/registry/namespaces/default',
      ])
      expect(actor.on(rangeResponse(NAMESPACE_KV)).state).toBe('handling.committing.storing')
      expect(getStatusMessage(actor.on(rangeResponse()))).toBe('namespaces "default" not found')
    })
    test('of a pod retries the lookup of the default ServiceAccount', () => {
      let actor = startWriteRequest(createPodRequest, makeCacheFromKvs(NAMESPACE_KV))
      for (let i = 0; i < 9; i++) {
        actor = actor.on(rangeResponse())
        expect(actor.state).toBe('handling.admitting.waitingToRetryLookup')
        actor = actor.after('lookup retry interval')
      }
      expect(actor.on(rangeResponse(SERVICE_ACCOUNT_KV)).state).toBe('handling.committing.storing')
      expect(getStatusMessage(actor.on(rangeResponse()))).toBe(
        'pods "p" is forbidden: error looking up service account default/default: serviceaccount "default" not found',
      )
    })
    test('of a pod does not retry the lookup of other ServiceAccounts', () => {
      const body = {
        metadata: { name: 'p' },
        spec: { serviceAccountName: 'bot', containers: [{ name: 'c', image: 'i' }] },
      }
      expect(
        getStatusMessage(
          startWriteRequest({ ...createPodRequest, body }, makeCacheFromKvs(NAMESPACE_KV)).on(rangeResponse()),
        ),
      ).toMatch(/^pods "p" is forbidden: error looking up service account default\/bot:/)
    })
  })

  describe('in a namespace with quotas', () => {
    const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'q', namespace: 'default' } }
    const cacheWithQuota = makeCacheFromKvs(
      NAMESPACE_KV,
      SERVICE_ACCOUNT_KV,
      CONFIG_MAP_KV,
      toKeyValue('/registry/resourcequotas/default/q', quota, 5),
    )
    const rejection = {
      kind: 'Status',
      apiVersion: 'v1',
      status: 'Failure',
      code: 403,
      reason: 'Forbidden',
      message: 'no',
    }
    test('a create requests quota before the object is stored', () => {
      const actor = startWriteRequest(createRequest, cacheWithQuota)
      expect(actor.effectsOfType('call')).toMatchObject([
        { to: 'quota-evaluator/cp-1/default', event: { resource: 'configmaps', object: { metadata: { name: 'b' } } } },
      ])
      expect(actor.on({ type: 'quota.response' }).state).toBe('handling.committing.storing')
    })
    test('a create that exceeds a quota is forbidden', () => {
      expect(
        getResponse(
          startWriteRequest(createRequest, cacheWithQuota).on({ type: 'quota.response', rejection } as {
            type: string
          }),
        ).code,
      ).toBe(403)
    })
    test('a create fails if the quota evaluator does not respond', () => {
      expect(getStatusMessage(startWriteRequest(createRequest, cacheWithQuota).after('quota timeout'))).toBe(
        'resource quota evaluation timed out',
      )
      const lost = { type: 'call.lost', channel: 'quota', reason: 'reset' }
      expect(getResponse(startWriteRequest(createRequest, cacheWithQuota).on(lost)).code).toBe(500)
    })
    test('a ConfigMap update skips the quota check', () => {
      expect(startWriteRequest(updateRequest, cacheWithQuota).state).toBe('handling.committing.storing')
    })
  })

  describe('an Event', () => {
    const eventBody = { metadata: { name: 'e' }, involvedObject: { kind: 'Pod', name: 'p', namespace: 'default' } }
    const event: ApiRequest = { ...createRequest, resource: 'events', name: 'e', body: eventBody }
    test('is stored with a new one-hour lease that is shared with the server', () => {
      const actor = startWriteRequest(event)
      expect(actor.effectsOfType('call')[0]?.event).toMatchObject({ type: 'etcd.LeaseGrant', ttlSeconds: 3660 })
      const storing = actor.on({ type: 'etcd.response', revision: 20, reply: { id: 77, ttlSeconds: 3660 } })
      expect(storing.effectsOfType('send')[0]).toMatchObject({
        to: 'kube-apiserver/cp-1',
        event: { type: 'lease.granted', id: 77 },
      })
      expect(getEtcdRequest(storing)).toMatchObject({ success: [{ type: 'etcd.Put', lease: 77 }] })
    })
    test('reuses the current lease of the server', () => {
      expect(getEtcdRequest(startWriteRequest(event, populatedCache, ['etcd/cp-1'], 78))).toMatchObject({
        success: [{ lease: 78 }],
      })
    })
  })
}
