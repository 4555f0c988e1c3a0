import type { TimelineMarker } from '../trace/trace.ts'

/** Applies a filter, such as the redaction of Secret values, to all the free text of a marker. */
export function filterMarkerText(marker: TimelineMarker, filter: (text: string) => string): TimelineMarker {
  const { verdict } = marker
  const text = filter(marker.text)
  if (verdict === undefined) return { ...marker, text }
  const conflict = verdict.conflict?.map((operation) => ({ ...operation, label: filter(operation.label) }))
  return { ...marker, text, verdict: { ...verdict, name: filter(verdict.name), ...(conflict && { conflict }) } }
}
