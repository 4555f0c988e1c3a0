/**
 * Hides secret values in a chunk, which is a part of the trace of a run. Each list of the chunk that can hold the
 * user's data is named here with the fields to redact.
 */

import type { LazyTraceChunk, TimelineMarker, TraceChunk } from '../trace/trace.ts'
import { filterMarkerText } from './filter-marker.ts'
import { SecretRedactor } from './redact.ts'

/** The inspector tells messages apart by these fields. Any `name` in a message is only shown, as that of a DNS query is. */
const MESSAGE_FIELDS = new Set(['kind', 'type'])

/** Like `redactChunk`, but redacts the details of a step when they are first read. Only `details.at` can reach them. */
export function redactLazyChunk({ details, ...others }: LazyTraceChunk, redactor: SecretRedactor): LazyTraceChunk {
  // The original may later learn a public name, and would then show a value that it hides now.
  const copy = new SecretRedactor(redactor)
  const redacted = new Map<number, string>()
  const redactAt = (index: number): string => copy.redactJson(details.at(index) ?? '{}', MESSAGE_FIELDS)
  return {
    ...redactChunk({ ...others, details: [] }, redactor),
    details: { at: (index) => redacted.getOrInsertComputed(index, redactAt) },
  }
}

/** Redacts the payloads and the free text of a trace. The keys and addresses that link its parts stay intact. */
export function redactChunk(chunk: TraceChunk, redactor: SecretRedactor): TraceChunk {
  const redactFields = <T extends object>(items: readonly T[], ...fields: (keyof T)[]): T[] =>
    items.map((item) => {
      const copy = { ...item }
      for (const field of fields) if (item[field] !== undefined) copy[field] = redactor.redactData(item[field])
      return copy
    })
  const redactMarker = (marker: TimelineMarker): TimelineMarker => {
    const filtered = filterMarkerText(marker, redactor.redactText)
    const { verdict } = filtered
    if (verdict?.check === undefined) return filtered
    return { ...filtered, verdict: { ...verdict, check: redactor.redactData(verdict.check) } }
  }
  return {
    ...chunk,
    details: chunk.details.map((json) => redactor.redactJson(json, MESSAGE_FIELDS)),
    revisions: redactFields(chunk.revisions, 'redactedFields').map((each) =>
      each.json ? { ...each, json: redactor.redactJson(each.json) } : each,
    ),
    markers: chunk.markers.map(redactMarker),
    faults: redactFields(chunk.faults, 'period'),
    topologies: redactFields(chunk.topologies, 'autoscaler'),
    templates: redactFields(chunk.templates, 'label', 'reason', 'wait'),
    actions: redactFields(chunk.actions, 'label', 'detail'),
    activities: redactFields(chunk.activities, 'label', 'detail', 'endpointIps'),
    containers: redactFields(chunk.containers, 'destinations'),
    requests: redactFields(chunk.requests, 'from', 'to', 'label', 'sublabel'),
    trafficResults: redactFields(chunk.trafficResults, 'target', 'url', 'failure'),
    logLines: redactFields(chunk.logLines, 'text'),
    modelSteps: redactFields(chunk.modelSteps, 'event', 'state').map((each) => ({
      ...each,
      context: redactor.redactRecord(each.context),
    })),
  }
}
