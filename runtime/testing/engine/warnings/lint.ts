/**
 * Makes the warnings of a test from the problems that the lint rules find, such as an Ingress that names a missing
 * Service. It also warns of a Flux or Argo CD application that was not rendered. All of the work is done after the run.
 */
import { groupBy } from '#actor-model/base/collections'
import { getNotRenderedReason } from '#manifests/applications'
import type { Cluster } from '#runtime/cluster/cluster'
import type { WarningId, WarningLevels, WarningName } from '#runtime/cluster/config/warnings'
import { createObjectHistory, type ObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import { isProvided } from '#runtime/cluster-state/queries/provided-objects'
import { findReferenceSource } from '#runtime/cluster-state/queries/reference-sources'
import { flattenManifestLists, getNodesFromClusterDump } from '#runtime/cluster-state/topology/dump'
import { createHistoryView } from '#runtime/lint/history-view'
import { TEST_RULES } from '#runtime/lint/index'
import { tlsSecret } from '#runtime/lint/references/certificates'
import { requiredObject } from '#runtime/lint/references/objects'
import { listCustomHistory } from '#runtime/lint/references/suppliers'
import type { LintRule, Problem } from '#runtime/lint/rule'
import type { Monitor, RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'

type TestRule = Omit<LintRule<string, WarningName>, 'severity' | 'summary'>

/** The compiler checks here that the `warning` of each rule exists. */
const RULES: readonly TestRule[] = TEST_RULES

export function monitorManifests(run: RunContext): Monitor | undefined {
  // The mirror of a real cluster has only the resources that the test has read.
  if (run.cluster.real !== undefined) return undefined
  return { finish: () => requireSoundManifests(run) }
}

/** Identifies what a rule has examined across the runs of a test. */
const getSubject = ({ object, detail = '', reference }: Pick<Problem, 'object' | 'detail' | 'reference'>): string =>
  `${object} ${reference?.claim ?? detail}`

/** Each problem is a requirement, which any run may meet. One path of a model may end before another creates a target. */
function requireSoundManifests(run: RunContext): void {
  const { cluster, names, diagnostics } = run
  const view = createHistoryView(names.readHistory(), cluster.options)
  for (const warning of listUnrenderedWarnings(view.history)) diagnostics.warn(warning)
  const dumped = listDumpedIds(cluster)
  const rules = RULES.filter(({ warning }) => run.isWarningOn(warning as WarningName))
  for (const sound of rules.flatMap((rule) => rule.listSound?.(view) ?? []))
    if (!dumped.has(sound.object)) diagnostics.require(getSubject(sound))
  const found = rules.flatMap((rule) => rule.detect(view).map((problem) => ({ rule, problem })))
  const isAccepted = ({ rule, problem: { object, detail } }: (typeof found)[number]): boolean =>
    [detail, undefined].some((each) => run.options.warnings?.[formatAcceptedId(rule, object, each)] === 'off')
  for (const group of groupBy(found, ({ problem }) =>
    problem.target ? `${problem.object} ${problem.target}` : problem,
  )) {
    const [{ rule, problem }] = group
    const { object, target = '' } = problem
    // A provided IngressClass is never stored.
    const isDeclaredClass = target.startsWith('IngressClass/') && isProvided(cluster.system, target)
    const isKnown = diagnostics.reportedAsMissing.has(target) || group.some(isAccepted)
    if (dumped.has(object) || isDeclaredClass || isKnown) continue
    diagnostics.require(getSubject(problem), toWarning(cluster, rule, problem))
  }
}

/** An entry of the option `warnings` with this ID turns off a single problem. One without a detail covers its object. */
const formatAcceptedId = ({ id, warning }: TestRule, object: string, detail: string | undefined): WarningId =>
  `${warning as WarningName}:${[object, id, detail].filter(Boolean).join(' ')}`

/** Returns the entries of the option `warnings` that keep a test quiet about these findings of the manifest check. */
export function toAcceptedLevels(
  findings: readonly { readonly object: string; readonly cause: string; readonly detail?: string | undefined }[],
): WarningLevels {
  const ids = findings.flatMap(({ object, cause, detail }) =>
    RULES.filter(({ id }) => id === cause).map((rule) => formatAcceptedId(rule, object, detail)),
  )
  return Object.fromEntries(ids.map((id) => [id, 'off']))
}

export const isLintWarning = (id: string): boolean => RULES.some(({ warning }) => id.startsWith(`${warning}:`))

/** Lists the warnings about missing objects and applications for a cluster that runs no test, as in `orrery serve`. */
export function listMissingObjectWarnings(cluster: Cluster): WarningInput[] {
  const { store, profile } = cluster.reader
  const view = createHistoryView(createObjectHistory(store === undefined ? [] : [store], profile), cluster.options)
  const dumped = listDumpedIds(cluster)
  // These rules are about the objects that the option `provided` can list.
  const missing = [requiredObject, tlsSecret].flatMap((rule) =>
    rule.detect(view).flatMap((problem) => (dumped.has(problem.object) ? [] : toWarning(cluster, rule, problem))),
  )
  return [...missing, ...listUnrenderedWarnings(view.history)]
}

/** A dump of a cluster is not under test, and is rarely complete. */
const listDumpedIds = ({ options: { objects } }: Cluster): ReadonlySet<string> =>
  new Set(getNodesFromClusterDump(objects).size > 0 ? flattenManifestLists(objects).map(getId) : [])

function toWarning({ system }: Cluster, rule: TestRule, problem: Problem): WarningInput {
  const { object, reference, evidence, assumption } = problem
  const fix = reference?.fix ?? problem.fix ?? rule.fix
  const common = {
    id: `${rule.warning as WarningName}:${object}`,
    kind: 'name',
    property: getSubject(problem),
    object,
    fix: fix.charAt(0).toLowerCase() + fix.slice(1),
  } as const
  if (reference === undefined) {
    const why = [...evidence.map((line) => `${line}.`), ...(assumption ? [`Assumption: ${assumption}`] : [])]
    return { ...common, message: `${object}: ${problem.message}.`, why: why.join(' ') }
  }
  const source = reference.target && findReferenceSource(system, object, reference.target)
  const place = source ? `${source.file}:${source.line}:${source.column}: ` : ''
  return {
    ...common,
    message: `${place}${object} ${reference.claim}, but ${reference.problem}.`,
    missingService: reference.missingService,
    why: 'Kubernetes accepts such an object without an error, so the mistake shows only when something depends on the reference.',
  }
}

const listUnrenderedWarnings = (history: ObjectHistory): WarningInput[] =>
  listCustomHistory(history).flatMap((application) => {
    const reason = getNotRenderedReason(application)
    if (reason === undefined) return []
    const object = getId(application)
    return {
      id: 'untested-object',
      property: `${object} is rendered`,
      object,
      message: `${object} was not rendered: ${reason}`,
      why: 'The objects that Flux or Argo CD would install from it are missing from the simulated cluster.',
      fix: 'supply the file or the flag that the warning names, if any. Otherwise render those objects yourself, as with "helm template", and add the output to your manifests.',
    }
  })
