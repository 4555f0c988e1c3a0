/**
 * Records what one condition reads, to detect results that do not rest on the present state of the cluster under test.
 *
 * For example, `always('web is small', (c) => c.deployment('web').replicas < 3)` stays true after web has been deleted.
 * `deployment` returns a *view*, which is a summary of an object, and the view of a missing object has `isKnown: false`
 * and counts of 0. The condition is then "vacuously" true, and the test is inconclusive.
 *
 * `track` wraps each evaluation, during which the queries call the `on…` methods. Afterwards, each `find…` method looks
 * for one kind of problem. A condition's blind spots are the actors and states that it asks for but cannot see.
 */

import { getAddressHost } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import type { ApiObject } from '#protocol/objects'
import { BlindSpots } from '#runtime/actor-system/handles/blind-spots'
import type { Cluster } from '#runtime/cluster/cluster'
import type { WarningName } from '#runtime/cluster/config/warnings'
import { getListKey } from '#runtime/cluster-state/queries/empty-lists'
import { ReadLog } from '#runtime/cluster-state/queries/read-log'
import {
  type CallRead,
  type EmptyEvery,
  type FieldRead,
  type ObjectRead,
  POD_LIST_FIELDS,
  RELEASE_RESOURCE,
  type TrafficCounter,
  type ViewTarget,
} from '#runtime/cluster-state/queries/reads'
import { toReleaseSecretName } from '#runtime/cluster-state/queries/release-view'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import type { DiagnosticInput, WarningAdvice, WarningInput } from '../verdict.ts'
import { demandsAbsence, EMPTY_LIST_ADVICE } from './empty-every.ts'
import {
  findMissingNamespace,
  findWrongNamespace,
  listPrintedNamespaces,
  type NamespaceHistory,
  watchForSearch,
} from './namespaces.ts'
import { type StaleField, StaleFields } from './stopped-controllers.ts'

export interface NamedObject {
  readonly resource: ResourceInfo
  /** Undefined for any namespace, and for a cluster-scoped object. */
  readonly namespace: string | undefined
  readonly name: string
}

export const formatId = ({ resource, namespace, name }: NamedObject): string =>
  formatObjectId(resource.kind, namespace === undefined ? { name } : { name, namespace })

/** The objects and fields that one condition has read. */
export class Reads extends ReadLog {
  readonly kind: 'always' | 'eventually' | 'sometimes' | 'wait'
  readonly name: string
  readonly blindSpots: BlindSpots
  readsObjects = false
  private readsLists = false
  /** Whether the condition read a status that kube-controller-manager maintains, which is stale while that is down. */
  readsControlledStatus = false
  /**
   * Why the result was true only according to a stale status: that of the last evaluation or, for an `always`, of any.
   */
  staleStatus: string | undefined
  /** The stale fields that were read by the last evaluation that was true only because of them. */
  staleFields: readonly StaleField[] = []
  /** The object that the condition queried last. In `a && b`, the last query decides the result. */
  object: string | null = null
  /** The fields that the last evaluation read from views such as `cluster.deployment('web')`, in order. */
  protected fields: FieldRead[] = []
  /** Whether the last evaluation was true only because deleted objects report 0 replicas and so on. */
  isVacuous = false
  /** The last evaluation's call of `every` on an empty list that should have had items. */
  emptyEvery: EmptyEvery | undefined
  /** The `emptyEvery` on which a wait has ended, and whether that list had items earlier in a wait for one moment. */
  private acceptedEmptyEvery: { readonly call: EmptyEvery; readonly wasEmptied: boolean } | undefined
  /** The lists that have had an item in any evaluation, as results of `getListKey`. */
  private readonly filledLists = new Set<string>()
  /** The resources of which the condition has found an object in a namespace that it has named. */
  readonly foundResources = new Set<string>()
  /** The namespaces whose lists the condition has printed with kubectl. */
  private readonly printedNamespaces = new Set<string>()
  /** The counters of traffic that the condition has read, as `address/counter`. */
  readonly counters = new Set<string>()
  /** The IDs of what the condition has read besides objects. The totals of traffic have the address of its generator. */
  private readonly otherIds = new Set<string>()
  /** The first deleted object that made the condition vacuously true. */
  private removedObject: string | undefined
  /** The objects that the last evaluation passed to `exists`. */
  private testedForExistence: string[] = []
  /** An error that was created during the first read. Its stack leads to the line of the condition. */
  origin: Error | undefined
  /** The cluster that is passed to the condition. */
  readonly cluster: Cluster
  private readonly testedSystem: object
  private readsTestedCluster = false
  private readsOtherCluster = false
  /** When the newest of the cumulative values that were read began. Any other such read counts as Infinity. */
  private cumulativeSinceMs: number | undefined
  /** Whether any list that the condition has read has had an item. */
  private hasReadItems = false
  /** The namespaced lists that were empty when they were read. */
  private readonly emptyLists = new Map<string, { readonly resource: ResourceInfo; readonly namespace: string }>()
  /** The keys of those of them that the condition has searched, and not merely measured. */
  private readonly searchedLists = new Set<string>()
  /** The distinct results of all evaluations so far, for `findConstantResult`. */
  private readonly results = new Set<boolean | undefined>()

