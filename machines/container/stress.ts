/** The command lines of stress(1) and stress-ng(1) declare their usage. */
import type { ImageProfile } from '#protocol/workload'
import { findImageFacts } from './images/lookup.ts'

/** In a longer script, the usage would last for only a part of the container's life. */
const STRESS_COMMAND = /^(?:\S*sh(?: -\w*)+\s+(?:exec )?)?(?:\S*\/)?(stress(?:-ng)?) [^;&|\n]*;?$/
/** With these options, the workers do nothing, or stop at a time that depends on the machine. */
const UNKNOWN_DURATION = / (?:-n|--dry-run|--[\w-]+-ops)\b/
/** stress takes the last of them, whereas stress-ng adds up the workers. */
const REPEATED_OPTION = / (-[\w-]+)[ =].* \1[ =]/
/** stress exits with an error where stress-ng accepts these: an attached value, further options, and a zero. */
const REJECTED_BY_STRESS = /=| -[a-z]\d| (?:-l|--cpu-load|--metrics)| (?:-[cmt]|--cpu|--vm|--timeout) 0\b/

const DAY_MS = 86_400_000
const TIME_UNITS_MS = { '': 1_000, s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MS, y: 365 * DAY_MS }
const SIZE_UNITS_BYTES = { '': 1, b: 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 }

const joinContinuedLines = (command: string): string => command.replaceAll('\\\n', '').trim()

const findOption = (line: string, names: string): string | undefined =>
  new RegExp(`(?:^| )(?:${names})(?: +|=|(?=\\d))["']?([^\\s"';]+)`).exec(line)?.[1]

/** Returns NaN for an amount that the command line does not settle, such as `$SIZE` or `80%`. */
function parseAmount(text: string, units: Readonly<Record<string, number>> = { '': 1 }): number {
  const [, digits, unit = ''] = /^(\d{1,15})([a-z]?)$/.exec(text.toLowerCase()) ?? []
  return Number(digits) * Number(units[unit])
}

/** Returns the usage of the `--cpu` and `--vm` workers, and when they end. What is not certain is left out. */
export function parseStressCommand(image: string, command: string): Partial<ImageProfile> {
  const line = joinContinuedLines(command)
  const isEntrypoint = line.startsWith('-')
  const program = isEntrypoint ? findImageFacts(image).stressProgram : STRESS_COMMAND.exec(line)?.[1]
  if (program === undefined) return {}
  // The shell has a `-c` too.
  const options = ` ${line.slice(isEntrypoint ? 0 : line.indexOf(program))}`
  if (UNKNOWN_DURATION.test(options) || REPEATED_OPTION.test(options)) return {}
  const isStressNg = program === 'stress-ng'
  if (!isStressNg && REJECTED_BY_STRESS.test(options)) return {}

  const cpuWorkers = parseAmount(findOption(options, '--cpu|-c') ?? '0')
  const memoryWorkers = parseAmount(findOption(options, '--vm|-m') ?? '0')
  const loadPercent = parseAmount(findOption(options, '--cpu-load|-l') ?? '100')
  let cpuMillis = cpuWorkers * loadPercent * 10
  // A memory worker rewrites its pages without a pause, unless it is told to sleep.
  if (!options.includes('--vm-hang')) cpuMillis += memoryWorkers * 1_000

  // stress-ng divides the amount among its workers, although the manual of version 0.15 says "per vm worker".
  const copies = isStressNg ? Math.min(memoryWorkers, 1) : memoryWorkers
  const memoryBytes = copies * parseAmount(findOption(options, '--vm-bytes') ?? '256M', SIZE_UNITS_BYTES)

  let timeout = findOption(options, '--timeout|-t')
  if (cpuWorkers > 0 || memoryWorkers > 0) timeout ??= isStressNg ? '1d' : '0'
  const timeoutMs = parseAmount(timeout ?? '', TIME_UNITS_MS)
  return {
    ...(cpuMillis > 0 && { cpuMillis }),
    ...(memoryBytes > 0 && { memoryBytes }),
    ...(timeoutMs === 0 && { exits: 'never' as const }),
    ...(timeoutMs > 0 && { exits: { afterMs: timeoutMs, code: 0 } }),
  }
}

const STRESS_PROGRAM = /(?:^|\/)stress(?:-ng)?$/
/** The keywords, shells and wrappers that a command's name may follow. */
const COMMAND_PREFIXES = `if then elif else while until do sh ash bash dash exec eval env time timeout nice ionice nohup
  setsid taskset chrt chroot nsenter sudo tini dumb-init watch xargs`.split(/\s+/)

/** Lists the arguments of each call of stress. In `apt-get install stress -y`, the word is only an argument. */
function listStressCalls(line: string): string[] {
  return line.split(/[;&|(\n]/).flatMap((command) => {
    const words = command.replace(/["')]/g, '').trim().split(/\s+/)
    const isOtherCommand = (word: string) => /^[a-z][\w-]*$/.test(word) && !COMMAND_PREFIXES.includes(word)
    const start = words.findIndex((word) => STRESS_PROGRAM.test(word))
    if (start < 0 || words.slice(0, start).some(isOtherCommand)) return []
    return words.slice(start + 1).join(' ')
  })
}

const NEUTRAL_OPTION =
  /^(?:(?:--timeout|-t|--vm-hang)[ =]?\d+[smhdy]?|-[vq]|--(?:verbose|quiet|vm-keep|metrics|metrics-brief|help|version))$/i
/** A count of 0 means one worker per core. */
const COUNTED_OPTION = /^(?:(?:--cpu|-c|--vm|-m|--cpu-load|-l)[ =]?[1-9]\d*|--vm-bytes[ =]\d+[bkmgBKMG]?)$/

const USAGE_FIELDS = ['cpuMillis', 'memoryBytes'] as const
type UsageField = (typeof USAGE_FIELDS)[number]

function mayAffect(option: string, field: UsageField): boolean {
  if (field === 'cpuMillis') return !option.startsWith('--vm-bytes')
  return !/^(?:--cpu|-c|-l)/.test(option)
}

/** Lists the kinds of usage that stress or stress-ng may have in this command, and that `parseStressCommand` leaves out. */
export function listUncountedUsage(image: string, command: string): UsageField[] {
  const line = joinContinuedLines(command)
  const isEntrypoint = findImageFacts(image).stressProgram !== undefined && (line === '' || line.startsWith('-'))
  // Without arguments, the image's own apply, which are unknown.
  const calls = isEntrypoint ? [line] : listStressCalls(line).filter((call) => call !== '')
  const isParsed = Object.keys(parseStressCommand(image, command)).length > 0
  const uncounted = calls
    .flatMap((call) => call.split(/ (?=-)/))
    .filter((option) => !NEUTRAL_OPTION.test(option) && !(isParsed && COUNTED_OPTION.test(option)))
  return USAGE_FIELDS.filter((field) => uncounted.some((option) => mayAffect(option, field)))
}
