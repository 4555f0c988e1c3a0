/**
 * Detects misspelled names in a test. A condition about an object that never existed often passes by accident:
 * `deployment('wbe').replicas < 3` is always true. Such a test is inconclusive, with "Deployment/default/wbe never
 * existed, so nothing was checked. Did you mean Deployment/default/web?"
 *
 * During a run, `NameTracker` hears of each query through its `on…` methods. At the end, `checkQueries` compares the
 * names with all objects that have ever existed, and `checkDeclarations` checks that the test's faults, webhooks, stubs
 * and image profiles were used. `mergeNames` combines the results of all paths of a model.
 *
 * A problem has `mayBeUnreached` if a longer run might have used its name, as one without a sign of a typo. Such a
 * problem is not reported beside a failure. A fork is a copy of the cluster that the test has made.
 */

import { uniqueBy } from '#actor-model/base/collections'
import { findSimilarName } from '#actor-model/base/nearest'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { ResourceInfo } from '#api/schema/schema'
import { findNearestName } from '#base/collections/nearest'
import { capitalize } from '#base/encoding/capitalize'
import { PROGRAM_START_TOPIC } from '#machines/container/node-process/observation'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { getStoreGeneration } from '#machines/control-plane/etcd/mvcc/store'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import type { ApiRequest } from '#protocol/api'
import type { ResolverConfig } from '#protocol/network'
import { type ApiObject, type Secret, toNamespacedKey } from '#protocol/objects'
import { USED_STUB_TOPIC } from '#runtime/actor-system/engines/xstate/stub'
import { Emitter } from '#runtime/actor-system/observation/observers'
import type { Cluster } from '#runtime/cluster/cluster'
import type { QueryListener } from '#runtime/cluster/waits/tracked-queries'
import type { ObjectQuery } from '#runtime/cluster-state/names/query-arguments'
import type { Selection } from '#runtime/cluster-state/names/selection'
import {
  createObjectHistory,
  listStoredVersions,
  type ObjectHistory,
} from '#runtime/cluster-state/queries/object-history'
import { findRemovedObject } from '#runtime/cluster-state/queries/objects'
import { findReleaseOfSecretId } from '#runtime/cluster-state/queries/release-view'
import { isControlPlaneHost } from '#runtime/cluster-state/topology/control-planes'
import { describeFault, type Fault, getAnyTrigger, getFaultBehaviour } from '#runtime/faults/kinds'
import { type FaultState, listScheduledFaults, type ScheduledFault } from '#runtime/faults/schedule'
import type { RequirementProblem, WarningAdvice, WarningInput } from '../verdict.ts'
import {
  type DnsHistory,
  describeUnknownHost,
  findUnresolvedRequest,
  hasHostExisted,
  type RequestedHost,
  readDnsHistory,
  toRequestedHost,
} from './hosts.ts'
import {
  explainUnstartedProgram,
  findImageUse,
  hasSimilarImage,
  isMisspeltImage,
  listHookImageUses,
  listImageUses,
  suggestImage,
  TEMPLATE_RESOURCES,
} from './image-uses.ts'
import { resemblesName, respellSelector } from './lookalikes.ts'
import type { NamespaceHistory } from './namespaces.ts'
import { formatId, type NamedObject, Reads } from './reads.ts'
import {
  describeUnmatchedSelector,
  formatSelectorId,
  listStoredLabels,
  type StoredLabels,
  toSelectorQuery,
  toUnmatchedSelector,
  type UnmatchedSelector,
} from './selectors.ts'

/**
 * The result of checking that a part of a test had an effect: for example, that the name of an object, fault target or
 * webhook matched something, or that traffic was sent. `problem` is set if the check failed. It makes the test
 * inconclusive, unless it has the ID of a warning.
 */
export interface CoverageCheck {
  readonly id: string
  readonly problem: RequirementProblem | undefined
}

/** The names that a finished run has used, and the objects that existed during the run. */
export interface RunNames {
  readonly checks: readonly CoverageCheck[]
  readonly missingObjects: readonly NamedObject[]
  /** The etcd key of every object that ever existed. */
  readonly objectKeys: readonly string[]
  readonly unmatchedSelectors: readonly UnmatchedSelector[]
  readonly storedLabels: readonly StoredLabels[]
  /** The objects and label selectors for which `exists` has returned false in a wait. */
  readonly absentObjects: readonly NamedObject[]
  readonly absentSelectors: readonly UnmatchedSelector[]
  readonly hosts: readonly RequestedHost[]
  readonly dns: DnsHistory
}

/** A `runUntil` that was true at once, or an `always` that the script has stopped. */
export interface EndedCondition {
  readonly reads: Reads
  readonly predicate: (cluster: Cluster) => unknown
  /** When the condition was first evaluated. */
  readonly sinceMs: number
}

const POD_OWNERS = ['deployments', 'replicasets', 'statefulsets', 'daemonsets', 'jobs', 'cronjobs']

/** An update or a patch can create its object too, as a server-side apply does. */
const CREATING_VERBS: readonly string[] = ['create', 'update', 'patch']

