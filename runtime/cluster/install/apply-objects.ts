/** Runs one `kubectl apply`, and reports the objects that it rejects with their files and lines. */

import type { Duration } from '#actor-model/options/duration'
import { isAnnotationWarning } from '#api/assumptions/annotations'
import { exceedsAnnotationLimit } from '#machines/kubectl/apply-patch'
import { listRepeatedObjects } from '#manifests/duplicates'
import { describeMissingObject, listPlatformObjects } from '#manifests/platform-objects'
import type { LocatedManifest } from '#manifests/problems'
import { listSourceWarnings } from '#manifests/repeated-keys'
import { formatRejection, getManifestId } from '#manifests/source-position'
import type { KubectlFailure, ManifestObject } from '#protocol/kubectl'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { createCommandLine } from '../commands/kubectl-line.ts'
import { formatCommandFailure, KubectlError, type KubectlResult } from '../commands/kubectl-result.ts'
import { addGeneratedSecrets, findStandInStatus, listAbsentObjects } from './placeholders.ts'
import { type InstallTarget, runCommand, waitUntil } from './target.ts'

/** Thrown when objects could not be applied. Other objects of the input may have been. */
export class ManifestRejectedError extends KubectlError {
  override name = 'ManifestRejectedError'
  /** A line per problem that names the object, with its file and line where they are known. */
  problems: readonly string[]
  /** The error of each object that was not applied. `object` is `Kind/namespace/name`. */
  readonly rejections: readonly (KubectlFailure & { readonly object: string })[]
  /** Whether a rejected object has a `resourceVersion` or `uid`, as the output of `kubectl get` does. */
  readonly hasServerFields: boolean

  /** @param manifests The objects of the command that gave `result`. */
  constructor(cluster: InstallTarget, result: KubectlResult, manifests: readonly LocatedManifest[]) {
    const redactor = getRedactor(cluster)
    for (const { object } of manifests) redactor.learnObject(object)
    super('kubectl apply', result, redactor.redactText)
    const rejections = listRejections(result, manifests)
    this.rejections = rejections.map(({ manifest, failure }) => ({ ...failure, object: getManifestId(manifest) }))
    this.problems = rejections.flatMap(({ manifest, failure }) => formatRejection(manifest, failure))
    this.hasServerFields = rejections
      .map(({ manifest }) => manifest.object.metadata)
      .some(({ resourceVersion, uid }) => Boolean(resourceVersion || uid))
    // The list of the objects that were applied would bury the problems.
    const summary = { ...result, stdout: '', details: [...(result.details ?? []), ...this.problems] }
    const [heading, ...lines] = formatCommandFailure('kubectl apply', summary).split('\n')
    const missing = describeAdmissionNeeds(cluster, rejections, manifests).map((line) => `  ${line}`)
    this.message = redactor.redactText([heading, ...missing, ...lines].join('\n'))
  }

  /** Adds a line to the problems and to the message. */
  addAdvice(line: string): void {
    this.problems = [...this.problems, line]
    this.message += `\n  ${line}`
  }
}

/** The kinds without which the API server refuses the object that names them. */
const ADMISSION_KINDS = ['Namespace', 'ServiceAccount', 'PriorityClass', 'RuntimeClass']

/** Describes the missing objects for which the API server has rejected others. */
function describeAdmissionNeeds(
  cluster: InstallTarget,
  rejections: ReturnType<typeof listRejections>,
  manifests: readonly LocatedManifest[],
): string[] {
  if (cluster.reader.mirror !== undefined) return []
  const refused = rejections.filter(({ failure }) => failure.reason === 'NotFound' || failure.reason === 'Forbidden')
  const missing = listAbsentObjects(
    cluster,
    refused.map(({ manifest }) => manifest),
  )
  const needed = missing.filter(({ placeholder }) => ADMISSION_KINDS.includes(placeholder.object.kind))
  return listPlatformObjects(needed, manifests).flatMap(describeMissingObject)
}