  constructor(cluster: Cluster, kind: Reads['kind'], name: string) {
    super(cluster.reader)
    this.cluster = cluster
    this.testedSystem = cluster.system
    this.kind = kind
    this.name = name
    // A wait for a state that it cannot see fails by itself.
    this.blindSpots = new BlindSpots({ findsUnseenStates: kind === 'always' })
  }

  /** Calls `evaluate`, records what it reads, and sets `isVacuous` if it was true only because of a deleted object. */
  track(evaluate: () => boolean | undefined, wasRemoved: (object: NamedObject) => boolean): boolean | undefined {
    this.fields = []
    this.blindSpots.beginEvaluation()
    this.testedForExistence = []
    this.emptyEvery = undefined
    const result = this.record(evaluate)
    const removed = result === true ? this.listMissingObjects().find(wasRemoved) : undefined
    this.results.add(result)
    this.isVacuous = removed !== undefined
    this.removedObject ??= removed && formatId(removed)
    return result
  }

  /** The workloads that the last evaluation found ready. If one restarts, an `eventually` begins its window anew. */
  get readyWorkloads(): Workload[] {
    const workloads: Workload[] = []
    for (const { readyWorkloads } of this.fields) if (readyWorkloads !== undefined) workloads.push(...readyWorkloads)
    return workloads
  }

  /** Whether the last evaluation has read the pods of a view, as in `deployment('web').pods`. */
  get readsViewPods(): boolean {
    return this.fields.some(({ field }) => POD_LIST_FIELDS.includes(field))
  }

  /** Notes a query of the object `id`, or else of a list. After an existence test, its absence is not vacuous. */
  onQuery(resource: ResourceInfo, id: string | undefined, isExistenceTest: boolean): void {
    this.readsObjects = true
    this.readsControlledStatus ||= isUpdatedByControllerManager(resource)
    if (id === undefined) return
    this.object = id
    if (isExistenceTest) this.testedForExistence.push(id)
  }

  onEmptyEvery(call: EmptyEvery): void {
    this.emptyEvery = call
  }

  onCounterRead(address: string, counter: TrafficCounter): void {
    this.counters.add(`${address}/${counter}`)
  }

  override onActorRead(address: string): void {
    super.onActorRead(address)
    this.otherIds.add('an actor')
  }

  /** Whether the condition has read the totals of the traffic generator at `address`, and nothing else. */
  readsOnlyTraffic(address: string): boolean {
    return !this.readsObjects && this.otherIds.size === 1 && this.otherIds.has(address)
  }

  override onCall(call: CallRead): void {
    super.onCall(call)
    this.otherIds.add('a call')
    for (const namespace of listPrintedNamespaces(call)) this.printedNamespaces.add(namespace)
  }

  /**
   * Notes that the last evaluation counts towards a wait, unlike those that look for a regression.
   *
   * @param options.needsEmptyEvery Whether the condition is true only because `emptyEvery` is.
   * @param options.isMomentary Whether one true result ends the wait, which may rightly be the loss of the last item.
   */
  acceptEvaluation(options: { readonly needsEmptyEvery: boolean; readonly isMomentary: boolean }): void {
    const call = options.needsEmptyEvery ? this.emptyEvery : undefined
    this.acceptedEmptyEvery = call && { call, wasEmptied: options.isMomentary && this.filledLists.has(call.list.key) }
  }

  /** Notes that the last evaluation was true, and so ends a `runUntil`. */
  endWait(): void {
    this.staleStatus = this.findStaleStatus()
    const needsEmptyEvery = this.emptyEvery !== undefined && !this.repeatEvaluation({ failsEmptyEvery: true })
    this.acceptEvaluation({ needsEmptyEvery, isMomentary: true })
  }