const WEBHOOK_CONFIGURATIONS = ['mutatingwebhookconfigurations', 'validatingwebhookconfigurations']

/**
 * Listens to the queries of a run, on its cluster and the forks. It passes them on to the condition that is being
 * evaluated, and checks at the end that each name has matched something.
 */
export class NameTracker implements QueryListener<Cluster>, NamespaceHistory {
  /** The tested cluster and its forks. */
  readonly clusters: Cluster[] = []
  /** What the condition of each `runUntil` has read. */
  readonly waits: Reads[] = []
  readonly endedConditions = new Emitter<[EndedCondition]>()
  /** Receives the queries of the condition that is being evaluated. */
  reads: Reads | undefined
  /** The queried objects that were never found, by ID. The value becomes `undefined` once a query finds the object. */
  private readonly objects = new Map<string, NamedObject | undefined>()
  /** The last query for each name, as the cache of `formatIdCached`. */
  private readonly lastQueries = new Map<string, NamedObject & { readonly id: string }>()
  /** The label selectors that never matched, by ID. The value becomes `undefined` once a query finds an object. */
  private readonly selectors = new Map<string, { resource: ResourceInfo; selection: Selection } | undefined>()
  /** The calls of `exists` that have returned false in a wait, by the ID of their object or label selector. */
  private readonly absences = new Map<string, ObjectQuery>()
  /** The hosts of the test's requests, by host and search domains. The value is `undefined` if a host needs no record. */
  private readonly hosts = new Map<string, RequestedHost | undefined>()
  /** For each scripted fault or repair, why its target was not found, or `undefined` if it was found. */
  private readonly faultTargetProblems = new Map<string, string | undefined>()
  /** The etcd store before each compaction, kept so that every past version of every object can be looked up. */
  private readonly earlierStores: MvccStore[] = []
  /** For each resource, the namespaces in which a request has tried to create one. A Namespace counts as its own. */
  private readonly attemptedNamespaces = new Map<string, Set<string | undefined>>()
  private readonly cleanups: (() => void)[] = []

  /** The tracker of an enclosing test, such as the scenario that calls a matcher. Queries are forwarded to it. */
  private readonly outer: QueryListener<Cluster> | undefined
  private readonly newClusters = new Emitter<[Cluster]>()

  constructor(cluster: Cluster) {
    this.outer = cluster.queries.listener
    this.onFork(cluster)
  }

  /** Calls `listener` with the tested cluster, and later with each fork, so that a monitor can observe them all. */
  forEachCluster(listener: (cluster: Cluster) => void): void {
    this.newClusters.subscribe(listener)
    for (const cluster of this.clusters) listener(cluster)
  }

  /** Starts to track the queries of a cluster, and to keep the history of its objects that etcd is about to lose. */
  onFork(cluster: Cluster): void {
    const previous = cluster.queries.listener
    let { store } = cluster.reader
    const keepHistory = (): void => {
      const current = cluster.reader.store
      const hasLostHistory =
        current?.compactRevision !== store?.compactRevision || getStoreGeneration(current) !== getStoreGeneration(store)
      if (store !== undefined && hasLostHistory) this.earlierStores.push(store)
      store = current
    }
    const stopObserving = cluster.clock.addObserver(keepHistory)
    const stopTracing = cluster.system.observers.trace.subscribe((record, { before }) => {
      if (record.event.type === 'api.request') this.recordAttempt(record.event as ApiRequest)
      const unresolved = findUnresolvedRequest(cluster, record, before)
      if (unresolved !== undefined) this.onRequestedHost(unresolved.host, unresolved.resolver)
    })
    cluster.queries.listener = this
    this.clusters.push(cluster)
    this.newClusters.emit(cluster)
    // A compaction is no write, so the last one may not have called the observer.
    this.cleanups.push(keepHistory, stopObserving, stopTracing, () => {
      cluster.queries.listener = previous
    })
  }

  /** Calls `evaluate`, a condition on `cluster`, and sends the queries that it makes meanwhile to `reads`. */
  track(reads: Reads, cluster: Cluster, evaluate: () => boolean | undefined): boolean | undefined {
    const { reads: outer } = this
    this.reads = reads
    try {
      return reads.track(evaluate, (object) => this.wasRemoved(cluster, object))
    } finally {
      this.reads = outer
    }
  }

  /** Starts to record the reads of a `runUntil`. Returns the condition to call in place of `evaluate`, and its reads. */
  onWait(cluster: Cluster, name: string, evaluate: () => boolean | undefined): [typeof evaluate, Reads] {
    const reads = new Reads(cluster, 'wait', name)
    this.waits.push(reads)
    const tracked = (): boolean | undefined => {
      const result = this.track(reads, cluster, evaluate)
      // The wait ends at its first true result.
      if (result === true) reads.endWait()
      return result
    }
    return [tracked, reads]
  }

  onInstantWait(predicate: EndedCondition['predicate']): void {
    const reads = this.waits.at(-1) as Reads
    this.endedConditions.emit({ reads, predicate, sinceMs: reads.cluster.clock.now })
  }

