/** Replaces the values of Secrets, and other credentials, in what a saved test will contain. */

import { tryCall } from '#actor-model/base/try-call'
import { deepEqual } from '#base/collections/equality'
import { listTextSecrets, splitDocuments, tryParse } from '#machines/kubectl/secret-data'
import { formatCommandLine } from '#protocol/kubectl'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCommandLine } from '#runtime/cluster/commands/kubectl-line'
import { learnCluster, learnCommand, listInputCredentials } from '#runtime/inspection/redaction/cluster-redactor'
import { PlaceholderWriter } from '#runtime/inspection/redaction/placeholders'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { type Action, toYaml } from './actions.ts'

export class SecretHider {
  /** Whether a placeholder has replaced any value so far. */
  hasReplaced = false
  private readonly redactor = new SecretRedactor()
  private readonly writer = new PlaceholderWriter(this.redactor)

  /** A value may appear before the Secret that has it, so all are learned first. */
  constructor(cluster: Cluster, actions: readonly Action[], credentials: readonly string[]) {
    learnCluster(this.redactor, cluster)
    for (const value of credentials) this.redactor.learnValue(value)
    for (const action of actions) {
      if (action.type === 'apply') this.learnManifests(action.yaml)
      if (action.type !== 'kubectl') continue
      const command = createCommandLine(action.line, action.stdin)
      learnCommand(this.redactor, command)
      this.learnManifests(action.stdin ?? '')
      for (const word of command.argv)
        if (/^(-p|--\w+=)?[[{]/.test(word)) this.learnManifests(word.replace(/^[^[{]*/, ''))
    }
  }

  private learnManifests(text: string): void {
    // An argument may only look like YAML, and have an alias that cannot be resolved.
    for (const secret of tryCall(() => listTextSecrets(text)) ?? []) this.redactor.learnObject(secret)
    this.redactor.learnCredentials(listInputCredentials(text))
  }

  /** Returns JSON data with placeholders, or the same data if it has no secret value. */
  hide<T>(data: T): T {
    const replaced = this.writer.replaceData(data)
    if (deepEqual(replaced, JSON.parse(JSON.stringify(data)))) return data
    this.hasReplaced = true
    return replaced
  }

  hideInAction(action: Action): Action {
    if (action.type === 'apply') return { ...action, yaml: this.hideInYaml(action.yaml) }
    if (action.type !== 'kubectl') return this.hide(action)
    const command = createCommandLine(action.line, action.stdin)
    const hidden = this.hide(command)
    return hidden === command ? action : { ...action, line: formatCommandLine(hidden.argv), stdin: hidden.stdin }
  }

  /** A document without a secret value stays as it was written. */
  private hideInYaml(text: string): string {
    const documents = splitDocuments(text).map((document, index) => {
      const manifest = tryParse(document)
      if (manifest === undefined) return this.hide(document)
      const hidden = this.hide(manifest)
      if (hidden === manifest) return document.replaceAll(/#.*/g, (comment) => this.hide(comment))
      return `${index > 0 ? '\n' : ''}${toYaml(hidden)}`
    })
    return documents.join('---')
  }
}
