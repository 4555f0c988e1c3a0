/** Describes the result of a command that a condition has run. */
import { SENSITIVE_NAME } from '#base/credentials'
import { formatReadValue } from '#cluster-core/queries/field-trace'
import type { ObjectReader } from '#cluster-core/queries/object-reader'
import { SecretRedactor } from '#inspection/redact'
import type { KubectlResult } from './kubectl-result.ts'

/** @param title The command line, without its secrets. */
export function describeCommandRead(reader: ObjectReader, title: string, { exitCode, stdout }: KubectlResult): string {
  // A real cluster's Secrets are not read for the sake of a report, so nothing is known to be harmless there.
  const areSecretsKnown = reader.mirror === undefined && reader.isReadable
  const namesSecret = title.split(/\W+/).some((word) => SENSITIVE_NAME.test(word))
  const isSensitive = stdout !== '' && (!areSecretsKnown || namesSecret || hasSecretValue(reader, stdout))
  return `${title}: exitCode = ${exitCode}, stdout = ${formatReadValue(stdout, isSensitive)}`
}

function hasSecretValue(reader: ObjectReader, text: string): boolean {
  const redactor = new SecretRedactor()
  for (const secret of reader.list('secrets')) redactor.learnSecret(secret)
  return redactor.redactText(text) !== text
}