  /**
   * Notes whether a query has found its object. A list names only its namespace. `exempt` marks a query such as
   * `exists`, which may rightly name an object that never existed.
   */
  onQuery(resource: ResourceInfo, namespace?: string, name?: string, outcome?: 'found' | 'missing' | 'exempt'): void {
    const scope = resource.namespaced ? namespace : undefined
    const id = name === undefined ? undefined : this.formatIdCached(resource, scope, name)
    this.reads?.onQuery(resource, id, outcome === 'exempt')
    if (this.outer !== undefined) return this.outer.onQuery(resource, namespace, name, outcome)
    if (name === undefined || id === undefined) {
      if (scope !== undefined)
        this.recordMissingObject({ resource: this.resolveResource('namespaces'), namespace: undefined, name: scope })
      return
    }
    if (outcome === 'found') this.objects.set(id, undefined)
    if (outcome === 'missing') this.recordMissingObject({ resource, namespace: scope, name })
  }

  /** Notes whether a list with a label selector had an item, so that `checkQueries` can report a misspelled label. */
  onLabelQuery(resource: ResourceInfo, selection: Selection, hasMatched: boolean): void {
    if (this.outer !== undefined) return this.outer.onLabelQuery(resource, selection, hasMatched)
    const id = formatSelectorId(resource, selection)
    if (hasMatched) this.selectors.set(id, undefined)
    else if (!this.selectors.has(id)) this.selectors.set(id, { resource, selection })
  }

  /** Notes a name in a field selector, such as the node of `spec.nodeName=node-1`, which must exist at some time. */
  onSelectedName(resource: ResourceInfo, name: string): void {
    if (this.outer !== undefined) return this.outer.onSelectedName(resource, name)
    const id = this.formatIdCached(resource, undefined, name)
    if (!this.objects.has(id)) this.objects.set(id, { resource, namespace: undefined, name })
  }

  /**
   * Notes that `exists` has found nothing, if a wait has called it. An `always` or an assertion is exempt, because its
   * purpose may be that something like an existing object never appears.
   */
  onAbsence(query: ObjectQuery): void {
    const isInWait = this.reads?.kind === 'eventually' || this.reads?.kind === 'wait'
    // The mirror of a real cluster lacks an object that was deleted before the test first read its resource.
    if (!isInWait || this.cluster.real !== undefined) return
    const { resource, namespace, name, selector } = query
    const { absences } = this.outermost
    if (name !== undefined) absences.set(this.formatIdCached(resource, namespace, name), query)
    else if (selector?.labelSelector) absences.set(formatSelectorId(resource, query), query)
  }

  onRequestedHost(host: string, resolver: ResolverConfig): void {
    const { hosts } = this.outermost
    const key = `${host} ${resolver.searches}`
    if (!hosts.has(key)) hosts.set(key, toRequestedHost(host, resolver, this.cluster.options.externalHosts))
  }

  /** Notes a fault of the script for `checkFaults`. `problem` says why its target, such as a node, was not found. */
  onFaultNames(fault: Fault, problem: string | undefined): void {
    if (this.outer !== undefined) return this.outer.onFaultNames(fault, problem)
    this.recordFaultTarget(describeFault(fault), problem)
  }

  /** Checks that each object, label and host that the test has asked for has existed at some time of the run. */
  checkQueries(): CoverageCheck[] {
    const hosts = this.listRequestedHosts()
    return [
      ...[...this.objects].map(([id, missing]) => this.checkObject(id, missing)),
      ...[...this.selectors].map(([id, unmatched]) => {
        if (unmatched === undefined) return createNameCheck(id)
        const { resource, selection } = unmatched
        return checkSelectorMatched(resource, selection, this.listVersions(resource))
      }),
      ...[...this.absences.values()].flatMap(({ resource, name, ...selection }) => {
        if (name === undefined) return checkAbsentSelector(resource, selection, this.listVersions(resource))
        const named = { resource, namespace: selection.namespace, name }
        return checkAbsentObject(named, this.listIds(named))
      }),
      ...(hosts.length === 0 ? [] : checkHosts(hosts, this.readDnsHistory())),
    ]
  }

  /**
   * Checks the node of `spec.nodeName=…` in a command or in the user's code. Either may rightly name a node that does not
   * join during the test, so only a name that looks like a misspelling of another node's is a problem.
   */
  checkSelectedNode(name: string): CoverageCheck {
    const named = { resource: this.resolveResource('nodes'), namespace: undefined, name }
    const { problem } = this.checkObject(formatId(named), named)
    const id = `selected node ${name}`
    if (problem?.hint === undefined || problem.mayBeUnreached) return createNameCheck(id)
    return createNameCheck(id, `the field selector spec.nodeName=${name} selected nothing: ${problem.hint}`)
  }

  /** Checks that each fault, webhook function, stub and container profile of the test has been used. */
  checkDeclarations(): CoverageCheck[] {
    return [...this.checkFaults(), ...this.checkWebhooks(), ...this.checkStubs(), ...this.checkImageProfiles()]
  }