  /** Notes which cluster's actor system a read was made on, for `findOtherCluster` and `findConstantResult`. */
  override onSystemRead(system: object): void {
    this.origin ??= new Error('first read')
    if (system === this.testedSystem) this.readsTestedCluster = true
    else this.readsOtherCluster = true
  }

  /** Also remembers the namespaced lists that were empty, until some list has had an item. See `findWrongNamespace`. */
  override onObjectRead(read: ObjectRead): void {
    super.onObjectRead(read)
    const { resource, namespace, field, value } = read
    if (!Array.isArray(value)) return
    this.readsLists = true
    const isNamespacedList = field === 'items' && namespace !== undefined
    if (value.length > 0) {
      this.hasReadItems = true
      if (isNamespacedList) this.foundResources.add(resource)
      // An `always` is evaluated most often, and never ends on a list.
      if (this.kind !== 'always') this.filledLists.add(getListKey(read))
    }
    if (this.hasReadItems || this.readsOtherCluster || !isNamespacedList || read.isExistenceTest) return
    // The resource is looked up now, because its definition may be gone at the end of the run.
    const info = findResourceByName(this.cluster.reader.profile, resource)
    if (info === undefined) return
    const key = `${resource}/${namespace}`
    this.emptyLists.set(key, { resource: info, namespace })
    if (!this.searchedLists.has(key)) watchForSearch(read, () => this.searchedLists.add(key))
  }

  /**
   * Notes a read of something that is no object, such as a traffic's counter. A cumulative value is a total of all
   * requests since `cumulativeSinceMs`, which `findCumulativeReads` compares with the script's last action.
   */
  override onOtherRead(id: string, describe: () => string, cumulativeSinceMs = Infinity): void {
    super.onOtherRead(id, describe)
    this.otherIds.add(id)
    this.cumulativeSinceMs = Math.max(this.cumulativeSinceMs ?? 0, cumulativeSinceMs)
  }

  /** Also keeps the read of a view's field, such as `replicas`, for `listMissingObjects` and `readyWorkloads`. */
  override onFieldRead(read: FieldRead): void {
    super.onFieldRead(read)
    this.fields.push(read)
  }

  /**
   * Returns why the condition's result cannot be trusted, if there is a reason. Vacuous truth is not a reason for
   * `eventually` and `sometimes`, because they already treat it as false.
   */
  findInconclusiveReason(): DiagnosticInput | undefined {
    const acceptsVacuousTruth = this.kind === 'always' || this.kind === 'wait'
    return this.findOtherCluster() ?? (acceptsVacuousTruth ? this.findVacuousTruth() : undefined)
  }

  /** Returns a diagnostic if the condition has read only another cluster, as a closure over the wrong variable does. */
  findOtherCluster(): DiagnosticInput | undefined {
    if (this.readsTestedCluster || !this.readsOtherCluster) return undefined
    return this.describe(
      'the condition queries a different cluster from the one under test. Use the cluster passed to it',
    )
  }

  /** Returns a diagnostic if the condition was ever true only because an object had been deleted. */
  findVacuousTruth(): DiagnosticInput | undefined {
    const { removedObject: object } = this
    if (object === undefined) return undefined
    const remark = `the condition was true while ${object} had been removed, which may be only because every count of a missing object reads as 0. To require or allow its absence, use cluster.exists`
    return { ...this.describe(remark), object }
  }

  /**
   * Returns why a status is stale, if the last evaluation was true, but would not have been with the actual values.
   * Endpoints must also do without their dead addresses, because the number of those may happen to be right.
   */
  findStaleStatus(): string | undefined {
    const fields = this.readsObjects ? StaleFields.find(this.cluster) : undefined
    if (fields === undefined) return undefined
    let readsEndpoints = false
    const problem = this.findDecisiveStaleField(fields, ({ actual, reachable }) => {
      readsEndpoints ||= reachable !== undefined
      return actual
    })
    if (problem !== undefined || !readsEndpoints) return problem
    return this.findDecisiveStaleField(fields, ({ actual, reachable }) => reachable ?? actual)
  }

  /** Returns a warning if the condition may be a constant, such as a field of an object that was fetched earlier. */
  findConstantResult(): WarningInput | undefined {
    if (this.readsTestedCluster || this.results.size !== 1) return undefined
    return this.createWarning(
      'constant-condition',
      {
        finding: 'read nothing from the cluster, and its result never changed',
        why: 'It may be using a value that was fetched earlier. Objects, lists and snapshots do not update, so the condition would miss every change.',
        fix: "query the cluster inside the condition, as in (c) => c.deployment('web').available.",
      },
      'coverage',
    )
  }

