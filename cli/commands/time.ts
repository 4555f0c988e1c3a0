/** `orrery control time`: shows or controls the clock of a running `orrery serve`. */
import { Argument, Command } from '@commander-js/extra-typings'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { formatDuration } from '#base/time/duration'
import { InvalidInputError } from '../common/errors.ts'
import { parseDurationFlag } from '../input/options.ts'
import { withSuggestions } from '../output/completion.ts'
import { printErrorLine, printLine } from '../output/terminal.ts'
import type { SimulatedTimeStatus, TimeControlRequest } from '../serve/control-api.ts'
import { postToControlApi, resolveKubeconfigPath } from '../serve/control-client.ts'

export const timeCommand = () =>
  new Command('time')
    .addArgument(
      withSuggestions(new Argument('[action]', 'pause, resume, speed or advance'), [
        'pause',
        'resume',
        'speed',
        'advance',
      ]),
    )
    .argument('[value]', 'for speed: real, 10x, max, paused or lockstep; for advance: a duration')
    .option('--kubeconfig <file>', 'kubeconfig of the cluster (default: $KUBECONFIG, otherwise orrery.kubeconfig)')
    .action(async (action, value, { kubeconfig }) => {
      const path = resolveKubeconfigPath(kubeconfig)
      const request = toTimeRequest(action, value)
      const post = (body: TimeControlRequest) => postToControlApi<SimulatedTimeStatus>(path, '/orrery/time', body)
      const wereAgesWrong = action !== undefined && hasWrongKubectlAges(await post({}))
      const status = await post(request)
      printLine(`${status.now}  ${formatSimulatedTime(status.virtualMs)} since power-on, speed ${status.speed}`)
      if (!wereAgesWrong && hasWrongKubectlAges(status)) warnAboutWrongKubectlAges(getClockLeadMs(status))
    })

/** kubectl prints an age as `<invalid>` if the timestamp is at least this far in its future. */
const MAX_CLOCK_SKEW_MS = 2_000

const getClockLeadMs = ({ now }: SimulatedTimeStatus): number => Date.parse(now) - Date.now()

/** kubectl shows wrong ages when the cluster's clock is ahead, because it computes some of them locally. */
function hasWrongKubectlAges(status: SimulatedTimeStatus): boolean {
  const isFasterThanRealTime = status.speed === 'max' || Number.parseFloat(status.speed) > 1
  return isFasterThanRealTime || getClockLeadMs(status) >= MAX_CLOCK_SKEW_MS
}

function warnAboutWrongKubectlAges(leadMs: number): void {
  const lead =
    leadMs < MAX_CLOCK_SKEW_MS
      ? 'runs faster than'
      : `is ${formatDuration(Math.round(leadMs / 1_000) * 1_000)} ahead of`
  printErrorLine(
    `The cluster's clock ${lead} this computer's. "kubectl describe" and "kubectl events" compute ages from the computer's clock, so they show ages that are too small or <invalid>. The ages from "kubectl get", including "kubectl get events", are correct.`,
  )
}

function toTimeRequest(action: string | undefined, value: string | undefined): TimeControlRequest {
  if (value !== undefined && (action === 'pause' || action === 'resume'))
    throw new InvalidInputError(`${action} takes no value; use speed or advance`)
  switch (action) {
    case undefined:
      return {}
    case 'pause':
      return { speed: 'paused' }
    case 'resume':
      return { resume: true }
    case 'speed':
      return { speed: requireValue(value, 'speed', 'real, 10x, max, paused or lockstep') }
    case 'advance':
      return { advance: parseAdvanceDuration(requireValue(value, 'advance', 'a duration, for example 1h')) }
    default:
      throw new InvalidInputError(`unknown action "${action}"; expected pause, resume, speed or advance`)
  }
}

function requireValue(value: string | undefined, action: string, expected: string): string {
  if (value === undefined) throw new InvalidInputError(`${action} requires ${expected}`)
  return value
}

function parseAdvanceDuration(text: string): number {
  try {
    return parseDurationFlag(text)
  } catch {
    throw new InvalidInputError(`"${text}" is not a valid duration; use for example 90s, 10m or 1h30m`)
  }
}
