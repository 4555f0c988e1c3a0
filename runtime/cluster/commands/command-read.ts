/** Describes the result of a command that a condition has run. */
import { isCredentialName } from '#base/credentials'
import type { Pod } from '#protocol/objects'
import { formatReadValue } from '#runtime/cluster-state/queries/field-trace'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { KubectlResult } from './kubectl-result.ts'

/** The fields of a container that hold credentials without saying so. */
const CONTAINER_SETTING = /\.(env|args|command)\b/
const SECRET_REFERENCE = /"(secretRef|secretKeyRef|secret)":/

/** @param title The command line, without its secrets. */
export function describeCommandRead(reader: ObjectReader, title: string, result: KubectlResult): string {
  const { exitCode, stdout, reason } = result
  const failure = reason === undefined ? '' : ` (${reason})`
  const output = formatReadValue(stdout, stdout !== '' && mayPrintSecret(reader, title))
  return `${title}: exitCode = ${exitCode}${failure}, stdout = ${output}`
}

/** A command can print any part or encoding of a secret, so its output itself proves nothing. */
function mayPrintSecret(reader: ObjectReader, title: string): boolean {
  // A real cluster is not asked for more objects for the sake of a report.
  if (reader.mirror !== undefined) return true
  const words = title.split(/\W+/)
  if (CONTAINER_SETTING.test(title) || words.some(isCredentialName)) return true
  const readsContainer = words.includes('exec') || words.includes('logs')
  return readsContainer && (reader.list('pods') as Pod[]).some(hasSecret)
}

function hasSecret({ metadata, spec }: Pod): boolean {
  if (metadata.namespace === 'kube-system') return false
  const variables = [...spec.containers, ...(spec.initContainers ?? [])].flatMap(({ env }) => env ?? [])
  return SECRET_REFERENCE.test(JSON.stringify(spec)) || variables.some(({ name }) => isCredentialName(name))
}
