/**
 * Decides how output refers to a recording. A replay token is not encrypted, and a CI system cannot mask the values in
 * it, so a recording that holds a secret value is only ever named by the path of a private file.
 */

import { isObjectLike, isRecord } from '#base/collections/records'
import { hasSecretManifest } from '#machines/kubectl/secret-data'
import type { ApiObject } from '#protocol/objects'
import { learnOperation, listOperationSecrets } from '#runtime/inspection/redaction/cluster-redactor'
import { REDACTED, SecretRedactor } from '#runtime/inspection/redaction/redact'
import { listRecordedPlans } from '../../helm/plan-store.ts'
import { getOutputRedactor, isReplayToken } from '../../output/filter.ts'
import { saveResultFile, saveTemporaryResultFile } from '../../output/results.ts'
import { printErrorLine } from '../../output/terminal.ts'
import { addOrigin } from './origin.ts'
import type { RunRecording } from './recording-setup.ts'
import { decodeReplayToken, encodeReplayToken } from './token.ts'

/** Whether a recording has a Secret, however short its values, or any text that the output filter would hide. */
function holdsSecrets(recording: RunRecording): boolean {
  // What Helm has rendered can have any value in any form.
  if (listRecordedPlans(recording.operations).length > 0) return true
  const redactor = new SecretRedactor(getOutputRedactor())
  for (const { operation } of recording.operations) {
    if (listOperationSecrets(operation).length > 0) return true
    learnOperation(redactor, operation)
  }
  // The loop also visits the entries that it adds. Equal texts are searched only once.
  const values = new Set<unknown>([recording])
  for (const value of values) {
    if (typeof value !== 'object' || value === null) continue
    if (isRecord(value) && isRecord(value['metadata'])) {
      if (value['kind'] === 'Secret') return true
      redactor.learnObject(value as unknown as ApiObject)
    }
    for (const [key, item] of Object.entries(value)) values.add(key).add(item)
  }
  const isSecret = (text: string) => hasSecretManifest(text) || redactor.findSecrets(text).length > 0
  // A number or a plain word is hidden only beside its key.
  const hasSetting = (holder: object) =>
    Object.entries(holder).some(([key, item]) => typeof item === 'string' && redactor.isSetting(key, item, holder))
  return [...values].some((value) =>
    typeof value === 'string' ? isSecret(value) : isObjectLike(value) && hasSetting(value),
  )
}

const getName = ({ failure }: RunRecording): string => failure?.name ?? 'run'

function saveOutsideResults(recording: RunRecording): string {
  const file = saveTemporaryResultFile(getName(recording), recording)
  if (file === undefined)
    printErrorLine(
      'The recording was not saved, and is not printed because it holds Secrets. Set ORRERY_RESULTS_DIR to a folder that you can write to.',
    )
  return file ?? REDACTED
}

/**
 * Saves a recording, and returns the argument for `orrery replay`. If the results folder cannot be written, that is a
 * token, or for a recording with Secrets the path of a temporary file.
 */
export function saveReplayArgument(run: RunRecording): string {
  const recording = addOrigin(run)
  const file = saveResultFile(getName(recording), recording)
  if (file !== undefined) return file
  return holdsSecrets(recording) ? saveOutsideResults(recording) : encodeReplayToken(recording)
}

/** Returns a copy of a result for `--json`, with the path of a private file in each field `token` that holds Secrets. */
export function replacePrivateTokens<T extends object>(result: T): T {
  const replacer = (key: string, item: unknown): unknown => {
    // `JSON.stringify` throws on a bigint, which the events of a user's state machine may contain.
    if (typeof item === 'bigint') return `${item}n`
    if (key !== 'token' || typeof item !== 'string' || !isReplayToken(item)) return item
    const recording = addOrigin(decodeReplayToken(item) as RunRecording)
    if (!holdsSecrets(recording)) return encodeReplayToken(recording)
    return saveResultFile(getName(recording), recording) ?? saveOutsideResults(recording)
  }
  return JSON.parse(JSON.stringify(result, replacer))
}
