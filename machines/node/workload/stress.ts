/** The command line of stress(1) declares its usage. */
import { parseQuantityValue } from '#api/meta/quantity'
import type { ImageBehaviour } from '#protocol/workload'

/** In a longer script, the usage would last for only a part of the container's life. */
const STRESS_COMMAND = /^(?:\S*sh -c (?:exec )?)?(?:\S*\/)?stress [^;&|\n]*\n?$/
const STRESS_IMAGE = /\/stress(?:[:@]|$)/
const UNIT_MS: Readonly<Record<string, number>> = { m: 60_000, h: 3_600_000, d: 86_400_000 }

/** Each `--cpu` worker asks for a core, and each `--vm` worker for `--vm-bytes`, by default 256M, until `--timeout`. */
export function parseStressCommand(image: string, command: string): Partial<ImageBehaviour> {
  const isEntrypoint = command.startsWith('-') && STRESS_IMAGE.test(image)
  if (!isEntrypoint && !STRESS_COMMAND.test(command)) return {}
  const cpuWorkers = /(?:^| )(?:--cpu|-c) +(\d{1,4})\b/.exec(command)?.[1]
  const memoryWorkers = /(?:^| )(?:--vm|-m) +(\d{1,4})\b/.exec(command)?.[1]
  const [, amount = '256', unit = 'M'] = /--vm-bytes +(\d{1,15})([KMG]?)/i.exec(command) ?? []
  const workerBytes = parseQuantityValue(unit === '' ? amount : `${amount}${unit.toUpperCase()}i`)
  const [, timeout, timeUnit = ''] = /(?:^| )(?:--timeout|-t) +(\d{1,9})([smhd]?)\b/.exec(command) ?? []
  return {
    ...(cpuWorkers && { cpuMillis: Number(cpuWorkers) * 1_000 }),
    ...(memoryWorkers && { memoryBytes: Number(memoryWorkers) * workerBytes }),
    ...(timeout && { exits: { afterMs: Number(timeout) * (UNIT_MS[timeUnit] ?? 1_000), code: 0 } }),
  }
}
