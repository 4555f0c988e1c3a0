/** Reports what the simulator had to assume about features that it does not model, and enforces `--strict`. */
import { groupBy } from '#actor-model/base/collections'
import { getSimulatorAssumptionKey, type SimulatorAssumption } from '#api/assumptions/assumption'
import {
  formatOverride,
  formatSimulationGapOccurrence,
  formatSimulatorAssumptions,
  isMissingAddress,
  isShownOnPass,
  isUnmodelledBehaviour,
} from '#on-demand/runtime/cluster-state/queries/assumptions'
import type { Cluster } from '#runtime/cluster/cluster'
import { parseWarningId, WARNINGS } from '#runtime/cluster/config/warnings'
import { createDiagnostic, type Verdict, type Warning } from '#runtime/testing/engine/verdict'
import { EXIT_CODES } from '../common/errors.ts'
import { onExit } from './on-exit.ts'
import { formatWarning } from './sections.ts'
import { colorize, printErrorLine, printLine } from './terminal.ts'

export interface StrictModeFlag {
  readonly strict?: boolean | undefined
}

/** Returns one error message if `--strict` rejects these assumptions, otherwise none. */
function findStrictModeErrors(
  assumptions: readonly SimulatorAssumption[],
  { strict }: StrictModeFlag,
): readonly string[] {
  const features = new Set(assumptions.filter(isUnmodelledBehaviour).map(({ feature }) => feature))
  return strict === true && features.size > 0 ? [`--strict: unmodelled features: ${[...features].join(', ')}`] : []
}

/** With `--strict`, makes the verdict inconclusive if an unmodelled feature was used, even if the run failed. */
export function applyStrictMode<V extends Verdict>(verdict: V, flags: StrictModeFlag): V {
  const [message] = findStrictModeErrors(verdict.assumptions, flags)
  if (message === undefined) return verdict
  const reason = createDiagnostic({ kind: 'coverage', property: '--strict', message })
  return { ...verdict, status: 'inconclusive', ok: false, inconclusive: [...verdict.inconclusive, reason] }
}

interface SummaryOptions {
  /** Whether the summary follows the report of a failure. Default false. */
  readonly hasFailed?: boolean
  /** Whether to shorten nothing, and to list every object. Default false. */
  readonly isVerbose?: boolean | undefined
}

/** Counts the entries below the heading. There is one for each ID, however many objects it concerns. */
export const formatAssumptionHeading = (assumptions: readonly SimulatorAssumption[]): string =>
  `Assumptions (${new Set(assumptions.map(({ feature }) => feature)).size})`

/** Formats the simulator's assumptions under a heading, for a terminal. Returns no lines if there are none. */
export function formatAssumptionSummary(
  assumptions: readonly SimulatorAssumption[],
  { hasFailed = false, isVerbose = false }: SummaryOptions = {},
): readonly string[] {
  if (assumptions.length === 0) return []
  const heading = colorize('yellow', formatAssumptionHeading(assumptions))
  if (isVerbose) return [heading, ...formatSimulatorAssumptions(assumptions, Infinity)]
  if (!hasFailed) return [heading, ...formatSimulatorAssumptions(assumptions)]
  // Nearly every test has this assumption, and it rarely causes a failure, so it must not bury the others.
  const images = assumptions.filter(({ feature }) => feature === 'unknown-image')
  const others = assumptions.filter(({ feature }) => feature !== 'unknown-image')
  return [heading, ...formatSimulatorAssumptions(others), ...formatUnknownImages(images)]
}

