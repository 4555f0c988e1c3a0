import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { listChanges } from '#inspection/changes/changes'
import { listSummaryMarkers } from '#inspection/pictures/timeline-diagram'
import { shortenAddress } from '#inspection/recording/labels'
import { isRecovery } from '#inspection/trace/outages'
import { type ClusterTrace, findLastAtMost, type TimelineMarker } from '#inspection/trace/trace'
import { formatVirtualTime } from '#runtime/base/options/duration'
import { findModelStepIndex, formatEnteredState, showModelStep } from './model-state.ts'
import { createSliderScale } from './slider-scale.ts'
import type { TraceSource } from './sources.ts'
import { isByMessage, type PanelProps } from './state.ts'

const RATES_PER_SECOND = [0.5, 1, 2, 5, 20, 60]
const CLUSTER_SPEEDS = [0, 1, 10, 60]
const SLIDER_MARKS = new Set(['command', 'fault', 'failure'])
const isSliderMark = ({ kind, purpose }: TimelineMarker): boolean => SLIDER_MARKS.has(kind) && purpose !== 'read'
const MARK_POSITIONS = 400

interface LiveCluster {
  readonly source: TraceSource
  readonly speed: number | undefined
}

interface Stop {
  readonly step: number
  readonly text: string
  readonly change?: number
}

/** Lists where playback stops: at each change, at each note, and at both ends of the trace. */
function listPlaybackStops(trace: ClusterTrace): Stop[] {
  const texts = new Map([0, trace.steps.length - 1].map((step) => [step, '']))
  for (const { step, kind, text } of trace.markers) if (kind === 'failure' || kind === 'note') texts.set(step, text)
  for (const { step, event } of trace.modelSteps) texts.set(step, event)
  const changes = listChanges(trace).filter(({ isBackground }) => !isBackground)
  for (const { step } of changes) texts.delete(step)
  return [
    ...[...texts].map(([step, text]) => ({ step, text })),
    ...changes.map(({ step, sentence, id }) => ({ step, text: sentence, change: id })),
  ].sort((a, b) => a.step - b.step)
}

/** Maps between steps and positions on the slider, which count changes or messages. */
function usePosition(props: PanelProps) {
  const { trace, step, selection, select } = props
  const last = trace.steps.length - 1
  const unit = isByMessage(props) ? 'message' : 'change'
  const stops = useMemo(() => (unit === 'change' ? listPlaybackStops(trace) : undefined), [trace, last, unit])
  const toPosition = (target: number) => (stops ? findLastAtMost(stops, target, (stop) => stop.step) : target)
  const selected = stops?.findIndex((stop) => stop.step === step && stop.change === Number(selection.change)) ?? -1
  const position = selected < 0 ? toPosition(step) : selected
  const seek = (target: number, change?: number) =>
    select({ step: String(target), change: change?.toString(), why: undefined })
  const moveTo = (target: number) => {
    const clamped = Math.max(0, Math.min(toPosition(last), target))
    seek(stops?.[clamped]?.step ?? clamped, stops?.[clamped]?.change)
  }
  const stepBack = () => moveTo((stops?.[position]?.step ?? step) < step ? position : position - 1)
  const stepForward = () => moveTo(position + 1)
  return { last, unit, stops, position, toPosition, seek, moveTo, stepBack, stepForward }
}

/**
 * The playback controls. The slider is spaced by change or by message, not by time, so idle periods take no room. Each
 * step of a model has an equal share of it.
 */