  /** Returns the names as plain data, so that a model can combine those of its paths without keeping their clusters. */
  summarize(): RunNames {
    const objectKeys = new Set<string>()
    for (const { keys } of this.stores) for (const key of keys.keys()) objectKeys.add(key)
    const unmatchedSelectors = [...this.selectors.values()]
      .filter((unmatched) => unmatched !== undefined)
      .map(({ resource, selection }) => toUnmatchedSelector(resource, selection))
    const absences = [...this.absences.values()]
    return {
      checks: [...this.checkQueries(), ...this.checkDeclarations()],
      missingObjects: [...this.objects.values()].filter((missing) => missing !== undefined),
      objectKeys: [...objectKeys],
      unmatchedSelectors,
      storedLabels: listStoredLabels(this.stores),
      absentObjects: absences.flatMap(({ resource, namespace, name }) =>
        name === undefined ? [] : { resource, namespace, name },
      ),
      absentSelectors: absences.flatMap((query) =>
        query.name === undefined ? toUnmatchedSelector(query.resource, query) : [],
      ),
      hosts: this.listRequestedHosts(),
      dns: this.readDnsHistory(),
    }
  }

  stop(): void {
    for (const cleanup of this.cleanups.splice(0)) cleanup()
  }

  /**
   * Lists the namespaces that have ever had an object of a resource. If a condition has only seen an empty list, its
   * warning names them, because the condition may list the wrong namespace.
   */
  listNamespacesWith(resource: ResourceInfo): string[] {
    return [...new Set(this.listVersions(resource).flatMap(({ metadata }) => metadata.namespace ?? []))]
  }

  mayHaveTriedToCreate(resource: ResourceInfo, namespace: string): boolean {
    // The requests to a real cluster are unknown.
    if (this.cluster.real !== undefined || this.hasSeenAttempt(resource.name, namespace)) return true
    return resource.name === 'pods' && this.hasHadWorkload(namespace)
  }

  /** Whether pods belong in a namespace, even if a policy refuses every one or the workload is scaled to zero. */
  hasHadWorkload(namespace: string): boolean {
    return POD_OWNERS.some((owner) => this.listNamespacesWith(this.resolveResource(owner)).includes(namespace))
  }

  hasNeverExisted(namespace: string): boolean {
    // The mirror of a real cluster has only the resources that the test has read.
    if (this.cluster.real !== undefined || this.hasSeenAttempt('namespaces', namespace)) return false
    return !this.listVersions(this.resolveResource('namespaces')).some(({ metadata }) => metadata.name === namespace)
  }

  private hasSeenAttempt(resource: string, namespace: string): boolean {
    if (this.attemptedNamespaces.get(resource)?.has(namespace)) return true
    return this.outer instanceof NameTracker && this.outer.hasSeenAttempt(resource, namespace)
  }

  private recordAttempt({ verb, resource, subresource, namespace, name, body }: ApiRequest): void {
    if (subresource !== undefined || !CREATING_VERBS.includes(verb)) return
    const namespaces = this.attemptedNamespaces.get(resource) ?? new Set()
    const { metadata } = (body ?? {}) as Partial<ApiObject>
    namespaces.add(resource === 'namespaces' ? (name ?? metadata?.name) : namespace)
    this.attemptedNamespaces.set(resource, namespaces)
  }

  /** Lists each version of each object of a resource that any of the clusters has had, even if it is deleted now. */
  listVersions(resource: ResourceInfo): ApiObject[] {
    const prefix = toEtcdKey(resource, '')
    return listStoredVersions(this.stores, prefix)
  }

  /** Returns all objects that the clusters have had, to tell whether a reference in a manifest has ever resolved. */
  readHistory(): ObjectHistory {
    // The tested cluster comes last, so that its version of an object takes precedence over that of a fork.
    const current = this.clusters.toReversed().flatMap(({ reader }) => reader.store ?? [])
    return createObjectHistory([...this.earlierStores, ...current], this.cluster.reader.profile)
  }

  /** A condition repeats its queries after each write. They get the same string, which V8 need not hash again. */
  private formatIdCached(resource: ResourceInfo, namespace: string | undefined, name: string): string {
    const last = this.lastQueries.get(name)
    if (last?.resource === resource && last.namespace === namespace) return last.id
    const id = formatId({ resource, namespace, name })
    this.lastQueries.set(name, { resource, namespace, name, id })
    return id
  }

  /** Whether the object has existed and was deleted, which sets a vacuously true condition apart from a typo. */
  private wasRemoved({ reader }: Cluster, { resource, namespace, name }: NamedObject): boolean {
    const path = toNamespacedKey(namespace, name)
    return [reader.store, ...this.earlierStores].some((store) => findRemovedObject(store, resource, path) !== undefined)
  }

  private recordMissingObject(named: NamedObject): void {
    if (!this.objects.has(formatId(named))) this.objects.set(formatId(named), named)
  }

