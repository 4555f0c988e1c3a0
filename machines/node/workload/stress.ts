/** The command lines of stress(1) and stress-ng(1) declare their usage. */
import type { ImageBehaviour } from '#protocol/workload'

/** In a longer script, the usage would last for only a part of the container's life. */
const STRESS_COMMAND = /^(?:\S*sh(?: -\w*)+\s+(?:exec )?)?(?:\S*\/)?(stress(?:-ng)?) [^;&|\n]*;?$/
const STRESS_IMAGE = /(?:^|\/)(stress(?:-ng)?)(?:[:@]|$)/
/** With these options, the workers do nothing, or stop at a time that depends on the machine. */
const UNKNOWN_DURATION = / (?:-n|--dry-run|--[\w-]+-ops)\b/

const DAY_MS = 86_400_000
const TIME_UNITS_MS = { '': 1_000, s: 1_000, m: 60_000, h: 3_600_000, d: DAY_MS, y: 365 * DAY_MS }
const SIZE_UNITS_BYTES = { '': 1, b: 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 }

const findOption = (line: string, names: string): string | undefined =>
  new RegExp(`(?:^| )(?:${names})(?: +|=|(?=\\d))["']?([^\\s"';]+)`).exec(line)?.[1]

/** Returns NaN for an amount that the command line does not settle, such as `$SIZE` or `80%`. */
function parseAmount(text: string, units: Readonly<Record<string, number>> = { '': 1 }): number {
  const [, digits, unit = ''] = /^(\d{1,15})([a-z]?)$/.exec(text.toLowerCase()) ?? []
  return Number(digits) * Number(units[unit])
}

/** Returns the usage of the `--cpu` and `--vm` workers, and when they end. What is not certain is left out. */
export function parseStressCommand(image: string, command: string): Partial<ImageBehaviour> {
  const line = command.replaceAll('\\\n', '').trim()
  const isEntrypoint = line.startsWith('-')
  const program = (isEntrypoint ? STRESS_IMAGE.exec(image) : STRESS_COMMAND.exec(line))?.[1]
  if (program === undefined) return {}
  // The shell has a `-c` too.
  const options = ` ${line.slice(isEntrypoint ? 0 : line.indexOf(program))}`
  if (UNKNOWN_DURATION.test(options)) return {}
  const isStressNg = program === 'stress-ng'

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

const STRESS_WORD = /(?:^|[\s;&|(/])stress(?:-ng)?(?= +["']?[-$])/
/** The options whose usage is counted, or that add none. A count of 0 means one worker per core. */
const COUNTED_OPTIONS = [
  / (?:--cpu|-c|--vm|-m)[ =]*[1-9]\d*(?= |$)/g,
  / (?:--cpu-load|-l|--vm-hang)[ =]*\d+(?= |$)/g,
  / --vm-bytes[ =]+\d+[bkmg]?(?= |$)/gi,
  / (?:--timeout|-t)[ =]*\d+[smhdy]?(?= |$)/gi,
  / (?:--verbose|-v|--quiet|-q|--vm-keep|--metrics|--metrics-brief)(?= |$)/g,
]

/** Whether the command runs stress or stress-ng with usage that `parseStressCommand` leaves out. */
export function hasUncountedStress(image: string, command: string): boolean {
  const line = command.replaceAll('\\\n', '').trim()
  const isEntrypoint = STRESS_IMAGE.test(image) && (line === '' || line.startsWith('-'))
  if (!isEntrypoint && !STRESS_WORD.test(line)) return false
  const { cpuMillis, memoryBytes } = parseStressCommand(image, command)
  if (cpuMillis === undefined && memoryBytes === undefined) return true
  const options = ` ${line.split(STRESS_WORD).at(-1)}`.replace(/["';]/g, '')
  return COUNTED_OPTIONS.reduce((rest, pattern) => rest.replace(pattern, ''), options).trim() !== ''
}
