/**
 * Creates a placeholder for a Secret or ConfigMap once a program that may write it has run.
 *
 * For example, the chart of ingress-nginx has a hook that makes a certificate and stores it in a Secret, which the
 * controller's pod mounts. The simulator does not run the hook's image, so the Secret would never appear. Instead:
 *
 * 1. A command that installs manifests calls `expect`. That notes each object that the manifests use but lack, with
 *    the workloads that may write it, which are called its writers.
 * 2. At each new revision of etcd, `settleIfWritten` looks for the object's author: a container of a writer that has
 *    run unknown code, was given the object's name, and has a token and the RBAC permission to create the object.
 * 3. If there is an author, the placeholder is created and an assumption is recorded. Otherwise the obstacle is noted,
 *    so that a wait that times out can explain it.
 *
 * An expected write is pending until it is settled, either by a placeholder or because the object came from elsewhere.
 * No command waits for a writer, because it would get ahead of a test that creates the object in its next line.
 */

import { groupBy } from '#actor-model/base/collections'
import { defineActor, describeActor, MAX_DIAGNOSTIC_NOTES_PER_TOPIC } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { isCreatedFromTemplate } from '#api/assumptions/origin'
import { toServiceAccountUser } from '#api/authentication/service-account-token'
import { findResourceByKind, findResourceByName } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import { hashRevisionData } from '#client/controller/revision-hash'
import { buildCreateRequest, buildPatchRequest } from '#client/requests'
import { PROGRAM_USER } from '#machines/container/program-actors'
import { getUserRbacRules } from '#machines/control-plane/kube-apiserver/rbac/rbac'
import { listHookEvents } from '#manifests/hooks'
import { addKeys, getKeys } from '#manifests/placeholders'
import { getManifestId } from '#manifests/source-position'
import type { AddonInstallerProtocol } from '#protocol/addon-installer'
import type { ContainerManifestSource } from '#protocol/cri'
import type { ManifestObject } from '#protocol/kubectl'
import { type ApiObject, type Pod, type rbac, toNamespacedKey } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import {
  describeMissingRight,
  listWriteObstacles,
  OBSTACLES_TOPIC,
  type ObstaclesNote,
  type WriteObstacle,
} from '#runtime/cluster-state/diagnosis/write-obstacles'
import { listSimulatorAssumptions } from '#runtime/cluster-state/queries/assumptions'
import { type GivenName, listGivenNames } from '#runtime/cluster-state/queries/given-names'
import {
  actsAsWriter,
  allowsCreation,
  declaresName,
  type ExpectedWrite,
  findOtherNamespace,
  hasRunUnknownCode,
  hasToken,
  isGivenName,
  isNamedAsObject,
  isWriterId,
  listExpectedWrites,
  listStartedContainers,
  type PossibleWriter,
  toWriter,
} from '#runtime/cluster-state/queries/object-writers'
import { findLatestWatchCache, findRemovedObject } from '#runtime/cluster-state/queries/objects'
import { listWorkloadSettings } from '#runtime/cluster-state/queries/settings'
import { listCurrentApiServers } from '#runtime/cluster-state/topology/control-planes'
import { getControlPlaneEndpoint } from '#runtime/cluster-state/topology/topology'
import { reconcilePlaceholder } from './placeholders.ts'
import { findLive, type InstallTarget } from './target.ts'

/** The state is kept in notes, which forks and rewinds inherit. A settled note has the key of the expected one. */
const EXPECTED_TOPIC = 'expected-write'
const SETTLED_TOPIC = 'settled-write'
const HOOK_TOPIC = 'hook-writes'
const WRITTEN_RESOURCES = ['secrets', 'configmaps']

const placeholderInstallerActor = defineActor<AddonInstallerProtocol, [host: string, key: string]>(
  'placeholder-installer',
)

interface ExpectedNote {
  readonly key: string
  readonly write: ExpectedWrite
  /** The IDs of the containers that cannot restore a deleted object, because they had already ended. */
  readonly endedContainers: readonly string[]
  /** The IDs of the writers whose manifests have the object's name. Any other that may not create it is not examined, unless it is a hook. */
  readonly namedWriters: readonly string[]
  /** A hook that has run before anything needed the object. */
  readonly earlierHook?: Author
}

interface HookNote {
  readonly author: Author
  /** A hash for each object that the hook may have written. The names come from its settings, which may be secret. */
  readonly hashes: readonly number[]
}

/** A container that has run code which is not simulated. */
interface UnknownRun {
  readonly id: string
  readonly origin: ContainerManifestSource
  readonly names: readonly GivenName[]
}

