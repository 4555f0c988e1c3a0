import { describe, expect, test } from 'vitest'
import type { RegistryWriteAttempt } from '#machines/control-plane/kube-apiserver/registry/attempt'
import {
  admitTokenRequest,
  completeTokenRequest,
  prepareTokenRequest,
  type TokenRequest,
} from '#machines/control-plane/kube-apiserver/registry/subresources/token'
import type { ApiObject } from '#protocol/objects'
import {
  makeApiObject,
  makeWatchCache,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const account = makeApiObject('ServiceAccount', {}, { name: 'bot', uid: 'u-bot' })
const pod = makeApiObject(
  'Pod',
  { spec: { containers: [], serviceAccountName: 'bot', nodeName: 'n' } },
  { name: 'p', uid: 'u-p' },
)
const node = makeApiObject('Node', {}, { name: 'n', uid: 'u-n', namespace: undefined })
const cache = makeWatchCache({ 'pods/default/p': pod, 'minions/n': node })
const makeTokenAttempt = (spec: object, overrides: Partial<RegistryWriteAttempt> = {}) =>
  makeWriteAttempt(
    { verb: 'create', resource: 'serviceaccounts', subresource: 'token', name: 'bot', body: { spec } },
    overrides,
  )
const prepare = (spec: object): TokenRequest =>
  (prepareTokenRequest(makeTokenAttempt(spec), account) as { object: ApiObject }).object as TokenRequest
const podBound = { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: 'p' } }
const issue = (spec: object, overrides: Partial<RegistryWriteAttempt> = { cache }) =>
  completeTokenRequest(makeTokenAttempt(spec, overrides), prepare(spec), account)
const getClaims = (outcome: ReturnType<typeof issue>) => {
  const { status } = (outcome as unknown as { object: ApiObject & { status: { token: string } } }).object
  return JSON.parse(Buffer.from(status.token.split('.')[1] ?? '', 'base64url').toString()) as Record<string, unknown>
}
const getMessage = (result: object): string | undefined => (result as { status?: { message: string } }).status?.message

describe('a token', () => {
  test('defaults to the API server audience and one hour', () => {
    const outcome = issue({})
    expect(outcome).toMatchObject({
      actionType: 'keep',
      object: {
        kind: 'TokenRequest',
        spec: {
          audiences: ['https://kubernetes.default.svc.cluster.local'],
          expirationSeconds: 3600,
          boundObjectRef: null,
        },
        status: { expirationTimestamp: '2026-01-01T01:00:00Z' },
      },
    })
    expect(getClaims(outcome)).toMatchObject({
      sub: 'system:serviceaccount:default:bot',
      'kubernetes.io': { namespace: 'default', serviceaccount: { name: 'bot', uid: 'u-bot' } },
    })
  })
  test('bound to a pod has claims for the pod and its node', () => {
    expect(getClaims(issue(podBound))['kubernetes.io']).toMatchObject({
      node: { name: 'n', uid: 'u-n' },
      pod: { name: 'p', uid: 'u-p' },
    })
    const unscheduled = { lookupResults: { bound: { ...pod, spec: { serviceAccountName: 'bot' } } as ApiObject } }
    expect(getClaims(issue(podBound, unscheduled))['kubernetes.io']).not.toHaveProperty('node')
    expect(
      getClaims(issue(podBound, { lookupResults: { bound: pod, boundNode: null } }))['kubernetes.io'],
    ).toMatchObject({
      node: { name: 'n' },
    })
  })
  test('requested for 3607 seconds is extended to a year and has a warnafter claim', () => {
    const {
      exp,
      iat,
      'kubernetes.io': privateClaims,
    } = getClaims(issue({ ...podBound, expirationSeconds: 3607 })) as {
      exp: number
      iat: number
      'kubernetes.io': { warnafter: number }
    }
    expect([exp - iat, privateClaims.warnafter - iat]).toEqual([31_536_000, 3_607])
    expect(
      getClaims(issue({ ...podBound, expirationSeconds: 3607, audiences: ['vault'] }))['kubernetes.io'],
    ).not.toHaveProperty('warnafter')
  })
  test('may be bound to a node or a Secret', () => {
    const nodeBound = { boundObjectRef: { kind: 'Node', name: 'n' } }
    expect(getClaims(issue(nodeBound))['kubernetes.io']).toMatchObject({ node: { name: 'n', uid: 'u-n' } })
    expect(admitTokenRequest(makeTokenAttempt(nodeBound), prepare(nodeBound))).toMatchObject({
      resultKey: 'bound',
      resource: 'nodes',
      key: 'n',
    })
  })
})

describe('a TokenRequest', () => {
  test('must expire after 10 minutes to 2^32 seconds', () => {
    const getError = (expirationSeconds: number) =>
      getMessage(admitTokenRequest(makeTokenAttempt({}), prepare({ expirationSeconds })))
    expect(getError(60)).toBe(
      'TokenRequest.authentication.k8s.io "" is invalid: spec.expirationSeconds: Invalid value: 60: may not specify a duration less than 10 minutes',
    )
    expect(getError(2 ** 33)).toMatch(/larger than 2\^32 seconds/)
    expect(getError(600)).toBe(undefined)
  })
  test('looks up the bound pod, then its node', () => {
    expect(admitTokenRequest(makeTokenAttempt(podBound), prepare(podBound))).toMatchObject({
      actionType: 'lookUp',
      resultKey: 'bound',
      resource: 'pods',
      key: 'default/p',
    })
    const podKnown = makeTokenAttempt(podBound, { lookupResults: { bound: pod } })
    expect(admitTokenRequest(podKnown, prepare(podBound))).toMatchObject({
      resultKey: 'boundNode',
      resource: 'nodes',
      key: 'n',
    })
    expect(admitTokenRequest(makeTokenAttempt(podBound, { cache }), prepare(podBound))).toMatchObject({
      kind: 'TokenRequest',
    })
    expect(
      admitTokenRequest(makeTokenAttempt(podBound, { lookupResults: { bound: null } }), prepare(podBound)),
    ).toMatchObject({
      kind: 'TokenRequest',
    })
  })
  test('is rejected if the bound object is unsupported, missing or mismatched', () => {
    const configMapBound = { boundObjectRef: { kind: 'ConfigMap', name: 'p' } }
    expect(getMessage(admitTokenRequest(makeTokenAttempt(configMapBound), prepare(configMapBound)))).toBe(
      'cannot bind token to object of type /v1, Kind=ConfigMap',
    )
    expect(getMessage(issue(podBound, { lookupResults: { bound: null } }))).toBe('pods "p" not found')
    const otherAccountPod = { ...pod, spec: { serviceAccountName: 'other' } } as ApiObject
    expect(getMessage(issue(podBound, { lookupResults: { bound: otherAccountPod } }))).toMatch(
      /running with different serviceaccount name/,
    )
    expect(getMessage(issue({ boundObjectRef: { ...podBound.boundObjectRef, uid: 'old' } }))).toMatch(
      /the UID in the bound object reference \(old\)/,
    )
    expect(issue({ boundObjectRef: { ...podBound.boundObjectRef, uid: 'u-p' } }).actionType).toBe('keep')
  })
})
