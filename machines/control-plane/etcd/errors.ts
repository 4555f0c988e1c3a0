/** etcd's error codes and messages, from its `rpctypes` package. */
import type { EtcdErrorResponse } from '#protocol/etcd'

const etcdServerError = (code: number, error: string): EtcdErrorResponse =>
  Object.freeze({ type: 'etcd.failed', code, error: `etcdserver: ${error}` })

const UNKNOWN = 2
const INVALID_ARGUMENT = 3
const NOT_FOUND = 5
const RESOURCE_EXHAUSTED = 8
const FAILED_PRECONDITION = 9
const OUT_OF_RANGE = 11
const UNAVAILABLE = 14
const DATA_LOSS = 15

export const ERR_EMPTY_KEY = etcdServerError(INVALID_ARGUMENT, 'key is not provided')
export const ERR_KEY_NOT_FOUND = etcdServerError(INVALID_ARGUMENT, 'key not found')
export const ERR_VALUE_PROVIDED = etcdServerError(INVALID_ARGUMENT, 'value is provided')
export const ERR_LEASE_PROVIDED = etcdServerError(INVALID_ARGUMENT, 'lease is provided')
export const ERR_TOO_MANY_OPS = etcdServerError(INVALID_ARGUMENT, 'too many operations in txn request')
export const ERR_DUPLICATE_KEY = etcdServerError(INVALID_ARGUMENT, 'duplicate key given in txn request')
export const ERR_CORRUPT = etcdServerError(DATA_LOSS, 'corrupt cluster')
export const ERR_COMPACTED = etcdServerError(OUT_OF_RANGE, 'mvcc: required revision has been compacted')
export const ERR_FUTURE_REVISION = etcdServerError(OUT_OF_RANGE, 'mvcc: required revision is a future revision')
export const ERR_LEASE_NOT_FOUND = etcdServerError(NOT_FOUND, 'requested lease not found')
export const ERR_LEASE_EXISTS = etcdServerError(FAILED_PRECONDITION, 'lease already exists')
export const ERR_LEASE_TTL_TOO_LARGE = etcdServerError(OUT_OF_RANGE, 'too large lease TTL')
export const ERR_REQUEST_TOO_LARGE = etcdServerError(INVALID_ARGUMENT, 'request is too large')
export const ERR_NO_SPACE = etcdServerError(RESOURCE_EXHAUSTED, 'mvcc: database space exceeded')

export const ERR_MEMBER_NOT_FOUND = etcdServerError(NOT_FOUND, 'member not found')
export const ERR_MEMBER_EXISTS = etcdServerError(FAILED_PRECONDITION, 'member ID already exist')
export const ERR_PEER_URL_EXISTS = etcdServerError(FAILED_PRECONDITION, 'Peer URLs already exists')
export const ERR_MEMBER_BAD_URLS = etcdServerError(INVALID_ARGUMENT, 'given member URLs are invalid')
export const ERR_MEMBER_NOT_LEARNER = etcdServerError(FAILED_PRECONDITION, 'can only promote a learner member')
export const ERR_LEARNER_NOT_READY = etcdServerError(
  FAILED_PRECONDITION,
  'can only promote a learner member which is in sync with leader',
)
export const ERR_TOO_MANY_LEARNERS = etcdServerError(FAILED_PRECONDITION, 'too many learner members in cluster')
/** The code is Unknown because etcd's `toGRPCErrorMap` mistakenly maps this to the client-side error. */
export const ERR_NOT_ENOUGH_STARTED_MEMBERS = etcdServerError(
  UNKNOWN,
  're-configuration failed due to not enough started members',
)
export const ERR_UNHEALTHY_CLUSTER = etcdServerError(UNAVAILABLE, 'unhealthy cluster')
export const ERR_NOT_SUPPORTED_FOR_LEARNER = etcdServerError(UNAVAILABLE, 'rpc not supported for learner')
export const ERR_NOT_LEADER = etcdServerError(FAILED_PRECONDITION, 'not leader')
export const ERR_BAD_LEADER_TRANSFEREE = etcdServerError(FAILED_PRECONDITION, 'bad leader transferee')
/** Clients see this error only if their own deadline has not expired first. */
export const ERR_TIMEOUT_LEADER_TRANSFER = etcdServerError(UNKNOWN, 'request timed out, leader transfer took too long')
/** Returned for writes during a leadership transfer. */
export const ERR_PROPOSAL_DROPPED: EtcdErrorResponse = Object.freeze({
  type: 'etcd.failed',
  code: UNKNOWN,
  error: 'raft proposal dropped',
})
/** Returned by gRPC before etcd sees the request. */
export const messageTooLargeError = (size: number, limit: number): EtcdErrorResponse => ({
  type: 'etcd.failed',
  code: RESOURCE_EXHAUSTED,
  error: `grpc: received message larger than max (${size} vs. ${limit})`,
})

/** The outcome is indeterminate: the request may still be applied. */
/** Without a leader, raft's `Propose` blocks and returns the error of its context. */
export const ERR_DEADLINE_EXCEEDED: EtcdErrorResponse = {
  type: 'etcd.failed',
  code: 4,
  error: 'context deadline exceeded',
}
export const ERR_TIMEOUT = etcdServerError(UNAVAILABLE, 'request timed out')
export const ERR_TIMEOUT_DUE_TO_LEADER_FAIL = etcdServerError(
  UNAVAILABLE,
  'request timed out, possibly due to previous leader failure',
)
export const ERR_STOPPED = etcdServerError(UNAVAILABLE, 'server stopped')
export const ERR_LEADER_CHANGED = etcdServerError(UNAVAILABLE, 'leader changed')

export const isEtcdError = (reply: object): reply is EtcdErrorResponse =>
  'type' in reply && reply.type === 'etcd.failed'