/** The container that is assumed to have written an object. */
interface Author {
  /** The workload, as `Kind/namespace/name`. */
  readonly writer: string
  /** The path of the container in the workload. */
  readonly field: string
  readonly isHook: boolean
  /** Whether the writer has the name as that of a Secret or ConfigMap, and not merely as a word. */
  readonly isNamedAsObject: boolean
}

type WritableObject = ManifestObject & Pick<Author, 'isNamedAsObject'>

interface AssumedWrite extends Author {
  readonly placeholder: ManifestObject
}

interface SettledNote {
  /** Absent if the object came from elsewhere. */
  readonly assumed?: AssumedWrite
}

export class AssumedWrites {
  private readonly cluster: InstallTarget
  private readonly system: ActorSystem
  /** The revision of the previous observation. */
  private revision = 0
  private stopObserving: (() => void) | undefined

  constructor(cluster: AssumedWrites['cluster'], system: ActorSystem) {
    this.cluster = cluster
    this.system = system
    this.observeWhilePending()
  }

  /** Lists the placeholders that have been assumed so far, with their authors. */
  list(): AssumedWrite[] {
    return this.readNotes<SettledNote>(SETTLED_TOPIC).flatMap(({ assumed }) => assumed ?? [])
  }

  /**
   * Starts to watch for the writers of what a release lacks. On a real cluster, they write it themselves.
   *
   * @param options.onlyHooks For a caller that cannot warn of the other writers.
   */
  expect(manifests: readonly ManifestObject[], { onlyHooks = false } = {}): void {
    const { reader } = this.cluster
    if (reader.mirror !== undefined) return
    // A placeholder that an earlier command expects would be in the way of the real object.
    for (const note of this.listPending()) {
      const id = getManifestId(note.write.placeholder)
      if (manifests.some((each) => getManifestId(each) === id)) this.settle(note, {})
    }
    for (const { placeholder, writers } of listExpectedWrites(manifests)) {
      const write = { placeholder, writers: writers.filter(({ isHook }) => isHook || !onlyHooks) }
      if (write.writers.length > 0 && this.isMissing(write)) this.expectWrite(write, manifests)
    }
    this.observeWhilePending()
  }

  /** Notes what a hook may have written, since its pod and its rights may be gone when an upgrade first needs that. */
  noteHookSuccess(hook: ManifestObject): void {
    const { reader } = this.cluster
    if (reader.mirror !== undefined) return
    const writer = toWriter(hook)
    const runs = this.listPods(writer)
      .filter(hasToken)
      .flatMap((pod) => this.listUnknownRuns(pod))
    for (const { origin, names } of runs) {
      const namespaces = new Set([writer.namespace, ...names.flatMap(({ namespace }) => namespace ?? [])])
      const objects = [...namespaces].flatMap((namespace) => this.listWritable(writer, names, namespace))
      for (const group of groupBy(objects, (each) => String(each.isNamedAsObject))) {
        const author = {
          writer: origin.object,
          field: origin.field,
          isHook: true,
          isNamedAsObject: group[0].isNamedAsObject,
        }
        const note = { author, hashes: group.map((each) => this.hashObject(each)) }
        this.writeNote(HOOK_TOPIC, String(hashRevisionData(note, 0)), note)
      }
    }
  }

  /** Takes the objects that were stored after `revision` for a release, because only kubectl has parsed its input. */
  expectStoredAfter(revision: number): void {
    const { reader } = this.cluster
    const { profile } = reader
    const manifests = reader.listChangesAfter(revision).flatMap(({ kv }) => {
      const object = kv.value as ApiObject | undefined
      if (object?.metadata === undefined || isCreatedFromTemplate(object)) return []
      const resource = findResourceByKind(profile, object.apiVersion, object.kind)?.name
      return resource === undefined ? [] : { resource, object }
    })
    this.expect([...new Map(manifests.map((each) => [getManifestId(each), each])).values()])
  }