  /** Returns a warning if a wait has ended on `every` over no nodes, or over none of a workload's pods. */
  findEmptyEvery(): WarningInput | undefined {
    if (this.acceptedEmptyEvery === undefined) return undefined
    const { call, wasEmptied } = this.acceptedEmptyEvery
    // "No pod is left on the lost node" rightly ends when the last pod has gone, before its replacement exists.
    if (wasEmptied && this.kind === 'wait') return undefined
    const finding = `was true while ${call.list.describe()} was empty`
    const isVoid = !wasEmptied && !demandsAbsence(call)
    return this.createWarning('empty-list', { finding, ...EMPTY_LIST_ADVICE, isVoid }, 'coverage')
  }

  /** Returns a warning if the last evaluation may have taken a stopped actor for a running one. */
  findStoppedActor(): WarningInput | undefined {
    const isInvariant = this.kind === 'always'
    // An `eventually` may well wait for the last context of an actor, or for its successor.
    const address = isInvariant ? this.blindSpots.stoppedActor : this.blindSpots.stoppedActorAskedForState
    if (address === undefined) return undefined
    const { system } = this.cluster
    const host = getAddressHost(address)
    const isHostOff = system.hosts.includes(host) && !system.isUp(host)
    let remedy = isInvariant
      ? 'if the actor is meant to stop, first call stop() on the result of always(). If another actor replaces it, query that actor inside the condition'
      : 'wait for the state that should follow'
    if (isHostOff)
      remedy = `keep ${host} on, or call faults.powerOn('${host}')${isInvariant ? '. Or,' : ' and'} ${remedy}`
    const cause = isHostOff ? `, and its host ${host} is powered off` : ''
    return this.createWarning(
      'stopped-actor',
      {
        finding: `${isInvariant ? 'ended' : 'was true'} while the actor ${address} was not running${cause}`,
        why: 'A stopped actor matches no state and its context does not change, so the condition may have been true for that reason alone.',
        fix: `${remedy}. If the actor may rightly be stopped, check the \`status\` of its snapshot.`,
      },
      'coverage',
    )
  }

  /** Returns a warning if an `always` asks for a state that an actor has entered and left too quickly to be seen. */
  findUnseenState(): WarningInput | undefined {
    const unseen = this.blindSpots.unseenState
    if (unseen === undefined) return undefined
    return this.createWarning(
      'unseen-state',
      {
        finding: `could not see that ${unseen.address} was in the state "${unseen.path}"`,
        why: 'The actor entered and left that state while it handled a single event, so no snapshot shows the state.',
        fix: `count how often the state was entered, with countEntries('${unseen.path}') on the result of cluster.actor(…).`,
        isVoid: true,
      },
      'coverage',
    )
  }

  /** Returns a warning if requests from before the action at `actionMs` may alone have made an `eventually` true. */
  findCumulativeReads(actionMs: number): WarningInput | undefined {
    const { cumulativeSinceMs = Infinity } = this
    if (this.readsObjects || cumulativeSinceMs >= actionMs) return undefined
    return this.createWarning(
      'cumulative-traffic',
      {
        finding: 'was true at once, and counted requests from before your last command or fault',
        why: "The traffic's `succeeded` and `latencyMs` cover all requests since it started, so the condition would pass even if every new request failed.",
        fix: "read only the recent requests, as in requests.last('30s').succeeded.",
      },
      'coverage',
    )
  }

  /** Whether the condition has read a list, with a query or with kubectl. */
  get hasListed(): boolean {
    return this.readsLists || this.printedNamespaces.size > 0
  }

  /**
   * Returns a warning if kubectl has listed a namespace that never existed. Or if every list was always empty, and
   * objects of its kind have existed only in other namespaces.
   *
   * @param foundResources The resources that the test has found by naming a namespace. It knows where those are, and may
   *   assert that there are none elsewhere.
   */
  findWrongNamespace(history: NamespaceHistory, foundResources: ReadonlySet<string>): WarningInput | undefined {
    const problems = [...this.printedNamespaces].map((namespace) => findMissingNamespace(history, namespace))
    for (const [key, list] of this.hasReadItems ? [] : this.emptyLists) {
      const expectsItems = this.searchedLists.has(key) && !foundResources.has(list.resource.name)
      problems.push(findWrongNamespace(history, list, expectsItems))
    }
    const problem = problems.find((each) => each?.isVoid) ?? problems.find((each) => each !== undefined)
    return problem && this.createWarning('wrong-namespace', problem, 'coverage')
  }

