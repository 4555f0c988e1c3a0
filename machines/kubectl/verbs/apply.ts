/**
 * `kubectl apply` (kubectl/pkg/cmd/apply). The `kubectl-apply` statechart creates and patches the objects. This file
 * selects them, and adds what `--force` and `--prune` do afterwards.
 */

import { matchesLabelRequirements } from '#api/selectors/selector'
import { isNotFound } from '#client/errors'
import { isSuccessResponse } from '#client/requests'
import type { ManifestObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { LAST_APPLIED_ANNOTATION, withLastAppliedAnnotation, withoutResourceVersion } from '../apply-patch.ts'
import { printResult } from '../printing.ts'
import { parseSelector, type Target, toRequestFields } from '../selection.ts'
import { CommandError, type Session, type Steps, toNotSimulated } from '../session.ts'
import type { Verbs } from '../verb.ts'
import { createObject, requireManifests } from './create.ts'
import { toWaitFlow } from './wait.ts'

export const applyVerbs: Verbs = {
  apply: {
    description:
      'Creates or updates the objects in manifests, in the order in which they appear. With `--selector`, it skips the objects that do not match. Unlike `cluster.apply`, it does not run Helm hooks, and a custom resource needs its CRD to be installed.',
    example: 'apply -f app.yaml',
    flags: [
      'filename',
      'selector',
      'prune',
      'all',
      'force',
      'timeout',
      'serverSide',
      'forceConflicts',
      'dryRun',
      'output',
    ],
    run: runApply,
  },
}

type Manifest = ManifestObject & Pick<Target, 'info'>

function* runApply(session: Session): Steps {
  validateFlags(session)
  const { selector = '', force, prune } = session.flags
  const requirements = parseSelector(selector)
  const manifests = (yield* requireManifests(session)).filter(({ object }) =>
    matchesLabelRequirements(requirements, object.metadata.labels),
  )
  if (manifests.length === 0 && session.exitCode === 0) throw new CommandError('no objects passed to apply')
  const unnamed = manifests.find(({ object }) => object.metadata.name === undefined)?.object.metadata
  if (unnamed !== undefined) throw new CommandError(`from ${unnamed.generateName}: cannot use generate name with apply`)
  if (force) return yield* session.forEach(manifests, (manifest) => applyOrRecreate(session, manifest))
  yield* applyManifests(session, manifests)
  if (prune && session.exitCode === 0) yield* pruneAll(session, manifests)
}

/** Models `ApplyOptions.Validate`. */
function validateFlags({ flags }: Session): void {
  const { serverSide, forceConflicts, dryRun, force, prune, all, selector, output = 'name' } = flags
  if (forceConflicts && !serverSide) throw new CommandError('--force-conflicts only works with --server-side')
  if (serverSide && dryRun === 'client')
    throw new CommandError("--dry-run=client doesn't work with --server-side (did you mean --dry-run=server instead?)")
  if (force && serverSide) throw new CommandError('--force cannot be used with --server-side')
  if (force && dryRun === 'server') throw new CommandError('--dry-run=server cannot be used with --force')
  if (all && selector) throw new CommandError('cannot set --all and --selector at the same time')
  if (prune && force) throw new CommandError('--force cannot be used with --prune')
  if (prune && !all && !selector)
    throw new CommandError(
      'all resources selected for prune without explicitly passing --all. To prune all resources, pass the --all flag. If you did not mean to prune all resources, specify a label selector',
    )
  if (prune && serverSide)
    throw new CommandError("--prune is in alpha and doesn't currently work on objects created by server-side apply")
  if ((force || prune) && output !== 'name')
    throw toNotSimulated('with --force or --prune, only -o name is simulated; print the objects with kubectl get')
}

/** Returns whether every object has been applied. */
function applyManifests(session: Session, manifests: readonly Manifest[]): Steps<boolean> {
  const { serverSide = false, forceConflicts = false, dryRun = 'none', output } = session.flags
  const objects = manifests.map(({ resource, object, writtenVersion, file }) => ({
    resource,
    object,
    writtenVersion,
    file,
    serverSide,
  }))
  return session.runFlow({ command: 'apply', objects, flags: { forceConflicts, dryRun, ...(output && { output }) } })
}

/** Models `Patcher.Patch` with `Force`, which recreates the object if the patch is invalid or conflicts. */
function* applyOrRecreate(session: Session, manifest: Manifest): Steps {
  const previousExitCode = session.exitCode
  if (yield* applyManifests(session, [manifest])) return
  const failure = session.output.failures.at(-1)
  if (failure?.reason !== 'Invalid' && failure?.reason !== 'Conflict') return
  const { name, namespace } = manifest.object.metadata
  const target = { info: manifest.info, name, namespace }
  const live = yield* session.send({ verb: 'get', ...toRequestFields(target) })
  // The request that failed was a creation, so there is nothing to replace.
  if (!isSuccessResponse(live)) return
  // kubectl does not report the rejected patch, which is the last thing that the statechart has printed.
  const { stderr, failures } = session.output
  session.output = {
    ...session.output,
    stderr: stderr.slice(0, stderr.lastIndexOf(failure.message)),
    failures: failures.slice(0, -1),
  }
  session.exitCode = previousExitCode
  yield* deleteAndCreate(session, target, live.object as ApiObject, withLastAppliedAnnotation(manifest))
}

/** Models `Patcher.deleteAndCreate`, which restores the original if the replacement is rejected too. */
function* deleteAndCreate(session: Session, target: Target, original: ApiObject, replacement: ApiObject): Steps {
  yield* deleteInBackground(session, target)
  if (!(yield* waitForDeletion(session, target))) return
  try {
    yield* createObject(session, target.info, replacement, 'configured')
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    session.fail(error)
    yield* session.request({ verb: 'create', ...toRequestFields(target), body: withoutResourceVersion(original) })
  }
}

/** Returns whether the object is gone. Without `--timeout`, kubectl 1.32 looks only once, and so leaves a pod deleted. */
function* waitForDeletion(session: Session, target: Target): Steps<boolean> {
  const { timeout = 0 } = session.flags
  if (timeout > 0) return yield* session.runFlow({ ...toWaitFlow(target, { for: 'delete' }), timeoutMs: timeout })
  if (isNotFound(yield* session.send({ verb: 'get', ...toRequestFields(target) }))) return true
  throw new CommandError(
    `context deadline exceeded: ${target.info.plural}/${target.name} is still being deleted, so it was not created again; give --force time to wait, as with --timeout=1m`,
  )
}

const deleteInBackground = (session: Session, target: Target) =>
  session.request({ verb: 'delete', ...toRequestFields(target), options: { propagationPolicy: 'Background' } })

/** The default allowlist of kubectl/pkg/util/prune, in its order. */
const PRUNED_IN_NAMESPACES = `configmaps endpoints persistentvolumeclaims pods replicationcontrollers secrets services
  jobs cronjobs ingresses daemonsets deployments replicasets statefulsets`.split(/\s+/)
const PRUNED_IN_CLUSTER = ['namespaces', 'persistentvolumes']

/** Models `pruner.pruneAll`, which searches only the namespaces in which something has been applied. */
function* pruneAll(session: Session, applied: readonly Manifest[]): Steps {
  const namespaces = new Set(applied.flatMap(({ object }) => object.metadata.namespace ?? []))
  for (const namespace of namespaces)
    for (const type of PRUNED_IN_NAMESPACES) yield* pruneType(session, applied, type, namespace)
  for (const type of PRUNED_IN_CLUSTER) yield* pruneType(session, applied, type)
}

function* pruneType(session: Session, applied: readonly Manifest[], type: string, namespace?: string): Steps {
  const { selector, dryRun } = session.flags
  const info = yield* session.resolveType(type)
  const outputBeforeList = session.output
  const { list } = yield* session.request({
    verb: 'list',
    resource: info.name,
    ...(namespace !== undefined && { namespace }),
    options: { ...(selector && { labelSelector: selector }) },
  })
  // Listing Endpoints brings a deprecation warning, which would become a warning of a test that cannot avoid it.
  session.output = outputBeforeList
  const keptNames = applied
    .filter(({ resource, object }) => resource === info.name && object.metadata.namespace === namespace)
    .map(({ object }) => object.metadata.name)
  for (const object of list?.objects.values() ?? []) {
    const { name, annotations } = object.metadata
    const wasApplied = annotations?.[LAST_APPLIED_ANNOTATION] !== undefined
    if (!wasApplied || keptNames.includes(name)) continue
    if (dryRun !== 'client') yield* deleteInBackground(session, { info, name, namespace })
    printResult(session, info, object, 'pruned')
  }
}
