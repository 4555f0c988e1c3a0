/**
 * Sends the API requests of one simulated Helm command, as Helm's `kube.Client` does. A request is retried if it fails
 * because of a fault that a fault search has injected.
 */

import { getStorageResourceInfo } from '#api/conversion/index'
import { createJsonMergePatch } from '#api/patch/merge'
import { createThreeWayStrategicPatch } from '#api/patch/strategic-diff'
import { findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import type { JsonObject } from '#base/collections/records'
import { isNotFound } from '#client/errors'
import { notifyStorageWriteListeners } from '#machines/control-plane/kube-apiserver/storage/write-listeners'
import { withoutResourceVersion } from '#machines/kubectl/apply-patch'
import { listWarnedObjects } from '#machines/kubectl/output'
import { listBodySecrets } from '#machines/kubectl/secret-data'
import { getManifestId } from '#manifests/source-position'
import type { ApiResponse } from '#protocol/api'
import type { KubectlFailure, ManifestObject, WarnedObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import type { AdminRequest } from '../commands/command-effects.ts'
import { type Blocker, describeChangedFields, KubectlError } from '../commands/kubectl-result.ts'
import { getQualifiedId, isKeptByHelm, listRemovedManifests } from '../install/prune.ts'
import { type InstallTarget } from '../install/target.ts'
import type { RedactedLine } from './credentials.ts'

/** Ends a Helm command. The message is what Helm prints after `Error:`. */
export class ReleaseError extends Error {
  override name = 'ReleaseError'
  readonly reason: KubectlFailure['reason']
  readonly status: KubectlFailure['status']
  /** The causes, such as what a wait was blocked by, one per line. */
  readonly details: readonly string[]
  readonly blocker: Blocker | undefined

  /** @param cause The error that this one wraps, or the fields that it would have. */
  constructor(message: string, cause: Partial<Pick<ReleaseError, 'reason' | 'status' | 'details' | 'blocker'>> = {}) {
    super(message)
    this.reason = cause.reason ?? 'CommandFailed'
    this.status = cause.status
    this.details = cause.details ?? []
    this.blocker = cause.blocker
  }
}

/** Calls `action`, and returns the `ReleaseError` that it throws, if any. */
export function catchReleaseError(action: () => void): ReleaseError | undefined {
  try {
    action()
    return undefined
  } catch (error) {
    if (error instanceof ReleaseError) return error
    throw error
  }
}

/** Calls every action, even after one has failed, and then throws their errors as one. */
export function runAll(actions: readonly (() => void)[]): void {
  const errors = actions.flatMap((action) => catchReleaseError(action) ?? [])
  if (errors.length > 0) throw joinErrors(errors)
}

export const joinErrors = (errors: readonly ReleaseError[]): ReleaseError =>
  new ReleaseError(errors.map(({ message }) => message).join('; '), {
    ...errors[0],
    details: errors.flatMap(({ details }) => details),
  })

interface WriteOptions {
  readonly isServerSide: boolean
  readonly forceConflicts?: boolean
}

/** Tells the redactor about objects that the command may never send. */
export function learnObjects(cluster: InstallTarget, objects: readonly ApiObject[]): void {
  const redactor = getRedactor(cluster)
  for (const object of objects) {
    redactor.learnObject(object)
    if (object.kind === 'Secret') notifyStorageWriteListeners(object)
  }
}

export class HelmClient {
  /** The warnings of the API server. */
  readonly warnings = new Set<string>()
  readonly warnedObjects: WarnedObject[] = []
  /** Whether the following requests belong to a rollback. */
  isRollback = false
  /** The equivalent command, if the next request begins to undo a failure. */
  undoLine: string | undefined
  /** The objects that `update` has created, or has tried to create. */
  readonly added: ManifestObject[] = []
  private readonly cluster: InstallTarget
  private readonly line: RedactedLine
  private readonly major: 3 | 4
  private hasStarted = false
  /** The credentials that the next request carries into the recording. */
  private readonly unsentCredentials: string[]

  /** @param line The redacted command line, which reports name as the cause of each request. */
  constructor(cluster: InstallTarget, line: RedactedLine, major: 3 | 4) {
    this.cluster = cluster
    this.line = line
    this.major = major
    this.unsentCredentials = [...line.credentials]
  }

  /** Keeps values out of errors and reports, including a report that is made from the recording alone. */
  addCredentials(values: readonly string[]): void {
    learnObjects(this.cluster, listBodySecrets(values))
    this.unsentCredentials.push(...values)
  }

  /** @throws {ReleaseError} When the response is an error, or none arrives. */
  request(request: AdminRequest): ApiResponse {
    const { title, credentials } = this.line
    const secretValues = this.unsentCredentials.splice(0)
    const helmCommand = {
      line: title,
      hasCredentials: credentials.length > 0,
      isStart: !this.hasStarted,
      ...(this.isRollback && { isRollback: true as const }),
      ...(this.undoLine && { undoLine: this.undoLine }),
      ...(secretValues.length > 0 && { secretValues }),
    }
    this.hasStarted = true
    this.undoLine = undefined
    const isWrite = ['create', 'update', 'patch'].includes(request.verb)
    const options = { ...(isWrite && { fieldManager: 'helm' }), ...request.options }
    try {
      const response = this.cluster.kubectl.runner.request({ ...request, options, helmCommand, wantsWarnings: true })
      for (const warning of response.warnings ?? []) this.warnings.add(warning)
      this.warnedObjects.push(...listWarnedObjects(response))
      return response
    } catch (error) {
      if (!(error instanceof KubectlError)) throw error
      const { reason, status } = error
      throw new ReleaseError(status?.message ?? error.stderr.trimEnd(), {
        reason,
        status,
        details: describeChangedFields(status),
      })
    }
  }

  /** Tells the views of the run that the command has failed. They know only a command that has sent a request. */
  recordFailure(message: string): void {
    if (!this.hasStarted) return
    const text = getRedactor(this.cluster).redactText(message)
    this.cluster.system.operate({ op: 'note', text, target: {}, failedCommand: this.line.title })
  }

  /** Returns undefined if the object does not exist. */
  get({ object }: ManifestObject): ApiObject | undefined {
    if (!object.metadata.name || !this.isServed(object)) return undefined
    return this.requestIfFound({ verb: 'get', ...this.toTarget(object) })?.object
  }

  create({ object }: ManifestObject, options: WriteOptions): void {
    const body = withoutResourceVersion(object)
    if (options.isServerSide) this.apply(object, options)
    else this.request({ verb: 'create', ...this.toTarget(object), body, options: { fieldValidation: 'Warn' } })
  }

  /** Does nothing if the object's kind lacks the subresource. */
  patchStatus({ object }: ManifestObject, body: JsonObject): void {
    this.requestIfFound({ verb: 'patch', ...this.toTarget(object), subresource: 'status', patchType: 'merge', body })
  }

  /** Does not wait for the object to go, and does nothing if it does not exist. */
  delete({ object }: ManifestObject): void {
    if (!this.isServed(object)) return
    this.requestIfFound({ verb: 'delete', ...this.toTarget(object), options: { propagationPolicy: 'Background' } })
  }

  /**
   * Creates or patches the `targets` in order, and then prunes the other `originals`. A failed creation stops it at once.
   * After a failed patch it goes on, but prunes nothing.
   */
  update(originals: readonly ManifestObject[], targets: readonly ManifestObject[], options: WriteOptions): void {
    const originalsById = new Map(originals.map((each) => [getQualifiedId(each), each.object]))
    const errors: ReleaseError[] = []
    for (const target of targets) {
      const id = getManifestId(target)
      const live = this.get(target)
      if (live === undefined) {
        this.added.push(target)
        this.create(target, options)
        continue
      }
      const original = originalsById.get(getQualifiedId(target))
      if (original === undefined && this.major === 3)
        throw new ReleaseError(`${id} exists, but is not part of the current revision`)
      const error = catchReleaseError(() => this.patch(original ?? live, target.object, live, options))
      if (error !== undefined) errors.push(new ReleaseError(`cannot patch ${id}: ${error.message}`, error))
    }
    if (errors.length > 0) throw joinErrors(errors)
    const error = catchReleaseError(() => this.prune(listRemovedManifests(originals, targets)))
    if (error !== undefined && this.major === 4) throw error
  }

  /** @throws {ReleaseError} When the cluster does not serve the object's kind. */
  resolve({ apiVersion, kind }: ApiObject): ResourceInfo {
    const resourceInfo = findResourceByKind(this.cluster.reader.profile, apiVersion, kind)
    if (resourceInfo !== undefined) return resourceInfo
    throw new ReleaseError(`the cluster does not serve ${kind} in ${apiVersion}; install its CRD first`)
  }

  /** A command may have deleted a CRD, and with it the instances, before it comes to those. */
  private isServed({ apiVersion, kind }: ApiObject): boolean {
    return findResourceByKind(this.cluster.reader.profile, apiVersion, kind) !== undefined
  }

  /** The policy of the live object counts, so an annotation that was added by hand keeps it too. */
  private prune(manifests: readonly ManifestObject[]): void {
    const pruneOne = (manifest: ManifestObject): void => {
      const live = this.get(manifest)
      if (live !== undefined && !isKeptByHelm(live)) this.delete(manifest)
    }
    runAll(manifests.map((manifest) => () => pruneOne(manifest)))
  }

  private patch(original: ApiObject, target: ApiObject, live: ApiObject, options: WriteOptions): void {
    if (options.isServerSide) return this.apply(target, options)
    const { custom, schema } = this.resolve(target)
    const [from, to] = [original, target] as unknown as [JsonObject, JsonObject]
    // The patch of a custom resource ignores the live object, so it does not undo a change that was made by hand.
    const body = custom ? createJsonMergePatch(from, to) : createThreeWayStrategicPatch(schema, from, to, live)
    if (Object.keys(body).length === 0) return
    const patchType = custom ? 'merge' : 'strategic'
    this.request({ verb: 'patch', ...this.toTarget(target), patchType, body, options: { fieldValidation: 'Warn' } })
  }

  private apply(object: ApiObject, { forceConflicts = false }: WriteOptions): void {
    const options = { force: forceConflicts, fieldValidation: 'Strict' } as const
    this.request({ verb: 'patch', ...this.toTarget(object), patchType: 'apply', body: object, options })
  }

  private requestIfFound(request: AdminRequest): ApiResponse | undefined {
    try {
      return this.request(request)
    } catch (error) {
      if (error instanceof ReleaseError && isNotFound(error)) return undefined
      throw error
    }
  }

  private toTarget(object: ApiObject): Pick<AdminRequest, 'resource' | 'namespace' | 'name' | 'apiVersion'> {
    const resourceInfo = this.resolve(object)
    const storageInfo = getStorageResourceInfo(this.cluster.reader.profile, resourceInfo)
    const { name, namespace } = object.metadata
    return {
      resource: storageInfo.name,
      ...(name && { name }),
      ...(resourceInfo.namespaced && namespace && { namespace }),
      ...((resourceInfo.custom || resourceInfo !== storageInfo) && { apiVersion: object.apiVersion }),
    }
  }
}