  /** Keeps the first problem with the target of a fault. Finding the target once clears the problem for good. */
  private recordFaultTarget(description: string, problem: string | undefined): void {
    if (problem === undefined || !this.faultTargetProblems.has(description))
      this.faultTargetProblems.set(description, problem)
  }

  /** Checks a queried object. If no query has found it, it may still have existed at another time of the run. */
  private checkObject(id: string, missing: NamedObject | undefined): CoverageCheck {
    return missing === undefined ? createNameCheck(id) : checkObjectExisted(id, this.listIds(missing))
  }

  /** Lists the IDs of all objects that have existed of an object's resource. They have a namespace if the object has. */
  private listIds({ resource, namespace }: NamedObject): string[] {
    return this.listVersions(resource).map(({ metadata }) =>
      formatId({ resource, name: metadata.name, namespace: namespace && metadata.namespace }),
    )
  }

  private listRequestedHosts(): RequestedHost[] {
    return [...this.hosts.values()].filter((each) => each !== undefined)
  }

  private readDnsHistory(): DnsHistory {
    // The requests on a real cluster are not tracked, and its API need not serve the resources of the records.
    if (this.cluster.real !== undefined) return { records: [], namespaces: [] }
    return readDnsHistory((resource) => this.listVersions(this.resolveResource(resource)))
  }

  /** Checks that the target of each of the script's faults has existed, and that each such fault has fired. */
  private checkFaults(): CoverageCheck[] {
    const scripted = this.clusters
      .flatMap(({ system }) => listScheduledFaults(system))
      .filter(({ owner, isNested }) => owner === 'script' && !isNested)
    // A fault that fired has found its target, even if the target did not exist when the fault was scheduled.
    for (const { fault, injected } of scripted)
      if (injected > 0) this.recordFaultTarget(describeFault(fault), undefined)
    // A fault whose start is still to come shows no mistake, because a longer run would have reached it.
    const isAhead = ({ status, startsAtMs }: FaultState): boolean => status === 'pending' && startsAtMs !== undefined
    const ahead = new Set(scripted.filter(isAhead).map(({ fault }) => describeFault(fault)))
    const names = [...this.faultTargetProblems].map(([description, problem]) => {
      const message = problem && `the fault "${description}" was not tested: ${problem}`
      return createNameCheck(`names of fault ${description}`, message, { mayBeUnreached: ahead.has(description) })
    })
    const effects = scripted
      .filter(({ fault }) => this.faultTargetProblems.get(describeFault(fault)) === undefined)
      .map((entry): CoverageCheck => {
        const { fault, injected, startedAtMs } = entry
        const unreached = explainUnreachedStart(entry)
        const reason = entry.problem ?? unreached?.reason
        const description = describeFault(fault)
        const { interceptor, findRejection, isInstant } = getFaultBehaviour(fault)
        const hint =
          startedAtMs === undefined || isInstant
            ? 'Check the target and the start of the fault.'
            : `No ${interceptor?.countsEvent ? 'request or watch event' : 'request'} matched the fault while it was active. Check its target, or add requests or traffic for it to affect.`
        const advice = unreached === undefined ? '' : `. ${capitalize(unreached.fix)}`
        const explanation = reason === undefined ? `. ${hint}` : `: ${reason}${advice}`
        const problem = `the fault "${description}" never fired, so it was not tested${explanation}`
        // An unfired fault that needs no request or pod gets a warning's ID, so that a test can allow a target that is down.
        const awaitsRequests = (getAnyTrigger(fault) ?? interceptor ?? findRejection) !== undefined
        const check = createNameCheck(`fault ${description}`, injected > 0 ? undefined : problem, {
          mayBeUnreached: ahead.has(description),
        })
        if (awaitsRequests || 'pods' in fault) return check
        const guesses =
          ' Its target may have been down already, or the connection, launch, call or change that it waits for may not have come.'
        return toWarningCheck(check, {
          id: 'unfired-fault',
          message: `The fault "${description}" never fired${reason === undefined ? '.' : `: ${reason}`}`,
          why: `The checks of the test ran without that fault.${reason === undefined ? guesses : ''}`,
          fix: unreached?.fix ?? "check the fault's target, and that the test causes what the fault waits for.",
          isVoid: true,
        })
      })
    return [...names, ...effects]
  }

  /** Checks that each of the user's webhook functions is named after a webhook or a CRD that has existed. */
  private checkWebhooks(): CoverageCheck[] {
    const { admission = {}, conversion = {} } = this.cluster.options.webhooks ?? {}
    const check = (noun: string, keys: readonly string[], listNames: () => readonly string[]): CoverageCheck[] => {
      const names = keys.length === 0 ? [] : listNames()
      return keys.map((key) => {
        const problem = `no ${noun} is named ${key}, so its function was never called. ${suggestName(key, names)}`
        const mayBeUnreached = findSimilarName(key, names) === undefined
        return createNameCheck(`${noun} ${key}`, names.includes(key) ? undefined : problem, { mayBeUnreached })
      })
    }
    const listWebhooks = (): string[] =>
      WEBHOOK_CONFIGURATIONS.flatMap((resource) => this.listVersions(this.resolveResource(resource)))
        .flatMap((object) => (object as { readonly webhooks?: readonly { readonly name: string }[] }).webhooks ?? [])
        .map(({ name }) => name)
    const listConverted = (): string[] =>
      this.listVersions(this.resolveResource('customresourcedefinitions'))
        .filter(
          (crd) => (crd as { spec?: { conversion?: { strategy?: string } } }).spec?.conversion?.strategy === 'Webhook',
        )
        .map(({ metadata }) => metadata.name)
    return [
      ...check('webhook', Object.keys(admission), listWebhooks),
      ...check('CRD with a conversion webhook', Object.keys(conversion), listConverted),
    ]
  }

