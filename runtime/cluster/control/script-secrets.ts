/** Tells whether a text or a script holds a Secret or a credential, so that the page keeps it out of lasting storage. */

import { tryCall } from '#actor-model/base/try-call'
import { hasSecretManifest, listSentSecrets } from '#machines/kubectl/secret-data'
import { listTextCredentials } from '#runtime/inspection/redaction/credential-text'
import { listFileCredentials } from '#runtime/inspection/redaction/credential-values'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { parseTerminalLine } from './questions.ts'
import type { Script, ScriptEntry } from './script.ts'

/** A text that is still being typed, or has a mistake, cannot be parsed, and may hold the value all the same. */
const UNFINISHED_SECRET = /\bstringData\b|\bkind:\s*secret\b|\b(?:create|patch)\b.*\bsecrets?\b/i

/**
 * @param text YAML or a kubectl command line, which need not be valid.
 * @param redactor Knows the values of the cluster's Secrets.
 */
export function hasSecret(text: string, redactor = new SecretRedactor()): boolean {
  if (hasSecretManifest(text) || UNFINISHED_SECRET.test(text) || redactor.findSecrets(text).length > 0) return true
  const sent = tryCall(() => listSentSecrets(parseTerminalLine(text))) ?? []
  return sent.length > 0 || listTextCredentials(text).length > 0 || listFileCredentials(text).length > 0
}

function getText(entry: ScriptEntry): string {
  if (entry.type === 'apply') return entry.yaml
  if (entry.type === 'kubectl') return entry.line
  return entry.type === 'fault' ? entry.args.join(' ') : ''
}

/** Each tick of Play asks about the whole script. */
const verdicts = new WeakMap<ScriptEntry, boolean>()

export function scriptHasSecret({ entries }: Script, redactor?: SecretRedactor): boolean {
  return entries.some((entry) => {
    if (entry.type === 'run') return false
    const verdict = verdicts.get(entry) ?? hasSecret(getText(entry), redactor)
    verdicts.set(entry, verdict)
    return verdict
  })
}
