/**
 * Decides what the picture of an application says. Its boxes and arrows come from the graph that the inspector's Map
 * uses too. Nothing is read that a release or a run changes by itself, such as a tag or the number of ready pods.
 */

import { groupBy } from '#actor-model/base/collections'
import { compareStrings } from '#base/collections/compare'
import type { ApiObject, Service } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createObjectHistory, type ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { Flowchart, FlowchartArrow, FlowchartBox } from '#runtime/diagrams/flowchart'
import { shorten } from '#runtime/diagrams/statechart/view'
import { ApplicationGraph, type ApplicationObjects, type GraphNode } from '#runtime/inspection/application/graph'
import { listRouteRules } from '#runtime/inspection/application/route-rules'
import { mayOperatorCreate } from '#runtime/lint/references/suppliers'
import type { DowntimeTable } from '../downtime/types.ts'
import { type Call, listCalls } from './calls.ts'
import { getStableName } from './names.ts'
import { getTypicalPod, readApplicationObjects } from './objects.ts'
import { DENIED, Reachability } from './reachability.ts'
import {
  describeBudgets,
  describeNodeLoss,
  describeService,
  describeSize,
  describeVolumes,
  formatPorts,
} from './workload-lines.ts'

/** So many arrows to one box, as to a collector of traces, would hide the others. */
const MIN_HUB_CALLERS = 8
const MAX_LABEL_LINES = 5
const SECRET_HOST = 'a host in a Secret'
const NOT_IN_MANIFESTS = 'not in the manifests'

interface Box extends FlowchartBox {
  /** The title, with the namespace unless that is the main one. */
  readonly fullName: string
  readonly lines: string[]
  readonly problems: string[]
}

interface Arrow extends FlowchartArrow {
  readonly isCall: boolean
}

export const describeApplication = (cluster: Cluster, downtime: DowntimeTable = {}): Flowchart =>
  new PictureBuilder(cluster, downtime).build()

class PictureBuilder {
  private readonly cluster: Cluster
  private readonly downtime: DowntimeTable
  private readonly history: ObjectHistory
  private readonly objects: ApplicationObjects
  private readonly graph: ApplicationGraph
  private readonly reachability: Reachability
  /** The namespace with the most boxes. Only the other boxes name theirs. */
  private readonly mainNamespace: string | undefined
  private readonly boxes = new Map<string, Box>()
  private readonly arrows = new Map<string, Arrow>()

  constructor(cluster: Cluster, downtime: DowntimeTable) {
    const { reader } = cluster
    const { store } = reader
    this.cluster = cluster
    this.downtime = downtime
    this.history = createObjectHistory(store === undefined ? [] : [store], reader.profile)
    this.objects = readApplicationObjects(reader, this.history)
    this.graph = new ApplicationGraph(this.objects)
    this.reachability = new Reachability(cluster, this.history, this.graph)
    // Jobs come and go with releases, so they do not count.
    const namespaces = [...this.graph.nodes.values()].flatMap(({ kind, namespace }) =>
      kind === 'Job' ? [] : namespace,
    )
    const groups = groupBy(namespaces.sort(compareStrings), (namespace) => namespace)
    this.mainNamespace = groups.toSorted((a, b) => b.length - a.length)[0]?.[0]
  }

  build(): Flowchart {
    for (const key of this.graph.nodes.keys()) this.getBox(key)
    for (const { from, to } of this.graph.edges.values())
      if (from.startsWith('services/')) this.addArrow(this.getBox(from), this.getBox(to))
    for (const { key, object } of this.objects.routes) this.addRouteArrows(key, object)
    for (const { key, object } of this.objects.services) this.addEntry(key, object)
    for (const { key } of this.objects.workloads) this.addCalls(key)
    const sorted = [...this.arrows].sort(([a], [b]) => compareStrings(a, b)).map(([, arrow]) => arrow)
    const arrows = this.replaceHubArrows(sorted).map((arrow) => ({
      ...arrow,
      lines: shorten(arrow.lines, MAX_LABEL_LINES),
    }))
    const boxes = [...this.boxes.values()].sort((a, b) => compareStrings(a.id, b.id))
    const legend = writeLegend(boxes, arrows)
    if (this.mainNamespace !== undefined && boxes.some(({ title, fullName }) => title !== fullName))
      legend.unshift(`The objects that name no namespace are in ${this.mainNamespace}.`)
    return { title: 'Application', boxes, arrows, legend }
  }

  /** Returns the box of a node of the graph. The Jobs of several releases share one. */
  private getBox(key: string): Box {
    const node = this.graph.nodes.get(key) as GraphNode
    const { kind, namespace, object } = node
    const title = object === undefined ? node.name : getStableName(object)
    const id = `${namespace}/${title} ${kind}`
    return this.boxes.getOrInsertComputed(id, () => {
      const isPill = this.objects.routes.some((route) => route.key === key)
      const { lines, problems } = this.describeNode(node, isPill)
      if (namespace === this.mainNamespace) return { id, title, fullName: title, isPill, lines, problems }
      return {
        id,
        title,
        fullName: `${namespace}/${title}`,
        isPill,
        lines: [`in namespace ${namespace}`, ...lines],
        problems,
      }
    })
  }

  private getPill(id: string, title: string, text: Partial<Pick<Box, 'lines' | 'problems'>> = {}): Box {
    return this.boxes.getOrInsert(id, { id, title, fullName: title, isPill: true, lines: [], problems: [], ...text })
  }

