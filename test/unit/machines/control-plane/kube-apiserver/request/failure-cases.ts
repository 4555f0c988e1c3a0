/** Test cases for authentication, authorization, admission and etcd failures. */
import { describe, expect, test } from 'vitest'
import {
  baseRequest,
  configMap,
  createRequest,
  getResponse,
  getStatusMessage,
  makeCacheFromKvs,
  NAMESPACE_KV,
  populatedCache,
  rangeResponse,
  startWriteRequest,
  toKeyValue,
  txnSucceeded,
  updateRequest,
} from './fixtures.ts'

export default (): void => {
  describe('access control', () => {
    test('an unauthenticated request gets 401', () => {
      const actor = startWriteRequest({ ...baseRequest, user: { name: '', groups: [] } })
      expect([getResponse(actor).code, actor.done]).toEqual([401, true])
    })
    test('an anonymous request gets a Forbidden message that names the action', () => {
      const actor = startWriteRequest({
        ...baseRequest,
        user: { name: 'system:anonymous', groups: ['system:unauthenticated'] },
      })
      expect(getStatusMessage(actor)).toBe(
        'configmaps "a" is forbidden: User "system:anonymous" cannot update resource "configmaps" in API group "" in the namespace "default"',
      )
    })
  })

  const event = { apiVersion: 'v1', kind: 'Event', metadata: { name: 'e' }, involvedObject: { namespace: 'default' } }
  const create = {
    ...baseRequest,
    verb: 'create',
    body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' } },
  } as const
  test.each<[string, typeof baseRequest]>([
    ['readingCurrent', { ...baseRequest, verb: 'delete', name: 'uncached' }],
    ['lookingUp', { ...create, namespace: 'uncached' }],
    ['checkingNameConflict', { ...create, options: { dryRun: true } }],
    ['waitingForLease', { ...create, resource: 'events', name: 'e', body: event }],
    ['storing', create],
    ['removing', { ...baseRequest, verb: 'delete' }],
  ])('without a connection to etcd, a write waits in %s', (state, request) => {
    const waiting = startWriteRequest(request, populatedCache, [])
    expect(waiting.state).toContain(state)
    expect(waiting.effectsOfType('call')).toMatchObject([{ event: { type: 'storage.waitForReady' } }])
    const connected = waiting.on({ type: 'storage.ready', etcd: ['etcd/cp-2'] })
    expect(connected.effectsOfType('call')).toMatchObject([{ to: 'etcd/cp-2' }])
  })

  describe('an admission rejection', () => {
    test('based on a cached object is confirmed against etcd', () => {
      const service = {
        kind: 'Service',
        apiVersion: 'v1',
        metadata: { name: 's', namespace: 'default', uid: 'u-3' },
        spec: {
          type: 'NodePort',
          clusterIP: '10.96.9.9',
          clusterIPs: ['10.96.9.9'],
          ports: [{ port: 80, nodePort: 30_009 }],
        },
      }
      const other = {
        ...service,
        metadata: { ...service.metadata, name: 't', uid: 'u-4' },
        spec: {
          ...service.spec,
          clusterIP: '10.96.9.8',
          clusterIPs: ['10.96.9.8'],
          ports: [{ port: 80, nodePort: 30_008 }],
        },
      }
      const cache = makeCacheFromKvs(
        NAMESPACE_KV,
        toKeyValue('/registry/services/specs/default/s', service, 5),
        toKeyValue('/registry/services/specs/default/t', other, 6),
      )
      const duplicatePort = { ...other, spec: { ...other.spec, ports: service.spec.ports } }
      const actor = startWriteRequest({ ...baseRequest, resource: 'services', name: 't', body: duplicatePort }, cache)
      expect(actor.state).toBe('handling.loading.readingCurrent')
      const rejected = actor.on(rangeResponse(toKeyValue('/registry/services/specs/default/t', other, 6)))
      expect(getStatusMessage(rejected)).toMatch(/provided port is already allocated/)
    })
  })

  describe('a ValidatingAdmissionPolicy', () => {
    const resourceRules = [{ operations: ['*'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }]
    const admissionKv = (resource: string, name: string, spec: object) =>
      toKeyValue(`/registry/validatingadmission${resource}/${name}`, { kind: 'Any', metadata: { name }, spec }, 5)
    const policy = (name: string, action: string, expression = 'false') => [
      admissionKv('policies', name, {
        matchConstraints: { resourceRules },
        validations: [{ expression, message: name }],
      }),
      admissionKv('policybindings', name, { policyName: name, validationActions: [action] }),
    ]
    const warning = "Validation failed for ValidatingAdmissionPolicy 'w' with binding 'w': w"
    const requestWithWarnings = { ...createRequest, wantsWarnings: true } as const
    test('with the Warn action admits the request and returns a warning', () => {
      const actor = startWriteRequest(requestWithWarnings, makeCacheFromKvs(NAMESPACE_KV, ...policy('w', 'Warn')))
      expect(getResponse(actor.on(txnSucceeded))).toMatchObject({ code: 201, warnings: [warning] })
    })
    test('with the Deny action does not suppress warnings from other policies', () => {
      const actor = startWriteRequest(
        requestWithWarnings,
        makeCacheFromKvs(NAMESPACE_KV, ...policy('d', 'Deny'), ...policy('w', 'Warn')),
      )
      expect(getResponse(actor)).toMatchObject({ code: 422, warnings: [warning] })
    })
    test('is also evaluated for a no-op update', () => {
      const noOpUpdate = { ...baseRequest, body: configMap }
      const currentResponse = rangeResponse(toKeyValue('/registry/configmaps/default/a', configMap, 4))
      const denying = policy('d', 'Deny', 'object == oldObject ? false : true')
      const actor = startWriteRequest(
        noOpUpdate,
        makeCacheFromKvs(NAMESPACE_KV, toKeyValue('/registry/configmaps/default/a', configMap, 4), ...denying),
      )
      expect(getResponse(actor.on(currentResponse)).code).toBe(422)
    })
  })

  describe('etcd failures', () => {
    test('an etcd error is relayed as a 500', () => {
      const error = { type: 'etcd.failed', code: 14, error: 'etcdserver: request timed out' }
      expect(getResponse(startWriteRequest(updateRequest).on(error))).toMatchObject({
        code: 500,
        status: { reason: '', message: error.error },
      })
    })
    test('the request times out if etcd does not respond', () => {
      expect(getStatusMessage(startWriteRequest(updateRequest).after('request timeout'))).toMatch(
        /request did not complete within requested timeout/,
      )
    })
    test('a refused connection is retried on the next member, but a reset write is not', () => {
      const members = ['etcd/cp-1', 'etcd/cp-2']
      const refused = { type: 'call.lost', channel: 'etcd', reason: 'refused' }
      const retrying = startWriteRequest(updateRequest, populatedCache, members).on(refused)
      expect([retrying.state, retrying.effectsOfType('call')[0]?.to]).toEqual([
        'handling.committing.storing',
        'etcd/cp-2',
      ])
      expect(getResponse(retrying.on(refused)).code).toBe(500)
      expect(
        getResponse(startWriteRequest(updateRequest, populatedCache, members).on({ ...refused, reason: 'reset' })).code,
      ).toBe(500)
      const reading = startWriteRequest(updateRequest, makeCacheFromKvs(NAMESPACE_KV), members).on({
        ...refused,
        reason: 'reset',
      })
      expect(reading.effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
    })
  })
}
