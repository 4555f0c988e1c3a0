import type { Diagnostic } from '#runtime/testing/engine/verdict'

/** @param inconclusive The reasons why the test is inconclusive, of which `diagnostic` may be one. */
export function toRecordedFailure(name: string, diagnostic: Diagnostic, inconclusive: readonly Diagnostic[] = []) {
  const { kind, property, object, objectAtMs, message, details, reads, conflict } = diagnostic
  const unchecked = inconclusive.filter((reason) => reason !== diagnostic).map((reason) => reason.message)
  return {
    name,
    messages: [message, ...(kind === 'assertion' ? [`Failed ${property}`] : []), ...details],
    kind,
    ...(inconclusive.includes(diagnostic) && { isInconclusive: true as const }),
    ...(unchecked.length > 0 && { unchecked }),
    ...(object !== null && { object }),
    ...(objectAtMs !== undefined && { objectAtMs }),
    ...(reads && { reads }),
    ...(conflict && { conflict }),
  }
}
