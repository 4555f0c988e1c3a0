/**
 * The case `upgrade` of `checkTest`, which tests the change from the deployed version, the base, to the working tree.
 *
 * `prepareUpgrade` finds and loads the base before the other cases run. `testUpgrade` follows them, and goes back in the
 * history while the base is a version that could not have been deployed. See docs/reference/baseline.md.
 */
import { sep } from 'node:path'
import { deepEqual } from '#base/collections/equality'
import { isManifestRefusal } from '#runtime/cluster/install/refused-manifests'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { ChangedObjects } from '#runtime/manifest-check/baseline/figures'
import type { RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import { listSkippedObjects } from '#runtime/manifest-check/report'
import type { Violation } from '#runtime/manifest-check/types'
import { InvalidInputError } from '../../../common/errors.ts'
import type { ConfigOrigin } from '../../../input/config.ts'
import { UpgradeRefusedError } from '../../upgrade.ts'
import type { Problem } from '../problems.ts'
import type { RefusedRun, SuiteRun } from '../run.ts'
import { findBaseCommit, requireParent } from './base-commit.ts'
import { listChangesBeyondImages, listDifferentObjects, listRemovedAndAdded } from './changes.ts'
import { listRefusedObjects, runUpgrade, type Upgrade } from './experiment.ts'
import { History, type Version } from './history.ts'
import { judgeUpgrade, type UpgradeFindings } from './verdict.ts'

export interface UpgradeResult extends UpgradeFindings {
  /** Set if nothing was tested, and that is no failure. */
  readonly skipReason?: string
  /** Lines for the end of the report. */
  readonly notes: readonly string[]
}

interface LoadedUpgrade {
  readonly history: History
  readonly base: Version
  /** Absent if the base is invalid. */
  readonly change?: ChangedObjects
}

export type PreparedUpgrade = LoadedUpgrade | { readonly result: UpgradeResult; readonly change?: ChangedObjects }

type Environment = Pick<Upgrade, 'settings' | 'cluster' | 'assumeMissing'>

const MAX_VERSIONS_BACK = 5
const FIRST_COMMIT = 'the repository has no earlier commit'

const abbreviate = ({ commit }: Pick<Version, 'commit'>): string => commit.slice(0, 7)

const skip = (skipReason: string): UpgradeResult => ({
  problems: [],
  warnings: [],
  skipReason,
  notes: [`No upgrade was tested, because ${skipReason}.`],
})

/** Whatever keeps the case from running leaves the other cases alone. */
function failAsUntested(error: unknown, { config }: ConfigOrigin): UpgradeResult {
  if (!(error instanceof InvalidInputError)) throw error
  const message = `The upgrade was not tested. ${error.message}`
  if (config.values.check?.allowUntested) return { ...skip('check.allowUntested is set'), notes: [message] }
  const subject = { object: 'the upgrade', message, evidence: [], experiments: ['upgrade'] }
  return { problems: [{ label: 'FAIL', subjects: [subject] }], warnings: [], notes: [] }
}

/** A template may differ only for an upgrade. */
const changesUpgrade = (head: Version, { inputs }: History): boolean =>
  inputs.listChanged(head.commit).some((file) => file.split(sep).includes('templates'))

/** Returns the first candidate for the base, or why there is none. */
async function loadBase(history: History, baseRef: string): Promise<Version | string> {
  const { repository, inputs } = history
  const found = findBaseCommit(repository, baseRef, inputs)
  if (found === undefined) return FIRST_COMMIT
  let commit: string | undefined = found.commit
  if (found.isUncommitted) {
    // An edit that changes no object, such as a new suppression, must not hide the last commit.
    const head = await history.load(commit)
    if (listDifferentObjects(head.objects, history.objects).length > 0 || changesUpgrade(head, history)) return head
    commit = requireParent(repository, commit)
  }
  if (commit === undefined) return FIRST_COMMIT
  return inputs.haveChanged(commit)
    ? history.load(commit)
    : `Git shows no change in any input since ${abbreviate({ commit })}`
}

export async function prepareUpgrade(app: ClusterOptions, origin: ConfigOrigin): Promise<PreparedUpgrade> {
  try {
    if (JSON.stringify(app.manifests ?? []) !== origin.loadedJson)
      throw new InvalidInputError(
        'app.manifests was edited after loadConfig, so the deployed version cannot get the same edits. Make them in its option transform: loadConfig(folder, { transform: (manifests) => … }).',
      )
    const history = new History(app, origin)
    const base = await loadBase(history, origin.config.values.check?.baseRef ?? '')
    // A commit that changes no input must not pair the workloads that earlier commits have removed and added.
    if (typeof base === 'string') return { result: skip(base), change: { removed: [], added: [] } }
    return {
      history,
      base,
      ...(base.objects.length > 0 && { change: listRemovedAndAdded(base.objects, history.objects) }),
    }
  } catch (error) {
    return { result: failAsUntested(error, origin) }
  }
}

/** Returns undefined if there is none, or if this computer lacks it. Nothing then shows that `version` was refused. */
async function tryLoadingPrevious(history: History, version: Version): Promise<Version | undefined> {
  try {
    const commit = history.findPreviousCommit(version.commit)
    return commit === undefined ? undefined : await history.load(commit)
  } catch (error) {
    if (error instanceof InvalidInputError) return undefined
    throw error
  }
}

/**
 * Returns the version that is still deployed if the upgrade to `base` was refused, for an object that the present change
 * touches too.
 *
 * @param depth How many earlier versions to try. Commits about other objects may lie between the refusal and its repair.
 */
async function findVersionBeforeRefusal(
  history: History,
  base: Version,
  environment: Environment,
  depth: number,
): Promise<Version | undefined> {
  const stored = [...base.suppress]
  let touched = listChangesBeyondImages(base.objects, history.objects)
  let later = base
  for (let i = 0; i < depth && touched.length > 0; i++) {
    const earlier = await tryLoadingPrevious(history, later)
    if (earlier === undefined) return undefined
    if (earlier.problems.length === 0) {
      // An object that a version lacks was created after it, and a creation changes no immutable field.
      touched = touched.filter((id) =>
        [earlier, base].every(({ objects }) => objects.some((each) => getId(each) === id)),
      )
      const isSuspect = listChangesBeyondImages(earlier.objects, later.objects).some((id) => touched.includes(id))
      // A suppression that was added since then may name the change from a still earlier version, so any detail counts.
      const added = stored.filter((entry) => !earlier.suppress.some((each) => deepEqual(each, entry)))
      const suppress = [...environment.settings.suppress, ...stored, ...added.map(({ detail: _, ...entry }) => entry)]
      const upgrade = { ...environment, settings: { ...environment.settings, suppress }, base: earlier.objects }
      const refused = isSuspect ? await listRefusedObjects({ ...upgrade, objects: base.objects }) : []
      if (refused.some(({ id, isRecreated }) => !isRecreated && touched.includes(id))) return earlier
      // Nothing that happened to an object before the team recreated it still counts.
      touched = touched.filter((id) => !refused.some((each) => each.id === id))
      stored.push(...earlier.suppress)
    }
    later = earlier
  }
  return undefined
}

function toHelmRefusal({ message }: UpgradeRefusedError): Violation {
  return {
    property: 'completes',
    severity: 'error',
    object: 'helm upgrade',
    cause: 'rejected',
    detail: /^ {2}\| Error: (?:UPGRADE FAILED: )?(.+)/m.exec(message)?.[1],
    message: message.replaceAll(/\n(?: {2}\| )?/g, ' '),
    evidence: [],
    fix: 'Correct what the error names.',
    patches: [],
  }
}

/** If Helm refuses the upgrade, the rest is tested with the objects of an installation, in case that is suppressed. */
async function runFrom(base: Version, { objects }: History, environment: Environment) {
  const upgrade = { ...environment, base: base.objects, objects }
  try {
    const upgraded = base.renderUpgrade()
    const isSame = [objects, upgraded ?? objects].every((each) => listDifferentObjects(base.objects, each).length === 0)
    return isSame ? { results: [] } : await runUpgrade({ ...upgrade, upgraded })
  } catch (error) {
    if (!(error instanceof UpgradeRefusedError)) throw error
    const outcome = await runUpgrade(upgrade)
    if ('problems' in outcome) return outcome
    const refusal = { job: { experiment: 'upgrade' }, violations: [toHelmRefusal(error)] }
    return { results: [...outcome.results, ...outcome.results.slice(0, 1).map((run) => ({ ...run, ...refusal }))] }
  }
}

function describeUpgrade(base: Version, results: readonly RunOutcome[], findings: UpgradeFindings, notes: string[]) {
  if (results.length === 0 && notes.length === 0) return skip(`no object differs from those of ${abbreviate(base)}`)
  const runs = results.filter(({ job }) => job.experiment === 'upgrade' && job.variant === undefined)
  const untested = runs.flatMap(listSkippedObjects)
  const [first] = untested
  const hasTestedNothing = findings.problems.length === 0 && runs.every(({ workloads }) => workloads.length === 0)
  if (first !== undefined && hasTestedNothing) return { ...skip(first.reason), warnings: findings.warnings }
  const gaps = untested.map(({ object, reason }) => `The upgrade did not test ${object}: ${reason}.`)
  return { ...findings, notes: [...notes, ...new Set(gaps), `Tested the upgrade from ${abbreviate(base)}.`] }
}

/** kustomize prints its warnings before the error. */
const summarizeProblems = (problems: readonly string[]): string =>
  problems
    .flatMap((problem) => problem.split('\n'))
    .filter((line) => !line.includes('# Warning:'))
    .slice(0, 2)
    .join(' ')

async function testFromDeployedVersion(
  { history, base: first }: LoadedUpgrade,
  suite: SuiteRun | RefusedRun,
  environment: Environment,
) {
  const notes: string[] = []
  let base: Version | undefined = first
  for (let back = 0; base !== undefined && back <= MAX_VERSIONS_BACK; back++) {
    if (base.objects.length === 0 && base.problems.length === 0)
      return skip(back === 0 ? `${abbreviate(base)} has no manifests` : 'no earlier version is valid')
    const outcome: Awaited<ReturnType<typeof runFrom>> =
      base.problems.length > 0 ? base : await runFrom(base, history, environment)
    if ('problems' in outcome) {
      notes.push(
        `${abbreviate(base)} cannot be deployed, because it is invalid: ${summarizeProblems(outcome.problems)}`,
      )
      const commit: string | undefined = back < MAX_VERSIONS_BACK ? history.findPreviousCommit(base.commit) : undefined
      base = commit === undefined ? undefined : await history.load(commit)
      continue
    }
    const findings = judgeUpgrade(outcome.results, history.objects, suite, base.suppress)
    // Each earlier version costs a rendering, which is worth it only before a failure.
    const depth = Math.min(findings.problems.length > 0 ? MAX_VERSIONS_BACK : 1, MAX_VERSIONS_BACK - back)
    const deployed: Version | undefined = await findVersionBeforeRefusal(history, base, environment, depth)
    if (deployed === undefined) return describeUpgrade(base, outcome.results, findings, notes)
    notes.push(
      `${abbreviate(base)} cannot be deployed, because the upgrade to it from ${abbreviate(deployed)} is refused.`,
    )
    base = deployed
  }
  const result = skip('no earlier version is valid')
  return { ...result, notes: [...notes.slice(0, 1), ...result.notes] }
}

/** @param suite The run of the other cases, in which the application has started. */
export async function testUpgrade(prepared: PreparedUpgrade, suite: SuiteRun): Promise<UpgradeResult> {
  if ('result' in prepared) return prepared.result
  try {
    return await testFromDeployedVersion(prepared, suite, { settings: suite.settings, cluster: suite.cluster })
  } catch (error) {
    return failAsUntested(error, suite.origin)
  }
}

const LASTING_CAUSES = ['rejected', 'empty-disk', 'deleted-data']

/**
 * For an application that does not start, lists what the upgrade refuses or loses. The push that repairs the start takes
 * this version for deployed, so no later run would report that.
 */
export async function listLastingProblems(prepared: PreparedUpgrade, suite: SuiteRun | RefusedRun): Promise<Problem[]> {
  if ('result' in prepared) return []
  const environment = { settings: suite.settings, cluster: suite.cluster, assumeMissing: true } as const
  try {
    const { problems } = await testFromDeployedVersion(prepared, suite, environment)
    return problems.filter(({ cause = '' }) => LASTING_CAUSES.includes(cause))
  } catch (error) {
    // An invalid version is no base, so the next run tests this change too.
    if (error instanceof InvalidInputError || isManifestRefusal(error)) return []
    throw error
  }
}