  /** Notes a pending write, unless an earlier command has noted the same one. */
  private expectWrite(write: ExpectedWrite, manifests: readonly ManifestObject[]): void {
    const { placeholder, writers } = write
    const named = manifests
      .filter((each) => writers.some(({ id }) => id === toWriter(each).id))
      .filter((each) => declaresName(each.object, placeholder.object.metadata.name))
    const obstacles = named.flatMap((each) => {
      const events = listHookEvents(each).join(' and ')
      const message = `it is a ${events} hook that the command has not run so far`
      return events === '' ? [] : ({ writer: toWriter(each).id, reason: 'NotRun', message } as const)
    })
    this.noteObstacles(placeholder, obstacles)
    const namedWriters = named.map((each) => toWriter(each).id)
    const isSameWrite = (note: ExpectedNote) => deepEqual([note.write, note.namedWriters], [write, namedWriters])
    if (this.listPending().some(isSameWrite)) return
    const key = String(this.readNotes(EXPECTED_TOPIC).length)
    const wasDeleted = this.wasDeleted(placeholder)
    const endedContainers = wasDeleted ? this.listEndedContainers(write) : []
    const earlierHook = wasDeleted ? undefined : this.findEarlierHook(write)
    this.writeNote(EXPECTED_TOPIC, key, {
      key,
      write,
      endedContainers,
      namedWriters,
      ...(earlierHook && { earlierHook }),
    })
  }

  /** Observes the clock if a write is pending, and stops observing if none is. */
  private observeWhilePending(): void {
    if (this.listPending().length === 0) {
      this.stopObserving?.()
      this.stopObserving = undefined
      return
    }
    if (this.stopObserving !== undefined) return
    const { clock, reader } = this.cluster
    this.revision = reader.revision
    this.stopObserving = clock.addObserver(() => {
      // Every new revision is observed. Other observations depend on the test's conditions, and must change nothing.
      if (this.revision === reader.revision) return
      for (const note of this.listPending()) if (this.isPending(note)) this.settleIfWritten(note)
      this.revision = reader.revision
      this.observeWhilePending()
    })
  }

  private settleIfWritten(note: ExpectedNote): void {
    if (!this.isMissing(note.write)) return this.settle(note, {})
    const author = this.findAuthor(note)
    if (author === undefined) return
    // Several commands may expect the object, each with its own keys, but it can be created only once.
    const id = getManifestId(note.write.placeholder)
    const notes = this.listPending().filter(({ write }) => getManifestId(write.placeholder) === id)
    const placeholder = addKeys(
      note.write.placeholder,
      notes.flatMap(({ write }) => getKeys(write.placeholder.object)),
    )
    for (const each of notes) this.settle(each, each.key === note.key ? { assumed: { ...author, placeholder } } : {})
    const { writer: object, field } = author
    const assumption = recordSimulatorAssumption({
      feature: 'written-object',
      object,
      field,
      detail: describePlaceholder(placeholder),
    })
    this.system.operate({ op: 'diagnose', note: assumption })
    this.startInstaller(note.key, placeholder)
  }

  private settle({ key, write }: ExpectedNote, outcome: SettledNote): void {
    this.writeNote(SETTLED_TOPIC, key, outcome)
    this.noteObstacles(write.placeholder, [])
  }

  private findAuthor(note: ExpectedNote): Author | undefined {
    const { placeholder, writers } = note.write
    // The keys that a program has written are unknown, so they may include one that only an upgrade refers to.
    const earlier = findLive(this.cluster, placeholder) && this.findEarlierWrite(placeholder)
    if (earlier) return earlier
    if (note.earlierHook) return note.earlierHook
    for (const writer of writers) {
      const author = this.findWritingContainer(writer, note)
      if (author !== undefined) return author
    }
    return undefined
  }

  /** Finds a container of the writer that could have created the object. If there is none, this notes the obstacle. */
  private findWritingContainer(writer: PossibleWriter, note: ExpectedNote): Author | undefined {
    const { placeholder } = note.write
    const { rules } = this.getRules(writer, placeholder.object.metadata.namespace)
    const mayCreate = allowsCreation(rules, placeholder)
    const isCandidate = mayCreate || writer.isHook || note.namedWriters.includes(writer.id)
    if (!isCandidate) return undefined
    // A right that the release grants after its hook has ended comes too late. Other workloads would try again.
    const pods = this.listPods(writer).filter((pod) => !writer.isHook || !hadSucceeded(pod, this.revision))
    let obstacle: WriteObstacle | undefined
    for (const pod of pods) {
      for (const { id, origin, names } of this.listUnknownRuns(pod)) {
        if (note.endedContainers.includes(id)) continue
        if (!isGivenName(names, rules, placeholder)) {
          if (writer.isHook && mayCreate) obstacle ??= { reason: 'NoName', message: 'it has run without that name' }
          continue
        }
        obstacle = this.findObstacle(writer, pod, names, placeholder)
        if (obstacle !== undefined) continue
        const isNamed = isNamedAsObject(names, rules, placeholder)
        return { writer: origin.object, field: origin.field, isHook: writer.isHook, isNamedAsObject: isNamed }
      }
    }
    const known = listWriteObstacles(this.system, getManifestId(placeholder))
    if (pods.length === 0) {
      const lackedRight = known.some((each) => each.writer === writer.id && each.reason === 'NoRight')
      const gotRightTooLate = writer.isHook && lackedRight && mayCreate
      // Otherwise the writer's last obstacle stays in force, although its pods are gone.
      if (!gotRightTooLate) return undefined
      const message =
        'it got the RBAC permission to create that object only after it had ended, because its role or binding is not an earlier hook'
      obstacle = { reason: 'LateRight', message }
    }
    const others = known.filter((each) => each.writer !== writer.id)
    this.noteObstacles(placeholder, obstacle ? [...others, { ...obstacle, writer: writer.id }] : others)
    return undefined
  }

