/**
 * Authentication and authorization reviews, which are evaluated immediately and never stored
 * (pkg/registry/authorization).
 */

import { SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import type { RequestAttributes } from '#api/cel/library/authorizer'
import { validateAccessReview } from '#api/validation/authorization/access-reviews'
import type { ErrorList } from '#api/validation/field-errors'
import { formatRfc3339 } from '#base/time/time'
import type { ApiRequest, ApiResponse, UserInfo } from '#protocol/api'
import type { ApiObject, ResourceName, rbac } from '#protocol/objects'
import { getUserRbacRules } from '../rbac/rbac.ts'
import { decodeRequestObject } from '../registry/decoding.ts'
import { newInvalidStatus } from '../registry/validation.ts'
import { findServedResource, getServedResources, type ServedApi } from '../served-resources.ts'
import { newBadRequest, newResourceNotFound, toErrorResponse } from '../statuses.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'
import { authorize } from './authorization.ts'
import { authenticateToken } from './token-authenticator.ts'

type ReviewHandler = (cache: WatchCache, request: ApiRequest, object: ApiObject, at: number) => ApiResponse

export function handleReviewRequest(
  cache: WatchCache,
  servedApi: ServedApi,
  request: ApiRequest,
  at: number,
): ApiResponse {
  const resourceInfo = findServedResource(servedApi, request.resource)
  const review = REVIEW_HANDLERS[request.resource]
  if (resourceInfo === undefined || review === undefined) return toErrorResponse(newResourceNotFound())
  const requestWithBody = { ...request, body: request.body ?? {} }
  const result = decodeRequestObject({
    request: requestWithBody,
    resourceInfo,
    profile: getServedResources(servedApi).profile,
  })
  return result.actionType === 'refuse' ? toErrorResponse(result.status) : review(cache, request, result.object, at)
}

const buildReviewResponse = (object: ApiObject, fields: object): ApiResponse => ({
  type: 'api.response',
  code: 201,
  object: { ...object, ...fields },
})

interface ReviewSpec {
  readonly token?: string
  readonly audiences?: readonly string[]
  readonly user?: string
  readonly groups?: readonly string[]
  readonly namespace?: string
  readonly resourceAttributes?: RequestAttributes
  readonly nonResourceAttributes?: RequestAttributes
}
const getSpec = (object: ApiObject): ReviewSpec => (object as ApiObject & { readonly spec?: ReviewSpec }).spec ?? {}

/** @param getUser Returns the subject of the review: the requester or the user in the spec. */
const createAccessReviewHandler =
  (getUser: (request: ApiRequest, spec: ReviewSpec) => UserInfo): ReviewHandler =>
  (cache, request, object) => {
    const spec = getSpec(object)
    const user = getUser(request, spec)
    const errors: ErrorList = []
    validateAccessReview(errors, object.metadata, spec, user.name !== '' || user.groups.length > 0, request.namespace)
    // The kind is empty because upstream takes it from the internal object.
    if (errors.length > 0) return toErrorResponse(newInvalidStatus('', 'authorization.k8s.io', '', errors))
    const { allowed, reason } = authorize(
      cache,
      user,
      (spec.resourceAttributes ?? spec.nonResourceAttributes) as RequestAttributes,
    )
    return buildReviewResponse(object, { status: { allowed, ...(reason === '' ? {} : { reason }) } })
  }

const reviewSelfSubjectAccess = createAccessReviewHandler(({ user }) => user)
const reviewSubjectAccess = createAccessReviewHandler((_, { user = '', groups = [] }) => ({ name: user, groups }))

const reviewSelfSubjectRules: ReviewHandler = (cache, { user }, object) => {
  const { namespace = '' } = getSpec(object)
  if (namespace === '') return toErrorResponse(newBadRequest('no namespace on request'))
  const { rules: policyRules, missing } = getUserRbacRules(cache, user, namespace)
  const [nonResourceRules, resourceRules] = partitionRules(policyRules)
  const error = missing === '' ? {} : { evaluationError: missing }
  return buildReviewResponse(object, {
    spec: {},
    status: { resourceRules, nonResourceRules, incomplete: false, ...error },
  })
}
const partitionRules = (policyRules: readonly rbac.PolicyRule[]) => [
  policyRules.filter(({ nonResourceURLs }) => nonResourceURLs !== undefined),
  policyRules.filter(({ nonResourceURLs }) => nonResourceURLs === undefined),
]

const reviewSelfSubject: ReviewHandler = (_, { user }, object, at) =>
  buildReviewResponse(object, {
    metadata: { creationTimestamp: formatRfc3339(at) },
    status: { userInfo: toUserInfo(user) },
  })
const toUserInfo = ({ name: username, ...rest }: UserInfo) => ({ username, ...rest })

const reviewToken: ReviewHandler = (cache, _, object, now) => {
  const spec = getSpec(object)
  if (!spec.token) return toErrorResponse(newBadRequest('token is required for TokenReview in authentication'))
  const result = authenticateToken({ cache, now, tokenKey: SIMULATION_SIGNING_KEY }, spec.token, spec.audiences ?? [])
  const status =
    'user' in result
      ? { authenticated: true, user: toUserInfo(result.user), audiences: result.audiences }
      : { user: {}, error: result.error }
  return buildReviewResponse(object, { status })
}

const REVIEW_HANDLERS: Readonly<Record<ResourceName, ReviewHandler>> = {
  'selfsubjectreviews.authentication.k8s.io': reviewSelfSubject,
  'tokenreviews.authentication.k8s.io': reviewToken,
  'selfsubjectaccessreviews.authorization.k8s.io': reviewSelfSubjectAccess,
  'subjectaccessreviews.authorization.k8s.io': reviewSubjectAccess,
  'localsubjectaccessreviews.authorization.k8s.io': reviewSubjectAccess,
  'selfsubjectrulesreviews.authorization.k8s.io': reviewSelfSubjectRules,
}
export const isReviewResource = (resource: ResourceName): boolean => resource in REVIEW_HANDLERS
