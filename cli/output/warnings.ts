/** The warnings of commands that run no test. They have no ID, because the option `warnings` does not apply to them. */
import { groupBy } from '#actor-model/base/collections'
import type { Cluster } from '#runtime/cluster/cluster'
import { formatAdvice, type WarningAdvice } from '#runtime/testing/engine/verdict'
import { listMissingObjectWarnings } from '#runtime/testing/engine/warnings/lint'
import { printErrorLine } from './terminal.ts'

/** Prints each message to standard error, and then the advice that they share. */
export function printWarnings(messages: readonly string[], advice: WarningAdvice): void {
  if (messages.length === 0) return
  for (const message of messages) printErrorLine(`WARN  ${message}`)
  for (const line of formatAdvice(advice)) printErrorLine(`  ${line}`)
}

/** Prints what a test would say at its end about missing objects, and about applications that were not rendered. */
export function printMissingObjects(cluster: Cluster): void {
  for (const warnings of groupBy(listMissingObjectWarnings(cluster), ({ fix }) => fix))
    printWarnings(
      warnings.map(({ message }) => message),
      warnings[0],
    )
}