  /** Returns what keeps a container that was given the object's name from creating the object, if anything does. */
  private findObstacle(
    writer: PossibleWriter,
    pod: Pod,
    names: readonly GivenName[],
    placeholder: ManifestObject,
  ): WriteObstacle | undefined {
    const { reader } = this.cluster
    const { namespace } = placeholder.object.metadata
    const other = findOtherNamespace(names, placeholder.object)
    if (other !== undefined) return { reason: 'OtherNamespace', message: `with the namespace ${other}` }
    if (!hasToken(pod)) return { reason: 'NoToken', message: 'its pod has no token (see automountServiceAccountToken)' }
    const { rules, missing } = this.getRules(writer, namespace)
    if (allowsCreation(rules, placeholder)) return undefined
    const bindings = [
      ...reader.list('rolebindings', namespace),
      ...reader.list('clusterrolebindings'),
    ] as rbac.RoleBinding[]
    return { reason: 'NoRight', message: describeMissingRight(writer, placeholder.resource, bindings, missing) }
  }

  private findEarlierHook({ placeholder, writers }: ExpectedWrite): Author | undefined {
    const hash = this.hashObject(placeholder)
    const authors = this.readNotes<HookNote>(HOOK_TOPIC)
      .filter(({ author, hashes }) => hashes.includes(hash) && writers.some((each) => isWriterId(author.writer, each)))
      .map(({ author }) => author)
    return authors.find((each) => each.isNamedAsObject) ?? authors[0]
  }

  /** The hash includes the UID of the namespace, with which the object would have been deleted. */
  private hashObject({ resource, object: { metadata } }: ManifestObject): number {
    const namespace = this.cluster.reader.find('namespaces', metadata.namespace ?? 'default')
    return hashRevisionData([resource, namespace?.metadata.uid ?? '', metadata.name], 0)
  }

  /** Lists the absent objects of a namespace that a container is told of, and may create. */
  private listWritable(writer: PossibleWriter, names: readonly GivenName[], namespace: string): WritableObject[] {
    const { rules } = this.getRules(writer, namespace)
    // A mounted file may have a hundred thousand words.
    const usesByName = Map.groupBy(names, ({ name }) => name)
    const listUses = ({ object }: ManifestObject) => usesByName.get(object.metadata.name) ?? []
    const words = new Set([...usesByName.keys(), ...rules.flatMap(({ resourceNames = [] }) => resourceNames)])
    words.delete('')
    return [...words]
      .map((name) => ({ metadata: { name, namespace } }) as ApiObject)
      .flatMap((object) => WRITTEN_RESOURCES.map((resource) => ({ resource, object })))
      .filter((each) => allowsCreation(rules, each) && isGivenName(listUses(each), rules, each))
      .filter((each) => !findOtherNamespace(listUses(each), each.object) && !findLive(this.cluster, each))
      .map((each) => ({ ...each, isNamedAsObject: isNamedAsObject(listUses(each), rules, each) }))
  }

  private findEarlierWrite(placeholder: ManifestObject): AssumedWrite | undefined {
    return this.list().find((each) => getManifestId(each.placeholder) === getManifestId(placeholder))
  }

  private wasDeleted(placeholder: ManifestObject): boolean {
    const { reader } = this.cluster
    const { profile } = reader
    const { namespace, name } = placeholder.object.metadata
    const resource = findResourceByName(profile, placeholder.resource)
    const removed = resource && findRemovedObject(reader.store, resource, toNamespacedKey(namespace, name))
    // A compaction makes etcd forget the deletion.
    return (removed ?? this.findEarlierWrite(placeholder)) !== undefined
  }

  private listPods(writer: PossibleWriter): Pod[] {
    return (this.cluster.reader.list('pods', writer.namespace) as Pod[]).filter((pod) => actsAsWriter(pod, writer))
  }