  /**
   * Checks that each stub marked `dynamic` was used. A stub replaces a promise or callback that a user's machine
   * invokes. `spawn` has already validated the other stubs' names.
   */
  private checkStubs(): CoverageCheck[] {
    const systems = this.clusters.map(({ system }) => system)
    const stubs = systems
      .flatMap(({ internals }) => [...internals.logics.values()])
      .flatMap(({ stubs = [] }) => [...stubs])
    return [...new Set(stubs.filter(([, { dynamic }]) => dynamic).map(([name]) => name))].map((name) => {
      const isUsed = systems.some(({ notes }) => notes.get(USED_STUB_TOPIC)?.has(name))
      const problem = `no actor named ${name} was spawned, so its stub was never used.`
      return createNameCheck(`stub ${name}`, isUsed ? undefined : problem, { mayBeUnreached: true })
    })
  }

  /**
   * Checks that each profile of the option `images`, which describes how a container behaves, has matched a container,
   * and that its program has started. An unused profile without a program is a warning.
   */
  private checkImageProfiles(): CoverageCheck[] {
    const { images: profiles } = this.cluster.options
    if (profiles.length === 0) return []
    // Every replica, and every version of each, repeats the same containers. Only the first match is ever reported.
    const listUses = (resource: string) =>
      uniqueBy(
        this.listVersions(this.resolveResource(resource)).flatMap(listImageUses),
        ({ image, command }) => `${image}\n${command}`,
      )
    // Pod templates, and then the hooks in the Secrets of Helm releases, are searched only while a profile is unmatched.
    const containers = listUses('pods')
    const isEveryProfileUsed = profiles.every((profile) => findImageUse(profile, containers))
    const uses = isEveryProfileUsed ? containers : [...containers, ...TEMPLATE_RESOURCES.flatMap(listUses)]
    const needsHooks = profiles.some((profile) => !findImageUse(profile, uses))
    const secrets = needsHooks ? (this.listVersions(this.resolveResource('secrets')) as Secret[]) : []
    const hookUses = listHookImageUses(secrets, this.cluster.reader.profile)
    return profiles.map((profile) => {
      const pattern = [profile.image, profile.command].filter(Boolean).join(' ')
      const match = findImageUse(profile, uses)
      const mismatch = match
        ? undefined
        : `${pattern} matched no container. ${suggestImage(profile, profiles, uses)}`.trim()
      // A match in a template has had no pod yet. Without a match, only a similar image is a sign of a typo.
      const mayBeUnreached = match ? match.object.kind !== 'Pod' : !hasSimilarImage(profile, profiles, uses)
      if (profile.program === undefined) {
        const isUsed = match !== undefined || findImageUse(profile, hookUses) !== undefined
        const check = createNameCheck(`profile ${pattern}`, isUsed ? undefined : mismatch, {
          mayBeUnreached,
        })
        return toWarningCheck(check, {
          id: `unused-profile:${profile.image}`,
          message: `The \`images\` entry ${mismatch}`,
          why: 'The behaviour that the entry describes was never simulated, so the test may not cover the case that you meant.',
          fix: 'correct the `image` or the `command` of the entry, or remove the entry.',
          isVoid: !isUsed && isMisspeltImage(profile, profiles, uses),
        })
      }
      const { name, hash } = profile.program
      const hasStarted = this.clusters.some(({ system }) => system.notes.get(PROGRAM_START_TOPIC)?.has(hash))
      const reason = match
        ? explainUnstartedProgram(match)
        : `${mismatch} Correct the image, or give the program only to the tests that deploy it.`
      const wasTested = match?.object.kind === 'Pod' && hasStarted
      const problem = wasTested ? undefined : `the program ${name} never started, so it was not tested: ${reason}`
      // The ID has no hash, so a program that replaces another for the same image meets the requirements of both.
      return createNameCheck(`program for ${pattern}`, problem, { mayBeUnreached })
    })
  }

  /** The tracker of the whole test, which judges the names that its matchers have used. */
  private get outermost(): NameTracker {
    return this.outer instanceof NameTracker ? this.outer.outermost : this
  }

  private get stores(): MvccStore[] {
    return [...this.earlierStores, ...this.clusters.flatMap(({ reader }) => reader.store ?? [])]
  }

  private get cluster(): Cluster {
    return this.clusters[0] as Cluster
  }

