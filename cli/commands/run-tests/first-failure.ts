/** Tells the user of a search's first failure at once, because the remaining runs and shrinking can take minutes. */
import type { Config } from '../../input/config.ts'
import { ProgressLine, printErrorLine } from '../../output/terminal.ts'
import type { FoundFailure } from '../../testing/jobs/types.ts'
import { readRecording } from '../../testing/runs/recording.ts'
import { saveReplayCommand } from '../../testing/runs/verdict.ts'

/** The recording is saved now, so that it survives even a signal that the process cannot handle. */
export function announceFailure(name: string, { message, token }: FoundFailure, config: Config | undefined): void {
  new ProgressLine().done()
  printErrorLine(`${name}: found a failure: ${message.split('\n')[0]}`)
  if (token === undefined) return
  printErrorLine(`  The report follows. If you stop before it, use: ${saveReplayCommand(readRecording(token), config)}`)
}