export function Playback({ live, ...props }: PanelProps & { live: LiveCluster | undefined }) {
  const { trace, step, selection, select } = props
  const [isPlaying, setPlaying] = useState(false)
  const [rate, setRate] = useState(1)
  const { last, unit, stops, position, toPosition, seek, moveTo, stepBack, stepForward } = usePosition(props)
  const isAtEnd = position === toPosition(last)
  useEffect(() => {
    if (!isPlaying) return undefined
    if (isAtEnd) return void setPlaying(false)
    const timer = setTimeout(stepForward, 1_000 / rate)
    return () => clearTimeout(timer)
  }, [isPlaying, rate, position, unit])
  // The map's animation has to end before the next step.
  useEffect(() => document.body.style.setProperty('--rate', String(isPlaying ? rate : 1)), [isPlaying, rate])
  const togglePlayback = () => {
    if (!isPlaying && isAtEnd) seek(0)
    setPlaying(!isPlaying)
  }
  const marks = useMemo(() => listSummaryMarkers(trace).filter(isSliderMark), [trace, last])
  useShortcuts({
    ArrowLeft: stepBack,
    ArrowRight: stepForward,
    '[': () => seek(marks.findLast((mark) => mark.step < step)?.step ?? 0),
    ']': () => seek(marks.find((mark) => mark.step > step)?.step ?? last),
    k: togglePlayback,
    '/': () => document.querySelector<HTMLElement>('[type=search]')?.focus(),
  })
  const { actor = -1, label } = trace.steps[step] ?? {}
  const text =
    stops?.[position]?.text.split('\n')[0] ?? `${shortenAddress(trace.actors[actor]?.address ?? '')} ${label}`
  const eventPositions = trace.modelSteps.slice(1).map((modelStep) => toPosition(modelStep.step))
  const scale = createSliderScale([0, ...eventPositions], toPosition(last))
  // These keys would change the value by one, which in a short section rounds back to the same position.
  const stepWithKey = (event: KeyboardEvent) => {
    if (event.key !== 'ArrowUp' && event.key !== 'ArrowDown') return
    event.preventDefault()
    if (event.key === 'ArrowUp') stepForward()
    else stepBack()
  }
  const toPercent = (target: number) =>
    (100 * Math.round((MARK_POSITIONS * scale.toValue(toPosition(target))) / scale.maxValue)) / MARK_POSITIONS
  const ticks = new Map(marks.map((mark) => [`${mark.kind} ${isRecovery(mark)} ${toPercent(mark.step)}`, mark]))
  return (
    <footer aria-label="Playback">
      <button aria-label="Step back" title={`Previous ${unit} (←)`} onClick={stepBack}>
        ‹
      </button>
      <button class="primary" title="Play or pause (k)" onClick={togglePlayback}>
        {isPlaying ? 'Pause' : 'Play'}
      </button>
      <button aria-label="Step forward" title={`Next ${unit} (→)`} onClick={stepForward}>
        ›
      </button>
      <select
        aria-label="Step by"
        hidden={!trace.isCluster}
        value={unit}
        onChange={(event) => select({ by: event.currentTarget.value })}
      >
        <option value="change">by change</option>
        <option value="message">by message</option>
      </select>
      {live && !isPlaying ? <ClusterSpeed {...live} select={select} /> : <PlaybackSpeed {...{ rate, setRate, unit }} />}
      <b role="timer">{formatVirtualTime(trace.getTimeMs(step))}</b>
      <div class="scrubber">
        <output class="clip" title={text}>
          {text}
        </output>
        {trace.modelSteps.length > 0 && <StateLane {...props} />}
        {[...ticks].map(([key, mark]) => (
          <i key={key} class={isRecovery(mark) ? 'recovery' : mark.kind} style={{ left: `${toPercent(mark.step)}%` }} />
        ))}
        <input
          type="range"
          aria-label="Position"
          aria-valuetext={formatVirtualTime(trace.getTimeMs(step))}
          max={scale.maxValue}
          value={scale.toValue(position)}
          onInput={(event) => moveTo(scale.toPosition(Number(event.currentTarget.value)))}
          onKeyDown={stepWithKey}
        />
      </div>
      {live && (
        <button aria-pressed={selection.step === undefined} onClick={() => select({ step: undefined })}>
          Follow live
        </button>
      )}
    </footer>
  )
}

const PlaybackSpeed = ({ rate, setRate, unit }: { rate: number; setRate: (rate: number) => void; unit: string }) => (
  <select
    aria-label="Speed"
    title={`The ${unit}s to play per second`}
    value={rate}
    onChange={(event) => setRate(Number(event.currentTarget.value))}
  >
    {RATES_PER_SECOND.map((option) => (
      <option value={option}>{option}/s</option>
    ))}
  </select>
)

/** The speed control belongs to a live cluster, except while its history is being played. */
function ClusterSpeed({ source, speed, select }: LiveCluster & Pick<PanelProps, 'select'>) {
  const setSpeed = (factor: number) => {
    if (factor > 0) select({ step: undefined })
    // This command fails only if the connection is lost, which the page reports already.
    source.send?.({ type: 'speed', factor }).catch(() => undefined)
  }
  return (
    <select
      class="cluster-speed"
      aria-label="Speed"
      title="The speed of the cluster's clock"
      value={speed ?? ''}
      onChange={(event) => setSpeed(Number(event.currentTarget.value))}
    >
      {speed === undefined && (
        <option value="" disabled>
          Variable speed
        </option>
      )}
      {[...new Set([...CLUSTER_SPEEDS, speed ?? 0])].map((factor) => (
        <option value={factor}>{factor === 0 ? 'Cluster paused' : `Cluster at ${factor}×`}</option>
      ))}
    </select>
  )
}

/** The states of a model along the slider. */
function StateLane(props: PanelProps) {
  const { trace, select } = props
  const current = findModelStepIndex(props)
  return (
    <div class="state-lane">
      {trace.modelSteps.map(({ event, state, status }, index) => (
        <button
          class={status}
          title={`${event} → ${state}: ${status}`}
          aria-current={index === current}
          onClick={() => select(showModelStep(trace, index))}
        >
          {formatEnteredState(trace, index)}
        </button>
      ))}
    </div>
  )
}

function useShortcuts(actions: Readonly<Record<string, () => void>>): void {
  useLayoutEffect(() => {
    const listener = (event: KeyboardEvent) => {
      const action = actions[event.key]
      if (!action || event.ctrlKey || event.metaKey || event.altKey) return
      if ((event.target as Element).matches('input:not([type=range]), textarea, select')) return
      event.preventDefault()
      action()
    }
    addEventListener('keydown', listener)
    return () => removeEventListener('keydown', listener)
  })
}