  private listEndedContainers({ writers }: ExpectedWrite): string[] {
    return writers
      .flatMap((writer) => this.listPods(writer))
      .flatMap((pod) => listStartedContainers(this.system, this.cluster.options, pod))
      .filter(({ exitCode }) => exitCode !== undefined)
      .map(({ id }) => id)
  }

  private getRules({ namespace, serviceAccount }: PossibleWriter, inNamespace = '') {
    const cache = findLatestWatchCache(this.system, listCurrentApiServers(this.cluster.system, this.cluster.options))
    if (cache === undefined) return { rules: [], missing: '' }
    return getUserRbacRules(cache, toServiceAccountUser(namespace, serviceAccount), inNamespace)
  }

  private listUnknownRuns(pod: Pod): UnknownRun[] {
    const { cluster, system } = this
    const containers = listStartedContainers(system, cluster.options, pod).filter((each) =>
      hasRunUnknownCode(each, listSimulatorAssumptions(system)),
    )
    return containers.map(({ id, name, origin }) => {
      const { settings = [] } =
        listWorkloadSettings(cluster, pod).find(({ container }) => container.name === name) ?? {}
      const names = listGivenNames(settings, {
        namespace: pod.metadata.namespace ?? 'default',
        namespaces: cluster.reader.list('namespaces').map(({ metadata }) => metadata.name),
        runsToCompletion: origin.runsToCompletion === true,
      })
      return { id, origin, names }
    })
  }

  private noteObstacles(placeholder: ManifestObject, unsorted: ObstaclesNote['obstacles']): void {
    const object = getManifestId(placeholder)
    const obstacles = unsorted.toSorted((a, b) => (a.writer < b.writer ? -1 : 1))
    if (deepEqual(obstacles, listWriteObstacles(this.system, object))) return
    const count = this.readNotes(OBSTACLES_TOPIC).length
    if (count === MAX_DIAGNOSTIC_NOTES_PER_TOPIC) return
    this.writeNote(OBSTACLES_TOPIC, String(count).padStart(4, '0'), { object, obstacles })
  }

  /** The installer is the one behind `creates`. It runs outside the cluster, since a hook's pod may be deleted at once. */
  private startInstaller(key: string, placeholder: ManifestObject): void {
    const { resource, object } = placeholder
    const target = { resource, namespace: object.metadata.namespace, name: object.metadata.name }
    const live = findLive(this.cluster, placeholder)
    const request = live
      ? buildPatchRequest(PROGRAM_USER, target, 'merge', omitKeysOf(live, placeholder))
      : buildCreateRequest(PROGRAM_USER, target, object)
    const input = { apiserver: getControlPlaneEndpoint(this.cluster.options), requests: [request] }
    const address = placeholderInstallerActor.at('workstation', key)
    this.system.operate({ op: 'spawn', ...describeActor(address, 'addon-installer', input) })
  }

  /** Whether the object is absent, or is an earlier placeholder that lacks a key. */
  private isMissing({ placeholder }: ExpectedWrite): boolean {
    return reconcilePlaceholder(this.cluster, placeholder).length > 0
  }

  private listPending(): ExpectedNote[] {
    return this.readNotes<ExpectedNote>(EXPECTED_TOPIC).filter((note) => this.isPending(note))
  }

  private isPending({ key }: ExpectedNote): boolean {
    return !this.system.notes.get(SETTLED_TOPIC)?.has(key)
  }

  private readNotes<Note extends object>(topic: string): readonly Note[] {
    return (this.system.notes.get(topic)?.values() ?? []) as Note[]
  }

  private writeNote(topic: string, key: string, value: ExpectedNote | SettledNote | HookNote | ObstaclesNote): void {
    this.system.operate({ op: 'diagnose', note: { do: 'note', topic, key, value } })
  }
}

const hadSucceeded = ({ metadata, status }: Pod, revision: number): boolean =>
  status?.phase === 'Succeeded' && Number(metadata.resourceVersion) <= revision

/** The test may have given the live object values of its own, which a patch must leave. */
function omitKeysOf(live: ApiObject, { resource, object }: ManifestObject): ApiObject {
  const { apiVersion, kind, metadata } = object
  const keys = getKeys(object).filter((key) => !getKeys(live).includes(key))
  return addKeys({ resource, object: { apiVersion, kind, metadata } }, keys).object
}

function describePlaceholder(placeholder: ManifestObject): string {
  const id = getManifestId(placeholder)
  const keys = getKeys(placeholder.object)
  if (keys.length === 0) return id
  return `${id} with the ${keys.length === 1 ? 'key' : 'keys'} ${keys.join(', ')}`
}
