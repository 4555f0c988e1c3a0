/** An application with a sound model, and the mistakes that the benchmark plants in it, one at a time. */
import type { Cluster } from 'kube-orrery'
import type { ModelVerdict } from 'kube-orrery/testing'

/** A mistake is an edit of a manifest or a script. The model's machine and conditions never change. */
export interface Mistake<Source extends string = string> {
  readonly name: string
  readonly edit: readonly [source: Source, before: string, after: string]
  /** What would happen on a real cluster. */
  readonly effect: string
  /** Matches a failure or a warning that points at the mistake. A failure's text ends in `after EVENT`. */
  readonly symptom: RegExp
}

export interface Application {
  readonly name: string
  readonly mistakes: readonly Mistake[]
  /** The manifests and kubectl scripts, by name. */
  readonly sources: Readonly<Record<string, string>>
  run(mistake?: Mistake): Promise<ModelVerdict>
}

/** @throws When the text to replace does not occur exactly once. */
export function plantMistake<S extends Application['sources']>(sources: S, mistake?: Mistake): S {
  if (mistake === undefined) return sources
  const [source, before, after] = mistake.edit
  const parts = sources[source]?.split(before) ?? []
  if (parts.length !== 2) throw new Error(`The mistake "${mistake.name}" needs exactly one "${before}" in ${source}.`)
  return { ...sources, [source]: parts.join(after) }
}

/** Runs each line as a kubectl command. */
export function runScript(cluster: Cluster, script: string): void {
  for (const line of script.split('\n')) {
    if (line.trim() !== '') cluster.kubectl(line.trim())
  }
}
