/** Reports what the simulator had to assume about features that it does not model, and enforces `--strict`. */
import { getSimulatorAssumptionKey, isRoutineAssumption, type SimulatorAssumption } from '#api/assumptions/assumption'
import type { Cluster } from '#cluster/cluster'
import {
  formatSimulationGapOccurrence,
  formatSimulatorAssumptions,
  isUnmodelledBehaviour,
} from '#cluster-core/queries/assumptions'
import { createDiagnostic, type Verdict } from '#testing/engine/verdict'
import { EXIT_CODES } from '../errors.ts'
import { onExit } from '../on-exit.ts'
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

/** Formats the simulator's assumptions under a heading. Returns no lines if there are none. */
export const formatAssumptionSummary = (
  assumptions: readonly SimulatorAssumption[],
  maxExamples?: number,
): readonly string[] =>
  assumptions.length === 0
    ? []
    : [
        colorize('yellow', `Assumptions (${assumptions.length})`),
        ...formatSimulatorAssumptions(assumptions, maxExamples),
      ]

export function printSimulatorAssumptions(assumptions: readonly SimulatorAssumption[]): void {
  for (const line of formatAssumptionSummary(assumptions)) printLine(line)
}

/**
 * Formats the assumptions of a test. If it has passed, one line stands for the routine ones of its whole file.
 *
 * @param advice How to list them, such as `add --verbose`.
 */
type TestAssumptionFormatter = (
  verdict: Pick<Verdict, 'ok' | 'assumptions'>,
  file: string,
  advice: string,
) => readonly string[]

export function createTestAssumptionFormatter(): TestAssumptionFormatter {
  const notifiedFiles = new Set<string>()
  return ({ ok, assumptions }, file, advice) => {
    if (!ok) return formatAssumptionSummary(assumptions)
    const lines = formatAssumptionSummary(assumptions.filter((assumption) => !isRoutineAssumption(assumption)))
    if (notifiedFiles.has(file) || !assumptions.some(isRoutineAssumption)) return lines
    notifiedFiles.add(file)
    return [...lines, `Your images are assumed to work as declared. To list these assumptions, ${advice}`]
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
        `assumption (${assumption.category}): ${formatSimulationGapOccurrence(assumption)}: ${assumption.assumed} ${assumption.override}`,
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