  private describeNode(node: GraphNode, isRoute: boolean): Pick<Box, 'lines' | 'problems'> {
    const { kind, name, namespace, object, services } = node
    if (object === undefined) {
      if (mayOperatorCreate(this.history, name, namespace)) return { lines: [kind, NOT_IN_MANIFESTS], problems: [] }
      return { lines: [], problems: ['no such Service'] }
    }
    if (isRoute)
      return { lines: [kind], problems: this.reachability.isRefused(object) ? ['no Gateway accepts it'] : [] }
    if (kind === 'Service') {
      const problems = this.reachability.selectsNoPod(object as Service) ? ['selects no pod'] : []
      return { lines: [describeService(object as Service, name)], problems }
    }
    const list = createLister(this.cluster.reader)
    const lines = [
      describeSize(list, object),
      ...services.map((service) => describeService(service.object, name)),
      ...describeVolumes(list, object),
      ...describeBudgets(list, object),
      ...describeNodeLoss(this.downtime[getId(object)]?.['node-loss']),
    ]
    return { lines, problems: [] }
  }

  /** Two boxes have one arrow for what works, and one for each problem. */
  private addArrow(from: Box, to: Box, details: Partial<Arrow> & { readonly problem?: string | undefined } = {}): void {
    const { lines = [], problem, isDashed = false, isCall = false } = details
    if (from === to) return
    const key = `${from.id} → ${to.id} ${problem ?? ''}`
    const previous = this.arrows.get(key)
    this.arrows.set(key, {
      from: from.id,
      to: to.id,
      lines: [...(previous?.lines ?? []), ...lines],
      problems: problem === undefined ? [] : [problem],
      isDashed: isDashed && previous?.isDashed !== false,
      isCall,
    })
  }

  private addRouteArrows(key: string, route: ApiObject): void {
    for (const rule of listRouteRules(route)) {
      const backend = this.getBox(this.graph.findPlace(rule.service) as string)
      const problem = this.reachability.findRouteProblem(route, rule)
      this.addArrow(this.getBox(key), backend, { lines: rule.requests, problem })
    }
  }

  /** Adds the way into a Service that clients outside the cluster can reach. */
  private addEntry(key: string, service: Service): void {
    const { type, ports = [] } = service.spec
    const place = this.graph.findPlace(key)
    if (place === undefined || (type !== 'LoadBalancer' && type !== 'NodePort')) return
    // Kubernetes picks the number of a node port at random.
    const lines = type === 'LoadBalancer' ? [formatPorts(service)] : []
    const problem = this.reachability.findServiceProblem(service, ports)
    this.addArrow(this.getPill(`~entry ${type} ${place}`, type), this.getBox(place), { lines, problem })
  }

  private addCalls(key: string): void {
    const caller = this.graph.nodes.get(key)
    if (caller?.object === undefined) return
    const pod = getTypicalPod(caller.object)
    for (const call of listCalls(this.cluster, pod)) {
      const callee = this.placeCall(caller, call)
      const problem = this.reachability.isCallDenied(pod, call) ? DENIED : undefined
      this.addArrow(this.getBox(key), callee, { isCall: true, isDashed: !call.isDeclared, problem })
    }
  }

  private placeCall(caller: GraphNode, { target, variables, isSecret, isDeclared }: Call): Box {
    const place = target && this.graph.addCall(caller, target.address)
    if (place !== undefined && this.graph.nodes.get(place)?.kind !== 'Host') return this.getBox(place)
    // Two Secrets may name different hosts, so each caller has a pill of its own.
    if (isSecret) return this.getPill(`~secret ${this.getBox(caller.key).id}`, SECRET_HOST)
    if (target === undefined)
      return this.getPill(`~unknown ${this.getBox(caller.key).id} ${variables}`, `the host in ${variables}`)
    const { host } = target
    if (this.reachability.isOutside(host)) return this.getPill(`~host ${host}`, host)
    const pill = this.getPill(`~missing ${host}`, host, { lines: [NOT_IN_MANIFESTS] })
    // A setting may belong to a feature that is switched off, so only a declared call makes a missing host red.
    const [name = '', namespace = caller.namespace] = host.split('.')
    if (isDeclared && !mayOperatorCreate(this.history, name, namespace)) pill.problems.push(...pill.lines.splice(0))
    return pill
  }

  /** Gives each of the many callers of one box a line in place of its arrow, and returns the other arrows. */
  private replaceHubArrows(arrows: readonly Arrow[]): Arrow[] {
    const replaced = new Set<Arrow>()
    const allCalls = arrows.filter(({ isCall }) => isCall)
    for (const calls of groupBy(allCalls, ({ to }) => to)) {
      const callerCount = new Set(calls.map(({ from }) => from)).size
      if (callerCount < MIN_HUB_CALLERS) continue
      const hub = this.boxes.get(calls[0].to) as Box
      hub.lines.push(`${callerCount} callers, without arrows`)
      for (const call of calls) {
        const caller = this.boxes.get(call.from) as Box
        const line = `${call.isDashed ? 'may call' : 'calls'} ${hub.fullName}`
        if (call.problems.length === 0) caller.lines.push(line)
        else caller.problems.push(`${line}: ${call.problems.join()}`)
        replaced.add(call)
      }
    }
    return arrows.filter((arrow) => !replaced.has(arrow))
  }
}

function writeLegend(boxes: readonly Box[], arrows: readonly Arrow[]): string[] {
  const sentences: string[] = []
  if (arrows.some(({ isDashed }) => !isDashed))
    sentences.push('A solid arrow is a route, or a call that dependsOn declares.')
  if (arrows.some(({ isDashed }) => isDashed))
    sentences.push('A dashed arrow is a call that is guessed from an address in the settings.')
  if ([...boxes, ...arrows].some(({ problems }) => problems.length > 0)) sentences.push('Red marks what cannot work.')
  return [...sentences, 'A call whose address is only in the code is missing, until dependsOn declares it.']
}