const listRejections = ({ failures = [] }: KubectlResult, manifests: readonly LocatedManifest[]) =>
  failures.flatMap((failure) => {
    const manifest = manifests[failure.objectIndex ?? 0]
    return manifest === undefined ? [] : { manifest, failure }
  })

const WEBHOOK_TIMEOUT_MS = 120_000
const WEBHOOK_RETRY_MS = 5_000
export const WEBHOOK_CONFIGURATIONS = [
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
]

/** Returns what the command `apply` gets of a manifest. A recording holds it, so it has no source. */
export const toAppliedObject = ({ resource, object, serverSide, helmMetadata }: ManifestObject): ManifestObject => ({
  resource,
  object,
  ...((serverSide || exceedsAnnotationLimit({ resource, object })) && { serverSide: true }),
  ...(helmMetadata && { helmMetadata }),
})

/**
 * Applies `manifests`, which are a part of `input`, with the Secrets that operators would make of them. It retries the
 * objects that fail only because a webhook of that input has not started yet.
 *
 * @throws {ManifestRejectedError} When an object is rejected for another reason, or the webhook does not start.
 */
export function applyObjects(
  cluster: InstallTarget,
  manifests: readonly LocatedManifest[],
  input: readonly ManifestObject[],
  within: Duration | undefined,
): void {
  warnOfRepetitions(cluster, input)
  let deadlineMs: number | undefined
  let pending = addGeneratedSecrets(cluster, manifests, input)
  while (pending.length > 0) {
    const objects = pending.map(toAppliedObject)
    const secretValues = [...new Set(pending.flatMap(({ source }) => source?.secretValues ?? []))]
    const command = { command: 'apply', objects, ...(secretValues.length > 0 && { secretValues }) } as const
    const result = runCommand(cluster, command, within)
    // The result of a test already lists the simulator's own remarks, as assumptions.
    const warnings = result.warnings.filter((warning) => !isAnnotationWarning(warning))
    cluster.kubectl.runner.recordWarnings('kubectl', 'apply', warnings, result.warnedObjects)
    if (result.exitCode === 0) return reportGeneratedSecrets(cluster, manifests)
    // A test may have completed a stability window before the first attempt was sent.
    deadlineMs ??= cluster.now + WEBHOOK_TIMEOUT_MS
    const rejections = listRejections(result, pending)
    const canRetry =
      cluster.now < deadlineMs &&
      input.some(({ resource }) => WEBHOOK_CONFIGURATIONS.includes(resource)) &&
      rejections.every(({ failure }) => failure.status?.unavailableBackend === 'webhook')
    if (!canRetry) throw new ManifestRejectedError(cluster, result, pending)
    pending = rejections.map(({ manifest }) => manifest)
    waitUntil(cluster, () => false, WEBHOOK_RETRY_MS)
  }
}

function warnOfRepetitions({ kubectl }: InstallTarget, input: readonly ManifestObject[]): void {
  const repeated = [...listRepeatedObjects(input), ...listSourceWarnings(input)]
  const warnings = repeated.map(({ warning }) => warning)
  kubectl.runner.recordWarnings('kubectl', 'apply', warnings, repeated)
}

/** Writes the status with which an operator would say that it has made an object's Secret, such as a Certificate's. */
function reportGeneratedSecrets(cluster: InstallTarget, manifests: readonly ManifestObject[]): void {
  for (const manifest of manifests) {
    const patch = findStandInStatus(cluster, manifest)
    if (patch === undefined) continue
    const { name, namespace = 'default' } = manifest.object.metadata
    const flags = ['-n', namespace, '--subresource=status', '--type=merge', '-p', JSON.stringify(patch)]
    const command = createCommandLine(['patch', `${manifest.resource}/${name}`, ...flags])
    const result = runCommand(cluster, { ...command, isStandIn: true })
    // A CRD of the input may lack the subresource.
    if (result.exitCode !== 0 && result.reason !== 'NotFound')
      throw new ManifestRejectedError(cluster, result, [manifest])
  }
}
