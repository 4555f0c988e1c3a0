/** The client side of the JSON gateway for etcd's Cluster and Maintenance services. */
import type {
  AlarmKind,
  AlarmReply,
  EtcdAdminRequest,
  EtcdHealthReply,
  EtcdHealthRequest,
  EtcdMember,
  EtcdMembersReply,
  EtcdStatusReply,
  HashKvReply,
} from '#protocol/etcd-admin'
import type { EtcdGatewayJson } from './wire.ts'

export const toNumber = (value: unknown): number => Number(value ?? 0)
export const toStrings = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(String) : [])
export const toLowerCase = (value: unknown): string => String(value ?? '').toLowerCase()

/** Converts an admin request to a gateway path and JSON body. */
export function serializeEtcdAdminRequest(request: EtcdAdminRequest): readonly [path: string, body: EtcdGatewayJson] {
  switch (request.type) {
    case 'etcd.MemberAdd':
      return ['/v3/cluster/member/add', { peerURLs: request.peerUrls, isLearner: request.isLearner }]
    case 'etcd.MemberRemove':
      return ['/v3/cluster/member/remove', { ID: request.id }]
    case 'etcd.MemberUpdate':
      return ['/v3/cluster/member/update', { ID: request.id, peerURLs: request.peerUrls }]
    case 'etcd.MemberPromote':
      return ['/v3/cluster/member/promote', { ID: request.id }]
    case 'etcd.MemberList':
      return ['/v3/cluster/member/list', { linearizable: request.linearizable }]
    case 'etcd.Status':
      return ['/v3/maintenance/status', {}]
    case 'etcd.HashKV':
      return ['/v3/maintenance/hash', { revision: request.revision }]
    case 'etcd.Defragment':
      return ['/v3/maintenance/defragment', {}]
    case 'etcd.MoveLeader':
      return ['/v3/maintenance/transfer-leadership', { targetID: request.targetId }]
    case 'etcd.Alarm': {
      const { action, memberId: memberID, alarm } = request
      return ['/v3/maintenance/alarm', { action: action.toUpperCase(), memberID, alarm: alarm.toUpperCase() }]
    }
    case 'etcd.Health':
      return [healthPath(request), {}]
  }
}

function healthPath({ exclude = [], serializable }: EtcdHealthRequest): string {
  const params = [
    ...exclude.map((alarm) => `exclude=${alarm}`),
    ...(serializable === true ? ['serializable=true'] : []),
  ]
  return params.length === 0 ? '/health' : `/health?${params.join('&')}`
}

const readMember = (json: EtcdGatewayJson): EtcdMember => ({
  id: toNumber(json['ID']),
  name: String(json['name'] ?? ''),
  peerUrls: toStrings(json['peerURLs']),
  clientUrls: toStrings(json['clientURLs']),
  isLearner: json['isLearner'] === true,
})
const readMembersReply = (body: EtcdGatewayJson): EtcdMembersReply => {
  const members = Array.isArray(body['members']) ? (body['members'] as EtcdGatewayJson[]).map(readMember) : []
  const member = body['member'] as EtcdGatewayJson | undefined
  return member === undefined ? { members } : { members, member: readMember(member) }
}

export const ETCD_ADMIN_REPLY_PARSERS: Readonly<Record<string, (body: EtcdGatewayJson) => object>> = {
  '/v3/cluster/member/add': readMembersReply,
  '/v3/cluster/member/remove': readMembersReply,
  '/v3/cluster/member/update': readMembersReply,
  '/v3/cluster/member/promote': readMembersReply,
  '/v3/cluster/member/list': readMembersReply,
  '/v3/maintenance/status': (body): EtcdStatusReply => ({
    version: String(body['version'] ?? ''),
    leader: toNumber(body['leader']),
    raftIndex: toNumber(body['raftIndex']),
    raftAppliedIndex: toNumber(body['raftAppliedIndex']),
    raftTerm: toNumber(body['raftTerm']),
    dbSize: toNumber(body['dbSize']),
    dbSizeInUse: toNumber(body['dbSizeInUse']),
    isLearner: body['isLearner'] === true,
    errors: toStrings(body['errors']),
  }),
  '/v3/maintenance/hash': (body): HashKvReply => ({
    hash: toNumber(body['hash']),
    compactRevision: toNumber(body['compact_revision']),
  }),
  '/health': (body): EtcdHealthReply => ({
    health: body['health'] === 'true' ? 'true' : 'false',
    reason: String(body['reason'] ?? ''),
  }),
  '/v3/maintenance/alarm': (body): AlarmReply => ({
    alarms: (Array.isArray(body['alarms']) ? (body['alarms'] as EtcdGatewayJson[]) : []).map((entry) => ({
      memberId: toNumber(entry['memberID']),
      alarm: (toLowerCase(entry['alarm']) || 'none') as AlarmKind,
    })),
  }),
}
