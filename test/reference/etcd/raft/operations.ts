/** Translates the recorder's free-text descriptions of operations into etcd requests. */
import { type EtcdGatewayJson, parseEtcdGatewayRequest } from '#test/support/etcd/gateway/server'

/** The cluster state that an operation may refer to. Members are identified by actor address. */
export interface RaftOperationContext {
  /** The member that receives the request. */
  readonly target: string
  readonly leader: string
  /** A member other than the leader and the target, preferably one that refuses connections later in the recording. */
  readonly follower: string
  /** The member that most recently received a signal. */
  readonly signalled: string
  readonly getAddress: (name: string) => string
  readonly getMemberId: (address: string) => number
  readonly lastAdded: string
  readonly revision: number
}
export type UntypedEtcdRequest = { readonly type: string } & EtcdGatewayJson

const MIB = 1_048_576
const UNITS: Readonly<Record<string, number>> = { KiB: 1_024, MiB: MIB }
const toPeerUrl = (address: string): string => `http://${address.slice(address.indexOf('/') + 1)}:2380`
const put = (key: string, value: string): UntypedEtcdRequest => ({ type: 'etcd.Put', key, value })
const buildPuts = (count: number): readonly UntypedEtcdRequest[] =>
  Array.from({ length: count }, (_, i) => put(`k${i}`, 'v'))
const txn = (rest: EtcdGatewayJson): UntypedEtcdRequest => ({
  type: 'etcd.Txn',
  compare: [],
  success: [],
  failure: [],
  ...rest,
})
const memberAdd = (urls: readonly string[], op: string): UntypedEtcdRequest => ({
  type: 'etcd.MemberAdd',
  peerUrls: urls,
  isLearner: /learner/.test(op),
})
const memberRemove = (id: number): UntypedEtcdRequest => ({ type: 'etcd.MemberRemove', id })
const moveLeader = (targetId: number): UntypedEtcdRequest => ({ type: 'etcd.MoveLeader', targetId })
const alarm = (action: string, memberId: number): UntypedEtcdRequest => ({
  type: 'etcd.Alarm',
  action,
  memberId,
  alarm: 'nospace',
})
const leaseGrant = (ttlSeconds: number, id = 0): UntypedEtcdRequest => ({ type: 'etcd.LeaseGrant', id, ttlSeconds })
const parseHttpRequest = (path: string, body: EtcdGatewayJson): UntypedEtcdRequest | undefined =>
  parseEtcdGatewayRequest(path, body) as UntypedEtcdRequest | undefined

type OperationParser = readonly [
  pattern: RegExp,
  parse: (match: RegExpExecArray, context: RaftOperationContext) => UntypedEtcdRequest | undefined,
]
const UNKNOWN_MEMBER_ID = 4_711