  private resolveResource(resource: string): ResourceInfo {
    return this.cluster.reader.resolve(resource)
  }
}

/** Combines the names used by the paths of a model. A name, label selector or host is valid if it matches in any path. */
export function mergeNames(runs: readonly RunNames[]): CoverageCheck[] {
  const keys = [...new Set(runs.flatMap(({ objectKeys }) => objectKeys))]
  const missing = new Map(runs.flatMap(({ missingObjects }) => missingObjects).map((each) => [formatId(each), each]))
  const listIds = ({ resource, namespace }: NamedObject): string[] => {
    const prefix = toEtcdKey(resource, '')
    const toId = (key: string): string => {
      const [name = '', scope] = key.slice(prefix.length).split('/').reverse()
      return formatId({ resource, name, namespace: namespace && scope })
    }
    return keys.filter((key) => key.startsWith(prefix)).map(toId)
  }
  const objects = [...missing].map(([id, named]) => checkObjectExisted(id, listIds(named)))
  const absentObjects = uniqueBy(
    runs.flatMap((run) => run.absentObjects),
    formatId,
  ).flatMap((named) => checkAbsentObject(named, listIds(named)))
  const storedLabels = runs.flatMap((run) => run.storedLabels)
  const checkSelectors = (
    unmatched: readonly UnmatchedSelector[],
    check: typeof checkSelectorMatched | typeof checkAbsentSelector,
  ): CoverageCheck[] =>
    uniqueBy(
      unmatched,
      ({ resource, namespace, labelSelector }) => `${resource.name}/${namespace}/${labelSelector}`,
    ).flatMap((each) => {
      const { selection, versions } = toSelectorQuery(each, storedLabels)
      return check(each.resource, selection, versions)
    })
  const selectors = checkSelectors(
    runs.flatMap((run) => run.unmatchedSelectors),
    checkSelectorMatched,
  )
  const absentSelectors = checkSelectors(
    runs.flatMap((run) => run.absentSelectors),
    checkAbsentSelector,
  )
  const hosts = checkHosts(
    uniqueBy(
      runs.flatMap((run) => run.hosts),
      ({ searchNames }) => String(searchNames),
    ),
    {
      records: [...new Set(runs.flatMap(({ dns }) => dns.records))],
      namespaces: [...new Set(runs.flatMap(({ dns }) => dns.namespaces))],
    },
  )
  const merged = [...objects, ...selectors, ...absentObjects, ...absentSelectors, ...hosts]
  // `judge` reports the first problem with a name. The last run is the longest, so it has the best suggestions.
  return [...merged, ...runs.toReversed().flatMap(({ checks }) => checks)]
}

function checkHosts(hosts: readonly RequestedHost[], dns: DnsHistory): CoverageCheck[] {
  return hosts.flatMap((requested) => {
    const id = `host ${requested.host}`
    if (hasHostExisted(requested, dns)) return createNameCheck(id)
    const message = describeUnknownHost(requested.host, dns)
    // A failure needs no second report, because the failed request names the nearest record itself.
    return message === undefined ? [] : createNameCheck(id, message, { mayBeUnreached: true })
  })
}

/**
 * Checks an object that a wait has found absent. If neither it nor a lookalike has existed, there is no check, and not
 * a successful one, which would overrule a run that has had the lookalike.
 */
function checkAbsentObject(named: NamedObject, existingIds: readonly string[]): CoverageCheck[] {
  const id = formatId(named)
  if (existingIds.includes(id)) return [createNameCheck(id)]
  const prefix = id.slice(0, -named.name.length)
  const meant = existingIds.find(
    (each) => each.startsWith(prefix) && resemblesName(named.name, each.slice(prefix.length)),
  )
  if (meant === undefined) return []
  const hint = `${id} never existed. Did you mean ${meant}?`
  const message = `${id} never existed, so a wait for its absence checked nothing. Did you mean ${meant}? Correct the name. If the object must never exist, check that with always or an assertion.`
  return [createNameCheck(id, message, { object: id, mayBeUnreached: true, hint })]
}

/** Like `checkAbsentObject`, for a label selector. */
function checkAbsentSelector(
  resource: ResourceInfo,
  selection: Selection,
  versions: readonly ApiObject[],
): CoverageCheck[] {
  const { namespace, selector } = selection
  const id = formatSelectorId(resource, selection)
  const candidates = versions.filter(({ metadata }) => namespace === undefined || metadata.namespace === namespace)
  if (selector === undefined || candidates.some(selector.matchesLabels)) return [createNameCheck(id)]
  const meant = respellSelector(selector, candidates)
  if (meant === undefined) return []
  const message = `the label selector "${selector.labelSelector}" never matched any ${resource.kind}, so a wait for their absence checked nothing. Did you mean "${meant}"? Correct the selector. If nothing must ever match, check that with always or an assertion.`
  return [createNameCheck(id, message, { mayBeUnreached: true })]
}

