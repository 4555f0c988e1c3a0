/** Names what a recording came from, so that a replay can tell a changed test from a changed simulator. */

import { tryCall } from '#actor-model/base/try-call'
import { getBuildVersion } from '../../common/build-version.ts'
import { digestModule } from '../../input/code-digest.ts'
import type { RunRecording } from './recording-setup.ts'

/** Stands for the build of a recording from before version 0.2.0, which names none. */
const UNNAMED_BUILD = '0.1.0'

const CODE_DIGEST_LENGTH = 16

/** Returns undefined if the test has no file, or that cannot be read. */
export const digestTestFile = (file: string | undefined): string | undefined =>
  file ? tryCall(() => digestModule(file).slice(0, CODE_DIGEST_LENGTH)) : undefined

/** Adds this build and the digest of the test's code to the recording of a new run, before the user gets it. */
export function addOrigin(recording: RunRecording): RunRecording {
  const { test } = recording
  const codeDigest = digestTestFile(test && 'file' in test ? test.file : undefined)
  return { ...recording, build: getBuildVersion(), ...(codeDigest && { codeDigest }) }
}

export const isFromThisBuild = ({ build }: RunRecording): boolean => build === getBuildVersion()

/** Returns a clause that names both builds. */
export const describeOtherBuild = ({ build = UNNAMED_BUILD }: RunRecording): string =>
  `kube-orrery ${build} wrote the recording, and this is ${getBuildVersion()}`
