/** The first screen: the verdict, the scenario's steps, the explanation and the timeline diagram. */

import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { listSummaryMarkers } from '#inspection/pictures/timeline-diagram'
import { getVerdictLabel } from '#inspection/pictures/verdict-labels'
import { isRecovery } from '#inspection/trace/outages'
import { type ClusterTrace, findLastAtMost, type TimelineMarker } from '#inspection/trace/trace'
import { formatRoundedDuration, formatVirtualTime } from '#runtime/base/options/duration'
import type { ScriptStep, TestLine } from '../../runs/types.ts'
import { hasActors } from './model-state.ts'
import { getTimeColumnStyle, type PanelProps } from './state.ts'
import { TraceTimeline } from './timeline-view.tsx'
import { findQuestion, WhyPanel } from './why-panel.tsx'
import { Words } from './words.tsx'

const VISIBLE_ROWS = 200
const SUMMARY_MARKERS = new Set<TimelineMarker['kind']>(['command', 'fault', 'failure', 'note'])

interface SummaryRow extends Pick<TimelineMarker, 'outage' | 'endsFault'> {
  readonly step: number
  readonly kind: string
  readonly text: string
  readonly cause?: number
  readonly call?: ScriptStep
}

const formatLocation = ({ location }: TestLine) => location.split(/[\\/]/).at(-1)

export function VerdictBanner({
  trace,
  select,
  hasDetails,
  caveats,
  failedLine,
}: PanelProps & { failedLine: TestLine | undefined; hasDetails: boolean; caveats: readonly string[] }) {
  const marker = trace.markers.findLast(({ verdict }) => verdict !== undefined)
  if (marker?.verdict === undefined) return null
  const status = getVerdictLabel(marker)
  const [message, ...details] = marker.text.split('\n')
  // The Model view shows the details itself, and needs the room.
  const isModel = trace.modelSteps.length > 0
  return (
    <section class="verdict" role={status === 'PASS' ? 'status' : 'alert'} data-status={status}>
      <div>
        <strong>{status}</strong> <b class="clip">{marker.verdict.name}</b>{' '}
        <span class={hasDetails ? 'wrap grow' : 'clip'}>{status !== 'PASS' && <Words text={message ?? ''} />}</span>
        {marker.verdict.status === 'failed' && hasActors(trace) && (
          <button
            class="link"
            onClick={() => select({ view: 'summary', step: String(marker.step), object: undefined })}
          >
            at {formatVirtualTime(trace.getTimeMs(marker.step))}
          </button>
        )}
      </div>
      {status === 'FAIL' && failedLine && (
        <div class="failed-line">
          <span class="muted" title={failedLine.location}>
            {formatLocation(failedLine)}
          </span>{' '}
          <code class="wrap">{failedLine.source}</code>
        </div>
      )}
      {hasDetails && !isModel && details.length > 0 && (
        <pre tabIndex={0}>
          <Words text={details.join('\n')} />
        </pre>
      )}
      {hasDetails && caveats.length > 0 && (
        <details open={status === 'INCONCLUSIVE' || (status === 'PASS' && !isModel)}>
          <summary>Coverage, warnings and assumptions</summary>
          <pre tabIndex={0}>{caveats.join('\n')}</pre>
        </details>
      )}
    </section>
  )
}

export function SummaryPanel({ script, ...props }: PanelProps & { script: readonly ScriptStep[] }) {
  return (
    <>
      <div class="summary">
        <StepList {...props} script={script} />
        <div class="scroll padded">
          <WhyPanel {...props} question={findQuestion(props) ?? { about: 'run' }} />
        </div>
      </div>
      <section class="scroll" aria-label="Timeline" tabIndex={0}>
        <TraceTimeline {...props} />
      </section>
    </>
  )
}