/** The first matching pattern applies. */
const OPERATION_PARSERS: readonly OperationParser[] = [
  [/^add (bad) URL|^add no URL/, ([op, isBad]) => memberAdd(isBad === undefined ? [] : ['not a url'], op)],
  [/^add same peer URL/, ([op], { lastAdded }) => memberAdd([toPeerUrl(lastAdded)], op)],
  [/^add .*?\b(m\d+).*/, ([op, name = ''], { getAddress }) => memberAdd([toPeerUrl(getAddress(name))], op)],
  [/^add .*/, ([op], { signalled, getAddress }) => memberAdd([toPeerUrl(signalled || getAddress('m9'))], op)],
  [/^remove unknown/, () => memberRemove(UNKNOWN_MEMBER_ID)],
  [/^remove (m\d+)/, ([, name = ''], { getMemberId, getAddress }) => memberRemove(getMemberId(getAddress(name)))],
  [/^remove leader/, (_, { getMemberId, leader }) => memberRemove(getMemberId(leader))],
  [/^remove last/, (_, { getMemberId, target }) => memberRemove(getMemberId(target))],
  [/^remove (learner|added)/, (_, { getMemberId, lastAdded }) => memberRemove(getMemberId(lastAdded))],
  [/^remove (member|killed|stopped)/, (_, { getMemberId, signalled }) => memberRemove(getMemberId(signalled))],
  [/^remove/, (_, { getMemberId, follower }) => memberRemove(getMemberId(follower))],
  [
    /^update/,
    (_, { getMemberId, follower, target }) => ({
      type: 'etcd.MemberUpdate',
      id: getMemberId(follower),
      peerUrls: [toPeerUrl(target)],
    }),
  ],
  [/^promote unknown/, () => ({ type: 'etcd.MemberPromote', id: UNKNOWN_MEMBER_ID })],
  [/^promote (a )?voter/, (_, { getMemberId, target }) => ({ type: 'etcd.MemberPromote', id: getMemberId(target) })],
  [/^promote/, (_, { getMemberId, lastAdded }) => ({ type: 'etcd.MemberPromote', id: getMemberId(lastAdded) })],
  [/^(move|transfer).*unknown|^unknown target/, () => moveLeader(UNKNOWN_MEMBER_ID)],
  [/to itself$/, (_, { getMemberId, target }) => moveLeader(getMemberId(target))],
  [/to the learner$/, (_, { getMemberId, lastAdded }) => moveLeader(getMemberId(lastAdded))],
  [/to a dead follower$/, (_, { getMemberId, signalled }) => moveLeader(getMemberId(signalled))],
  [/^(move|transfer)|^(to|asked of) a follower/, (_, { getMemberId, follower }) => moveLeader(getMemberId(follower))],
  [/^member-list$/, () => ({ type: 'etcd.MemberList', linearizable: false })],
  [/^(member[ -])?list/, () => ({ type: 'etcd.MemberList', linearizable: true })],

  [
    /^put (?:value )?of ([\d.]+) (KiB|MiB)/,
    ([, size, unit = 'MiB']) => put('k', 'x'.repeat(Number(size) * (UNITS[unit] ?? 1))),
  ],
  [/^put/, () => put('k', 'v')],
  [/^get-linearizable|^get$/, () => ({ type: 'etcd.Range', key: 'k' })],
  [/^txn-read/, () => txn({ success: [{ type: 'etcd.Range', key: 'k' }] })],
  [/^get/, () => ({ type: 'etcd.Range', key: 'k', serializable: true })],
  [
    /^txn of (\d+) ops holding a nested txn of (\d+) puts/,
    ([, ops, nested]) => txn({ success: [txn({ success: buildPuts(Number(nested)) }), ...buildPuts(Number(ops) - 1)] }),
  ],
  [/^txn of (\d+) puts/, ([, count]) => txn({ success: buildPuts(Number(count)) })],
  [
    /^txn of (\d+) compares/,
    ([, count]) =>
      txn({
        compare: buildPuts(Number(count)).map(({ key }) => ({ key, target: 'version', result: 'equal', than: 0 })),
      }),
  ],
  [/^lease(?: |-)negative id/, () => leaseGrant(60, -5)],
  [/^lease(?: TTL (-?\d+)|-grant)/, ([, ttl = '60']) => leaseGrant(Number(ttl))],
  [/^range empty key/, () => ({ type: 'etcd.Range', key: '' })],
  [/^delete empty key/, () => ({ type: 'etcd.DeleteRange', key: '' })],
  [/^delete/, () => ({ type: 'etcd.DeleteRange', key: '\0', rangeEnd: '\0' })],
  [
    /^range (sort_\w+) (\d+)/,
    ([, field = '', value]) => parseHttpRequest('/v3/kv/range', { key: 'k', [field]: Number(value) }),
  ],
  [/^unknown field/, () => parseHttpRequest('/v3/kv/put', { key: 'k', value: 'v', nonsense: 1 })],
  [/^compact (\d+)/, ([, revision]) => ({ type: 'etcd.Compact', revision: Number(revision) })],
  [/^compact/, (_, { revision }) => ({ type: 'etcd.Compact', revision })],

  [/^alarm[ -]list/, () => ({ type: 'etcd.Alarm', action: 'get', memberId: 0, alarm: 'none' })],
  [/^disarm without/, () => alarm('deactivate', 0)],
  [/^disarm/, (_, { getMemberId, target }) => alarm('deactivate', getMemberId(target))],
  [/^defrag/, () => ({ type: 'etcd.Defragment' })],
  [/^hash/, () => ({ type: 'etcd.HashKV', revision: 0 })],
  [/^status/, () => ({ type: 'etcd.Status' })],
]

/** Returns the request for a recorded operation, or undefined if no endpoint would handle it. */
export function parseRecordedOperation(op: string, context: RaftOperationContext): UntypedEtcdRequest | undefined {
  for (const [pattern, parse] of OPERATION_PARSERS) {
    const match = pattern.exec(op)
    if (match !== null) return parse(match, context)
  }
  return undefined
}
