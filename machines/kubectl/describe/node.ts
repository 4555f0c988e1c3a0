/** Describes a node and what its pods request (`describeNode` in kubectl/pkg/describe). */
import { formatQuantity, parseMilliValue } from '#api/meta/quantity'
import { formatAge } from '#api/printers/age'
import { sumPodResources } from '#api/quota/pod'
import { addResourceLists, maskResourceList, type ResourceList } from '#api/quota/resource-list'
import { compareStrings } from '#base/collections/compare'
import type { core, Lease, Node, Pod } from '#protocol/objects'
import type { Session, Steps } from '../session.ts'
import {
  describeMetadata,
  describeName,
  describeResourceList,
  field,
  fields,
  formatTime,
  indent,
  type Lines,
  listField,
  optionalField,
  optionalSection,
  section,
  table,
} from './layout.ts'
import { formatTaint } from './pod.ts'
import { listRelated } from './related.ts'

export function* describeNode(node: Node, session: Session): Steps<Lines> {
  const { metadata, spec = {}, status = {} } = node
  const fieldSelector = `spec.nodeName=${metadata.name},status.phase!=Succeeded,status.phase!=Failed`
  const pods = yield* listRelated<Pod>(session, 'pods', undefined, { fieldSelector })
  const taints = (spec.taints ?? []).toSorted((a, b) => compareStrings(`${a.effect},${a.key}`, `${b.effect},${b.key}`))
  const conditions = status.conditions?.map((each) => [
    ...[
      each.type,
      each.status,
      formatTime(each.lastHeartbeatTime),
      formatTime(each.lastTransitionTime),
      each.reason ?? '',
    ].map((cell) => `${cell} `),
    each.message,
  ])
  return [
    describeName(node),
    field('Roles', listRoles(node).join(',') || '<none>'),
    describeMetadata(node),
    field('CreationTimestamp', formatTime(metadata.creationTimestamp)),
    listField('Taints', taints.map(formatTaint)),
    field('Unschedulable', spec.unschedulable === true),
    yield* describeLease(session, metadata.name),
    optionalSection(
      'Conditions',
      table('Type\tStatus\tLastHeartbeatTime\tLastTransitionTime\tReason\tMessage', conditions),
    ),
    'Addresses:',
    indent(status.addresses?.map(({ type, address }) => field(type, address))),
    describeResourceList('Capacity', status.capacity),
    describeResourceList('Allocatable', status.allocatable),
    section('System Info', describeSystem(status.nodeInfo)),
    optionalField('PodCIDR', spec.podCIDR),
    optionalField('PodCIDRs', spec.podCIDRs?.join(',')),
    optionalField('ProviderID', spec.providerID),
    describeAllocation(pods, status.allocatable ?? {}, session.now),
  ]
}

function listRoles({ metadata: { labels = {} } }: Node): string[] {
  const named = Object.keys(labels).map((key) => /^node-role\.kubernetes\.io\/(.+)/.exec(key)?.[1])
  return [...new Set([...named, labels['kubernetes.io/role']])].flatMap((role) => role || []).sort()
}

function* describeLease(session: Session, name: string): Steps<Lines> {
  const { object, status } = yield* session.send({
    verb: 'get',
    resource: 'leases.coordination.k8s.io',
    namespace: 'kube-node-lease',
    name,
  })
  if (object === undefined) return field('Lease', `Failed to get lease: ${status?.message}`)
  const { holderIdentity = '<unset>', acquireTime, renewTime } = (object as Lease).spec ?? {}
  const format = (time: typeof renewTime) => (time ? formatTime(time) : '<unset>')
  return section(
    'Lease',
    fields({ HolderIdentity: holderIdentity, AcquireTime: format(acquireTime), RenewTime: format(renewTime) }),
  )
}

const describeSystem = (info: Partial<core.NodeSystemInfo> = {}): Lines =>
  fields({
    'Machine ID': info.machineID,
    'System UUID': info.systemUUID,
    'Boot ID': info.bootID,
    'Kernel Version': info.kernelVersion,
    'OS Image': info.osImage,
    'Operating System': info.operatingSystem,
    Architecture: info.architecture,
    'Container Runtime Version': info.containerRuntimeVersion,
    'Kubelet Version': info.kubeletVersion,
    'Kube-Proxy Version': info.kubeProxyVersion,
  })

/** Returns the requests and the limits of the pods together. The overhead adds only to the limits that exist. */
function sumResources(pods: readonly Pod[]): ResourceList[] {
  return (['requests', 'limits'] as const).map((kind) => {
    const lists = pods.flatMap((pod) => {
      const { overhead = {} } = pod.spec
      const own = Object.fromEntries(
        [...sumPodResources(pod, kind)].map(([name, amount]) => [name, formatQuantity(amount)]),
      )
      return [own, kind === 'requests' ? overhead : maskResourceList(overhead, Object.keys(own))]
    })
    return lists.reduce(addResourceLists, {})
  })
}

function describeAllocation(pods: readonly Pod[], allocatable: ResourceList, now: number): Lines {
  const formatShares = (lists: readonly ResourceList[], name: string) =>
    lists.map(({ [name]: amount = '0' }) => {
      const available = parseMilliValue(allocatable[name])
      return `${amount} (${available && Math.trunc((parseMilliValue(amount) / available) * 100)}%)`
    })
  const headers = 'Namespace\tName\t\tCPU Requests\tCPU Limits\tMemory Requests\tMemory Limits\tAge'
  const rows = pods.map((pod) => {
    const { namespace, name, creationTimestamp } = pod.metadata
    const shares = ['cpu', 'memory'].flatMap((resource) => formatShares(sumResources([pod]), resource))
    return [namespace, name, '', ...shares, formatAge(creationTimestamp, now)].join('\t')
  })
  const names = Object.keys(allocatable).sort()
  const standard = ['cpu', 'memory', 'ephemeral-storage', ...names.filter((name) => name.startsWith('hugepages-'))]
  const extended = names.filter((name) => name !== 'pods' && !standard.includes(name))
  const totals = sumResources(pods)
  return [
    field('Non-terminated Pods', `(${pods.length} in total)`),
    indent([headers, headers.replace(/[^\t]/g, '-'), rows]),
    section('Allocated resources', [
      '(Total limits may be over 100 percent, i.e., overcommitted.)',
      table('Resource\tRequests\tLimits', [
        ...standard.map((name) => [name, ...formatShares(totals, name)]),
        ...extended.map((name) => [name, ...totals.map((list) => list[name] ?? 0)]),
      ]),
    ]),
  ]
}