function checkSelectorMatched(
  resource: ResourceInfo,
  selection: Selection,
  versions: readonly ApiObject[],
): CoverageCheck {
  const problem = describeUnmatchedSelector(resource, selection, versions)
  const mayBeUnreached = problem?.mayBeUnreached === true
  return createNameCheck(formatSelectorId(resource, selection), problem?.message, { mayBeUnreached })
}

/**
 * Checks that an object's ID is among `existingIds`, and otherwise suggests a similar one. A Helm release is stored in
 * Secrets, any of which counts.
 */
function checkObjectExisted(id: string, existingIds: readonly string[]): CoverageCheck {
  if (existingIds.includes(id)) return createNameCheck(id)
  const release = findReleaseOfSecretId(id)
  if (release !== undefined) {
    const releases = existingIds.flatMap((each) => findReleaseOfSecretId(each) ?? [])
    // Helm may have removed the Secret that was asked for from the history.
    if (releases.includes(release)) return createNameCheck(id)
    const problem = `the Helm release ${release} never existed, so nothing was checked.`
    return createNameCheck(id, `${problem} ${suggestName(release, releases)}`, {
      object: id,
      mayBeUnreached: !hasSimilarName(release, releases),
    })
  }
  const [kind = '', namespace, name] = id.split('/')
  const namesOtherNamespace =
    existingIds.some((each) => each.startsWith(`${kind}/${name}/`)) &&
    !existingIds.some((each) => each.endsWith(`/${name}`))
  const advice =
    name !== undefined && (name === namespace || namesOtherNamespace)
      ? `For all objects in that namespace, pass { namespace: '${name}' } in place of the name. To assert that this one is absent, use cluster.exists('${kind.toLowerCase()}/${name}').`
      : 'Correct the name. If the object is meant to be absent, use cluster.exists.'
  const lacksSystemPods = isControlPlaneNode(id) && !existingIds.some(isControlPlaneNode)
  let hint = suggestName(id, existingIds)
  if (lacksSystemPods)
    hint =
      'By default, the simulator creates no Node objects for the control plane. To get them, set the cluster option systemPods.'
  return createNameCheck(id, `${id} never existed, so nothing was checked. ${hint} ${advice}`, {
    object: id,
    mayBeUnreached: !lacksSystemPods && !hasSimilarName(id, withoutSiblings(id, existingIds)),
    ...((lacksSystemPods || hasSimilarName(id, existingIds)) && { hint: `${id} never existed. ${hint}` }),
  })
}

/** Leaves out the IDs that differ only in their ordinal. That `db-0` exists is no sign that `db-1` is a typo. */
function withoutSiblings(id: string, existingIds: readonly string[]): readonly string[] {
  const toPattern = (each: string): string => each.replace(/-\d+$/, '-*')
  return existingIds.filter((each) => toPattern(each) !== toPattern(id))
}

const isControlPlaneNode = (id: string): boolean =>
  id.startsWith('Node/') && isControlPlaneHost(id.slice('Node/'.length))

/** Whether `id` looks like a typo. Only names are compared, because a common kind and namespace make IDs look alike. */
function hasSimilarName(id: string, existingIds: readonly string[]): boolean {
  const getName = (each: string): string => each.slice(each.lastIndexOf('/') + 1)
  const names = existingIds.map(getName)
  return names.includes(getName(id)) || findSimilarName(getName(id), names) !== undefined
}

/** Returns the check of a name, which has failed if there is a `message`. */
const createNameCheck = (
  id: string,
  message?: string,
  fields: Pick<RequirementProblem, 'object' | 'mayBeUnreached' | 'hint'> = {},
): CoverageCheck => ({
  id,
  problem: message === undefined ? undefined : { kind: 'name', property: id, object: null, message, ...fields },
})

/** Gives the check's problem the ID of a warning, so that it no longer makes the test inconclusive. */
const toWarningCheck = (check: CoverageCheck, warning: WarningInput): CoverageCheck => ({
  id: check.id,
  problem: check.problem && { ...check.problem, ...warning },
})

function suggestName(name: string, candidates: readonly string[]): string {
  if (candidates.length === 0) return 'Nothing of this kind existed during the run.'
  const similar = candidates.filter((candidate) => hasSimilarName(name, [candidate]))
  const nearest = findNearestName(name, new Set(similar))
  return nearest === undefined ? 'No similar name existed either.' : `Did you mean ${nearest}?`
}

/** Says why a fault has not reached its start, if the test has stopped the fault or has ended first. */
function explainUnreachedStart({
  status,
  startsAtMs,
  isCancelled,
}: ScheduledFault): (Pick<WarningAdvice, 'fix'> & { readonly reason: string }) | undefined {
  if (startsAtMs === undefined) return undefined
  const start = `its start at ${formatSimulatedTime(startsAtMs)}`
  if (isCancelled)
    return {
      reason: `the test stopped it before ${start}`,
      fix: 'let time pass beyond that start with run(…) before you stop the fault, or remove the fault.',
    }
  if (status !== 'pending') return undefined
  return {
    reason: `the test ended before ${start}`,
    fix: 'let time pass beyond that start with run(…) before the last check, or give the fault an earlier `start`.',
  }
}
