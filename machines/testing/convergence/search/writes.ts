/** Observes the API writes of a run, which are the injection points, and the informers that feed each writer. */
import { toControllerUser } from '#client/controller/service-account'
import type { Cluster } from '#cluster/cluster'
import { listClusterControllers } from '#cluster/topology/controllers'
import type { ApiRequest, WatchEvents } from '#protocol/api'
import type { ReflectorInput } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { type Address, getAddressHost } from '#runtime/contract'
import type { TraceRecord } from '#runtime/trace'
import { MUTATING_VERBS } from '../check-convergence.ts'
import type { WriteReference } from './types.ts'

export interface ObservedWrite {
  readonly reference: WriteReference
  readonly resource: string
  readonly process: Address
  /** The actor that waits for the response, and the number of its call. */
  readonly client: Address
  readonly call: number
}
interface InformerActivity {
  readonly process: Address | undefined
  readonly subscribers: ReflectorInput['subscribers']
  readonly changeTimesMs: number[]
}

const CONTROLLER_MANAGER = 'kube-controller-manager'
/** The processes that serve or forward requests. */
const IGNORED_WRITERS: ReadonlySet<string> = new Set(['kube-apiserver', 'load-balancer'])

export const getAddressRole = (address: Address): string => address.slice(0, address.indexOf('/'))

export class WriteObserver {
  readonly writes: ObservedWrite[] = []
  /** The time of the last write by anyone, including users. */
  lastWriteAtMs = 0
  private readonly cluster: Cluster
  private readonly occurrences = new Map<string, number>()
  private readonly informers = new Map<Address, InformerActivity>()

  /** @param onWrite Called during the step in which a write arrives at the control plane endpoint. */
  constructor(cluster: Cluster, onWrite: (write: ObservedWrite) => void) {
    this.cluster = cluster
    cluster.system.observe((record, { call = 0, process, after }) => {
      const { machine, event } = record
      if (event.type === 'api.request' && (machine === 'kube-apiserver' || machine === 'load-balancer')) {
        const write = this.recordWrite(record, call)
        if (write !== undefined) onWrite(write)
      } else if (machine === 'reflector' && event.type === 'watch.events' && after !== undefined) {
        if ((event as WatchEvents).changes.length === 0) return
        const { subscribers } = after.context as ReflectorInput
        if (!this.informers.has(record.to)) this.informers.set(record.to, { process, subscribers, changeTimesMs: [] })
        this.informers.get(record.to)?.changeTimesMs.push(record.at)
      }
    })
  }

  /** Lists the writer's reflectors that receive a change soon after the write. Holding any other has no effect. */
  listActiveReflectors({ process, reference }: ObservedWrite, withinMs: number): readonly Address[] {
    const { controller, atMs } = reference
    const subscriber = `${controller}-controller/${getAddressHost(process)}`
    const isWholeProcess = controller === getAddressRole(process)
    return [...this.informers]
      .filter(
        ([, informer]) =>
          informer.process === process &&
          (isWholeProcess || informer.subscribers.some(({ to }) => to === subscriber)) &&
          informer.changeTimesMs.some((at) => at > atMs && at <= atMs + withinMs),
      )
      .map(([address]) => address)
  }

  private recordWrite({ event, from: client, at }: TraceRecord, call: number): ObservedWrite | undefined {
    const apiRequest = event as ApiRequest
    if (!MUTATING_VERBS.has(apiRequest.verb) || isBookkeeping(apiRequest)) return undefined
    const process = this.cluster.system.internals.actors.get(client)?.incarnation.process
    const role = getAddressRole(process ?? client)
    if (role !== 'kube-apiserver') this.lastWriteAtMs = at
    if (process === undefined || IGNORED_WRITERS.has(role)) return undefined
    // A process that no init system restarts, such as kubectl, plays the part of a user.
    if (this.cluster.system.snapshot(`unit/${getAddressHost(process)}/${role}`) === undefined) return undefined
    const controller = role === CONTROLLER_MANAGER ? this.findControllerName(client, apiRequest) : role
    if (controller === undefined) return undefined
    const request = describeRequest(apiRequest)
    const occurrence = (this.occurrences.get(`${controller} ${request}`) ?? 0) + 1
    this.occurrences.set(`${controller} ${request}`, occurrence)
    const reference = { controller, request, occurrence, atMs: at }
    const write = { reference, resource: apiRequest.resource, process, client, call }
    this.writes.push(write)
    return write
  }

  /** Several controllers can share a ServiceAccount, so the sending actor takes precedence over the user. */
  private findControllerName(client: Address, { user }: ApiRequest): string | undefined {
    const { options, system } = this.cluster
    const machine = system.internals.actors.get(client)?.incarnation.logic.id
    if (machine === 'api-client') return /([^/]+)-controller$/.exec(client)?.[1]
    const controllers = listClusterControllers(options)
    const owners = controllers.filter(({ machines }) => machines.some(({ id }) => id === machine))
    const byUser = (owners.length > 0 ? owners : controllers).find(
      ({ descriptor: { name, serviceAccount = `${name}-controller` } }) =>
        toControllerUser(serviceAccount).name === user.name,
    )
    return (byUser ?? owners[0])?.descriptor.name
  }
}

/** Events, heartbeats and token requests are not part of any reconciliation. */
const isBookkeeping = ({ resource, subresource, namespace }: ApiRequest): boolean =>
  resource === 'events' ||
  resource === 'events.events.k8s.io' ||
  subresource === 'token' ||
  (resource === 'leases.coordination.k8s.io' && (namespace === 'kube-system' || namespace === 'kube-node-lease'))

function describeRequest({ verb, resource, subresource, namespace, name, body }: ApiRequest): string {
  const metadata = (body as Partial<ApiObject> | undefined)?.metadata
  const objectName = name || metadata?.name || `${metadata?.generateName ?? ''}*`
  return `${verb} ${resource}${subresource ? `/${subresource}` : ''} ${namespace ? `${namespace}/` : ''}${objectName}`
}