  /** Names the condition at the start of a sentence. */
  get title(): string {
    return `The \`${this.kind === 'wait' ? 'runUntil' : this.kind}\` condition "${this.name}"`
  }

  /** Returns a warning whose subject is the condition. `finding` continues the sentence that `title` begins. */
  createWarning(
    name: WarningName,
    { finding, ...advice }: WarningAdvice & { readonly finding: string },
    kind: DiagnosticInput['kind'] = this.kind,
  ): WarningInput {
    return {
      id: `${name}:${this.name}`,
      kind,
      property: this.name,
      object: this.object,
      message: `${this.title} ${finding}.`,
      ...advice,
    }
  }

  /** Returns a diagnostic about the condition, with a message such as `always: web is ready (remark)`. */
  describe(remark: string): DiagnosticInput {
    const { kind, name, object } = this
    return { kind, property: name, object, message: `${kind === 'wait' ? 'runUntil' : kind}: ${name} (${remark})` }
  }

  /** Repeats the last evaluation with the value of `replace` for each stale field, and returns the problem if it matters. */
  private findDecisiveStaleField(fields: StaleFields, replace: (stale: StaleField) => unknown): string | undefined {
    const podReads = this.fields.filter(({ field }) => POD_LIST_FIELDS.includes(field))
    const staleFields: StaleField[] = []
    const correct = (stale: StaleField | undefined, value: unknown): unknown => {
      if (stale === undefined || podReads.some(({ target }) => stale.isShownBy(target))) return value
      staleFields.push(stale)
      return replace(stale)
    }
    const replaceFieldRead = ({ target, field, value }: FieldRead) =>
      correct(fields.findInRead({ ...target, field, value }), value)
    const isStillTrue = this.repeatEvaluation({
      replaceFieldRead,
      replaceField: (object, field, value) => correct(fields.findInView(object, field, value), value),
      replaceData: (data, actorId) =>
        actorId === undefined ? fields.intercept(data as ApiObject, correct, { addsMissingFields: true }) : data,
    })
    // A condition that takes time cannot be repeated, so any stale field counts that it has read from a view.
    if (isStillTrue === undefined) for (const read of this.fields) replaceFieldRead(read)
    if (isStillTrue || staleFields.length === 0) return undefined
    this.staleFields = staleFields
    return staleFields[0]?.problem
  }

  /**
   * Lists the missing objects whose counts, such as `replicas`, the condition read as 0 without checking that they
   * exist. The list is empty if the condition also read a count of an existing object.
   */
  private listMissingObjects(): NamedObject[] {
    const { fields } = this
    if (fields.every(({ target }) => target.isKnown)) return []
    const counted = fields.filter(isCount)
    if (counted.some(({ target }) => target.isKnown)) return []
    // A test may wait for the last pod of a deleted workload to go, but an invariant about no pods checks nothing.
    const isEvidence = ({ value }: FieldRead): boolean =>
      Array.isArray(value) && (value.length > 0 || this.kind !== 'always')
    const defaulted = counted.filter((read) => !isEvidence(read))
    const getObject = ({ target }: FieldRead): NamedObject => this.toStoredObject(target)
    // Reading the `object` of a view, which is undefined for a missing object, tests for existence as `exists` does.
    const tested = fields.filter(({ field }) => field === 'object').map((read) => formatId(getObject(read)))
    return defaulted.map(getObject).filter((each) => ![...tested, ...this.testedForExistence].includes(formatId(each)))
  }

  /** Returns the stored object behind a view. For a Helm release, that is the Secret of its first revision. */
  private toStoredObject({ resource, namespace, name }: ViewTarget): NamedObject {
    if (resource === RELEASE_RESOURCE)
      return { resource: this.cluster.reader.resolve('secrets'), namespace, name: toReleaseSecretName(name, 1) }
    return { resource: this.cluster.reader.resolve(resource), namespace, name }
  }
}

const CONTROLLER_MANAGER_API_GROUPS = ['apps', 'batch', 'autoscaling', 'policy', 'discovery.k8s.io']

const CONTROLLER_MANAGER_CORE_KINDS = /^(ReplicationController|Endpoints|ResourceQuota|PersistentVolume(Claim)?)$/

const isUpdatedByControllerManager = ({ group, kind }: ResourceInfo): boolean =>
  group === '' ? CONTROLLER_MANAGER_CORE_KINDS.test(kind) : CONTROLLER_MANAGER_API_GROUPS.includes(group)

/** Whether a field is a number or a list, which the view of a missing object gives as 0 or as empty. */
const isCount = ({ value }: FieldRead): boolean => typeof value === 'number' || Array.isArray(value)