/** Formats one line for each kind of assumption: the objects that it concerns, and the start of its text. */
export function formatBriefAssumptions(assumptions: readonly SimulatorAssumption[]): readonly string[] {
  if (assumptions.length === 0) return []
  const heading = `${colorize('yellow', formatAssumptionHeading(assumptions))}; for details and how to change them, add --verbose`
  const lines = groupBy(assumptions, ({ feature }) => feature).map((uses) => {
    const [{ category, assumed, feature, object }] = uses
    // The first sentence often only describes the situation, and the second what the simulator made of it.
    const sentences = assumed.split(/(?<=\.) (?=[A-Z`])/).slice(0, 2)
    const otherCount = new Set(uses.map((use) => use.object)).size - 1
    const objects = otherCount === 0 ? object : `${object} and ${otherCount} more`
    return `  ${category}: ${objects}: ${sentences.join(' ')} [${feature}]`
  })
  return [heading, ...lines]
}

/** Formats the one line of a passing test, which names each kind of assumption with the first object that it concerns. */
export function formatAssumptionLine(assumptions: readonly SimulatorAssumption[]): readonly string[] {
  if (assumptions.length === 0) return []
  const kinds = groupBy(assumptions, ({ feature }) => feature).map(
    ([{ category, feature, object, field }]) => `${category}: ${object} ${field} [${feature}]`,
  )
  return [
    `${colorize('yellow', formatAssumptionHeading(assumptions))}  ${kinds.join('; ')}. For details, set ORRERY_VERBOSE=1.`,
  ]
}

/** Formats the guesses about a route's missing annotations, which even the short reports of the manifest check show. */
export function formatGuessedAnnotations(assumptions: readonly SimulatorAssumption[]): readonly string[] {
  const guesses = assumptions.filter(({ feature, field }) => feature === 'ingress-default' && field !== 'spec')
  return groupBy(guesses, ({ field }) => field).map(([first, ...others]) => {
    const more = others.length > 0 ? `, and ${others.length} more` : ''
    const setting = first.field?.startsWith('metadata.annotations') ? 'annotation' : 'setting'
    return `Assumed: ${formatSimulationGapOccurrence(first)}${more}. Write that ${setting}, or a real cluster may serve nothing.`
  })
}

/** Whether a test under vitest or `node:test` prints its assumptions in full, since those runners take no `--verbose`. */
export const isVerboseRequested = (): boolean => process.env['ORRERY_VERBOSE'] === '1'

const MAX_NAMED_IMAGES = 5

/** Reduces the `unknown-image` assumptions, whose details are the images, to one line. */
function formatUnknownImages(assumptions: readonly SimulatorAssumption[]): string[] {
  const images = [...new Set(assumptions.map(({ detail }) => detail))]
  if (images.length === 0) return []
  const more = images.length > MAX_NAMED_IMAGES ? ` and ${images.length - MAX_NAMED_IMAGES} more` : ''
  const names = images.slice(0, MAX_NAMED_IMAGES).join(', ') + more
  const [verb, pronoun] = images.length === 1 ? ['is', 'its'] : ['are', 'their']
  return [
    `  assumed: The simulator does not run images, so it assumed that ${names} ${verb} healthy, apart from any behaviour that you have described. To change this, describe ${pronoun} behaviour in the \`images\` option. [unknown-image]`,
  ]
}

/** Prints a verdict and its assumptions. They follow a failure, and precede any other closing line. */
export function printWithAssumptions(
  { status }: Pick<Verdict, 'status'>,
  verdictLines: readonly string[],
  assumptionLines: readonly string[],
): void {
  const sections = status === 'failed' ? [verdictLines, assumptionLines] : [assumptionLines, verdictLines]
  for (const line of sections.flat()) printLine(line)
}

type Notes = Pick<Verdict, 'ok' | 'assumptions' | 'warnings'>

/** Whether a warning says the same. The detail of this assumption begins with the ID of the written object. */
function isWarnedOf({ feature, detail = '' }: SimulatorAssumption, { warnings }: Notes): boolean {
  return feature === 'written-object' && warnings.some(({ id }) => id === `written-object:${detail.split(' ')[0]}`)
}

/** Leaves out what a warning says too, and after a pass the missing addresses that nothing has needed. */
export function listRelevantAssumptions(verdict: Notes): readonly SimulatorAssumption[] {
  return verdict.assumptions.filter((assumption) => {
    const isUnneeded = verdict.ok && isMissingAddress(assumption) && !assumption.isAwaited
    return !isUnneeded && !isWarnedOf(assumption, verdict)
  })
}

/** Whether a warning is about a test's own conditions or model. Another test with the same text needs its own cure. */
function concernsTestCode({ id }: Warning): boolean {
  const { group } = WARNINGS[parseWarningId(id).name as keyof typeof WARNINGS]
  return group === 'Conditions' || group === 'Models'
}

interface NoteSource {
  readonly file: string
  /** Set for the tests of an operator, which share their steps or their model. */
  readonly operatorCommand?: string | undefined
}

/** Chooses the assumptions and warnings to print for each test of a file, given that the files come one after another. */
export class TestNoteSelector {
  private file = ''
  private readonly shown = new Set<string>()

  /**
   * Keeps all notes of a test that has not passed. A pass keeps the warnings about its own code, and the other warnings
   * and the assumptions of `isShownOnPass` that are new to its file.
   */
  select(verdict: Notes, { file, operatorCommand }: NoteSource): Omit<Notes, 'ok'> {
    if (file !== this.file) this.shown.clear()
    this.file = file
    const isNew = (key: string): boolean => {
      const wasShown = this.shown.has(key)
      this.shown.add(key)
      return !wasShown || !verdict.ok
    }
    const assumptions = listRelevantAssumptions(verdict)
      .filter((each) => !verdict.ok || isShownOnPass(each))
      .filter((each) => isNew(getSimulatorAssumptionKey(each)))
    // The later cases of a model come without the warnings that an earlier one has printed.
    for (const each of verdict.assumptions)
      if (isWarnedOf(each, verdict)) this.shown.add(getSimulatorAssumptionKey(each))
    const isOwn = (warning: Warning): boolean => operatorCommand === undefined && concernsTestCode(warning)
    return { assumptions, warnings: verdict.warnings.filter((each) => isOwn(each) || isNew(formatWarning(each))) }
  }
}

const POLL_INTERVAL_MS = 100

/**
 * Logs each assumption of a served cluster once, to stderr. With `--strict`, an unmodelled feature ends the process.
 * Polling costs one comparison, whereas observing the actor system would slow down every step.
 */
export function logSimulatorAssumptions(cluster: Cluster, flags: StrictModeFlag): void {
  const logged = new Set<string>()
  let lastNotes: unknown
  const poll = (): void => {
    if (cluster.system.notes === lastNotes) return
    lastNotes = cluster.system.notes
    const added = cluster.assumptions.filter((assumption) => !logged.has(getSimulatorAssumptionKey(assumption)))
    for (const assumption of added) {
      logged.add(getSimulatorAssumptionKey(assumption))
      printErrorLine(
        `assumption (${assumption.category}): ${formatSimulationGapOccurrence(assumption)}: ${assumption.assumed} ${formatOverride(assumption.override)} [${assumption.feature}]`,
      )
    }
    const [error] = findStrictModeErrors(added, flags)
    if (error === undefined) return
    process.exitCode = EXIT_CODES.invalidInput
    printErrorLine(error, () => process.exit())
  }
  poll()
  setInterval(poll, POLL_INTERVAL_MS).unref()
  // A server that is stopped between two polls must not exit with success.
  if (flags.strict === true) onExit(poll)
}

/** Stands for the assumptions about software outside Kubernetes, which nearly every test makes. */
export const ASSUMED_SOFTWARE_LINE =
  'The simulator does not run your images or other software, so it assumed how they behave. To list these assumptions, add --verbose'
