/**
 * Opens a stored recording for `replay`, `why`, `draw` and `inspect`. The content of a recording is its inputs: the
 * options, the seed, the manifests, the faults and the commands. Its steps are only a cache, which any change of the
 * simulator or of the user's controllers can spoil. So there are three ways to its run, of which the first that works
 * is taken: replay the steps, run the test again, or perform each operation at its recorded time.
 */

import { getErrorMessage } from '#actor-model/base/error-message'
import { withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import { InvalidInputError, normalizeInputError } from '../../common/errors.ts'
import { keepStdoutForCommand } from '../../input/background-work.ts'
import type { Config } from '../../input/config.ts'
import { pluralize, printErrorLine } from '../../output/terminal.ts'
import { describeOtherBuild, isFromThisBuild } from '../runs/origin.ts'
import { createClusterForReplay, type RunRecording } from '../runs/recording-setup.ts'
import { hasFailed, replaysExactly } from './changes.ts'
import { runRecordedTest } from './recorded-test.ts'
import { retimeRecording } from './retime.ts'

const LISTED_OMISSIONS = 3

/**
 * Returns a recording with the same inputs that replays step for step. If that is a new one, a notice says so.
 *
 * @param file The test file named on the command line. The file that the recording names is never loaded.
 * @throws {InvalidInputError} When the cluster needs code that `file` and `config` lack, or an operation is invalid.
 */
export async function openRecording(
  recording: RunRecording,
  file: string | undefined,
  config: Config | undefined,
): Promise<RunRecording> {
  const cluster = await createClusterForReplay(recording.setting, file, config, { isQuiet: true })
  if (replaysExactly(cluster, recording)) return recording
  const cause = isFromThisBuild(recording) ? '' : ` (${describeOtherBuild(recording)})`
  const notify = (remedy: string) => printErrorLine(`The recorded steps no longer fit${cause}, so ${remedy}`)

  const repeated = await tryRunRecordedTest(recording, file, config)
  if (repeated !== undefined) {
    notify('the test was run again with the recorded inputs.')
    if (hasFailed(recording) && !hasFailed(repeated))
      printErrorLine(`The recorded failure did not recur: ${recording.failure?.messages[0]}`)
    return repeated
  }

  try {
    const retimed = withoutConsoleOutput(() => retimeRecording(cluster.history.rewindToStart(), recording))
    notify('each command and fault was repeated at its recorded time. The run may differ from the recorded one.')
    printOmissions(retimed.omissions)
    return retimed.recording
  } catch (error) {
    throw new InvalidInputError(`the recording cannot be replayed: ${getErrorMessage(error)}`, { cause: error })
  }
}

/** The test may have been renamed since, or only its test runner may be able to load it. */
async function tryRunRecordedTest(
  recording: RunRecording,
  file: string | undefined,
  config: Config | undefined,
): Promise<RunRecording | undefined> {
  if (recording.test === undefined) return undefined
  // Standard output is for the picture or the answer.
  keepStdoutForCommand()
  try {
    const code = { file, config, programs: [], operatorCommand: undefined }
    return (await runRecordedTest(recording, recording.test, code))?.recording
  } catch (thrown) {
    const error = normalizeInputError(thrown)
    if (!(error instanceof InvalidInputError)) throw error
    printErrorLine(`The recorded test cannot run again: ${error.message}`)
    return undefined
  }
}

function printOmissions(omissions: readonly string[]): void {
  if (omissions.length === 0) return
  printErrorLine(`${pluralize(omissions.length, 'recorded operation')} could not be repeated:`)
  for (const reason of [...new Set(omissions)].slice(0, LISTED_OMISSIONS)) printErrorLine(`  ${reason}`)
}
