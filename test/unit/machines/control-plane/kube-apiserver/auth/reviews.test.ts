import { describe, expect, test } from 'vitest'
import { handleReviewRequest, isReviewResource } from '#machines/control-plane/kube-apiserver/auth/reviews'
import type { ApiRequest, UserInfo } from '#protocol/api'
import { ApiserverHarness } from '#test/support/api-server/harness'
import { BUILT_IN_API } from '#test/support/profile'

/** A cache that contains the bootstrap roles. */
const { cache } = new ApiserverHarness()
const admin = { name: 'admin', groups: ['system:masters', 'system:authenticated'] }
const jane = { name: 'jane', groups: ['system:authenticated'] }
const submitReview = (resource: string, spec: object, user: UserInfo = admin, overrides: Partial<ApiRequest> = {}) =>
  handleReviewRequest(
    cache,
    BUILT_IN_API,
    { type: 'api.request', verb: 'create', user, resource, body: { spec }, ...overrides },
    0,
  )
const SELF_ACCESS_REVIEWS = 'selfsubjectaccessreviews.authorization.k8s.io'
const SUBJECT_ACCESS_REVIEWS = 'subjectaccessreviews.authorization.k8s.io'
const LOCAL_ACCESS_REVIEWS = 'localsubjectaccessreviews.authorization.k8s.io'
const SELF_RULES_REVIEWS = 'selfsubjectrulesreviews.authorization.k8s.io'
const resourceAttributes = { verb: 'get', resource: 'pods', namespace: 'shop' }

describe('an access review', () => {
  test('evaluates the requester or the user in the spec', () => {
    expect(submitReview(SELF_ACCESS_REVIEWS, { resourceAttributes })).toMatchObject({
      code: 201,
      object: { status: { allowed: true } },
    })
    expect(submitReview(SELF_ACCESS_REVIEWS, { resourceAttributes }, jane)).toMatchObject({
      object: { status: { allowed: false } },
    })
    expect(submitReview(SUBJECT_ACCESS_REVIEWS, { resourceAttributes, user: 'jane' })).toMatchObject({
      object: { status: { allowed: false } },
    })
  })
  test('requires one set of attributes, a subject and a matching namespace', () => {
    expect(submitReview(SELF_ACCESS_REVIEWS, {}).status?.message).toContain(
      'exactly one of nonResourceAttributes or resourceAttributes',
    )
    expect(submitReview(SUBJECT_ACCESS_REVIEWS, { resourceAttributes }).status?.message).toContain(
      'at least one of user or group',
    )
    const elsewhere = submitReview(LOCAL_ACCESS_REVIEWS, { resourceAttributes, user: 'jane' }, admin, {
      namespace: 'default',
    })
    expect(elsewhere.status?.message).toContain('must match metadata.namespace')
  })
})
test('a SelfSubjectRulesReview returns the rules of all roles bound to the user', () => {
  expect(submitReview(SELF_RULES_REVIEWS, {}).status?.message).toBe('no namespace on request')
  const everything = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] }
  expect(submitReview(SELF_RULES_REVIEWS, { namespace: 'shop' })).toMatchObject({
    object: { status: { resourceRules: [everything, {}, {}], incomplete: false } },
  })
})
test('a SelfSubjectReview returns the requester', () => {
  const { object } = submitReview('selfsubjectreviews.authentication.k8s.io', {}, jane)
  expect(object).toMatchObject({ status: { userInfo: { username: 'jane', groups: ['system:authenticated'] } } })
})
test('a TokenReview needs a well-formed token', () => {
  const review = (token: string) => submitReview('tokenreviews.authentication.k8s.io', { token })
  expect(review('a.b.c').object).toMatchObject({ status: { error: 'invalid bearer token' } })
  expect(review('').status).toMatchObject({ code: 400, message: 'token is required for TokenReview in authentication' })
  expect(isReviewResource('pods')).toBe(false)
})
