/**
 * The inspector's buttons and keyboard shortcuts for moving through a recorded run. They move either by message, which
 * is each step of the simulation, or by change, which skips to the next API write, command, fault or the like. For a
 * live cluster, they also set the speed of its clock.
 */

import { useEffect, useMemo, useState } from 'preact/hooks'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { listChanges } from '#runtime/inspection/changes/changes'
import { listSummaryMarkers } from '#runtime/inspection/pictures/timeline-diagram'
import { type ClusterTrace, findLastAtMost, type TimelineMarker } from '#runtime/inspection/trace/trace'
import { type FrameProps, type LiveCluster, useShortcuts } from '../frame.tsx'
import { isByMessage, type PanelProps } from '../state.ts'

const RATES_PER_SECOND = [0.5, 1, 2, 5, 20, 60]
const CLUSTER_SPEEDS = [0, 1, 10, 60]
const JUMP_TARGETS = new Set(['command', 'fault', 'failure'])
const isJumpTarget = ({ kind, purpose }: TimelineMarker): boolean => JUMP_TARGETS.has(kind) && purpose !== 'read'

interface Stop {
  readonly step: number
  readonly change?: number
}

/** Lists where playback stops: at each change, at each note, and at both ends of the trace. */
function listPlaybackStops(trace: ClusterTrace): Stop[] {
  const notes = trace.markers.filter(({ kind }) => kind === 'failure' || kind === 'note')
  const steps = new Set([0, trace.steps.length - 1, ...[...notes, ...trace.modelSteps].map(({ step }) => step)])
  const changes = listChanges(trace).filter(({ isBackground }) => !isBackground)
  for (const { step } of changes) steps.delete(step)
  return [...[...steps].map((step) => ({ step })), ...changes.map(({ step, id }) => ({ step, change: id }))].sort(
    (a, b) => a.step - b.step,
  )
}

/** Maps between steps and positions, which count changes or messages. */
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
  // From between two stops, this goes to the earlier of them, which is `position` itself.
  const stepBack = () => moveTo((stops?.[position]?.step ?? step) < step ? position : position - 1)
  const stepForward = () => moveTo(position + 1)
  return { last, unit, position, toPosition, seek, stepBack, stepForward }
}

export function Playback({ live, ...props }: FrameProps) {
  const { trace, step, selection, select } = props
  const [isPlaying, setPlaying] = useState(false)
  const [rate, setRate] = useState(1)
  const { last, unit, position, toPosition, seek, stepBack, stepForward } = usePosition(props)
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
  const marks = useMemo(() => listSummaryMarkers(trace).filter(isJumpTarget), [trace, last])
  useShortcuts({
    ArrowLeft: stepBack,
    ArrowRight: stepForward,
    '[': () => seek(marks.findLast((mark) => mark.step < step)?.step ?? 0),
    ']': () => seek(marks.find((mark) => mark.step > step)?.step ?? last),
    Home: () => seek(0),
    End: () => seek(last),
    k: togglePlayback,
    '/': () => {
      const search = document.querySelector<HTMLElement>('[type=search]')
      if (search) search.focus()
      else select({ details: 'actors' })
    },
  })
  return (
    <div class="playback" role="group" aria-label="Playback">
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
      <b role="timer" title={`Step ${step} of ${last}`}>
        {formatSimulatedTime(trace.getTimeMs(step))}
      </b>
      {live && (
        <button aria-pressed={selection.step === undefined} onClick={() => select({ step: undefined })}>
          Follow live
        </button>
      )}
    </div>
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
