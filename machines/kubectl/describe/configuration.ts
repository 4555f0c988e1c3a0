/** Describes ConfigMaps, Secrets, namespaces and their limits (kubectl/pkg/describe). */
import { getBase64DecodedLength } from '#base/encoding/base64'
import type { ApiObject, ConfigMap, core, Namespace, Secret } from '#protocol/objects'
import type { Session, Steps } from '../session.ts'
import {
  describeMetadata,
  describeName,
  field,
  formatTime,
  indent,
  type Lines,
  optionalField,
  optionalSection,
  sortEntries,
  table,
} from './layout.ts'
import { listRelated } from './related.ts'

type Quota = ApiObject & Pick<core.ResourceQuota, 'spec' | 'status'>
type LimitRange = ApiObject & Pick<core.LimitRange, 'spec'>

export const describeConfigMap = (configMap: ConfigMap): Lines => [
  describeName(configMap),
  describeMetadata(configMap),
  '\nData\n====',
  sortEntries(configMap.data).map(([key, value]) => `${key}:\n----\n${value}\n`),
  '\nBinaryData\n====',
  sortEntries(configMap.binaryData).map(([key, value]) => `${key}: ${getBase64DecodedLength(value)} bytes`),
  '',
]

export function describeSecret(secret: Secret, session: Session): Lines {
  if (secret.type === 'kubernetes.io/service-account-token')
    session.warn('unlike the real kubectl, describe does not print the token; use get -o jsonpath={.data.token}')
  return [
    describeName(secret),
    describeMetadata(secret),
    '',
    field('Type', secret.type),
    '\nData\n====',
    sortEntries(secret.data).map(([key, value]) => field(key, `${getBase64DecodedLength(value)} bytes`)),
  ]
}

const SCOPE_MEANINGS: Readonly<Record<string, string>> = {
  Terminating: 'Matches all pods that have an active deadline.',
  NotTerminating: 'Matches all pods that do not have an active deadline.',
  BestEffort: 'Matches all pods that do not have resource requirements set.',
  NotBestEffort: 'Matches all pods that have at least one resource requirement set.',
}

function describeUsage({ spec, status }: Quota, rule?: string): Lines {
  const scopes = spec?.scopes?.toSorted() ?? []
  const rows = sortEntries(status?.hard).map(([name, hard]) => [name, status?.used?.[name] ?? 0, hard])
  return [
    optionalField('Scopes', scopes.join(', ')),
    scopes.map((scope) => SCOPE_MEANINGS[scope] && ` * ${SCOPE_MEANINGS[scope]}`),
    table('Resource\tUsed\tHard', rows, rule),
  ]
}

export const describeQuota = (quota: Quota): Lines => [describeName(quota), describeUsage(quota)]

function describeLimits(ranges: readonly LimitRange[], margin = ''): Lines {
  const rows = ranges
    .flatMap(({ spec }) => spec?.limits ?? [])
    .flatMap((limit) => {
      const lists = [limit.min, limit.max, limit.defaultRequest, limit.default, limit.maxLimitRequestRatio]
      const names = [...new Set(lists.flatMap((list) => Object.keys(list ?? {})))].sort()
      return names.map((name) => [margin + limit.type, name, ...lists.map((list) => list?.[name] ?? '-')])
    })
  const headers = 'Type\tResource\tMin\tMax\tDefault Request\tDefault Limit\tMax Limit/Request Ratio'
  return table(margin + headers, rows, margin + headers.replace(/[^\t]/g, '-'))
}

export const describeLimitRange = (range: LimitRange): Lines => [describeName(range), describeLimits([range])]

export function* describeNamespace(namespace: Namespace, session: Session): Steps<Lines> {
  const { metadata, status } = namespace
  const quotas = yield* listRelated<Quota>(session, 'resourcequotas', metadata.name)
  const ranges = yield* listRelated<LimitRange>(session, 'limitranges', metadata.name)
  const conditions = status?.conditions?.map((each) => [
    each.type,
    each.status,
    formatTime(each.lastTransitionTime),
    each.reason,
    each.message,
  ])
  return [
    describeName(namespace),
    describeMetadata(namespace),
    field('Status', status?.phase),
    optionalSection('Conditions', table('Type\tStatus\tLastTransitionTime\tReason\tMessage', conditions)),
    '',
    quotas.length > 0 ? 'Resource Quotas' : 'No resource quota.',
    indent(quotas.map((quota) => [field('Name', quota.metadata.name), describeUsage(quota, '--------\t---\t---')])),
    '',
    ranges.length > 0 ? 'Resource Limits' : 'No LimitRange resource.',
    describeLimits(ranges, ' '),
  ]
}
