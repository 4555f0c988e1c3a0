/** Redacts kubectl's lines. This needs kubectl's parser, which `orrery --help` must not load with its output filter. */
import { joinShellWords } from '#base/encoding/shell-words'
import { listSecretSuffixes } from '#machines/kubectl/secret-data'
import type { KubectlCommandLine } from '#protocol/kubectl'
import { REDACTED } from './redact.ts'

/** Returns a command line as written, or without the data that it gives to a Secret, which may never be stored. */
export function redactCommandLine(line: KubectlCommandLine): string {
  const data = listSecretSuffixes(line)
  if (!data.some(Boolean)) return line.text
  const argv = line.argv.map((arg, i) => (data[i] ? arg.slice(0, -data[i].length) + REDACTED : arg))
  return joinShellWords(['kubectl', ...argv])
}