/** Lists the scenario's calls, and what else was done to the cluster, such as generated faults. */
function listSteps(trace: ClusterTrace, script: readonly ScriptStep[]): SummaryRow[] {
  const markers = new Set(listSummaryMarkers(trace).filter(({ kind }) => SUMMARY_MARKERS.has(kind)))
  let previousStep = 0
  const calls = script.map((call): SummaryRow => {
    const isWithinCall = ({ kind, step }: TimelineMarker) =>
      kind === call.kind && trace.getTimeMs(step) >= call.startMs && trace.getTimeMs(step) <= call.endMs
    const [marker] = [...markers].filter(isWithinCall)
    if (marker !== undefined) markers.delete(marker)
    // Several steps have the same time, and a call must not appear to come after its successor.
    const firstStepAtStart = Math.min(trace.findStepAt(call.startMs - 1e-6) + 1, trace.findStepAt(call.startMs))
    previousStep = Math.max(previousStep, marker?.step ?? firstStepAtStart)
    const endsFault = marker !== undefined && isRecovery(marker)
    return { step: previousStep, kind: call.kind, text: call.source, call, endsFault }
  })
  const others = [...markers].map((marker) => ({ ...marker, text: marker.text.split('\n')[0] ?? '' }))
  const events = trace.modelSteps.map(({ step, event, state }) => ({
    step,
    kind: 'model',
    text: `${event} → ${state}`,
  }))
  return [...events, ...calls, ...others].sort((a, b) => a.step - b.step)
}

function StepList({ trace, step, select, script }: PanelProps & { script: readonly ScriptStep[] }) {
  const [showsEvents, setShowsEvents] = useState(false)
  const [query, setQuery] = useState('')
  const steps = useMemo(() => listSteps(trace, script), [trace, trace.steps.length])
  const matches = ({ kind, text }: SummaryRow) => `${kind} ${text}`.toLowerCase().includes(query.toLowerCase())
  const rows: readonly SummaryRow[] = showsEvents ? trace.markers.filter(matches) : steps
  const index = findLastAtMost(rows, step, (row) => row.step)
  const start = Math.max(0, index - VISIBLE_ROWS / 2)
  const visibleRows = rows.slice(start, start + VISIBLE_ROWS)
  const timesMs = visibleRows.map((row) => row.call?.startMs ?? trace.getTimeMs(row.step))
  const list = useRef<HTMLDivElement>(null)
  useLayoutEffect(() => {
    list.current?.querySelector('[aria-current=true]')?.scrollIntoView({ block: 'nearest' })
  }, [index, showsEvents])
  return (
    <section class="column steps" aria-label="Steps">
      <div class="toolbar">
        <button aria-pressed={!showsEvents} onClick={() => setShowsEvents(false)}>
          Steps
        </button>
        <button aria-pressed={showsEvents} onClick={() => setShowsEvents(true)}>
          Events
        </button>
        {showsEvents && (
          <input
            type="search"
            aria-label="Filter events"
            placeholder="Filter"
            value={query}
            onInput={(event) => setQuery(event.currentTarget.value)}
          />
        )}
      </div>
      <div ref={list} class="scroll" style={getTimeColumnStyle(timesMs)}>
        {visibleRows.map(({ step: target, kind, text, cause, call, ...row }, i) => (
          <button
            key={start + i}
            class={call?.hasFailed ? 'row failed-call' : 'row'}
            aria-current={start + i === index}
            onClick={() => select({ step: String(target), object: undefined, why: cause?.toString() })}
          >
            <time>{formatVirtualTime(timesMs[i] ?? 0)}</time>
            <span class={`kind ${isRecovery(row) ? 'recovery' : kind}`}>{kind}</span>
            <span class="wrap" title={text}>
              {call ? (
                <code>
                  <Words text={text} />
                </code>
              ) : (
                <Words text={text} />
              )}
              {call?.kind === 'wait' && <span class="muted"> {formatRoundedDuration(call.endMs - call.startMs)}</span>}
            </span>
            {call && (
              <small class="muted clip" title={call.location}>
                {formatLocation(call)}
              </small>
            )}
          </button>
        ))}
      </div>
    </section>
  )
}
